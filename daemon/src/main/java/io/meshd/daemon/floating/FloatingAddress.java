package io.meshd.daemon.floating;

import io.meshd.daemon.floating.Claim.Role;
import io.meshd.daemon.host.linux.HostAddress;
import io.meshd.daemon.host.linux.Link;
import io.meshd.daemon.state.FloatingIps;
import io.meshd.daemon.state.NodeRecord;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Carries out this node's {@link Election} for one address on its link. Not thread-safe. */
final class FloatingAddress {
  private static final Logger LOG = LoggerFactory.getLogger(FloatingAddress.class);
  private static final Duration LIFETIME = Duration.ofSeconds(4);

  /** Ticks after which a problem is logged: gossip needs a moment to name a new holder. */
  private static final int WARN_AFTER = 20;

  /** Ticks without another attempt after the kernel has refused the address. */
  private static final int RETRY_AFTER = 40;

  private final String address;
  private final String self;

  /** The nodes' IDs by their MACs. Outlasts their claims, as a kernel outlasts its daemon. */
  private final Map<String, String> nodeByMac = new HashMap<>();

  /** Whether MACs that claimed the address are this node's: its other links respond too. */
  private final Map<String, Boolean> ownMacs = new HashMap<>();

  private Election election = Election.START;
  private @Nullable Placement placement;
  private @Nullable NeighborSocket socket;

  /** The address as the kernel has it; null if it does not. */
  private @Nullable HostAddress present;

  /** When the last renewal runs out, by {@link System#nanoTime}; null before the first one. */
  private @Nullable Long expiry;

  /** Why this node cannot hold the address; read only then. */
  private String obstacle = "";

  private int cost;
  private int pause;
  private int unheldTicks;
  private int problemTicks;
  private long taken;

  /**
   * This node's situation at a tick.
   *
   * @param addresses those of all interfaces; null if they were not read at this tick
   * @param minority see {@link Election.View}
   */
  record Node(
      Map<String, NodeRecord> nodes,
      @Nullable List<HostAddress> addresses,
      boolean drained,
      boolean minority,
      boolean stopping) {}

  FloatingAddress(String address, String self) {
    this.address = address;
    this.self = self;
  }

  /**
   * Makes one step of the election.
   *
   * @param others read before this call, so that a node's announcement is heard before its claim
   * @param unserved how many of the address's {@code ports} are not bound here or have no task
   */
  void tick(Node node, Map<String, Claim> others, int ports, int unserved) {
    others.forEach((id, claim) -> nodeByMac.put(claim.mac(), id));
    cost = 2 * unserved + (node.drained ? 1 : 0);
    if (pause > 0) {
      pause--;
      return;
    }
    if (node.addresses != null) {
      place(node, node.addresses, node.minority && unserved == ports);
    }
    try {
      step(node, others);
    } catch (IOException e) {
      obstacle = String.valueOf(e.getMessage());
      pause = RETRY_AFTER;
      close(obstacle);
    }
  }

  private void place(Node node, List<HostAddress> all, boolean useless) {
    present =
        all.stream()
            .filter(a -> a.floating() && a.address().equals(address))
            .findAny()
            .orElse(null);
    try {
      NodeRecord owner = FloatingIps.nodeAt(address, node.nodes.values());
      if (owner != null) {
        throw new IOException("it is the address of node " + owner.hostname());
      }
      if (useless) {
        throw new IOException("this node has lost contact with the cluster and reaches no task");
      }
      Placement found = Placement.find(address, all);
      if (!found.equals(placement)) {
        if (present != null && present.device() != found.device().index()) {
          remove();
        }
        closeSocket();
        socket =
            new NeighborSocket(
                found.device().index(),
                new NeighborFrames(address, found.own(), found.device().mac()));
        placement = found;
      }
    } catch (IOException e) {
      obstacle = String.valueOf(e.getMessage());
      close(obstacle);
    }
  }

