package io.meshd.daemon.node.role;

import io.meshd.api.Availability;
import io.meshd.api.Nodes;
import io.meshd.api.Swarm;
import io.meshd.daemon.cluster.backup.Backup;
import io.meshd.daemon.cluster.join.ClusterBootstrap;
import io.meshd.daemon.cluster.join.JoinClient;
import io.meshd.daemon.http.ApiException;
import io.meshd.daemon.node.config.AdvertiseAddress;
import io.meshd.daemon.security.UnlockKey;
import io.meshd.daemon.state.ControlAddress;
import io.meshd.ipam.Ipv6;
import java.io.IOException;
import java.net.Inet6Address;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.util.List;
import java.util.Locale;
import org.jspecify.annotations.Nullable;

/** Checks the requests of {@code swarm init} and {@code swarm join}, and fills in defaults. */
public final class SwarmRequests {
  private static final int VXLAN_PORT = 4789;
  private static final List<String> DEFAULT_POOLS = List.of("10.0.0.0/8");
  private static final int DEFAULT_SUBNET_SIZE = 24;
  private static final String CLIENT_DEFAULT = "0.0.0.0:2377";

  private SwarmRequests() {}

  /**
   * @param listenPort of this node, which it advertises unless the request names another
   * @throws ApiException in words for an unsupported setting, a bad address or a bad port
   */
  public static ClusterBootstrap.Plan plan(
      Swarm.InitRequest request, Nodes.NodeDescription description, int listenPort) {
    String asked = advertised(request.advertiseAddr(), request.listenAddr());
    AdvertiseAddress control = AdvertiseAddress.resolve("--advertise-addr", asked, listenPort);
    return new ClusterBootstrap.Plan(
        control.ip(),
        control.port(),
        dataPath(request.dataPathAddr(), control),
        dataPathPort(request.dataPathPort()),
        orDefault(request.defaultAddrPool(), DEFAULT_POOLS),
        request.subnetSize() == null || request.subnetSize() == 0
            ? DEFAULT_SUBNET_SIZE
            : request.subnetSize(),
        availability(request.availability()),
        description);
  }

  /**
   * @param listenPort as in {@link #plan}
   * @throws ApiException in words for a bad address
   */
  public static JoinClient.Applicant applicant(
      Swarm.JoinRequest request, Nodes.NodeDescription description, int listenPort) {
    String asked = advertised(request.advertiseAddr(), request.listenAddr());
    AdvertiseAddress control =
        isGiven(asked)
            ? AdvertiseAddress.resolve("--advertise-addr", asked, listenPort)
            : new AdvertiseAddress(
                AdvertiseAddress.towards(request.remoteAddrs()).ip(), listenPort);
    return new JoinClient.Applicant(
        availability(request.availability()),
        description,
        control.ip(),
        control.port(),
        dataPath(request.dataPathAddr(), control));
  }

  /**
   * Explains to the user that other nodes may not reach this one at the address that was chosen for
   * it. The one that the manager sees is not taken instead: it may be that of a router with many
   * nodes behind it, and a manager may reach the node's own address all the same.
   *
   * @param seen the address that the manager sees; null if it is the advertised one
   */
  public static List<String> warnings(
      Swarm.JoinRequest request, String advertised, @Nullable String seen) {
    return seen == null || isGiven(request.advertiseAddr())
        ? List.of()
        : List.of(
            ("this node advertises %s, but the manager sees it at %s. If that is address"
                    + " translation (NAT), the other nodes cannot reach this one: run swarm leave,"
                    + " then join again with --advertise-addr %2$s")
                .formatted(advertised, seen));
  }

  /**
   * The address that {@code --listen-addr} asks for instead of the configured one.
   *
   * @param asked null, blank and 0.0.0.0:2377, which clients send by default, count as not given
   * @return host:port, or null to listen where the configuration says
   * @throws ApiException 400 for an address that is not this machine's
   */
  public static @Nullable String otherListenAddress(
      @Nullable String asked, InetSocketAddress configured) {
    if (asked == null
        || asked.isBlank()
        || AdvertiseAddress.ofManager(asked).equals(CLIENT_DEFAULT)) {
      return null;
    }
    InetSocketAddress wanted = AdvertiseAddress.listening("--listen-addr", asked);
    return wanted.equals(configured) ? null : text(wanted);
  }

  /** {@code --advertise-addr}, or else a {@code --listen-addr} that names a single address. */
  private static @Nullable String advertised(@Nullable String advertise, @Nullable String listen) {
    if (isGiven(advertise) || listen == null || listen.isBlank()) {
      return advertise;
    }
    InetSocketAddress address = AdvertiseAddress.listening("--listen-addr", listen);
    return address.getAddress().isAnyLocalAddress() ? advertise : text(address);
  }

  /**
   * The backup for another address of its manager.
   *
   * @param asked of {@code --advertise-addr}
   * @param listenPort as in {@link #plan}
   * @throws ApiException in words for a bad address
   */
  public static Backup moved(Backup backup, String asked, int listenPort) {
    AdvertiseAddress control = AdvertiseAddress.resolve("--advertise-addr", asked, listenPort);
    return backup.at(control.ip(), new ControlAddress(control.ip(), control.port()).toString());
  }

