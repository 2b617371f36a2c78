package io.meshd.daemon.state.template;

import static io.meshd.daemon.state.TestCluster.spec;
import static org.junit.jupiter.api.Assertions.assertDoesNotThrow;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertThrows;

import io.meshd.api.Containers;
import io.meshd.api.Services;
import io.meshd.daemon.state.PayloadKind;
import io.meshd.daemon.state.PayloadStore;
import io.meshd.daemon.state.TestCluster;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.function.Executable;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Templates filled for the second task of service web, with labels, on host1. */
class TaskTemplatesTest {
  private final TestCluster cluster = TestCluster.of(1);

  @BeforeEach
  void tasks() {
    cluster.done(TestCluster.createService("s1", labelled("A=")));
    cluster.tasks("s1", "n1", "t1", "t2");
  }

  private static Services.ServiceSpec labelled(String env) {
    Services.ServiceSpec web = spec("web", 2);
    Services.TaskSpec task = web.taskTemplate();
    return new Services.ServiceSpec(
        web.name(),
        Map.of("tier", "front", "com.example.zone", "a"),
        task.with(task.containerSpec().filled("h", List.of(env), List.of()), task.runtime()),
        web.mode(),
        null,
        null,
        null,
        null);
  }

  private String filled(String env) {
    Services.TaskSpec task = labelled(env).taskTemplate();
    return String.join(
        "|",
        new TaskTemplates(cluster.task("t2"), cluster.state()).fill(task).containerSpec().env());
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = ';',
      quoteCharacter = '~',
      value = {
        "{{.Service.Name}}.{{ .Task.Slot }}; web.2",
        "{{.Node.Hostname}}/{{.Node.Platform.OS}}; host1/linux",
        "{{.Service.Labels.tier}}{{.Service.Labels.none}}; front",
        "{{.Service.Labels.com.example.zone}}; a",
        "{{index .Service.Labels \"com.example.zone\"}}; a",
        "{{if eq .Task.Slot \"1\"}}x{{end}}-; -",
        "{{if eq .Task.Slot \"1\" \"2\"}}x{{end}}; x",
        "{{if eq .Task.Slot \"1\"}}a{{else if eq .Task.Slot \"2\"}}b{{else}}c{{end}}!; b!",
        "{{if eq .Task.Slot \"1\"}}a{{else if eq .Task.Slot \"3\"}}b{{else}}c{{end}}!; c!",
        "{{with .Service.Labels.tier}}[{{.}} {{$.Task.Slot}}]{{else}}none{{end}}; [front 2]",
        "{{if and (ne .Task.Slot \"1\") (not .Service.Labels.none)}}yes{{end}}; yes",
        "{{.Task.Slot | print \"n\" | len}}; 2",
        "{{join \"-\" .Service.Name `}}` .Task.Slot}}; web-}}-2",
        "a {{- /* nothing */ -}} b{{\"\\t\" | len}}; ab1",
        "{{.Node.Platform}} {{.Task}}; {x86_64 linux} {t2 web.2.t2 2}",
        "{{.Service.Labels}}; map[com.example.zone:a tier:front]",
        "{{range $k, $v := .Service.Labels}}{{$k}}={{$v}},{{end}}; com.example.zone=a,tier=front,",
        "{{range .Service.Labels}}{{.}}{{break}}{{else}}none{{end}}; a",
        "{{range $v := .Node.Labels}}{{$v}}{{else}}none{{end}}; none",
        "{{range $k, $v := .Service.Labels}}{{if eq $k `tier`}}{{continue}}{{end}}{{$v}}{{end}}; a",
        "{{$n := 1}}{{if true}}{{$n = 2}}{{$n := 3}}{{end}}{{$n}}; 2",
        "{{with $t := .Task}}{{$t.Slot}}{{.ID}}{{$.Task.Slot}}{{end}}; 2t22",
        "{{define `x`}}<{{.}}{{$}}>{{end}}{{template `x` .Task.Slot}}; <22>",
        "{{block `y` .Task}}{{.Slot}}{{end}}{{template `y` .Task}}; 22",
        "{{printf \"%s-%03d|%-4s|%q|%5.1s\" .Service.Name 7 .Task.Slot `a` `xyz`}};"
            + " web-007|2   |\"a\"|    x",
        "{{printf `%x %.2f %c` .Service.Name 1.5 0x41}} {{(.Task).Slot}}; 776562 1.50 A 2",
        "{{range $i := 3}}{{$i}}{{end}}; 012",
        "{{print 1 2 `a` 3}}{{slice .Service.Name 1}}{{slice .Service.Name 0 1}}; 1 2a3ebw",
      })
  void fillsAsGoDoes(String template, String text) {
    assertEquals(text, filled(template));
    assertDoesNotThrow(() -> TaskTemplates.check(labelled(template)));
  }

