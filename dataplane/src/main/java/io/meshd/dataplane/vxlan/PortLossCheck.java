package io.meshd.dataplane.vxlan;

import java.util.Arrays;
import java.util.random.RandomGenerator;

/**
 * Finds the source ports from which datagrams do not reach one peer, as when a member of a bond or
 * ECMP group is broken. Ports are indexes here; the spare ones come last. Has no clock and no
 * socket, like {@link PathSearch}. Not thread-safe.
 *
 * <p>A <b>check</b> begins with a round of one probe from each port in use. If all are answered, it
 * is over. Otherwise further rounds try the spare ports, and repeat the silent ones together with a
 * <b>witness</b>, a port that was answered before. A port is lost when the witness has had {@value
 * #EVIDENCE} answers during its silence. Random loss and outages hit both alike, so at any rate of
 * loss fewer than one silence in 2^24 ends that way. A lost port works again after {@value
 * #ROUNDS_TO_RETURN} answered rounds in a row.
 *
 * <p>The way back may lose ports too. So each probe names the peer's port for its answer, and all
 * probes of a round name the same. After a round without any answer, each port asks for another
 * one, until an answer arrives.
 */
public final class PortLossCheck {
  /** Between checks of a path with traffic. A verdict takes up to five seconds more. */
  static final long INTERVAL = 2_500_000_000L;

  /** Between checks of a peer that answers nothing and gets no traffic. */
  static final long SILENT_INTERVAL = 30_000_000_000L;

  /** Five ticks of the loops' timer. */
  private static final long ROUND = 450_000_000L;

  private static final int TRIES = 4;
  private static final int EVIDENCE = 24;
  private static final int ROUNDS_TO_RETURN = 3;

  /** Rounds in a row without any answer that end a check. */
  private static final int SILENT_ROUNDS = 4;

  /** Sends a probe. */
  @FunctionalInterface
  public interface Sender {
    /**
     * @param answerPort the peer's port for the answer, from 0 to 255
     * @return false if this node was too busy to send it
     */
    boolean send(int port, int answerPort);
  }

  private static final class Port {
    // In the current round.
    int tries;
    int sent;
    int answers;

    /** Whether the current check has probed it. */
    boolean tested;

    /** Whether its last round was answered. */
    boolean answered;

    boolean lost;
    int evidence;
    int returns;

    boolean isUndecided() {
      return lost ? returns > 0 : tested && !answered;
    }
  }

  private final Port[] ports;
  private final int inUse;
  private final RandomGenerator random;
  private long allowance;
  private int witness;
  private int answerPort;
  private int silentRounds;
  private boolean requested;
  private boolean withSpares;
  private boolean running;
  private boolean inRound;
  private long roundEnd;
  private long began;
  private long checked;
  private int changes;

  /**
   * @param inUse the number of ports that are not spare
   * @param now nanoseconds of a monotonic clock, as in all methods here
   */
  public PortLossCheck(int count, int inUse, RandomGenerator random, long now) {
    ports = new Port[count];
    Arrays.setAll(ports, _ -> new Port());
    this.inUse = inUse;
    this.random = random;
    began = now - SILENT_INTERVAL;
    checked = began;
    roundEnd = now;
  }

  /** Sets how long an answer may take on a slow path, in nanoseconds. */
  public void allow(long roundTrip) {
    allowance = roundTrip;
  }

  /** Asks for a check of all ports, after the one that is running. */
  public void request() {
    requested = true;
    withSpares = true;
  }

  /** Asks for a check if the last one is {@link #INTERVAL} old. */
  public void refresh(long now) {
    requested |= !running && now - began >= INTERVAL;
  }

  /** Asks for a check because another probe was not answered; rarely if the peer seems gone. */
  public void doubt(long now) {
    requested |= !running && (silentRounds < SILENT_ROUNDS || now - began >= SILENT_INTERVAL);
  }

  /** Whether {@link #advance} should be called ten times a second. */
  public boolean waits() {
    return running || requested;
  }