  /**
   * Where a restored manager listens: at its {@code --listen-addr}, or at the address that takes
   * its place on this machine. Without one, the port by which the other nodes know it must be open.
   *
   * @return host:port; null to listen where the configuration says
   */
  public static @Nullable String restoredListenAddress(
      Backup.Head head, InetSocketAddress configured) throws IOException {
    String chosen = head.listenAddress();
    ControlAddress known = ControlAddress.parse(head.controlAddress());
    if (chosen != null) {
      ControlAddress listen = ControlAddress.parse(chosen);
      return InetAddress.ofLiteral(listen.ip()).isAnyLocalAddress()
              || AdvertiseAddress.isHere(listen.ip())
          ? chosen
          : new ControlAddress(AdvertiseAddress.behind(known.ip()), listen.port()).toString();
    }
    if (!AdvertiseAddress.isHere(known.ip())) {
      return null; // a NAT may translate the port
    }
    InetSocketAddress wanted =
        new InetSocketAddress(InetAddress.ofLiteral(known.ip()), known.port());
    return wanted.equals(configured) || isOneOfAll(wanted, configured) ? null : text(wanted);
  }

  /**
   * The address that {@code --listen-addr} asks for with {@code --force-new-cluster}.
   *
   * @param own where this node listens
   * @return host:port, or null for no change
   * @throws ApiException 400 for another port, because the other nodes know the old one
   */
  public static @Nullable String forcedListenAddress(
      @Nullable String asked, InetSocketAddress own) {
    String other = otherListenAddress(asked, own);
    if (other != null && ControlAddress.parse(other).port() != own.getPort()) {
      throw new ApiException(
          400,
          "--listen-addr %s: --force-new-cluster keeps listening on %s; omit the flag"
              .formatted(asked, text(own)));
    }
    return other;
  }

  private static String text(InetSocketAddress address) {
    return new ControlAddress(Ipv6.textOf(address.getAddress()), address.getPort()).toString();
  }

  /**
   * Rejects a new address or address pool for {@code --force-new-cluster}: the cluster's nodes know
   * each other by the old ones.
   *
   * @param control host:port of this node
   * @param vtep this node's address for VXLAN
   * @throws ApiException 400 naming the flag
   */
  public static void requireKept(
      Swarm.InitRequest request, String control, String vtep, int dataPort) {
    if (isGiven(request.advertiseAddr())) {
      int port = ControlAddress.parse(control).port();
      AdvertiseAddress asked =
          AdvertiseAddress.resolve("--advertise-addr", request.advertiseAddr(), port);
      String wanted = new ControlAddress(asked.ip(), asked.port()).toString();
      requireKept("--advertise-addr " + request.advertiseAddr(), wanted, control);
    }
    if (isGiven(request.dataPathAddr())) {
      String wanted = AdvertiseAddress.resolve("--data-path-addr", request.dataPathAddr()).ip();
      requireKept("--data-path-addr " + request.dataPathAddr(), wanted, vtep);
    }
    Integer port = request.dataPathPort();
    if (port != null && port != 0) {
      requireKept("--data-path-port " + port, port.toString(), Integer.toString(dataPort));
    }
    if (request.defaultAddrPool() != null && !request.defaultAddrPool().isEmpty()) {
      throw new ApiException(
          400, "--default-addr-pool: --force-new-cluster keeps the networks and their addresses");
    }
  }

  private static void requireKept(String flag, String asked, String kept) {
    if (!asked.equals(kept)) {
      throw new ApiException(
          400,
          ("%s: --force-new-cluster keeps %s, which the cluster uses to reach this node; omit"
                  + " the flag. To move the cluster to another address: meshctl swarm backup FILE,"
                  + " swarm leave --force, swarm restore --advertise-addr NEW FILE")
              .formatted(flag, kept));
    }
  }

  private static boolean isGiven(@Nullable String text) {
    return text != null && !text.isBlank();
  }

  /** Whether meshd listens on all addresses and the wanted address is one of them. */
  private static boolean isOneOfAll(InetSocketAddress wanted, InetSocketAddress own) {
    return own.getAddress().isAnyLocalAddress()
        && own.getPort() == wanted.getPort()
        && (own.getAddress() instanceof Inet6Address
            || !(wanted.getAddress() instanceof Inet6Address));
  }

  /** Host:port of each manager that the request names. */
  public static List<String> managers(Swarm.JoinRequest request) {
    return request.remoteAddrs().stream().map(AdvertiseAddress::ofManager).toList();
  }

  private static String dataPath(@Nullable String asked, AdvertiseAddress control) {
    return asked == null || asked.isBlank()
        ? control.ip()
        : AdvertiseAddress.resolve("--data-path-addr", asked).ip();
  }

  private static int dataPathPort(@Nullable Integer port) {
    if (port == null || port == 0) {
      return VXLAN_PORT;
    }
    if (port < 1024 || port > 49151) {
      throw new ApiException(
          400, "VXLAN UDP port number is not in valid range (1024-49151): " + port);
    }
    return port;
  }

  /** Lower case; Swarm accepts any. */
  private static String availability(@Nullable String asked) {
    return asked == null || asked.isBlank()
        ? Availability.ACTIVE.word()
        : asked.toLowerCase(Locale.ROOT);
  }

  private static <T> List<T> orDefault(@Nullable List<T> given, List<T> otherwise) {
    return given == null || given.isEmpty() ? otherwise : given;
  }

  /** Parses an unlock key; one with the wrong syntax is a bad request. */
  public static UnlockKey unlockKey(String text) {
    try {
      return UnlockKey.parse(text);
    } catch (IllegalArgumentException e) {
      throw new ApiException(400, String.valueOf(e.getMessage()));
    }
  }
}
