package io.meshd.daemon.node.config;

import io.meshd.api.FixedText;
import io.meshd.api.HostAndPort;
import io.meshd.daemon.host.link.HostAddress;
import io.meshd.daemon.http.ApiException;
import io.meshd.ipam.Ipv6;
import java.io.IOException;
import java.math.BigInteger;
import java.net.Inet4Address;
import java.net.Inet6Address;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.InterfaceAddress;
import java.net.NetworkInterface;
import java.net.SocketException;
import java.net.StandardProtocolFamily;
import java.net.UnknownHostException;
import java.nio.channels.DatagramChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * The address of this node that other nodes are told, chosen by Swarm's rules (moby {@code
 * daemon/cluster/listen_addr.go}): the address or interface that {@code --advertise-addr} names,
 * else the machine's only address; of an interface, the IPv4 address before the IPv6 one.
 * Link-local addresses are left out: they mean nothing on another node. The only address is that of
 * a hardware interface, so that bridges and tunnels do not count. A machine without such an
 * interface, like a container, takes any.
 *
 * <p>An address that no interface has is accepted as well, as one that a NAT between the nodes
 * leads to this machine.
 *
 * @param ip IPv6 without brackets, in the form of RFC 5952
 */
public record AdvertiseAddress(String ip, int port) {

  static final int CONTROL_PORT = 2377;

  /** Bridges that meshd and Docker make; other nodes are never behind them. */
  private static final Set<String> OWN_BRIDGES =
      Set.of("docker0", "docker_gwbridge", "mesh_bridge", "mesh_gwbridge");

  /**
   * @param flag the flag's name, for the error
   * @param text address or interface, with or without a port; null or empty for the machine's only
   *     address
   * @throws ApiException 400 in Swarm's words
   */
  public static AdvertiseAddress resolve(String flag, @Nullable String text) {
    return resolve(flag, text, CONTROL_PORT);
  }

  /** {@code otherwise}: the port if the text names none. */
  public static AdvertiseAddress resolve(String flag, @Nullable String text, int otherwise) {
    if (text == null || text.isBlank()) {
      return new AdvertiseAddress(onlyAddress(), otherwise);
    }
    HostAndPort asked = HostAndPort.parse(text);
    int port = asked.port() == null ? otherwise : port(flag, asked.port());
    String host = asked.host();
    return new AdvertiseAddress(
        isIpv4(host) || host.indexOf(':') >= 0 ? address(flag, host) : ofInterface(flag, host),
        port);
  }

  /**
   * Where {@code --listen-addr} asks to listen: on an address or interface of this machine, or on
   * all its addresses.
   *
   * @throws ApiException 400 in words
   */
  public static InetSocketAddress listening(String flag, String text) {
    HostAndPort asked = HostAndPort.parse(text);
    int port = asked.port() == null ? CONTROL_PORT : port(flag, asked.port());
    if (asked.host().equals("0.0.0.0") || asked.host().equals("::")) {
      return new InetSocketAddress(InetAddress.ofLiteral(asked.host()), port);
    }
    String ip = resolve(flag, text).ip();
    if (!isHere(ip)) {
      throw new ApiException(
          400,
          "%s must be an address of this node, not %s (it has %s)"
              .formatted(flag, asked.host(), describeOwn()));
    }
    return new InetSocketAddress(InetAddress.ofLiteral(ip), port);
  }

  /** A manager's address as it goes into a URI: host:port, with the default port added. */
  public static String ofManager(String remote) {
    HostAndPort asked = HostAndPort.parse(remote);
    return HostAndPort.bracketed(asked.host())
        + ":"
        + (asked.port() == null ? CONTROL_PORT : asked.port());
  }

  /**
   * Finds the address from which this node reaches the first of the managers. Swarm's manager sees
   * a joining node under the same one.
   *
   * @param remotes host or host:port
   * @throws ApiException 400 when there is no route to any of them
   */
  public static AdvertiseAddress towards(List<String> remotes) {
    for (String remote : remotes) {
      try {
        for (InetAddress address : InetAddress.getAllByName(HostAndPort.parse(remote).host())) {
          String own = towards(address);
          if (own != null) {
            return new AdvertiseAddress(own, CONTROL_PORT);
          }
        }
      } catch (UnknownHostException e) {
        // Try the next one, or throw below.
      }
    }
    throw new ApiException(
        400, "no route to " + String.join(", ", remotes) + " - specify one with --advertise-addr");
  }

