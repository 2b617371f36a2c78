package io.meshd.cli.format;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import io.meshd.api.Secrets;
import io.meshd.api.Services.PortConfig;
import io.meshd.api.Services.UpdateConfig;
import io.meshd.api.Services.Version;
import io.meshd.cli.grammar.Failure;
import java.io.IOException;
import java.io.InputStream;
import java.nio.charset.StandardCharsets;
import java.util.Base64;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

final class TemplateTest {
  private static final Map<String, Object> VALUE =
      Map.of(
          "None",
          List.of(),
          "Name",
          "web",
          "Empty",
          "",
          "Count",
          3L,
          "Tags",
          List.of("a", "b"),
          "Labels",
          Map.of("k", "v", "a", "b<c"),
          "Port",
          new PortConfig(null, "tcp", 80, null, "ingress"),
          "Update",
          new UpdateConfig(1L, 5_000_000_000L, "pause", null, null, null),
          "Config",
          config("hällo"));

  private static Secrets.Secret config(String content) {
    String data = Base64.getEncoder().encodeToString(content.getBytes(StandardCharsets.UTF_8));
    return config(new Secrets.Spec("c", null, data, null));
  }

  private static Secrets.Secret config(Secrets.Spec spec) {
    String time = "2026-11-22T18:41:57Z";
    return new Secrets.Secret("c1", new Version(1), time, time, spec);
  }

  /**
   * To add a case, append its template and run daemon/api/src/test/record-templates on the file.
   */
  @Test
  void dockersFunctionsAndMissingKeysMatchTheRecordedClient() throws IOException {
    List<JsonNode> lines;
    try (InputStream in = TemplateTest.class.getResourceAsStream("/go-format.jsonl")) {
      lines = new ObjectMapper().readerFor(JsonNode.class).<JsonNode>readValues(in).readAll();
    }
    Object d = new ObjectMapper().convertValue(lines.getFirst().get("data"), Object.class);
    Object data = Map.of("Name", "web", "Endpoints", Map.of("d", d));
    for (JsonNode recorded : lines.subList(1, lines.size())) {
      String source = recorded.get("template").asText();
      if (recorded.has("output")) {
        assertEquals(recorded.get("output").asText(), Template.parse(source).execute(data), source);
      } else {
        assertEquals(
            "template parsing error: " + recorded.get("error").asText(),
            assertThrows(TemplateFailure.class, () -> Template.parse(source).execute(data)).text());
      }
    }
  }

