package io.meshd.daemon.network.floating;

import io.meshd.api.settings.FloatingConstraints;
import io.meshd.daemon.host.link.HostAddress;
import io.meshd.daemon.network.floating.Claim.Role;
import io.meshd.daemon.network.floating.Participant.Situation;
import io.meshd.daemon.state.FloatingIps;
import io.meshd.daemon.state.NodeRecord;
import java.io.IOException;
import java.time.Duration;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Carries out the decisions of this node's {@link Participant} for one address on its link. Not
 * thread-safe.
 */
final class FloatingAddress {
  private static final Logger LOG = LoggerFactory.getLogger(FloatingAddress.class);
  private static final Duration LIFETIME = Duration.ofSeconds(4);

  /** An address that is missing with more lifetime left was removed by another program. */
  private static final Duration RESTORE_ABOVE = Duration.ofSeconds(1);

  /** Ticks for which a holder waits for a network manager to restore the node's own address. */
  private static final int RECONFIGURE_LIMIT = 12;

  /** Ticks without another attempt after the kernel has refused the address. */
  private static final int RETRY_AFTER = 40;

  private final String address;
  private final String self;
  private final HolderReport report;

  private @Nullable Participant participant;
  private @Nullable Placement placement;
  private @Nullable NeighborSocket socket;

  /** The address as the kernel has it; null if it does not. */
  private @Nullable HostAddress present;

  /** When the last renewal runs out, by {@link System#nanoTime}; null before the first one. */
  private @Nullable Long expiry;

  /** Why this node cannot hold the address; read only then. */
  private String obstacle = "";

  private int pause;
  private int ticksSincePlaced;
  private long taken;

  FloatingAddress(String address, String self) {
    this.address = address;
    this.self = self;
    report = new HolderReport(address);
  }

  /**
   * Makes one step of the election.
   *
   * @param now read before this call, so that a node's announcement is heard before its claim
   * @param addresses those of all interfaces; null if they were not read at this tick
   */
  void tick(Situation now, Collection<NodeRecord> nodes, @Nullable List<HostAddress> addresses) {
    if (pause > 0) {
      pause--;
      return;
    }
    ticksSincePlaced++;
    if (addresses != null) {
      place(nodes, addresses);
    }
    try {
      step(now, addresses != null);
    } catch (IOException e) {
      obstacle = String.valueOf(e.getMessage());
      pause = RETRY_AFTER;
      close(obstacle);
    }
  }

  private void place(Collection<NodeRecord> nodes, List<HostAddress> all) {
    present =
        all.stream()
            .filter(a -> a.floating() && a.address().equals(address))
            .findAny()
            .orElse(null);
    try {
      NodeRecord owner = FloatingIps.nodeAt(address, nodes);
      if (owner != null) {
        throw new IOException("it is the address of node " + owner.hostname());
      }
      if (isBeingReconfigured(all)) {
        return;
      }
      Placement found = Placement.find(address, all);
      ticksSincePlaced = 0;
      if (!found.equals(placement)) {
        if (present == null || present.device() != found.device().index()) {
          remove();
        }
        closeSocket();
        socket =
            new NeighborSocket(
                found.device().index(),
                new NeighborFrames(address, found.own(), found.device().mac()));
        placement = found;
        participant = new Participant(address, self, found.device().mac());
      }
    } catch (IOException e) {
      obstacle = String.valueOf(e.getMessage());
      close(obstacle);
    }
  }

  /** Whether the holder's link is up, but has just lost the node's own address. */
  private boolean isBeingReconfigured(List<HostAddress> all) throws IOException {
    Placement place = placement;
    return place != null
        && claim().role().hasAddress()
        && ticksSincePlaced <= RECONFIGURE_LIMIT
        && all.stream().noneMatch(own -> own.address().equals(place.own()))
        && HostAddress.floating(place.device().index(), address).readDevice().running();
  }