  /** Ends and begins rounds. */
  public void advance(long now, Sender sender) {
    if (inRound && now - roundEnd >= 0) {
      endRound();
    }
    if (running ? now - roundEnd >= 0 : requested) {
      beginRound(now, sender);
    }
  }

  private void beginRound(long now, Sender sender) {
    boolean first = !running;
    boolean all = withSpares || silentRounds > 0 || losesPorts();
    if (first) {
      running = true;
      requested = false;
      withSpares = false;
      began = now;
    }
    for (int i = 0; i < ports.length; i++) {
      Port port = ports[i];
      port.sent = 0;
      port.answers = 0;
      if (first || silentRounds > 0) {
        port.tested = false;
        port.tries = all || i < inUse || i == witness ? 1 : 0;
      } else {
        port.tries = port.isUndecided() || i == witness ? TRIES : port.tested ? 0 : 1;
      }
    }
    inRound = true;
    roundEnd = now + Math.max(ROUND, allowance);
    answerPort += silentRounds > 0 ? 1 : 0;
    int start = random.nextInt(ports.length); // a full queue drops the end of each burst
    for (int n = 0; n < TRIES * ports.length; n++) {
      int i = (start + n) % ports.length;
      if (n / ports.length < ports[i].tries
          && sender.send(i, (answerPort + (silentRounds > 0 ? i : 0)) & 0xff)) {
        ports[i].sent++;
      }
    }
  }

  /** Takes an answer. A late one counts for the current round, as it shows that its port works. */
  public void answered(int index, int fromPort) {
    if (index >= ports.length) {
      return;
    }
    ports[index].answers++;
    ports[index].evidence = 0;
    if (silentRounds > 0) {
      silentRounds = 0;
      answerPort = fromPort;
      witness = index;
      inRound = false;
      requested |= !running; // a running check goes on, with no port tested
      return;
    }
    for (Port port : ports) {
      if (port.sent > 0 && port.answers == 0) {
        return;
      }
    }
    if (inRound) {
      endRound();
    }
  }

  private void endRound() {
    inRound = false;
    int witnessed = ports[witness].answers;
    for (int i = 0; ports[witness].answers == 0 && i < ports.length; i++) {
      witness = ports[i].answers > 0 ? i : witness;
    }
    if (ports[witness].answers == 0) {
      for (Port port : ports) {
        port.tested = false;
      }
      silentRounds = Math.min(silentRounds + 1, SILENT_ROUNDS);
      running = silentRounds < SILENT_ROUNDS;
    } else {
      running = false;
      for (Port port : ports) {
        if (port.sent > 0) {
          judge(port, witnessed);
          running |= port.isUndecided();
        }
      }
    }
    checked = running ? checked : began;
  }

  private void judge(Port port, int witnessed) {
    port.tested = true;
    port.answered = port.answers > 0;
    if (port.lost) {
      port.returns = port.answered ? port.returns + 1 : 0;
    } else if (!port.answered) {
      port.evidence += Math.min(witnessed, port.sent);
    }
    if (port.returns == ROUNDS_TO_RETURN || port.evidence >= EVIDENCE) {
      port.lost = !port.lost;
      port.returns = 0;
      port.evidence = 0;
      changes++;
    }
  }

  public boolean isLost(int port) {
    return ports[port].lost;
  }

  /** Whether the port can replace a lost one. */
  public boolean works(int port) {
    return ports[port].answered && !ports[port].lost;
  }

  public boolean losesPorts() {
    for (Port port : ports) {
      if (port.lost) {
        return true;
      }
    }
    return false;
  }

  /** Whether a port is lost, or is silent and awaits its verdict. */
  public boolean suspectsPorts() {
    for (Port port : ports) {
      if (port.lost || port.evidence > 0) {
        return true;
      }
    }
    return false;
  }

  /** A number that grows whenever a port is lost or returns. */
  public int changes() {
    return changes;
  }

  /** When the last finished check began. */
  public long checkedAt() {
    return checked;
  }
}
