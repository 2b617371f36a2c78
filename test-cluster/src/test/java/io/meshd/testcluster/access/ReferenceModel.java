package io.meshd.testcluster.access;

import static java.util.Objects.requireNonNull;

import io.meshd.testcluster.access.Attempt.ViaBridge;
import io.meshd.testcluster.access.Attempt.ViaNetwork;
import io.meshd.testcluster.access.Attempt.ViaPort;
import io.meshd.testcluster.access.Party.Replica;
import io.meshd.testcluster.access.StackPlan.Overlay;
import io.meshd.testcluster.access.StackPlan.Published;
import io.meshd.testcluster.access.StackPlan.Service;
import io.meshd.testcluster.access.StackRules.Item;
import io.meshd.testcluster.harness.Cluster;
import java.math.BigInteger;
import java.net.InetAddress;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;

/** What the documentation promises for an attempt, written as plainly as possible. */
record ReferenceModel(StackPlan plan, StackRules rules) {
  static final String STAND_INS = "240.0.0.0/4";

  /** The pools from which the Engine takes the subnets of its bridges. */
  private static final String BRIDGES = "172.16.0.0/12 or 192.168.0.0/16";

  boolean arrives(Attempt attempt) {
    return hasPath(attempt) && mayLeave(attempt) && isAdmitted(attempt);
  }

  /**
   * Whether the attempt can arrive during a change to {@code next}. The client's rule and the
   * server's do not change atomically, so the old version of one can meet the new version of the
   * other.
   */
  boolean mayArriveDuringChangeTo(ReferenceModel next, Attempt attempt) {
    return hasPath(attempt)
        && (mayLeave(attempt) || next.mayLeave(attempt))
        && (isAdmitted(attempt) || next.isAdmitted(attempt));
  }

  /** Of the addresses that tasks try, only one is public. */
  private boolean mayLeave(Attempt attempt) {
    if (attempt.via() instanceof ViaNetwork || !(attempt.client() instanceof Replica task)) {
      return true;
    }
    List<Item> items = rules.allowTo().get(task.service());
    return items == null
        || rules.audited().contains(task.service())
        || items.stream()
            .anyMatch(
                item ->
                    contains(item.client().replace("public", Cluster.outside()), attempt.address())
                        && item.ports().protocols().contains(attempt.protocol())
                        && item.ports().first() <= attempt.port()
                        && attempt.port() <= item.ports().last());
  }

  /** Whether the attempt would arrive without policy and allow-lists. */
  boolean hasPath(Attempt attempt) {
    return switch (attempt.via()) {
      case ViaBridge _ -> false;
      case Attempt.ViaEgress _ -> true;
      case ViaNetwork on ->
          attempt.client() instanceof Replica task
              && task.service().networks().contains(on.network());
      case ViaPort(Published port, String node) -> {
        if (port.hostMode()) {
          yield attempt.server().nodes().contains(node)
              && !(attempt.ipv6() && plan.processes().contains(attempt.server()));
        }
        boolean refused =
            port.clientAddress().equals("preserve-strict") && seen(attempt).equals(STAND_INS);
        yield !refused
            && (port.floating().isEmpty() || port.floating().contains(attempt.address()));
      }
    };
  }

  boolean isAdmitted(Attempt attempt) {
    if (attempt.via() instanceof ViaPort at) {
      List<String> list = rules.allowLists().get(at.port());
      return list == null || list.stream().anyMatch(block -> contains(block, source(attempt)));
    }
    return !(attempt.via() instanceof ViaNetwork on) || policyAdmits(attempt, on.network());
  }

  private boolean policyAdmits(Attempt attempt, Overlay network) {
    List<Item> items = rules.allowFrom().get(attempt.server());
    if (items == null) {
      return !network.defaultPolicy().equals("deny");
    }
    return rules.audited().contains(attempt.server())
        || items.stream().anyMatch(item -> matches(item, attempt));
  }

