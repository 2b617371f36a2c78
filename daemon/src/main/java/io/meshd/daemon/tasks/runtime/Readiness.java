package io.meshd.daemon.tasks.runtime;

import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Follows on which of its published ports a new task listens. Each port gets clients as soon as the
 * task listens on it. The task counts as ready, so that an update may end the one before it, when
 * it listens on all TCP ports, or after {@link #LONGEST}: perhaps it never uses some of them.
 */
public final class Readiness {
  public static final Duration POLL_INTERVAL = Duration.ofMillis(50);
  private static final Duration LONGEST = Duration.ofSeconds(10);

  /** Most servers listen by then, and need only one entry in the Raft log. */
  private static final Duration QUICK = Duration.ofSeconds(1);

  /** With more published ports, none is reported before the task listens on all. */
  private static final int MOST_REPORTED = 100;

  private final DesiredTask task;
  private final long begun = System.nanoTime();

  public Readiness(DesiredTask task) {
    this.task = task;
  }

  public boolean over(TaskSockets sockets) {
    return sockets.listening().containsAll(task.awaitedPorts()) || takesLongerThan(LONGEST);
  }

  private boolean takesLongerThan(Duration time) {
    return System.nanoTime() - begun >= time.toNanos();
  }

  /**
   * Returns the published ports on which the task listens, if that is to be reported.
   *
   * @param reported the last such list, or null
   */
  public @Nullable List<String> news(TaskSockets sockets, @Nullable List<String> reported) {
    List<String> open = open(sockets);
    boolean tooEarly = open.isEmpty() && reported == null && !takesLongerThan(QUICK);
    return tooEarly || open.equals(reported) ? null : open;
  }

  private List<String> open(TaskSockets sockets) {
    List<String> open = new ArrayList<>();
    if (task.awaitedPorts().size() + task.datagramPorts().size() > MOST_REPORTED) {
      return open;
    }
    for (int port : task.awaitedPorts()) {
      if (sockets.listening().contains(port)) {
        open.add(port + "/tcp");
      }
    }
    for (int port : task.datagramPorts()) {
      if (sockets.datagrams().contains(port)) {
        open.add(port + "/udp");
      }
    }
    return List.copyOf(open);
  }
}
