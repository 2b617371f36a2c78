package io.meshd.daemon.network.ingress;

import io.meshd.api.HostAndPort;
import io.meshd.daemon.host.socket.PortHolder;
import java.io.IOException;
import java.net.InetAddress;
import java.net.NetworkInterface;
import java.net.SocketException;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;

/**
 * A published port that this node cannot bind, or not on each of its addresses.
 *
 * @param publishedPort 1-65535
 * @param protocol "tcp" or "udp"
 * @param serviceName the port's service
 * @param message one plain sentence that names the holder where it can be found, such as "port
 *     8080/tcp is already in use by nginx (PID 812)"
 * @param clients who is not answered
 */
public record BindError(
    int publishedPort, String protocol, String serviceName, String message, Clients clients) {

  private static final String FLOATING_REMEDY =
      ", which must listen only on the node's own addresses";

  /** The clients that notice the error. */
  public enum Clients {
    /** Clients that ask the address that the node advertises. */
    ALL,
    /** Clients that ask another address, such as that of a bridge for virtual machines. */
    OF_OTHER_ADDRESSES,
    /** Programs of this node: only loopback addresses lack the port. */
    ON_LOOPBACK,
    /** None: the node does not have the port's own address, which may move between nodes. */
    NONE;

    /** Whether the port is answered on the node's main address. */
    public boolean mainAnswers() {
      return this == OF_OTHER_ADDRESSES || this == ON_LOOPBACK;
    }
  }

  /** Call it on a thread of the namespace in which the port was to be bound. */
  static BindError of(IngressPort port, IOException cause) {
    String protocol = port.protocol().label();
    int number = port.publishedPort();
    String ip = port.hostIp();
    boolean absent = ip != null && !port.floating() && !isLocalAddress(ip);
    String message;
    if (absent) {
      message =
          "port " + portLabel(port) + " is not bound: this node does not have the address " + ip;
    } else {
      message =
          "port "
              + portLabel(port)
              + PortHolder.find(protocol, number)
                  .map(
                      holder ->
                          " is already in use by "
                              + holder
                              + (port.floating() ? FLOATING_REMEDY : ""))
                  .orElse(" cannot be bound: " + reason(cause));
    }
    return new BindError(
        number, protocol, port.serviceName(), message, absent ? Clients.NONE : Clients.ALL);
  }

  /**
   * Like {@link #of}, for a port that other addresses of this node answer.
   *
   * @param taken the addresses where another program has the port, or had it until lately
   * @param free those of them where it had it
   * @param main the address that this node advertises
   */
  static BindError onAddresses(
      IngressPort port, Set<String> taken, Set<String> free, InetAddress main) {
    String protocol = port.protocol().label();
    Map<String, List<String>> byReason = new TreeMap<>();
    for (String address : taken) {
      String reason =
          free.contains(address)
              ? "left unbound for 5 minutes in case the program that used it restarts"
              : "in use by "
                  + PortHolder.serving(protocol, address, port.publishedPort())
                      .map(PortHolder::toString)
                      .orElse("another process");
      byReason.computeIfAbsent(reason, text -> new ArrayList<>()).add(address);
    }
    List<String> places = new ArrayList<>();
    byReason.forEach(
        (reason, addresses) ->
            places.add("on %s, %s".formatted(String.join(" and ", addresses), reason)));
    return new BindError(
        port.publishedPort(),
        protocol,
        port.serviceName(),
        "port %s is not bound %s".formatted(portLabel(port), String.join(", and not ", places)),
        clients(taken.stream().map(InetAddress::ofLiteral).toList(), main));
  }

  private static Clients clients(List<InetAddress> taken, InetAddress main) {
    if (taken.contains(main)) {
      return Clients.ALL;
    }
    if (taken.stream().allMatch(InetAddress::isLoopbackAddress)) {
      return Clients.ON_LOOPBACK;
    }
    // Behind NAT no interface has the advertised address: any other one may be meant.
    return isLocalAddress(main.getHostAddress()) ? Clients.OF_OTHER_ADDRESSES : Clients.ALL;
  }

  /** Such as 8080/tcp, 10.0.0.1:8080/tcp or [fd00::1]:8080/tcp. */
  static String portLabel(IngressPort port) {
    String number = port.publishedPort() + "/" + port.protocol().label();
    String ip = port.hostIp();
    return ip == null ? number : HostAndPort.bracketed(ip) + ":" + number;
  }

  private static boolean isLocalAddress(String ip) {
    try {
      return NetworkInterface.getByInetAddress(InetAddress.ofLiteral(ip)) != null;
    } catch (SocketException e) {
      return true; // unknown, so the kernel's reason is reported
    }
  }

  /** The C library's reason, which follows the last colon; Netty's or our context precedes it. */
  static String reason(IOException cause) {
    String text = String.valueOf(cause.getMessage());
    return text.substring(text.lastIndexOf(": ") + 1).strip();
  }
}
