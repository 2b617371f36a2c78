package io.meshd.daemon.cluster.orchestrate;

import static org.junit.jupiter.api.Assertions.assertTrue;

import io.meshd.daemon.state.TaskRecord;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import org.jspecify.annotations.Nullable;

/**
 * What a task does in a {@link Simulation}.
 *
 * @param rejected whether its node rejects it, as for a missing image or bind source
 * @param start how long it takes to become healthy
 * @param run how long it then runs before it exits by itself
 * @param stop how long it takes to stop when it is told to
 * @param unhealthy after how long a plain Compose task that is still starting counts as unhealthy
 * @param mountData what its node reports of its mounts; null for what the spec suggests
 */
public record TaskScript(
    boolean rejected,
    Duration start,
    Duration run,
    int exitCode,
    Duration stop,
    Duration unhealthy,
    @Nullable List<String> mountData) {
  static final Duration NEVER = Duration.ofDays(100_000);

  /** The simulation asks for each task's script at every step. */
  private static final Map<String, TaskScript> PARSED = new ConcurrentHashMap<>();

  /** Reads the script from the task's arguments, so that an update or a rollback changes it. */
  public static TaskScript of(TaskRecord task) {
    List<String> args = task.spec().containerSpec().args();
    return parse(args == null ? "" : String.join(" ", args));
  }

  /**
   * Parses words such as {@code start=10s run=2s exit=3}. Without any, a task starts and stops
   * immediately, and never exits by itself.
   *
   * <ul>
   *   <li>{@code start=}, {@code run=}, {@code stop=}, {@code unhealthy=}: a duration, or {@code
   *       never} for a step that never finishes
   *   <li>{@code exit=}: the exit code; without {@code run=}, the task exits as soon as it runs
   *   <li>{@code rejected}
   *   <li>{@code data=}: the {@link io.meshd.api.SourceKind} of its only mount
   *   <li>{@code v1}, {@code v2} and so on only make specs differ
   * </ul>
   */
  public static TaskScript parse(String text) {
    return PARSED.computeIfAbsent(text, TaskScript::parseWords);
  }

  private static TaskScript parseWords(String text) {
    Map<String, String> words = new HashMap<>();
    for (String word : text.split(" ", -1)) {
      assertTrue(
          word.matches("(start|run|stop|exit|unhealthy|data)=.+|rejected|v\\d+|"),
          "unknown word " + word);
      String[] parts = word.split("=", 2);
      words.put(parts[0], parts[parts.length - 1]);
    }
    return new TaskScript(
        words.containsKey("rejected"),
        duration(words.getOrDefault("start", "0s")),
        duration(words.getOrDefault("run", words.containsKey("exit") ? "0s" : "never")),
        Integer.parseInt(words.getOrDefault("exit", "0")),
        duration(words.getOrDefault("stop", "0s")),
        duration(words.getOrDefault("unhealthy", "never")),
        words.containsKey("data") ? List.of(words.get("data")) : null);
  }

  private static Duration duration(String text) {
    return text.equals("never") ? NEVER : Duration.parse("PT" + text);
  }
}