  private void step(Situation now, boolean listed) throws IOException {
    Placement place = placement;
    NeighborSocket link = socket;
    Participant own = participant;
    if (place == null || link == null || own == null) {
      return;
    }
    Role before = own.claim().role();
    String heard = link.claimant();
    HostAddress held = HostAddress.floating(place.device().index(), address);
    if (present == null && heard == null && livesLongerThan(RESTORE_ABOVE)) {
      LOG.info("adding floating address {} again: another program removed it", address);
      renew(held, LIFETIME);
    }
    boolean had = present != null;
    boolean idle = before == Role.FINISHING && !SynFilter.hasConnections(address);
    Participant.Output output = own.tick(now, link.messages(), heard, had, idle);
    if (!own.claim().role().hasAddress()) {
      remove();
    } else if (!had || listed) {
      renew(held, LIFETIME);
    }
    if (present != null && output.announce()) {
      link.announce();
    }
    if (output.probe()) {
      link.probe(own.claim().hears());
    }
    String message = output.message();
    if (message != null) {
      link.broadcast(message);
    }
    if (own.claim().role() != before) {
      changed(own, before, had, place, now);
    }
  }

  private boolean livesLongerThan(Duration time) {
    return expiry != null && expiry - System.nanoTime() > time.toNanos();
  }

  /**
   * Adds or renews the address, but gives it up if the renewal was too late: another node may have
   * it by now. Linux cannot renew an address without adding it, and the daemon can stall just
   * before the call, so the check comes after it.
   */
  private void renew(HostAddress held, Duration lifetime) throws IOException {
    long begun = System.nanoTime();
    held.renew(lifetime);
    present = held;
    if (expiry != null && System.nanoTime() - expiry > 0) {
      remove();
    } else {
      expiry = begun + lifetime.toNanos();
    }
  }

  private void changed(Participant own, Role before, boolean had, Placement place, Situation now) {
    Role role = own.claim().role();
    if (role == Role.HOLDING) {
      taken += had ? 0 : 1;
      LOG.info(
          "{} floating address {} on {}", had ? "keeping" : "took", address, place.device().name());
    } else if (role == Role.FINISHING) {
      LOG.info("handing over floating address {}: {}", address, reasonToLeave(now));
    } else if (before == Role.HOLDING && !had) {
      LOG.warn("lost floating address {}: it expired, or another program removed it", address);
    } else if (before == Role.HOLDING && role == Role.STANDBY) {
      LOG.warn("released floating address {}: {} has it too", address, own.rival());
    } else if (before.hasAddress() && !role.hasAddress()) {
      LOG.info("released floating address {}: {}", address, reasonToLeave(now));
    }
  }

  private static String reasonToLeave(Situation now) {
    if (now.retiring()) {
      return "meshd stops, or this node does not meet the address's constraints or cannot filter it";
    }
    if (now.contact().cutOff()) {
      return "this node is cut off from most nodes";
    }
    return now.drained() ? "this node is drained" : "another node serves more of its ports";
  }

  Claim claim() {
    return participant == null ? new Claim(Role.UNABLE, 0, "-", null) : participant.claim();
  }

  /** Describes the address, and logs a problem that lasts. Call it once per tick. */
  FloatingStatus report(
      AddressUsers users, Map<String, Claim> others, Map<String, NodeRecord> nodes) {
    Map<String, Claim> all = new HashMap<>(others);
    all.put(self, claim());
    NodeRecord own = nodes.get(self);
    String why = null;
    if (participant == null) {
      why = obstacle;
    } else if (own != null && !users.allow(own)) {
      why = "it does not meet the label " + FloatingConstraints.KEY;
    } else if (participant.waitsForLink()) {
      why = "the holder has not responded on this node's link yet";
    }
    return report.next(users, all, nodes.values(), why, present != null, taken);
  }

  /** Leaves the address to the next daemon, which has {@code time} to renew it. */
  void keepFor(Duration time) {
    try {
      if (present != null && claim().role() != Role.LEAVING) {
        renew(present, time);
        present = null;
      }
    } catch (IOException e) {
      LOG.warn("floating address {} may move during the restart: {}", address, e.getMessage());
    }
  }

  /** Gives up the address at once. */
  void close(String reason) {
    if (present != null) {
      LOG.info("released floating address {}: {}", address, reason);
    }
    remove();
    closeSocket();
  }

  private void remove() {
    try {
      if (present != null) {
        present.delete();
      }
    } catch (IOException e) {
      LOG.warn("{}; it expires within seconds", e.getMessage());
    }
    present = null;
    expiry = null;
  }

  private void closeSocket() {
    if (socket != null) {
      socket.close();
    }
    socket = null;
    placement = null;
    participant = null;
  }
}
