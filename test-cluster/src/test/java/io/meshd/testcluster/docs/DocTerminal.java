package io.meshd.testcluster.docs;

import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.meshd.packaging.DocPages;
import io.meshd.packaging.DocPages.Step;
import io.meshd.testcluster.harness.Cluster;
import io.meshd.testcluster.harness.CommandResult;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Arrays;
import java.util.List;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** Types the commands of a page on a cluster, and compares their output with the page's. */
public final class DocTerminal {
  private static final Pattern TOKEN = Pattern.compile("SWM(TKN|KEY)-1-[-0-9A-Za-z+/]+");

  /** Stands in a page for text that differs each time. */
  private static final String ANY = "…";

  /** Commands that change nothing. They are repeated until the answer is right. */
  private static final Pattern READ_ONLY =
      Pattern.compile(
          "(curl|ping) .*"
              + "|.* (ls|ps|trace|exec|doctor|counters|inspect|info|logs|join|monitor|members) .*");

  /** Commands that need no shell. They run in this JVM, which saves half a second each. */
  private static final Pattern MESHCTL_ONLY =
      Pattern.compile("meshctl(\\s+('[^']*'|[-\\w./:=,@{}]+))+");

  private static final Pattern WORD = Pattern.compile("'([^']*)'|\\S+");

  private String token = "";

  /** The exports of the current page so far; its reader's shell would keep them. */
  private String exports = "";

  private final Cluster cluster;
  private final Path directory;

  /** {@code directory}: the working directory, as the nodes see it. */
  public DocTerminal(Cluster cluster, Path directory) {
    this.cluster = cluster;
    this.directory = directory;
  }

  /** Types the page's {@code sh} block that begins with these words. */
  public void type(String page, String firstWords) {
    typeSession(
        DocPages.steps(
            DocPages.blocks(page).stream()
                .filter(block -> block.lines().getFirst().startsWith(firstWords))
                .findFirst()
                .orElseThrow()));
  }

  void typeSession(List<Step> steps) {
    exports = "";
    steps.forEach(this::typeCommand);
  }

  private void typeCommand(Step step) {
    String command =
        step.command().replaceFirst("\\s+# .*", "").replaceAll("SWM(TKN|KEY)-1-" + ANY, token);
    if (command.startsWith("export ")) {
      exports += command + "; ";
      return;
    }
    if (!READ_ONLY.matcher(command + " ").matches()) {
      assertAnswer(step, run(step.node(), command));
      return;
    }
    await(step.place())
        .atMost(Duration.ofSeconds(90))
        .pollDelay(Duration.ZERO)
        .pollInterval(Duration.ofMillis(200))
        .untilAsserted(() -> assertAnswer(step, run(step.node(), command)));
  }

  private CommandResult run(String node, String command) {
    // The meshctl in this JVM would use the files of this machine, not the node's.
    if (!MESHCTL_ONLY.matcher(command).matches()
        || command.matches(".*( /run/|[.]backup|[.]yml).*")) {
      return cluster.run(node, "sh", "-c", "cd '" + directory + "'; " + exports + command);
    }
    return cluster.meshctl(
        node,
        WORD.matcher(command)
            .results()
            .skip(1)
            .map(word -> word.group(1) == null ? word.group() : word.group(1))
            .toArray(String[]::new));
  }

  /**
   * Asserts the result of a command: with an answer in the page the output must match it, and may
   * be an error; without one the command must succeed.
   */
  private void assertAnswer(Step step, CommandResult result) {
    String text = (result.out() + "\n" + result.err()).strip();
    assertTrue(
        isExpected(step, result),
        "%s: %s# %s%n%s".formatted(step.place(), step.node(), step.command(), text));
    Matcher found = TOKEN.matcher(text);
    if (found.find()) {
      token = found.group();
    }
  }

  /**
   * The two streams are captured apart, so a warning may have come before the output or after it.
   */
  private static boolean isExpected(Step step, CommandResult result) {
    return step.answer().isEmpty()
        ? result.ok()
        : Stream.of(result.out() + "\n" + result.err(), result.err() + "\n" + result.out())
            .map(String::strip)
            .anyMatch(answerPattern(step).asMatchPredicate());
  }

  /** The pattern of the page's answer; any white space matches, as columns differ in width. */
  private static Pattern answerPattern(Step step) {
    String text = String.join("\n", step.answer()).strip().replaceAll("\\s*" + ANY + "\\s*", ANY);
    return Pattern.compile(
        Arrays.stream(text.split(ANY, -1))
            .map(DocTerminal::quote)
            .collect(Collectors.joining(".*")),
        Pattern.DOTALL);
  }

  private static String quote(String part) {
    return Arrays.stream(part.split("\\s+", -1))
        .map(Pattern::quote)
        .collect(Collectors.joining("\\s+"));
  }
}