  private static boolean matches(Item item, Attempt attempt) {
    return attempt.client() instanceof Replica task
        && task.service().name().matches(item.client().replace("*", ".*"))
        && item.ports().protocols().contains(attempt.protocol())
        && item.ports().first() <= attempt.targetPort()
        && attempt.targetPort() <= item.ports().last();
  }

  /**
   * Whether a published port lets in a task that the policy keeps out. A port without any rule on a
   * default-deny network is meant to be public.
   */
  boolean bypassesPolicy(Attempt attempt) {
    return attempt.via() instanceof ViaPort at
        && attempt.client() instanceof Replica
        && arrives(attempt)
        && (rules.allowFrom().containsKey(attempt.server())
            || rules.allowLists().containsKey(at.port()))
        && attempt.server().networks().stream().anyMatch(one -> !policyAdmits(attempt, one));
  }

  /** The client's address when its packet reaches the network or the published port. */
  static String source(Attempt attempt) {
    if (!(attempt.client() instanceof Replica task)) {
      return attempt.client().name();
    }
    return switch (attempt.via()) {
      case ViaBridge _ -> task.egress();
      case Attempt.ViaEgress _ -> Cluster.address(task.node());
      case ViaPort at ->
          at.node().equals(task.node()) ? task.egress() : Cluster.address(task.node());
      case ViaNetwork on -> {
        String address = requireNonNull(task.addresses().get(on.network()));
        yield attempt.ipv6() ? on.network().ipv6Of(address) : address;
      }
    };
  }

  /** The address that the server sees, or a block that contains it. */
  String seen(Attempt attempt) {
    if (!(attempt.via() instanceof ViaPort at)) {
      return source(attempt);
    }
    if (at.port().hostMode()) {
      return usesDockerProxy(attempt) ? BRIDGES : source(attempt);
    }
    Overlay carrier = carrier(attempt).orElseThrow();
    if (!at.port().preserves() || contains(BRIDGES, source(attempt))) {
      return at.port().usesOverlay() ? carrier.subnet() : plan.ingress().subnet();
    }
    return attempt.ipv6() && !carrier.ipv6() ? STAND_INS : source(attempt);
  }

  /**
   * The Engine proxies a host-mode port for IPv6 clients, and for containers on the same bridge.
   */
  static boolean usesDockerProxy(Attempt attempt) {
    return attempt.via() instanceof ViaPort at
        && at.port().hostMode()
        && (attempt.ipv6() || contains(BRIDGES, source(attempt)));
  }

  /** The overlay on which the attempt travels between nodes. */
  Optional<Overlay> carrier(Attempt attempt) {
    return switch (attempt.via()) {
      case ViaBridge _, Attempt.ViaEgress _ -> Optional.empty();
      case ViaNetwork on -> Optional.of(on.network());
      case ViaPort at when at.port().hostMode() -> Optional.empty();
      case ViaPort _ -> {
        Service server = attempt.server();
        Overlay own =
            Optional.ofNullable(server.publishNetwork()).orElse(server.networks().getFirst());
        yield Optional.of(plan.ingress().encrypted() && !own.encrypted() ? plan.ingress() : own);
      }
    };
  }

  boolean isEncrypted(Attempt attempt) {
    return carrier(attempt).filter(Overlay::encrypted).isPresent();
  }

  /** {@code blocks}: addresses with optional prefix lengths, separated by "or". */
  static boolean contains(String blocks, String address) {
    return Stream.of(blocks.split(" or ", -1)).anyMatch(block -> isIn(block, address));
  }

  private static boolean isIn(String block, String address) {
    String[] parts = block.split("/", -1);
    byte[] first = InetAddress.ofLiteral(parts[0]).getAddress();
    byte[] other = InetAddress.ofLiteral(address).getAddress();
    int hostBits = parts.length == 1 ? 0 : first.length * Byte.SIZE - Integer.parseInt(parts[1]);
    return first.length == other.length
        && new BigInteger(1, first).xor(new BigInteger(1, other)).bitLength() <= hostBits;
  }
}