  /** The outputs are those of released versions; Go gives others, or an error. */
  @ParameterizedTest
  @CsvSource(
      delimiter = ';',
      quoteCharacter = '~',
      value = {
        "{{010}} {{len `é`}} {{slice `éa` 1}} {{\"\\351\\s.\"}}; 10 1 a é .",
        "{{printf `%#x|% d|%.3d|%+v|%.s|%04s|%` 255 1 2 3 `ab` `-a`}}; ff|1|2|+3|ab|-00a|%",
        "{{printf `%q` \"a\\tb\" | len}} {{printf `%+16v` .Node.Platform}}; 5   {x86_64 linux}",
        "{{ne 1 2 1}} {{not 0 1}} {{len `a` 1}} {{lt false true}}{{join}}; true true 1 true",
        "{{join 0 1 2}} {{print (1).Task.Slot}} {{slice `a` 5 | or `b`}}; 102 12 b",
        "{{with .Service.Labels}}[{{.5}}{{.my-label}}]{{end}}\u2003{{- 1}}; []1",
        "{{define `x`}}{{.}}{{.a}}{{end}}{{template `x`}}; map[]",
        "{{$v := 1}}{{range $v := .Node.Labels}}{{else}}{{$v}}{{end}}; 1",
        "{{range .Service.Labels}}{{range $.Node.Labels}}{{else}}{{continue}}{{end}}x{{end}}; xx",
        "{{.Service.Name}}_SLOT={{.Task.Slot}}{{.Node.Labels.none}}; web_SLOT=2",
      })
  void storedTemplatesKeepTheirExpansion(String template, String text) {
    assertEquals(text, filled(template));
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "data-{{.Service.Labels.none}}",
        "{{if .Service.Labels.none}}x{{end}}",
        "{{with .Service.Labels}}{{.none}}{{end}}",
        "{{$l := .Service.Labels}}{{$l.none}}",
        "{{or .Service.Labels.none `default`}}",
        "{{if eq .Task.Slot `2`}}{{.Service.Labels.none}}{{end}}",
        "{{if .Service.Labels.tier}}{{.Service.Labels.none}}{{end}}"
      })
  void missingLabelIsRefusedUnlessStored(String template) {
    Services.ServiceSpec spec = labelled("A=" + template);
    assertEquals(
        "expanding env A: the service has no label \"none\": add it, or write"
            + " {{index .Service.Labels \"NAME\"}} for a label that may be missing",
        assertThrows(
                TemplateFailure.class,
                () ->
                    TaskTemplates.requireLabels(spec, List.of(labelled("A=")), PayloadStore.EMPTY))
            .quoting());
    assertDoesNotThrow(() -> TaskTemplates.requireLabels(spec, List.of(spec), PayloadStore.EMPTY));
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "{{.Service.Labels.tier}}{{.Service.Labels.com.example.zone}}",
        "{{index .Service.Labels `none`}}",
        "{{if index .Service.Labels `none`}}{{.Service.Labels.none}}{{end}}",
        "{{or .Service.Labels.tier .Service.Labels.none}}",
        "{{.Node.Labels.rack}}"
      })
  void presentAndOptionalLabelsAreAccepted(String template) {
    assertDoesNotThrow(
        () ->
            TaskTemplates.requireLabels(labelled("A=" + template), List.of(), PayloadStore.EMPTY));
  }

  @Test
  void andAndOrStopAtDecidingArgument() {
    assertEquals(
        "set false",
        new TaskTemplates(cluster.task("t2"), cluster.state())
            .fill(
                "config c",
                "{{or (env `A`) (secret `none`)}} {{and false (secret `none`)}}",
                Map.of("env", Map.of("A", "set"), "secret", Map.of())));
  }

  private static Services.TaskSpec withVolume(String slot, String service) {
    Services.TaskSpec task = labelled("A=").taskTemplate();
    Containers.Mount mount =
        new Containers.Mount(
            "volume",
            "data-" + slot,
            "/data",
            null,
            null,
            null,
            new Containers.VolumeOptions(
                null,
                Map.of("of", service),
                null,
                new Containers.LogDriver("local", Map.of("device", ":/export/" + slot))),
            null);
    return task.with(task.containerSpec().withMounts(List.of(mount)), task.runtime());
  }

  @Test
  void fillsLabelsAndDriverOptionsOfVolumes() {
    Services.TaskSpec task = withVolume("{{.Task.Slot}}", "{{.Service.Name}}");
    assertEquals(
        withVolume("2", "web").containerSpec().mounts(),
        new TaskTemplates(cluster.task("t2"), cluster.state()).fill(task).containerSpec().mounts());
    Services.TaskSpec mistaken = withVolume("1", "{{.Service.Nam}}");
    assertThrows(
        IllegalArgumentException.class,
        () -> TaskTemplates.check(TestCluster.with(spec("web", 1), mistaken)));
  }

  @Test
  void escapesAsGoDoes() {
    assertEquals(
        "&lt;a&amp;&#34;&#39;&gt; a+b%2A~%2F", filled("{{html `<a&\"'>`}} {{urlquery `a b*~/`}}"));
  }

  /** Older versions treated them as text, so tasks with them must keep running. */
  @Test
  void unclosedBracesOfStoredSpecsStayText() {
    assertEquals("A=2{{b", filled("A={{.Task.Slot}}{{b"));
    assertEquals("{{a {{b", filled("{{a {{b"));
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "{{.Task.Slot",
        "{{.Task.Slot}",
        "{{if .Task.Slot}}x",
        "{{if eq .Task.Slot 1}}x{{end}}",
        "{{if eq .Task.Slot \"7\"}}{{.Task.Nam}}{{end}}",
        "{{end}}",
        "{{else}}",
        "{{}}",
        "{{.Task.Slot.Number}}",
        "{{env \"A\"}}",
        "{{eq .Task.Slot}}",
        "{{range .Service.Labels}}",
        "{{range .Task.Slot}}{{end}}",
        "{{range $a, $b, $c := .Service.Labels}}{{end}}",
        "{{break}}",
        "{{template \"none\"}}",
        "{{define x}}{{end}}",
        "{{printf \"%d\" .Task.Slot}}",
        "{{js .Task.Slot}}",
        "{{(.Task.Slot}}",
        "{{.Task.Slot)}}",
        "{{.Task.Slot .Task.ID}}",
        "{{.Task.Slot |}}",
        "{{\"a}}",
        "{{\"\\q\"}}",
        "{{$x}}",
        "{{$x = 1}}",
        "{{if true}}{{$x := 1}}{{end}}{{$x}}",
        "{{x := 1}}",
        "{{/* }}",
      })
  void checkFindsMistakes(String template) {
    assertThrows(
        IllegalArgumentException.class, () -> TaskTemplates.check(labelled("A=" + template)));
  }

  /** Deep nesting must not cause a StackOverflowError, which would end the calling thread. */
  @ParameterizedTest
  @CsvSource(
      delimiter = ';',
      quoteCharacter = '~',
      value = {
        "a; {{if .Task.Slot}}; b",
        "{{; (; .}}",
        "{{; .Task; }}",
        "{{.Task.Slot; |print; }}"
      })
  void refusesEndlessNesting(String begin, String repeated, String end) {
    String text = begin + repeated.repeat(30_000) + end;
    assertThrows(IllegalArgumentException.class, () -> filled(text));
    assertEquals("{{".repeat(30_000), filled("{{".repeat(30_000)));
  }

  @Test
  void endlessRecursionIsRefused() {
    String text = "{{define `x`}}{{template `x` .}}{{end}}{{template `x` .}}";
    assertThrows(IllegalArgumentException.class, () -> filled(text));
  }

  @Test
  void mistakesOfPayloadsHaveTheirLine() {
    String text =
        "a = {{secret \"x\"}}{{slice (env \"A\") 3}}\n{{/* c\n */}}{{if .Task.Nam}}\n{{end}}\n";
    assertEquals(
        "expanding config a: line 3 of the template: there is no field .Task.Nam: there are ID,"
            + " Name, Slot",
        quoting(() -> TaskTemplates.check(PayloadKind.CONFIG, "a", text)));
    assertEquals(
        "expanding secret a: line 3 of the template has an error",
        quoting(() -> TaskTemplates.check(PayloadKind.SECRET, "a", text)));
    TaskTemplates.check(PayloadKind.CONFIG, "a", text.replace("Nam}", "Name}"));
  }

  private static String quoting(Executable check) {
    return assertThrows(TemplateFailure.class, check).quoting();
  }

  @Test
  void failureSaysThatASecretIsMissing() {
    cluster.done(TestCluster.createService("own", TestCluster.spec("own", 1)));
    cluster.tasks("own", "n1", "own-task");
    TaskTemplates templates = new TaskTemplates(cluster.task("own-task"), cluster.state());
    Map<String, Map<String, String>> none =
        Map.of("env", Map.of(), "secret", Map.of(), "config", Map.of());
    assertEquals(
        "expanding line 1 of config c failed in the function secret: the service has no secret with that target",
        assertThrows(
                IllegalArgumentException.class,
                () -> templates.fill("config c", "{{secret `hush`}}", none))
            .getMessage());
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = ';',
      value = {
        "DSN=hush{{slice .Node.Hostname 9}}; expanding env DSN failed in the function slice",
        "A={{hush}}; expanding env A failed",
        "{{hush}}=hush; expanding env failed",
        "hush{{hush}}; expanding env failed"
      })
  void failureNamesTheVariableAndQuotesNothing(String variable, String message) {
    TemplateFailure failure = assertThrows(TemplateFailure.class, () -> filled(variable));
    assertEquals(message, failure.getMessage());
    assertNull(failure.getCause());
  }

  @Test
  void mistakesHaveClearMessages() {
    assertEquals(
        "expanding env A: there is no field .Task.Nam: there are ID, Name, Slot",
        quoting(() -> TaskTemplates.check(labelled("A={{.Task.Nam}}"))));
    assertEquals(
        "expanding env A: the action that begins with {{if eq is not closed",
        quoting(() -> TaskTemplates.check(labelled("A={{if eq"))));
  }
}
