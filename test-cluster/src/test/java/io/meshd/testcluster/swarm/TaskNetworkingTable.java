package io.meshd.testcluster.swarm;

import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.stream.Stream;

/** The rows and columns of {@link TaskNetworkingTest}. */
final class TaskNetworkingTable {
  private TaskNetworkingTable() {}

  /** A row: a published port. Each has a target port of its own. */
  enum Port {
    SNAT_TCP("snat", "tcp"),
    SNAT_UDP("snat", "udp"),
    OVERLAY_TCP("overlay", "tcp"),
    OVERLAY_UDP("overlay", "udp"),
    PROXY_TCP("proxy-v2", "tcp"),
    PRESERVE_TCP("preserve", "tcp"),
    PRESERVE_UDP("preserve", "udp"),
    STRICT_TCP("preserve-strict", "tcp"),
    STRICT_UDP("preserve-strict", "udp");

    final String mode;
    final String protocol;

    Port(String mode, String protocol) {
      this.mode = mode;
      this.protocol = protocol;
    }

    boolean preserves() {
      return mode.startsWith("preserve");
    }

    boolean isUdp() {
      return protocol.equals("udp");
    }
  }

  /** What a task does. */
  enum Action {
    NOTHING,
    STRICT_RP_FILTER,
    CALLS_OUT,
    WG_QUICK_RULES,
    GLUETUN_RULES,
    NAT_WITH_RELOAD,
    INTERFACE_DOWN_AND_UP,
    SMALLER_PATH_MTU
  }

  /** What a task may do. */
  enum Privilege {
    ORDINARY,
    NET_ADMIN,
    ALLOW_TO,
    INTERNAL_NETWORK
  }

  /**
   * A kind of container. An action with a lasting effect has containers of its own, so that no cell
   * depends on another. n2 has the eBPF fast path.
   */
  enum Container {
    ORDINARY(Privilege.ORDINARY, "n1"),
    ALLOW_TO(Privilege.ALLOW_TO, "n2"),
    INTERNAL(Privilege.INTERNAL_NETWORK, "n1"),
    ADMIN(Privilege.NET_ADMIN, "n2"),
    WG_QUICK(Privilege.NET_ADMIN, "n1"),
    GLUETUN(Privilege.NET_ADMIN, "n2"),
    NAT(Privilege.NET_ADMIN, "n1"),
    INTERFACE(Privilege.NET_ADMIN, "n2");

    final Privilege privilege;
    final String node;

    Container(Privilege privilege, String node) {
      this.privilege = privilege;
      this.node = node;
    }
  }

  /**
   * A service with one task. The modes that preserve addresses have their own, because their routes
   * could hide a fault of the other modes.
   */
  record Service(Container container, boolean preserves) {
    String name() {
      return words(container).replace(' ', '-') + (preserves ? "-preserve" : "-snat");
    }

    List<Port> ports() {
      return Stream.of(Port.values()).filter(p -> p.preserves() == preserves).toList();
    }
  }

  record Cell(Action action, Container container, Port port) {
    Service service() {
      return new Service(container, port.preserves());
    }

    @Override
    public String toString() {
      return "%s (%s), %s/%s"
          .formatted(words(action), words(container.privilege), port.mode, port.protocol);
    }
  }

  /** Returns all cells, column by column. */
  static List<Cell> cells() {
    List<Cell> cells = new ArrayList<>();
    for (Action action : Action.values()) {
      for (Container container : containers(action)) {
        for (Port port : Port.values()) {
          cells.add(new Cell(action, container, port));
        }
      }
    }
    return cells;
  }

  private static List<Container> containers(Action action) {
    return switch (action) {
      case NOTHING, STRICT_RP_FILTER, SMALLER_PATH_MTU ->
          List.of(Container.ORDINARY, Container.ADMIN, Container.ALLOW_TO, Container.INTERNAL);
      case CALLS_OUT -> List.of(Container.ORDINARY, Container.ADMIN, Container.ALLOW_TO);
      case WG_QUICK_RULES -> List.of(Container.WG_QUICK);
      case GLUETUN_RULES -> List.of(Container.GLUETUN);
      case NAT_WITH_RELOAD -> List.of(Container.NAT);
      case INTERFACE_DOWN_AND_UP -> List.of(Container.INTERFACE);
    };
  }

  private static String words(Enum<?> constant) {
    return constant.name().toLowerCase(Locale.ROOT).replace('_', ' ');
  }
}
