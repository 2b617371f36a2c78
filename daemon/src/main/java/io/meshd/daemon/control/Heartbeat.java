package io.meshd.daemon.control;

import io.meshd.dataplane.sys.AlignedSleep;
import io.meshd.dataplane.sys.Supervisor;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.function.BooleanSupplier;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Tells the leader each second that this node is alive. An empty report finds the leader; then a
 * {@link HeartbeatConnection} to it carries the beats for as long as it works. Managers of older
 * versions have none and get a report each second.
 */
public final class Heartbeat implements AutoCloseable {
  private static final Logger LOG = LoggerFactory.getLogger(Heartbeat.class);
  private static final Duration INTERVAL = Duration.ofSeconds(1);

  /** Pause after a line could not be opened; an older manager may have been upgraded meanwhile. */
  private static final Duration NEXT_LINE = Duration.ofSeconds(30);

  private final RemoteReports managers;
  private final BooleanSupplier leads;
  private final Supplier<List<String>> relayed;
  private final Thread thread;
  private @Nullable HeartbeatConnection line;
  private long nextLine = System.nanoTime();

  /** The heartbeat of a worker. */
  public Heartbeat(RemoteReports managers) {
    this(managers, () -> false, List::of);
  }

  /**
   * The heartbeat of a manager.
   *
   * @param leads whether this node is the leader itself, which needs no beats
   * @param relayed takes the IDs of the workers whose beats came here instead of to the leader
   */
  public Heartbeat(RemoteReports managers, BooleanSupplier leads, Supplier<List<String>> relayed) {
    this.relayed = relayed;
    this.managers = managers;
    this.leads = leads;
    // A virtual thread would be woken by way of the JDK's timer and poller threads.
    this.thread =
        Thread.ofPlatform().daemon().name("heartbeat").unstarted(Supervisor.restarting(this::run));
  }

  public void start() {
    thread.start();
  }

  private void run() {
    try {
      for (; ; ) {
        if (leads.getAsBoolean()) {
          closeLine();
        } else if (!beatOnLine()) {
          report();
        }
        relay();
        AlignedSleep.await(INTERVAL);
      }
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt(); // closed
    } finally {
      closeLine();
    }
  }

  private void relay() throws InterruptedException {
    List<String> workers = relayed.get();
    try {
      if (!workers.isEmpty() && !leads.getAsBoolean()) {
        managers.relayHeartbeats(workers);
      }
    } catch (IOException e) {
      LOG.debug("cannot relay the heartbeats of {} to the leader: {}", workers, ErrorText.of(e));
    }
  }

  private boolean beatOnLine() {
    if (line == null) {
      return false;
    }
    try {
      line.beat();
      return true;
    } catch (IOException e) {
      LOG.debug("heartbeat connection lost: {}", ErrorText.of(e));
      closeLine();
      return false;
    }
  }

  private void report() throws InterruptedException {
    try {
      managers.send(List.of());
    } catch (IOException e) {
      LOG.debug("cannot send a heartbeat to any manager: {}", ErrorText.of(e));
      return;
    }
    if (System.nanoTime() - nextLine < 0) {
      return;
    }
    try {
      line = managers.openBeatLine();
    } catch (IOException e) {
      LOG.debug("cannot open a heartbeat connection: {}", ErrorText.of(e));
    }
    if (line == null) {
      nextLine = System.nanoTime() + NEXT_LINE.toNanos();
    }
  }

  private void closeLine() {
    try {
      if (line != null) {
        line.close();
      }
    } catch (IOException e) {
      LOG.debug("cannot close the heartbeat connection: {}", ErrorText.of(e));
    }
    line = null;
  }

  @Override
  public void close() {
    thread.interrupt();
  }
}
