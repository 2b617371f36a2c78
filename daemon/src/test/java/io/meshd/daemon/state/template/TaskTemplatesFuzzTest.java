package io.meshd.daemon.state.template;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertLinesMatch;

import io.meshd.daemon.state.PayloadKind;
import io.meshd.daemon.state.TestCluster;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/** Go templates of specs, secrets and configs: the check on a manager, and the result on a node. */
@Tag("large-results")
class TaskTemplatesFuzzTest {
  private static final Map<String, Map<String, String>> LOOKUPS =
      Map.of("env", Map.of("A", "1"), "secret", Map.of("key", "é"), "config", Map.of());

  private final TaskTemplates templates;

  TaskTemplatesFuzzTest() {
    TestCluster cluster = TestCluster.of(1);
    cluster.done(TestCluster.createService("web", TestCluster.spec("web", 1)));
    cluster.tasks("web", "n1", "task");
    templates = new TaskTemplates(cluster.task("task"), cluster.state());
  }

  static Stream<String> seeds() {
    return Stream.of(
        "{{.Node.Hostname}}-{{- .Task.Slot -}} {{/* comment */}}{{index .Service.Labels \"a\"}}",
        "{{if and (eq .Task.Slot \"1\") (not false)}}a{{else if lt 1 2.5}}b{{else}}c{{end}}",
        "{{range $key, $value := .Node.Labels}}{{break}}{{else}}{{range 3}}{{continue}}{{end}}{{end}}",
        "{{define \"x\"}}{{.}}{{end}}{{template \"x\" .Task}}{{block \"y\" 1}}{{end}}",
        "{{with $x := secret `key`}}{{$x = env \"A\"}}{{slice $x 0 1 | len}}{{end}}",
        "{{printf \"%05d|%-8.3s|%q|%x|%e|%v\" 7 \"abcd\" \"\\u00e9\\n\" 'a' 1e3 .Node}}",
        "{{range 9}}{{$a := printf `%.999999f %.999999e` 0.1 0.1}}{{end}}",
        "{{join \",\" .Service.Name 0x1F | html | urlquery | println}}{{or nil 1 | print}}");
  }

  @ParameterizedTest
  @MethodSource("seeds")
  void fillsOrRefuses(String template) {
    try {
      TaskTemplates.check(PayloadKind.CONFIG, "conf", template);
    } catch (TemplateFailure refused) {
      assertLinesMatch(
          List.of("expanding config conf: line \\d+ of the template has an error"),
          List.of(String.valueOf(refused.getMessage())));
    }
    try {
      var _ = templates.fill("config conf", template, LOOKUPS);
    } catch (IllegalArgumentException refused) {
      assertEquals(IllegalArgumentException.class, refused.getClass());
    }
  }
}