  @Test
  void pipelinesPassOnTheirValue() {
    assertEquals("[WEB]", Template.parse("[{{.Name | upper}}]").execute(VALUE));
    assertEquals("\"web\"", Template.parse("{{.Name | json}}").execute(VALUE));
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      quoteCharacter = '\0',
      value = {
        "{{.Name}}|web",
        "a {{ .Name }} b|a web b",
        "a {{- .Name -}} b|awebb",
        "{{/* nothing */}}x|x",
        "{{json .Tags}}|[\"a\",\"b\"]",
        "{{json .Labels.a}}|\"b<c\"",
        "{{.Tags}} {{.Labels}}|[a b] map[a:b<c k:v]",
        "{{upper .Name}} {{title .Name}} {{title \"a job 2x\"}}|WEB Web A Job 2x",
        "[{{pad .Name 1 2}}{{pad .Empty 1 2}}]|[ web  ]",
        "{{join .Tags \"-\"}} {{len .Tags}} {{index .Labels \"k\"}} {{index .Tags 1}}|a-b 2 v b",
        "{{if .Empty}}x{{else}}y{{end}}{{if eq .Name \"web\"}}z{{end}}|yz",
        "{{if .Empty}}x{{else if .Name}}y{{else}}z{{end}}|y",
        "{{range .Tags}}<{{.}}>{{end}}|<a><b>",
        "{{range $k, $v := .Labels}}{{$k}}={{$v}};{{end}}|a=b<c;k=v;",
        "{{range $i, $v := .Tags}}{{$i}}{{$v}}{{$.Name}} {{end}}|0aweb 1bweb ",
        "{{range .None}}x{{else}}none{{end}}|none",
        "{{range .Tags}}{{if eq . \"b\"}}{{break}}{{end}}{{.}}{{end}}|a",
        "{{range .Tags}}{{if eq . \"a\"}}{{continue}}{{end}}{{.}}{{end}}|b",
        "{{with .Name}}[{{.}}]{{end}}|[web]",
        "{{$x := .Name}}{{$x}}{{printf \"%s-%d\" $x .Count}}|webweb-3",
        "{{$x := \"\"}}{{range .Tags}}{{$x = .}}{{end}}{{$x}}|b",
        "{{$x := 1}}{{if .Name}}{{$x := 2}}{{$x = 3}}{{$x}}{{end}}{{$x}}|31",
        "{{$i := 0}}{{$v := 0}}{{range $i, $v = .Tags}}{{end}}{{$i}}{{$v}}|1b",
        "{{.Port}} {{.Port.PublishedPort}} {{json .Port}}|{ tcp 80 0 ingress} 0"
            + " {\"Protocol\":\"tcp\",\"TargetPort\":80,\"PublishMode\":\"ingress\"}",
        "{{.Labels.x}} {{if .Labels.x.y}}a{{else}}b{{end}} {{join .Labels.x \",\"}}|<no value> b ",
        "{{.Update.Delay}} {{.Update.Monitor}} {{json .Update.Delay}} {{.Update}}|5s 0s 5000000000"
            + " {1 5s pause 0s 0 }",
        "{{printf \"%s %d\" .Update.Delay .Update.Delay}} {{gt .Update.Delay 1}}|5s 5000000000 true",
        "{{printf \"%.1f\" .Update.MaxFailureRatio}} {{json .Update.MaxFailureRatio}}|0.0 0",
        "{{.Config.CreatedAt}}|2026-11-22 18:41:57 +0000 UTC",
        "{{json .Config.CreatedAt}}|\"2026-11-22T18:41:57Z\"",
        "{{printf \"%s\" .Config.Spec.Data}} {{.Config.Spec.Data}}|hällo aMOkbGxv",
        "{{and .Empty (index .Tags 7)}}{{or .Name (index .Tags 7)}}|web",
        "{{slice .Name 1}} {{slice .Name 0 2}} {{slice .Tags 1 2}}|eb we [b]",
        "{{(index .Tags 0)}}{{not .Empty}}{{or .Empty .Name}}{{and .Name .Count}}|atrueweb3",
      })
  void rendersAsGoDoes(String source, String text) {
    assertEquals(text.strip(), Template.parse(source).execute(VALUE).strip());
  }

  @Test
  void rowsGiveSingleLabels() {
    Row row = Row.labelled("x", Map.of(), Map.of("com.example.tier", "front"));
    assertEquals(
        "front|", Template.parse("{{.Label \"com.example.tier\"}}|{{.Label \"y\"}}").execute(row));
  }

  @Test
  void binaryContentIsNotPrintedAsText() {
    Secrets.Secret binary = config(new Secrets.Spec("c", null, "/w==", null));
    Template template = Template.parse("{{printf \"%s\" .Spec.Data}}");
    assertThrows(Failure.class, () -> template.execute(binary));
  }

  @Test
  void missingValueIsNotAString() {
    assertThrows(TemplateFailure.class, () -> Template.parse("{{upper .Labels.x}}").execute(VALUE));
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      quoteCharacter = '\0',
      value = {
        "{{.Foo}}|:1:2: executing \"\" at <.Foo>: map has no entry for key \"Foo\"",
        "{{.Port.Foo}}|:1:7: executing \"\" at <.Port.Foo>: can't evaluate field Foo in type"
            + " swarm.PortConfig",
        "{{.Name|:1: unclosed action",
        "{{foo .Name}}|:1: function \"foo\" not defined",
        "{{}}|:1: missing value for command",
        "{{$x = 1}}|:1:7: executing \"\" at <1>: undefined variable: $x",
        "{{if .Name}}x|:1: unexpected EOF",
        "{{break}}|:1: {{break}} outside {{range}}",
        "{{\"x}}|:1: unterminated quoted string",
      })
  void refusesInGosWords(String source, String words) {
    TemplateFailure failure =
        assertThrows(TemplateFailure.class, () -> Template.parse(source).strict().execute(VALUE));
    assertEquals("template parsing error: template: " + words, failure.text());
  }
}
