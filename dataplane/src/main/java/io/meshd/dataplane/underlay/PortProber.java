package io.meshd.dataplane.underlay;

import io.meshd.dataplane.IpAddress;
import io.meshd.dataplane.vxlan.PortLossCheck;
import java.util.List;
import java.util.random.RandomGenerator;
import java.util.stream.IntStream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Runs one path's {@link PortLossCheck}, and has {@link SendingPorts} avoid the ports that it finds
 * lost. Guarded by the lock of {@link PathProber}.
 *
 * <p>The ports are checked while the path has traffic, and when another probe gets no answer. These
 * probes invite the peer to check its own ports, because the replies will need them. Probes that
 * only follow an invitation invite nobody, so that an idle path becomes quiet.
 *
 * <p>Limit: A new daemon does not know which ports its paths lose, and uses them for some seconds.
 */
final class PortProber {
  private static final Logger LOG = LoggerFactory.getLogger(PathProber.class);

  /** How long a reason for checks lasts: longer than a check that finds nothing. */
  private static final long REASON_LASTS = 2_000_000_000L;

  /** Sends a port probe; false if this node was too busy. */
  @FunctionalInterface
  interface Sender {
    boolean send(int vtep, SendingPorts.Port from, long nonce, int answerPort, boolean invites);
  }

  private final IpAddress address;
  private final int vtep;
  private final SendingPorts ports;
  private final PortLossCheck.Sender sender;

  /** The upper half of all nonces. The lower one has the two ports of the probe. */
  private final int secret;

  final PortLossCheck check;
  private long invitesUntil;
  private long invitedUntil;
  private boolean invites;
  private int changes;
  private List<Integer> lost = List.of();

  PortProber(
      IpAddress address, SendingPorts ports, Sender probes, RandomGenerator random, long now) {
    this.address = address;
    this.ports = ports;
    vtep = address.vtepKey();
    secret = random.nextInt();
    check = new PortLossCheck(ports.count(), ports.inUse(), random, now);
    invitesUntil = now;
    invitedUntil = now;
    sender =
        (port, answerPort) -> {
          long nonce = (long) secret << Integer.SIZE | (long) answerPort << Short.SIZE | port;
          return probes.send(vtep, ports.get(port), nonce, answerPort, invites);
        };
  }

  /** Checks all ports now. */
  void request(long now) {
    invitesUntil = now + REASON_LASTS;
    check.request();
  }

  /** Another probe has got no answer. */
  void doubt(long now) {
    invitesUntil = now + REASON_LASTS;
    check.doubt(now);
  }

  /** The peer has asked for a check. */
  void invited(long now) {
    invitedUntil = now + REASON_LASTS;
  }

  void advance(boolean hasTraffic, long now) {
    invites = hasTraffic || now - invitesUntil < 0;
    if (hasTraffic || now - invitedUntil < 0) {
      check.refresh(now);
    }
    check.advance(now, sender);
  }

  /** Returns false if the answer is to no probe of this path. */
  boolean answered(long nonce) {
    boolean known = (int) (nonce >> Integer.SIZE) == secret;
    if (known) {
      check.answered((int) nonce & 0xffff, (int) nonce >>> Short.SIZE);
    }
    return known;
  }

  /** Applies the check's new verdicts, and returns whether there were any. */
  boolean applyVerdicts() {
    if (changes == check.changes()) {
      return false;
    }
    changes = check.changes();
    ports.avoidLost(vtep, check);
    lost =
        IntStream.range(0, ports.count())
            .filter(check::isLost)
            .mapToObj(index -> ports.get(index).number())
            .sorted()
            .toList();
    if (lost.isEmpty()) {
      LOG.info("datagrams from all UDP source ports arrive at {} again", address);
    } else {
      LOG.warn(
          "datagrams from the UDP source ports {} do not arrive at {}: sending from other ports",
          lost,
          address);
    }
    return true;
  }

  /** The numbers of the lost ports. */
  List<Integer> lost() {
    return lost;
  }
}
