package io.meshd.dataplane.underlay;

import io.meshd.dataplane.IpAddress;
import io.meshd.dataplane.PathTiming;
import io.meshd.dataplane.vxlan.BatchCheck;
import io.meshd.dataplane.vxlan.OffloadCheck;
import io.meshd.dataplane.vxlan.PathSearch;
import io.meshd.dataplane.wire.FrameView;
import io.meshd.dataplane.wire.OffloadProbe;
import io.meshd.dataplane.wire.PathProbe;
import java.util.random.RandomGenerator;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Exchanges the messages of one path's {@link OffloadCheck} and {@link BatchCheck}. Each sends an
 * {@link OffloadProbe}, then asks the peer how many bytes arrived intact. The checks take turns,
 * because the peer counts only one probe at a time. Guarded by the lock of {@link PathProber}.
 *
 * <p>These probes are large, so an idle path gets only those that the fast path's first verdict
 * needs. A check that becomes due there waits for the next frame.
 */
final class OffloadProber {
  /** All messages about paths are logged under one name. */
  private static final Logger LOG = LoggerFactory.getLogger(PathProber.class);

  /**
   * Timeouts without a sign that a new peer checks offload probes, after which it is untestable.
   */
  private static final int SILENT_TIMEOUTS = 3;

  private final IpAddress address;
  private final int vtep;
  private final Shared shared;
  private final long untestableAfter;
  final OffloadCheck offloads = new OffloadCheck(System.nanoTime());
  final BatchCheck batches;
  private final PortProber ports;

  /** Whether the path had traffic lately, or somebody has asked for its state. */
  boolean inUse;

  /** Whether the MTU was confirmed since the last check of batches began. */
  boolean batchesDue;

  // The last batch probe.
  private int batchNonce;
  private int batchBytesEach;

  // The peer's last offload probe.
  private int peerNonce;
  private int peerBytes;

  /** Whether the peer checks offload probes; an older one would count them as drops. */
  boolean peerChecks;

  volatile boolean losesBatches;

  /** Sends a {@link PathProbe} without padding. */
  interface Sender {
    void send(int vtep, int kind, int size, long nonce);
  }

  /** Empties the error queue of a path's socket, which would otherwise fail the next send. */
  interface ErrorReader {
    void read(int vtep, long now);
  }

  /**
   * What all paths share.
   *
   * @param publish called when {@link #losesBatches} has changed
   */
  record Shared(
      Sender sender,
      BatchProbe batchProbe,
      boolean ipv6,
      PathProber.FastPath fastPath,
      RandomGenerator random,
      ErrorReader errors,
      Runnable publish) {}

  OffloadProber(IpAddress address, PathTiming timing, PortProber ports, Shared shared) {
    this.ports = ports;
    this.address = address;
    this.shared = shared;
    vtep = address.vtepKey();
    batches = new BatchCheck(timing);
    untestableAfter = System.nanoTime() + SILENT_TIMEOUTS * timing.answerWithin().toNanos();
  }

  boolean mayStartBatchCheck() {
    return batchesDue && inUse && !batches.isRunning() && !offloads.isInRound();
  }

  void startBatchCheck(long now) {
    batchesDue = false;
    batches.start(now);
  }

  boolean checksBatches() {
    return batches.isRunning() || (batchesDue && inUse);
  }

  /** Whether a check needs its next step within a fraction of a second. */
  boolean waits() {
    return (peerChecks && offloads.asksEarly()) || batches.isRunning() || mayStartBatchCheck();
  }

  void checkBatches(int mtu, long now) {
    switch (batches.next(now)) {
      case NOTHING, CONTROL -> {}
      case PROBE -> {
        shared.errors.read(vtep, now);
        batchNonce = shared.random.nextInt();
        batchBytesEach = BatchProbe.bytesEach(mtu, shared.ipv6);
        if (!shared.batchProbe.send(vtep, batchNonce, batchBytesEach, batches.withSingles())) {
          batches.refused();
          publishBatches();
        }
      }
      case QUESTION -> send(PathProbe.OFFLOAD_QUESTION, 0, batchNonce, now);
    }
  }

  void checkOffloads(int mtu, long now) {
    switch (peerChecks && !batches.isRunning() ? offloads.next(now) : OffloadCheck.Step.NOTHING) {
      case NOTHING -> {}
      case PROBE -> {
        // Each probe has another source port, so lost ports would look like broken offloads.
        if ((inUse || offloads.isUndecided()) && !ports.check.suspectsPorts()) {
          int nonce = shared.random.nextInt();
          offloads.probed(nonce, shared.fastPath.probe(vtep, nonce), now);
        } else {
          offloads.postpone(now);
        }
      }
      case CONTROL -> {
        ports.request(now);
        shared.errors.read(vtep, now);
        int nonce = shared.random.nextInt();
        int size = BatchProbe.bytesEach(mtu == 0 ? PathSearch.BASE : mtu, shared.ipv6);
        offloads.probed(nonce, shared.batchProbe.sendControl(vtep, nonce, size), now);
      }
      case QUESTION -> send(PathProbe.OFFLOAD_QUESTION, 0, offloads.nonce(), now);
    }
  }

  /** Counts the intact bytes in a segment of the peer's probe, whose ports are its nonce. */
  void receivedSegment(FrameView segment) {
    int bytes = OffloadProbe.intactBytes(segment);
    if (bytes > 0) {
      int before = segment.ports() == peerNonce ? peerBytes : 0;
      peerNonce = segment.ports();
      peerBytes = Math.min(before + bytes, 0xffff);
    }
  }

  void receivedQuestion(long nonce, long now) {
    send(PathProbe.OFFLOAD_ANSWER, (int) nonce == peerNonce ? peerBytes : 0, nonce, now);
  }

  void receivedAnswer(long nonce, int intact, int mtu, long now, Runnable resultChanged) {
    if (batches.isRunning() && nonce == batchNonce) {
      int lostSingles = batches.withSingles() ? BatchProbe.lostSingles(intact, batchBytesEach) : 0;
      batches.answered(BatchProbe.lostInBatch(intact, batchBytesEach), lostSingles, now);
      publishBatches();
      checkBatches(mtu, now);
    }
    OffloadCheck.Result before = offloads.result();
    offloads.answered((int) nonce, intact, now);
    if (offloads.result() != before) {
      resultChanged.run();
    }
    checkOffloads(mtu, now);
  }

  OffloadCheck.Result result(long now) {
    if (ports.check.losesPorts() && offloads.result() != OffloadCheck.Result.CORRUPT) {
      return OffloadCheck.Result.LOSES_PORTS;
    }
    boolean untestable = !peerChecks && now - untestableAfter > 0;
    return untestable ? OffloadCheck.Result.UNTESTABLE : offloads.result();
  }

  private void send(int kind, int size, long nonce, long now) {
    shared.errors.read(vtep, now);
    shared.sender.send(vtep, kind, size, nonce);
  }

  private void publishBatches() {
    if (batches.isBroken() == losesBatches) {
      return;
    }
    losesBatches = batches.isBroken();
    shared.publish.run();
    if (losesBatches) {
      LOG.warn(
          "batches of UDP datagrams (GSO) do not arrive intact at {}: sending single datagrams",
          address);
    } else {
      LOG.info("batches of UDP datagrams (GSO) to {} are no longer lost", address);
    }
  }
}
