package io.meshd.daemon.cluster.control;

import io.meshd.dataplane.sys.thread.Backoff;
import io.meshd.dataplane.sys.thread.ControlLoop;
import java.io.IOException;
import java.time.Duration;
import java.util.function.BooleanSupplier;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Tells the leader each second that this node is alive. An empty report finds the leader; then a
 * {@link HeartbeatConnection} to it carries the beats for as long as it works. Managers of older
 * versions have none and get a report each second. So does the leader of an impaired node, because
 * only a report can give the reason.
 */
public final class Heartbeat implements AutoCloseable {
  private static final Logger LOG = LoggerFactory.getLogger(Heartbeat.class);
  private static final Duration INTERVAL = Duration.ofSeconds(1);

  /** Pause after a line could not be opened. */
  private static final Duration NEXT_LINE = Duration.ofSeconds(30);

  private final RemoteReports managers;
  private final BooleanSupplier leads;
  private final Supplier<NodeLiveness.Relayed> relayed;
  private final Supplier<String> impairment;
  private final ControlLoop loop =
      new ControlLoop("heartbeat", "send a heartbeat to a manager", this::tick)
          .every(INTERVAL)
          .retryWith(Backoff.everySecond())
          .atEnd(this::closeLine)
          .onPlatformThread()
          .quiet();
  private @Nullable HeartbeatConnection line;
  private long nextLine = System.nanoTime();

  /** The heartbeat of a worker. */
  public Heartbeat(RemoteReports managers, Supplier<String> impairment) {
    this(managers, impairment, () -> false, () -> NodeLiveness.Relayed.NONE);
  }

  /**
   * The heartbeat of a manager.
   *
   * @param impairment why this node cannot start tasks, or empty; must not block
   * @param leads whether this node is the leader itself, which needs no beats
   * @param relayed takes the beats that came here instead of to the leader
   */
  public Heartbeat(
      RemoteReports managers,
      Supplier<String> impairment,
      BooleanSupplier leads,
      Supplier<NodeLiveness.Relayed> relayed) {
    this.impairment = impairment;
    this.relayed = relayed;
    this.managers = managers;
    this.leads = leads;
  }

  public void start() {
    loop.start();
  }

  private void tick() throws IOException, InterruptedException {
    try {
      if (leads.getAsBoolean()) {
        closeLine();
      } else {
        beat(impairment.get());
      }
    } finally {
      relay();
    }
  }

  private void beat(String reason) throws IOException, InterruptedException {
    if (!reason.isEmpty()) {
      closeLine();
    }
    if (!beatOnLine()) {
      report(reason);
    }
  }

  private void relay() throws InterruptedException {
    NodeLiveness.Relayed others = relayed.get();
    try {
      if (!others.equals(NodeLiveness.Relayed.NONE) && !leads.getAsBoolean()) {
        managers.heartbeat(impairment.get(), others);
      }
    } catch (IOException e) {
      LOG.debug("cannot relay the heartbeats of {} to the leader: {}", others, ErrorText.of(e));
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

  private void report(String reason) throws IOException, InterruptedException {
    try {
      managers.heartbeat(reason, NodeLiveness.Relayed.NONE);
    } catch (IOException e) {
      throw new IOException(ErrorText.of(e), e);
    }
    if (!reason.isEmpty() || System.nanoTime() - nextLine < 0) {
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
    loop.close();
  }
}
