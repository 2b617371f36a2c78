package io.meshd.cli.format;

import static org.junit.jupiter.api.Assertions.assertNotNull;

import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/** Go templates of {@code --format}. */
@Tag("large-results")
class FormatFuzzTest {
  private static final Map<String, Object> DATA =
      Map.of(
          "Name",
          "héllo wörld",
          "Size",
          7,
          "Load",
          1.5,
          "Ready",
          true,
          "Ports",
          List.of(Map.of("Port", 80), Map.of()),
          "Names",
          List.of("a", "b"),
          "Labels",
          Map.of("k", "v<"));

  static Stream<String> seeds() {
    return Stream.of(
        "{{.Name | upper | lower | title}} {{json .}} {{join .Names \",\"}} {{split .Name \" \"}}",
        "{{pad .Name 1 2}} {{truncate .Name 3}} {{index .Ports 0 \"Port\"}} {{slice .Names 1 2}}",
        "{{range $i, $port := .Ports}}{{if not .}}{{break}}{{end}}{{$i}}{{else}}none{{end}}",
        "{{printf \"%+08.2f|%#x|%[1]g|%*d|%T|%U|%#v\" .Load .Name 3 .Size .Ready 'é' .Labels}}",
        "{{define \"x\"}}{{- . -}}{{end}}{{with .Labels}}{{template \"x\" .k}}{{end}}",
        "{{eq .Size 7 8}} {{ge .Load 1e-3}} {{len .Name}} {{html .Labels}} {{\"\\x41\\101\\U0001F600\"}}");
  }

  @ParameterizedTest
  @MethodSource("seeds")
  void formatsOrRefuses(String source) {
    try {
      Template template = Template.parse(source);
      var _ = template.execute(DATA);
      var _ = template.strict().execute(DATA);
    } catch (TemplateFailure refused) {
      assertNotNull(refused.getMessage());
    }
  }
}