  /** Asks the routing table by connecting a datagram socket, which sends nothing. */
  private static @Nullable String towards(InetAddress remote) {
    try (DatagramChannel channel =
        DatagramChannel.open(
            remote instanceof Inet6Address
                ? StandardProtocolFamily.INET6
                : StandardProtocolFamily.INET)) {
      channel.connect(new InetSocketAddress(remote, CONTROL_PORT));
      return channel.getLocalAddress() instanceof InetSocketAddress local
              && isUsable(local.getAddress())
          ? Ipv6.textOf(local.getAddress())
          : null;
    } catch (IOException e) {
      return null;
    }
  }

  /** Whether this machine has the address. */
  public static boolean isHere(String ip) {
    return candidates(true).stream().anyMatch(candidate -> candidate.ip().equals(ip));
  }

  private static int port(String flag, String text) {
    try {
      int port = Integer.parseInt(text);
      if (port > 0 && port < 65536) {
        return port;
      }
    } catch (NumberFormatException e) {
      // thrown below
    }
    throw new ApiException(400, "invalid port " + text + " in " + flag + ": must be 1 to 65535");
  }

  private static boolean isIpv4(String host) {
    return host.matches("\\d{1,3}(\\.\\d{1,3}){3}");
  }

  /**
   * Explains why the data plane cannot open when this machine no longer has the node's address.
   *
   * @param ip by which the cluster knows the node
   * @return null while the machine has the address, even with its cable unplugged
   */
  public static @Nullable String explainLost(String ip) throws SocketException {
    return NetworkInterface.getByInetAddress(InetAddress.ofLiteral(ip)) != null
        ? null
        : "this node's address in the cluster is %s, which this machine no longer has (it has %s)"
            .formatted(ip, describeOwn());
  }

  /** This machine's addresses, each with its interface. */
  public static String describeOwn() {
    return candidates(true).stream()
        .map(candidate -> candidate.ip() + " on " + candidate.device())
        .collect(Collectors.joining(", "));
  }

  /** Checks an address: it is this machine's, or one that may be translated to it. */
  private static String address(String flag, String host) {
    InetAddress address;
    try {
      address = InetAddress.ofLiteral(host);
    } catch (IllegalArgumentException e) {
      throw new ApiException(
          400, flag + " must be a recognized IP address or network interface: " + host);
    }
    if (address.isAnyLocalAddress()) {
      String subject = flag.replace("addr", "address").replace('-', ' ').strip();
      throw new ApiException(
          400,
          "%s must be a non-zero IP address or network interface (this node has %s)"
              .formatted(subject, describeOwn()));
    }
    String ip = Ipv6.textOf(address);
    if (isHere(ip) || (isTranslatable(address) && towards(address) != null)) {
      return ip;
    }
    throw new ApiException(
        400,
        ("%s must be an address of this node, or one that is translated to it (NAT): %s is neither"
                + " (it has %s)")
            .formatted(flag, host, describeOwn()));
  }

  /**
   * Whether the address can be one that a NAT translates: not on a link of this machine, where
   * another machine would answer to it.
   */
  private static boolean isTranslatable(InetAddress address) {
    return !address.isAnyLocalAddress()
        && !address.isLoopbackAddress()
        && !address.isLinkLocalAddress()
        && !address.isMulticastAddress()
        && candidates(true).stream().noneMatch(candidate -> candidate.isOnLink(address));
  }

  /**
   * Finds this machine's own address for traffic that others send to a translated one: the one that
   * it sends from towards there.
   *
   * @param translated which is returned itself if the machine has it by now
   * @throws IOException when no route leads there
   */
  public static String behind(String translated) throws IOException {
    String own = isHere(translated) ? translated : towards(InetAddress.ofLiteral(translated));
    if (own == null) {
      throw new IOException(
          ("other nodes reach this node at %s through NAT, but there is no route to that"
                  + " address, so meshd cannot tell which local address (%s) to use: add a"
                  + " default route")
              .formatted(translated, describeOwn()));
    }
    return own;
  }

