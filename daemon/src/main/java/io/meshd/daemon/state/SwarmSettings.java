package io.meshd.daemon.state;

import com.fasterxml.jackson.annotation.JsonInclude;
import io.meshd.api.FlowCacheSetting;
import java.time.Duration;
import java.util.Map;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * Settings of the cluster of which workers have only {@code flowCache}. {@code raft} and {@code
 * labels} have no effect: a Docker Swarm's clients send them and expect to read them again.
 *
 * @param raft fields of the spec's {@code Raft} that differ from Docker's defaults
 * @param labels of the cluster
 * @param forceRotate the last {@code CAConfig.ForceRotate}: another number asks for a new CA
 * @param heartbeatNanos {@code Dispatcher.HeartbeatPeriod}; null for the default
 * @param stateLimit bytes that the state may grow to; null for the default
 * @param flowCache {@code kernel}; null for off
 * @param volumeWaitNanos see {@link #volumeWait}
 * @param volumeWaitChosen true if a user has set a value that 0.8 used as a default; else null
 */
public record SwarmSettings(
    Map<String, Long> raft,
    Map<String, String> labels,
    long forceRotate,
    @Nullable Long heartbeatNanos,
    @Nullable Long stateLimit,
    @Nullable String flowCache,
    @JsonInclude(JsonInclude.Include.NON_NULL) @Nullable Long volumeWaitNanos,
    @JsonInclude(JsonInclude.Include.NON_NULL) @Nullable Boolean volumeWaitChosen) {

  /** What 0.8 stored for a new cluster. */
  private static final Duration FORMER_VOLUME_WAIT = Duration.ofMinutes(5);

  public static final SwarmSettings NONE =
      new SwarmSettings(Map.of(), Map.of(), 0, null, null, null, null, null);

  /** Swarm's default (swarmkit manager/dispatcher). */
  public static final Duration DEFAULT_HEARTBEAT = Duration.ofSeconds(5);

  public static final long DEFAULT_STATE_LIMIT = 256L << 20;

  public SwarmSettings {
    raft = Map.copyOf(Objects.requireNonNullElse(raft, Map.of()));
    labels = Map.copyOf(Objects.requireNonNullElse(labels, Map.of()));
  }

  /** The settings in a state, or else the defaults. */
  public static SwarmSettings of(ClusterState state) {
    ClusterRecord cluster = state.cluster();
    return cluster == null ? NONE : Objects.requireNonNullElse(cluster.settings(), NONE);
  }

  /** The value of {@code --dispatcher-heartbeat}: any positive duration. */
  public Duration heartbeatPeriod() {
    return heartbeatNanos == null ? DEFAULT_HEARTBEAT : Duration.ofNanos(heartbeatNanos);
  }

  /** The lowest {@link CommandFormat} that knows these settings. */
  public int format() {
    if (volumeWaitChosen != null) {
      return CommandFormat.HELD_SLOTS;
    }
    if (volumeWaitNanos != null) {
      return CommandFormat.NODE_DATA;
    }
    if (flowCache != null) {
      return CommandFormat.FLOW_CACHE;
    }
    return heartbeatNanos == null && stateLimit == null
        ? CommandFormat.SWARM_SETTINGS
        : CommandFormat.CLUSTER_LIMITS;
  }

  /**
   * How long a held slot waits for its lost node; null for no limit. Until all managers know log
   * format 17, no value means no wait. From then on it means no limit, as does 0.8's default.
   */
  public static @Nullable Duration volumeWait(ClusterState state) {
    SwarmSettings settings = of(state);
    Duration stored = Duration.ofNanos(Objects.requireNonNullElse(settings.volumeWaitNanos, 0L));
    boolean unlimited =
        CommandFormat.agreed(state) >= CommandFormat.HELD_SLOTS
            && settings.volumeWaitChosen == null
            && wasDefault(stored);
    return unlimited ? null : stored;
  }

  private static boolean wasDefault(Duration wait) {
    return wait.isZero() || wait.equals(FORMER_VOLUME_WAIT);
  }

  /** {@code wait}: null for no limit. {@code format}: the agreed {@link CommandFormat}. */
  public SwarmSettings withVolumeWait(@Nullable Duration wait, int format) {
    boolean chosen = wait != null && wasDefault(wait) && format >= CommandFormat.HELD_SLOTS;
    return new SwarmSettings(
        raft,
        labels,
        forceRotate,
        heartbeatNanos,
        stateLimit,
        flowCache,
        wait == null || wait.isZero() ? null : wait.toNanos(),
        chosen ? true : null);
  }

  public boolean usesKernel() {
    return FlowCacheSetting.KERNEL.equals(flowCache);
  }

  @Nullable SwarmSettings forWorkers() {
    return flowCache == null
        ? null
        : new SwarmSettings(Map.of(), Map.of(), 0, null, null, flowCache, null, null);
  }
}
