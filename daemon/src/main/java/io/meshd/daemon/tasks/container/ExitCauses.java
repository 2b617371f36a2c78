package io.meshd.daemon.tasks.container;

import com.fasterxml.jackson.databind.JsonNode;
import io.meshd.api.FixedText;
import io.meshd.daemon.http.ApiException;
import io.meshd.daemon.tasks.container.EngineContainers.ContainerState;
import io.meshd.daemon.tasks.runtime.ManagedTask;
import java.io.IOException;
import java.time.Instant;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import org.jspecify.annotations.Nullable;

/**
 * Tells why one task's container has exited. The Engine's API does not say that, so it follows from
 * its {@code kill} events. Those that meshd has missed, or not yet read, are among the last events
 * that the Engine keeps in memory. Only {@link #onSignal} may be called by other threads than the
 * task's.
 *
 * <p>dockerd sends the same events for its shutdown, but closes its API first. So if the Engine was
 * away since the container last ran, it has stopped the container, unless it has live-restore.
 */
final class ExitCauses {
  static final String STOPPED_BY_ENGINE = "task: stopped by the Docker Engine's shutdown";

  private static final int KILL = 9;
  private static final int FIRST_REAL_TIME = 34;
  private static final int LAST_REAL_TIME = 64;

  /** From 1 on; signal(7). */
  private static final List<String> SIGNALS =
      List.of(
          ("HUP INT QUIT ILL TRAP ABRT BUS FPE KILL USR1 SEGV USR2 PIPE ALRM TERM STKFLT CHLD CONT"
                  + " STOP TSTP TTIN TTOU URG XCPU XFSZ VTALRM PROF WINCH IO PWR SYS")
              .split(" "));

  enum Cause {
    /** The process has exited by itself, or was killed without the Engine. */
    PROCESS,
    /** {@code docker stop}, {@code kill} or {@code restart}. */
    USER,
    /** The Engine has stopped. */
    ENGINE,
    /** The machine has shut down. Only the task's files tell that. */
    REBOOT,
    /** The exit code is that of a stop, but the Engine has dropped or withholds its events. */
    UNKNOWN
  }

  private final EngineCalls calls;

  /** When the Engine last sent each signal, by its number. */
  private final Map<Integer, Instant> signals = new ConcurrentHashMap<>();

  /** Whether this daemon has started the container or seen it run. */
  private boolean watched;

  // What has happened since the container was last seen to run.
  private boolean hadSignal;
  private boolean engineWasAway;

  ExitCauses(EngineCalls calls) {
    this.calls = calls;
  }

  /** Takes a {@code kill} event of the container. */
  void onSignal(JsonNode event) {
    signals.merge(
        event.at("/Actor/Attributes/signal").asInt(),
        time(event),
        (old, next) -> old.isAfter(next) ? old : next);
  }

  void noteStart() {
    watched = true;
  }

  void noteRunning() {
    watched = true;
    hadSignal = false;
    engineWasAway = false;
  }

  void noteSignal() {
    hadSignal = true;
  }

  /** Notes that the Engine has gone or returned. */
  void noteEngineChange() {
    engineWasAway = true;
  }

  /** Keeps an earlier restart of the Engine from explaining the container's next exit. */
  void forgetEngineChange() {
    engineWasAway = false;
  }

  /** Whether a container that no longer exists was stopped first, as by {@code docker rm -f}. */
  boolean wasRemovedByUser() {
    return hadSignal && !engineWasAway;
  }

  /** For a task that ends with its process; see {@link EngineStop#hasStopped}. */
  boolean wasStoppedByEngine(String id) throws IOException {
    return (engineWasAway || !watched) && (hadSignal || EngineStop.hasStopped(calls, id, watched));
  }

