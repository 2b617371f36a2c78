package io.meshd.dataplane.flowcache;

import io.meshd.dataplane.Ipv4Address;
import io.meshd.dataplane.NetworkPolicy;
import io.meshd.dataplane.NetworkPolicy.Group;
import io.meshd.dataplane.NetworkPolicy.Mode;
import io.meshd.dataplane.NetworkPolicy.Rule;
import io.meshd.dataplane.PolicyVerdict.Outcome;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** What a policy means, by searching its lists and all that was sent. Slow and plain. */
final class PolicyReference {
  enum Kind {
    SYN(6),
    SYN_ACK(6),
    ACK(6),
    UDP(17),
    PING(1),
    PONG(1),
    GRE(47);

    final int protocol;

    Kind(int protocol) {
      this.protocol = protocol;
    }
  }

  /** A packet between two addresses, by their last parts. An echo's ports are its identifier. */
  record Packet(Kind kind, int from, int fromPort, int to, int toPort) {
    Packet reply(Kind as) {
      return new Packet(as, to, toPort, from, fromPort);
    }
  }

  private final int node;
  private final List<Packet> opened = new ArrayList<>();
  private final List<Packet> inbound = new ArrayList<>();
  private NetworkPolicy policy = NetworkPolicy.NONE;
  private @Nullable PolicyReference former;

  /**
   * @param node the address that is a node's own
   */
  PolicyReference(int node) {
    this.node = node;
  }

  /** Only protected endpoints have a history. */
  void use(NetworkPolicy next) {
    if (!policy.restricts() || !next.restricts()) {
      former = null;
    } else if (!next.rules().equals(policy.rules())) {
      former = new PolicyReference(node);
      former.policy = policy;
    }
    policy = next;
    opened.removeIf(packet -> group(packet.from).mode() == Mode.OPEN);
    inbound.removeIf(packet -> group(packet.to).mode() == Mode.OPEN);
  }

  Outcome send(Packet packet, boolean throughVirtualIp) {
    Mode mode = group(packet.to).mode();
    boolean allowed =
        mode == Mode.OPEN
            || packet.from == node
            || hasRule(packet)
            || (isReply(packet) && !(throughVirtualIp && mode == Mode.ENFORCE));
    Outcome outcome =
        allowed ? Outcome.ALLOWED : mode == Mode.AUDIT ? Outcome.AUDITED : Outcome.DENIED;
    if (group(packet.from).mode() != Mode.OPEN
        && opens(packet)
        && !(throughVirtualIp && outcome == Outcome.DENIED)) {
      opened.add(packet);
    }
    if (isProtected(packet.from)
        && servesFormerClient(packet)
        && !(throughVirtualIp && outcome == Outcome.DENIED)) {
      inbound.add(packet.reply(packet.kind));
    }
    if (outcome == Outcome.AUDITED) {
      inbound.add(packet);
    }
    return outcome;
  }

  /** A datagram that may be the answer to an admitted one opens nothing. */
  private boolean opens(Packet packet) {
    Packet opposite = packet.reply(packet.kind);
    return switch (packet.kind) {
      case SYN, SYN_ACK -> true;
      case ACK, PONG -> false;
      case UDP, GRE, PING ->
          !hasRule(opposite)
              && !inbound.contains(opposite)
              && !servesFormerClient(packet)
              && !(packet.kind == Kind.PING && inbound.contains(packet.reply(Kind.PONG)));
    };
  }

  private boolean servesFormerClient(Packet packet) {
    Packet opposite = packet.reply(packet.kind);
    return packet.kind == Kind.UDP
        && packet.fromPort < 32_768
        && packet.toPort >= 32_768
        && !hasRule(opposite)
        && former != null
        && former.hasRule(opposite);
  }

  private boolean isReply(Packet packet) {
    if (group(packet.from).mode() == Mode.ENFORCE && !hasRule(packet.reply(packet.kind))) {
      return false;
    }
    return switch (packet.kind) {
      case SYN, PING -> false;
      case PONG -> opened.contains(packet.reply(Kind.PING));
      case UDP, GRE -> opened.contains(packet.reply(packet.kind));
      case SYN_ACK, ACK ->
          hasSent(Kind.SYN, packet.to, packet.toPort)
              || (!hasSent(Kind.SYN_ACK, packet.to, packet.toPort)
                  && (packet.toPort >= 32_768 || packet.toPort > packet.fromPort));
    };
  }

  private boolean hasSent(Kind kind, int from, int port) {
    return opened.stream().anyMatch(p -> p.kind == kind && p.from == from && p.fromPort == port);
  }

  boolean hasRule(Packet packet) {
    int protocol = packet.kind.protocol;
    for (Rule rule : policy.rules()) {
      boolean anyPort = rule.protocol() != 6 && rule.protocol() != 17;
      if (rule.target().equals(group(packet.to).name())
          && (rule.source().equals("*") || rule.source().equals(group(packet.from).name()))
          && (rule.protocol() == 0 || rule.protocol() == protocol)
          && (anyPort || (rule.firstPort() <= packet.toPort && packet.toPort <= rule.lastPort()))) {
        return true;
      }
    }
    return false;
  }

  boolean isProtected(int last) {
    return group(last).mode() != Mode.OPEN;
  }

  private Group group(int last) {
    if (last == node) {
      return NetworkPolicy.NONE.unlisted();
    }
    return policy.groups().stream()
        .filter(group -> group.members().contains(Ipv4Address.parse("10.0.1." + last)))
        .findFirst()
        .orElse(policy.unlisted());
  }
}