  private static String ofInterface(String flag, String device) {
    List<Candidate> found =
        preferred(candidates(true).stream().filter(c -> c.device().equals(device)).toList());
    if (found.isEmpty()) {
      throw new ApiException(
          400, flag + " must be a recognized IP address or network interface: " + device);
    }
    if (found.size() > 1) {
      throw new ApiException(
          400,
          "interface %s has more than one %s address (%s and %s)"
              .formatted(
                  device,
                  found.getFirst().ipv6() ? "IPv6" : "IPv4",
                  found.get(0).ip(),
                  found.get(1).ip()));
    }
    return found.getFirst().ip();
  }

  /** The errors do not name --advertise-addr: Docker's client and meshctl add that hint. */
  private static String onlyAddress() {
    return onlyAddress(candidates(false), Path.of("/sys/class/net"));
  }

  /** {@code interfaces}: has a directory for each interface, with a {@code device} for hardware. */
  static String onlyAddress(List<Candidate> candidates, Path interfaces) {
    List<Candidate> routable =
        candidates.stream()
            .filter(candidate -> !InetAddress.ofLiteral(candidate.ip()).isLinkLocalAddress())
            .toList();
    List<Candidate> hardware =
        routable.stream()
            .filter(candidate -> Files.exists(interfaces.resolve(candidate.device() + "/device")))
            .toList();
    List<Candidate> all = preferred(hardware.isEmpty() ? routable : hardware);
    if (all.isEmpty()) {
      throw new ApiException(400, FixedText.NO_OWN_ADDRESS.text());
    }
    if (all.size() == 1) {
      return all.getFirst().ip();
    }
    Candidate a = all.get(0);
    Candidate b = all.get(1);
    throw new ApiException(
        400,
        FixedText.SEVERAL_OWN_ADDRESSES.text()
            + " since this system has multiple addresses on "
            + (a.device().equals(b.device())
                ? "interface %s (%s and %s)".formatted(a.device(), a.ip(), b.ip())
                : "different interfaces (%s on %s and %s on %s)"
                    .formatted(a.ip(), a.device(), b.ip(), b.device())));
  }

  record Candidate(String device, String ip, int prefixLength) {
    boolean ipv6() {
      return ip.indexOf(':') >= 0;
    }

    boolean isOnLink(InetAddress other) {
      byte[] own = InetAddress.ofLiteral(ip).getAddress();
      byte[] asked = other.getAddress();
      int hostBits = 8 * own.length - prefixLength;
      return own.length == asked.length
          && new BigInteger(own)
              .shiftRight(hostBits)
              .equals(new BigInteger(asked).shiftRight(hostBits));
    }
  }

  /** The IPv4 addresses, or all where there are none. */
  private static List<Candidate> preferred(List<Candidate> all) {
    List<Candidate> ipv4 = all.stream().filter(candidate -> !candidate.ipv6()).toList();
    return ipv4.isEmpty() ? all : ipv4;
  }

  private static boolean isUsable(InetAddress ip) {
    return ip instanceof Inet4Address || !ip.isLinkLocalAddress();
  }

  private static List<Candidate> candidates(boolean withLoopback) {
    List<Candidate> found = new ArrayList<>();
    List<String> floating = HostAddress.floatingNow();
    try {
      for (NetworkInterface device : NetworkInterface.networkInterfaces().toList()) {
        if (!device.isUp()
            || (device.isLoopback() && !withLoopback)
            || OWN_BRIDGES.contains(device.getName())) {
          continue;
        }
        for (InterfaceAddress address : device.getInterfaceAddresses()) {
          InetAddress ip = address.getAddress();
          if (isUsable(ip) && !floating.contains(Ipv6.textOf(ip))) {
            found.add(
                new Candidate(device.getName(), Ipv6.textOf(ip), address.getNetworkPrefixLength()));
          }
        }
      }
    } catch (SocketException e) {
      throw new ApiException(500, "cannot read this node's addresses: " + e.getMessage());
    }
    return found;
  }
}