  /** The error of a container that has exited; null for the exit code 0. */
  static @Nullable String failure(ContainerState container) {
    int code = container.exitCode();
    if (!container.error().isEmpty()) {
      return ManagedTask.NOT_STARTED + EngineErrors.withFix(container.error());
    }
    if (code == 0) {
      return null;
    }
    return container.oomKilled()
        ? FixedText.TASK_OUT_OF_MEMORY.text(code)
        : "task: non-zero exit (" + code + ")";
  }

  /** For a task that keeps its container. */
  Cause of(ContainerState container) throws IOException {
    try {
      List<JsonNode> kept = EngineStop.keptEvents(calls.engine());
      List<JsonNode> own =
          kept.stream()
              .filter(event -> event.at("/Actor/ID").asText().equals(container.id()))
              .toList();
      own.stream().filter(event -> is(event, "kill")).forEach(this::onSignal);
      boolean restarted =
          watched
              ? engineWasAway && own.stream().noneMatch(event -> is(event, "start"))
              : kept.size() < EngineStop.KEPT_EVENTS && own.isEmpty();
      if (restarted && !EngineStop.hasLiveRestore(calls)) {
        return Cause.ENGINE;
      }
      boolean dropped =
          !watched
              && kept.size() >= EngineStop.KEPT_EVENTS
              && time(kept.getFirst()).isAfter(container.startedAt());
      if (dropped && !wasStopped(container) && mayFollowStop(container, kept.getFirst(), own)) {
        return Cause.UNKNOWN;
      }
    } catch (RefusedException | ApiException _) { // an authorization plugin may forbid these calls
      if (watched && engineWasAway) {
        return Cause.ENGINE;
      }
      if (!watched && !wasStopped(container) && hasExitCodeOfStop(container)) {
        return Cause.UNKNOWN;
      }
    }
    return wasStopped(container) ? Cause.USER : Cause.PROCESS;
  }

  /**
   * Whether the signal of a stop may be among the events before the {@code oldest}. {@code docker
   * stop} also has an event at the exit, and {@code docker kill} ends a container immediately.
   */
  private static boolean mayFollowStop(
      ContainerState container, JsonNode oldest, List<JsonNode> own) {
    if (time(oldest).isBefore(container.finishedAt())) {
      return own.stream()
          .anyMatch(event -> is(event, "stop") && !time(event).isBefore(container.startedAt()));
    }
    return hasExitCodeOfStop(container);
  }

  private static boolean hasExitCodeOfStop(ContainerState container) {
    int signal = container.exitCode() - 128;
    return !container.oomKilled()
        && (container.exitCode() == 0
            || signal == KILL
            || isNamed(signal, container.stopSignal().isEmpty() ? "TERM" : container.stopSignal()));
  }

  /**
   * The Engine's rule for suspending a restart policy (moby, daemon/kill.go): SIGKILL, the stop
   * signal, or any signal for a container that names none.
   */
  private boolean wasStopped(ContainerState container) {
    return signals.entrySet().stream()
        .filter(sent -> !sent.getValue().isBefore(container.startedAt()))
        .map(Map.Entry::getKey)
        .anyMatch(
            signal ->
                signal == KILL
                    || container.stopSignal().isEmpty()
                    || isNamed(signal, container.stopSignal()));
  }

  /** {@code name}: a number, or a name with or without SIG, in upper or lower case. */
  static boolean isNamed(int signal, String name) {
    String bare = name.toUpperCase(Locale.ROOT).replaceFirst("^SIG", "");
    return signal == SIGNALS.indexOf(bare) + 1
        || bare.equals(Integer.toString(signal))
        || bare.equals("RTMIN" + offset(signal - FIRST_REAL_TIME))
        || bare.equals("RTMAX" + offset(signal - LAST_REAL_TIME));
  }

  private static String offset(int distance) {
    return distance == 0 ? "" : "%+d".formatted(distance);
  }

  private static boolean is(JsonNode event, String action) {
    return event.path("Action").asText().equals(action);
  }

  private static Instant time(JsonNode event) {
    return Instant.EPOCH.plusNanos(event.path("timeNano").asLong());
  }
}
