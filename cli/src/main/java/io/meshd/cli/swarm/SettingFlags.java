package io.meshd.cli.swarm;

import io.meshd.cli.grammar.DurationOrUnlimited;
import io.meshd.cli.grammar.GoDuration;
import java.util.Map;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Option;

/** The flags for settings of the swarm that {@code swarm init} and {@code swarm update} share. */
final class SettingFlags {
  @Option(
      names = "--cert-expiry",
      paramLabel = "duration",
      description = "Validity period for node certificates (ns|us|ms|s|m|h)")
  @Nullable GoDuration certExpiry;

  @Option(
      names = "--task-history-limit",
      paramLabel = "int",
      description = "Task history retention limit (negative to keep all tasks)")
  @Nullable Integer historyLimit;

  @Option(
      names = "--snapshot-interval",
      paramLabel = "uint",
      description = "Number of log entries between Raft snapshots (stored, but has no effect)")
  @Nullable Long snapshotInterval;

  @Option(
      names = "--max-snapshots",
      paramLabel = "uint",
      description = "Number of additional Raft snapshots to retain (stored, but has no effect)")
  @Nullable Long maxSnapshots;

  @Option(
      names = "--dispatcher-heartbeat",
      paramLabel = "duration",
      description = "Dispatcher heartbeat period (ns|us|ms|s|m|h)")
  @Nullable GoDuration heartbeat;

  @Option(
      names = "--volume-wait",
      paramLabel = "duration",
      description =
          "How long a task waits for the lost node with its data, before it starts without it (ns|us|ms|s|m|h, or unlimited) (default unlimited)")
  @Nullable DurationOrUnlimited volumeWait;

  /** Returns the given settings by the section of the swarm's spec and their names there. */
  Map<String, Map<String, Object>> bySection() {
    Map<String, Map<String, Object>> sections = new TreeMap<>();
    put(sections, "CAConfig", "NodeCertExpiry", certExpiry == null ? null : certExpiry.nanos());
    put(sections, "Dispatcher", "HeartbeatPeriod", heartbeat == null ? null : heartbeat.nanos());
    put(sections, "Orchestration", "TaskHistoryRetentionLimit", historyLimit);
    put(sections, "Raft", "SnapshotInterval", snapshotInterval);
    put(sections, "Raft", "KeepOldSnapshots", maxSnapshots);
    return sections;
  }

  private static void put(
      Map<String, Map<String, Object>> sections,
      String section,
      String name,
      @Nullable Object value) {
    if (value != null) {
      sections.computeIfAbsent(section, s -> new TreeMap<>()).put(name, value);
    }
  }
}
