package io.meshd.daemon.network.floating;

import com.google.common.hash.Hashing;
import io.meshd.daemon.network.floating.Claim.Role;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * One node's part in the election for one floating address. Pure: {@link #next} is called once per
 * {@link #TICK}. It counts ticks and reads no clock, so a node that was paused does not mistake
 * that for the holder's silence.
 *
 * <pre>
 *  UNABLE --> STANDBY -- no response for 2 s, or the holder is LEAVING --> HOLDING
 *              ^   ^---------- another machine responds too --------------- |
 *              |                                                            | stop, or a standby
 *              +-- taken over -- LEAVING &lt;-- no connections -- FINISHING &lt;--+ node costs less
 * </pre>
 *
 * Standby nodes are ranked by cost, then by a hash that spreads addresses over the nodes. Each rank
 * waits longer than the one before. The rank never moves an address that is held.
 *
 * @param ticks since the role began, or since a holder last heard a rival
 * @param silent ticks since another machine last claimed the address on the link
 * @param rival that machine's MAC; null if there was none lately
 * @param contested ticks for which a holder has had a rival
 * @param waited ticks for which the reason for a planned move has lasted
 */
record Election(
    Role role, int ticks, int silent, @Nullable String rival, int contested, int waited) {
  static final Duration TICK = Duration.ofMillis(250);
  static final Election START = new Election(Role.UNABLE, 0, 0, null, 0, 0);

  // Times, in ticks.
  private static final int PROBE_INTERVAL = 4;
  private static final int SILENCE = 8;
  private static final int PER_RANK = 4;
  private static final int BETTER_STANDBY = 12;
  private static final int FINISH_LIMIT = 8;
  private static final int LEAVE_LIMIT = 20;
  private static final int CONFLICT_CHECK = 12;

  /** Longer than spanning tree blocks a new switch port, which is up to 50 s. */
  static final int PORT_DELAY = 256;

  /** More than {@link #PROBE_INTERVAL}, by which two holders can differ in noticing each other. */
  private static final int PATIENCE = 7;

  /** Only so many standby nodes watch the holder. */
  static final int PROBERS = 3;

  /**
   * What a node knows at a tick.
   *
   * @param mac of its link; null if it cannot hold the address
   * @param others the claims of the other live nodes, by node ID
   * @param heard MAC of another machine that claimed the address on the link since the last tick
   * @param present whether the node's kernel has the address
   * @param idle whether no TCP connection to the address is open; read in the role FINISHING
   * @param minority whether the node lately had no contact with half of the cluster
   * @param barred whether the node must not take the address now
   */
  record View(
      String address,
      String self,
      @Nullable String mac,
      int cost,
      Map<String, Claim> others,
      @Nullable String heard,
      boolean present,
      boolean idle,
      boolean minority,
      boolean barred,
      boolean stopping) {

    boolean anyIs(Role role) {
      return others.values().stream().anyMatch(claim -> claim.role() == role);
    }

    /** The number of standby nodes that get responses from this MAC. */
    long witnesses(@Nullable String holder) {
      return others.values().stream()
          .filter(claim -> holder != null && holder.equals(claim.hears()))
          .count();
    }

    /** The number of standby nodes that come before this one. */
    int rank() {
      return (int) others.keySet().stream().filter(this::precedes).count();
    }

    private boolean precedes(String node) {
      Claim claim = others.get(node);
      return claim != null
          && claim.role() == Role.STANDBY
          && (claim.cost() == cost ? hash(node) < hash(self) : claim.cost() < cost);
    }

    private long hash(String node) {
      return Hashing.farmHashFingerprint64()
          .hashString(address + " " + node, StandardCharsets.UTF_8)
          .asLong();
    }
  }

  Election next(View view) {
    String mac = view.mac();
    if (mac == null) {
      return START;
    }
    Election now =
        view.heard() != null
            ? new Election(role, ticks + 1, 0, view.heard(), contested, waited)
            : new Election(
                role, ticks + 1, silent + 1, silent < SILENCE ? rival : null, contested, waited);
    if (role.hasAddress() ? !view.present() : view.stopping() && !view.present()) {
      return now.release(view);
    }
    return switch (role) {
      case UNABLE -> begin(view.present() ? Role.HOLDING : Role.STANDBY);
      case STANDBY -> now.standBy(view);
      case HOLDING -> now.hold(view, mac);
      case FINISHING -> view.idle() || now.ticks >= FINISH_LIMIT ? begin(Role.LEAVING) : now;
      case LEAVING -> now.leave(view);
    };
  }

  private static Election begin(Role role) {
    return new Election(role, 0, 0, null, 0, 0);
  }

  private Election release(View view) {
    return view.stopping() ? START : new Election(Role.STANDBY, 0, 0, rival, 0, 0);
  }

  private Election standBy(View view) {
    int rank = view.rank();
    int invited = view.anyIs(Role.LEAVING) && !view.anyIs(Role.HOLDING) ? waited + 1 : 0;
    if (invited > rank * PER_RANK || silent >= SILENCE + rank * PER_RANK) {
      return begin(view.barred() ? Role.STANDBY : Role.HOLDING);
    }
    return rank < PROBERS
        ? new Election(role, ticks, silent, rival, 0, invited)
        : new Election(role, ticks, 0, null, 0, invited);
  }

  private Election hold(View view, String mac) {
    boolean disputed = rival != null && silent < PROBE_INTERVAL - 1 && !view.anyIs(Role.LEAVING);
    if (disputed && silent == 0 && contested >= patience(view, mac)) {
      return release(view);
    }
    if (view.stopping()) {
      return view.anyIs(Role.STANDBY) ? begin(Role.FINISHING) : START;
    }
    boolean better =
        view.others().values().stream()
            .anyMatch(claim -> claim.role() == Role.STANDBY && claim.cost() < view.cost());
    if (better && waited >= BETTER_STANDBY) {
      return begin(Role.FINISHING);
    }
    return new Election(
        role,
        view.heard() == null ? ticks : 1,
        silent,
        rival,
        disputed ? contested + 1 : 0,
        better ? waited + 1 : 0);
  }

  /**
   * How long a holder keeps a contested address. A node that was cut off, or that fewer standby
   * nodes hear, yields first, as clients most likely use the other; then the higher MAC. In the end
   * every node yields: the rival may be a machine that never does.
   */
  private int patience(View view, String mac) {
    boolean lowerMac = rival != null && mac.compareTo(rival) < 0;
    boolean weaker = view.minority() || view.witnesses(mac) < view.witnesses(rival);
    return PATIENCE * (1 + (weaker ? 0 : 2) + (lowerMac ? 1 : 0));
  }

  private Election leave(View view) {
    // A tick after the successor's announcement, so that the last UDP replies can leave.
    if ((rival != null && silent > 0) || ticks >= LEAVE_LIMIT) {
      return release(view);
    }
    if (rival == null && !view.anyIs(Role.STANDBY) && !view.anyIs(Role.HOLDING)) {
      return view.stopping() ? START : begin(Role.HOLDING);
    }
    return this;
  }

  /**
   * Whether to ask now who has the address. A holder asks only while it may have a rival, because
   * RFC 5227 section 2.1 forbids periodic probes.
   */
  boolean probes(View view) {
    boolean inDoubt = ticks < CONFLICT_CHECK || view.minority() || view.anyIs(Role.HOLDING);
    return switch (role) {
      case STANDBY -> silent >= PROBE_INTERVAL - 1;
      case HOLDING -> contested > 0 || (inDoubt && ticks % PROBE_INTERVAL == PROBE_INTERVAL - 1);
      case UNABLE, FINISHING, LEAVING -> false;
    };
  }

  /** The MAC that responds to this standby node, which asks it by unicast; null without one. */
  @Nullable String hears() {
    return role == Role.STANDBY && silent <= PROBE_INTERVAL ? rival : null;
  }

  /** Whether to tell the link now that this node has the address: at doubling intervals. */
  boolean announces() {
    boolean due = ticks != 1 && ticks <= PORT_DELAY && Integer.bitCount(ticks) <= 1;
    return role == Role.HOLDING && contested == 0 && due;
  }

  /** Makes a holder repeat its announcements. */
  Election announceAgain() {
    return role == Role.HOLDING ? new Election(role, 1, silent, rival, contested, waited) : this;
  }
}
