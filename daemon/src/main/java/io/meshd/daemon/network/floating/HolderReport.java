package io.meshd.daemon.network.floating;

import io.meshd.api.settings.FloatingConstraints;
import io.meshd.daemon.network.floating.Claim.Role;
import io.meshd.daemon.state.NodeRecord;
import java.util.Collection;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Says who holds one address or why nobody does, and logs a problem that lasts. Not thread-safe.
 */
final class HolderReport {
  private static final Logger LOG = LoggerFactory.getLogger(HolderReport.class);

  /** Ticks after which a problem is logged: gossip needs a moment to name a new holder. */
  private static final int WARN_AFTER = 20;

  private final String address;

  /** The nodes' IDs by their MACs. Outlasts their claims, as a kernel outlasts its daemon. */
  private final Map<String, String> nodeByMac = new HashMap<>();

  private int unheldTicks;
  private int problemTicks;

  private record Verdict(String text, @Nullable String fix) {}

  HolderReport(String address) {
    this.address = address;
  }

  /**
   * Call it once per tick.
   *
   * @param claims those of all live nodes, by node ID
   * @param obstacle why this node cannot hold the address; null if it can
   */
  FloatingStatus next(
      AddressUsers users,
      Map<String, Claim> claims,
      Collection<NodeRecord> nodes,
      @Nullable String obstacle,
      boolean held,
      long taken) {
    claims.forEach((id, claim) -> nodeByMac.put(claim.mac(), id));
    List<String> heard =
        claims.values().stream()
            .map(Claim::hears)
            .filter(Objects::nonNull)
            .map(Objects::requireNonNull)
            .toList();
    List<NodeRecord> holders =
        nodes.stream()
            .filter(node -> holds(node.id(), claims.get(node.id()), heard))
            .sorted(Comparator.comparing(NodeRecord::hostname))
            .toList();
    unheldTicks = holders.isEmpty() ? unheldTicks + 1 : 0;
    Verdict verdict =
        holders.isEmpty() ? unheld(users, claims, heard) : heldBy(holders, users, claims);
    String text =
        "floating address %s of %s %s"
            .formatted(address, String.join(", ", users.services()), verdict.text);
    if (obstacle != null) {
      text += "; this node cannot hold it: " + obstacle;
    }
    problemTicks = verdict.fix == null ? 0 : problemTicks + 1;
    if (problemTicks == WARN_AFTER) {
      LOG.warn("{}", text);
    }
    return new FloatingStatus(
        address, held, taken, holders.stream().map(NodeRecord::id).toList(), text, verdict.fix);
  }

  private boolean holds(String node, @Nullable Claim claim, List<String> heard) {
    return claim == null
        ? heard.stream().anyMatch(mac -> node.equals(nodeByMac.get(mac)))
        : (claim.role().hasAddress() && claim.role() != Role.LEAVING);
  }

  private static Verdict heldBy(
      List<NodeRecord> holders, AddressUsers users, Map<String, Claim> claims) {
    String text =
        "is held by "
            + holders.stream().map(NodeRecord::hostname).collect(Collectors.joining(" and "));
    if (holders.size() > 1) {
      return new Verdict(
          text, "connect these nodes to the same link, and let it pass ARP and neighbor discovery");
    }
    Claim claim = claims.get(holders.getFirst().id());
    if (claim != null && claim.role() == Role.HOLDING && !users.allow(holders.getFirst())) {
      return new Verdict(
          text + ", which does not meet " + String.join(", ", users.constraints()),
          "check that the node reaches a manager");
    }
    return new Verdict(text, null);
  }

  private Verdict unheld(AddressUsers users, Map<String, Claim> claims, List<String> heard) {
    boolean lasting = unheldTicks > WARN_AFTER;
    if (!heard.isEmpty() && (lasting || !nodeByMac.containsKey(heard.getFirst()))) {
      return new Verdict(
          "is in use by another machine ("
              + heard.getFirst()
              + "), or by a node that this one has no gossip with",
          "fix any gossip errors first; otherwise choose an unused address outside the DHCP range, or remove it from that machine");
    }
    if (claims.values().stream().anyMatch(claim -> claim.role() != Role.UNABLE)) {
      return lasting
          ? new Verdict(
              "is held by no node", "check that the nodes in its subnet reach the other nodes")
          : new Verdict("is moving to another node", null);
    }
    return users.constraints().isEmpty()
        ? new Verdict(
            "cannot be held by any node",
            "choose an unused address in the subnet of a node's Ethernet interface")
        : new Verdict(
            "cannot be held by any node that meets " + String.join(", ", users.constraints()),
            "make a node in its subnet meet the label " + FloatingConstraints.KEY);
  }
}