  private void step(Node node, Map<String, Claim> others) throws IOException {
    Placement place = placement;
    NeighborSocket link = socket;
    if (place == null || link == null) {
      return;
    }
    Role before = election.role();
    boolean had = present != null;
    election =
        election.next(
            new Election.View(
                address,
                self,
                place.device().mac(),
                cost,
                others,
                link.claimant(this::isOwn),
                had,
                before == Role.FINISHING && !SynFilter.hasConnections(address),
                node.minority,
                node.stopping));
    if (!election.role().hasAddress()) {
      remove();
    } else if (!had || node.addresses != null) {
      renew(HostAddress.floating(place.device().index(), address), LIFETIME);
    }
    if (present != null && election.announces()) {
      link.announce();
    }
    if (election.probes()) {
      link.probe();
    }
    if (election.role() != before) {
      changed(before, had, place, node);
    }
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

  private void changed(Role before, boolean had, Placement place, Node node) {
    Role role = election.role();
    if (role == Role.HOLDING) {
      taken += had ? 0 : 1;
      LOG.info(
          "{} floating address {} on {}", had ? "keeping" : "took", address, place.device().name());
    } else if (role == Role.FINISHING) {
      String why = node.drained ? "this node is drained" : "another node serves more of its ports";
      LOG.info(
          "handing over floating address {}: {}", address, node.stopping ? "meshd stops" : why);
    } else if (before == Role.HOLDING && !had) {
      LOG.warn("lost floating address {}: it expired, or another program removed it", address);
    } else if (before == Role.HOLDING && role == Role.STANDBY) {
      LOG.warn("released floating address {}: {} has it too", address, election.rival());
    } else if (before.hasAddress() && !role.hasAddress()) {
      LOG.info("released floating address {}", address);
    }
  }

  private boolean isOwn(String mac) {
    if (ownMacs.size() > 64) {
      ownMacs.clear();
    }
    try {
      Boolean own = ownMacs.get(mac);
      if (own == null) {
        own = Link.list(null).stream().anyMatch(link -> link.mac().equals(mac));
        ownMacs.put(mac, own);
      }
      return own;
    } catch (IOException e) {
      return false; // asked again at the next frame
    }
  }

  Claim claim() {
    return new Claim(election.role(), cost, placement == null ? "-" : placement.device().mac());
  }

  /** Describes the address, and logs a problem that lasts. Call it once per tick. */
  FloatingStatus report(String services, Map<String, Claim> others, Map<String, NodeRecord> nodes) {
    Map<String, Claim> all = new HashMap<>(others);
    all.put(self, claim());
    String rival = election.rival();
    List<String> holders = new ArrayList<>();
    for (NodeRecord node : nodes.values()) {
      Claim claim = all.get(node.id());
      boolean responds = rival != null && node.id().equals(nodeByMac.get(rival));
      if (claim == null ? responds : claim.role().hasAddress() && claim.role() != Role.LEAVING) {
        holders.add(node.hostname());
      }
    }
    holders.sort(null);
    unheldTicks = holders.isEmpty() ? unheldTicks + 1 : 0;
    boolean foreign = rival != null && (!nodeByMac.containsKey(rival) || unheldTicks > WARN_AFTER);
    String text = "is held by " + String.join(" and ", holders);
    String fix = null;
    if (holders.size() > 1) {
      fix = "connect these nodes to the same link, and let it pass ARP and neighbor discovery";
    } else if (holders.isEmpty() && foreign) {
      text = "is in use by another machine (" + rival + "), so no node takes it";
      fix = "choose an unused address outside the DHCP range, or remove it from that machine";
    } else if (holders.isEmpty() && all.values().stream().allMatch(c -> c.role() == Role.UNABLE)) {
      text = "cannot be held by any node";
      fix = "choose an unused address in the subnet of a node's Ethernet interface";
    } else if (holders.isEmpty()) {
      text = "is moving to another node";
    }
    text = "floating address %s of %s %s".formatted(address, services, text);
    if (placement == null) {
      text += "; this node cannot hold it: " + obstacle;
    }
    problemTicks = fix == null ? 0 : problemTicks + 1;
    if (problemTicks == WARN_AFTER) {
      LOG.warn("{}", text);
    }
    return new FloatingStatus(address, present != null, taken, text, fix);
  }

  /** Leaves the address to the next daemon, which has {@code time} to renew it. */
  void keepFor(Duration time) {
    try {
      if (present != null && election.role() != Role.LEAVING) {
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
    election = Election.START;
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
  }
}
