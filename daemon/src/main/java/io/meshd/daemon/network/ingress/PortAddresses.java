package io.meshd.daemon.network.ingress;

import io.meshd.daemon.host.socket.ListeningPort;
import io.meshd.daemon.host.socket.ListeningSockets;
import io.meshd.daemon.host.socket.StubResolver;
import io.meshd.dataplane.sys.Errno;
import io.meshd.dataplane.sys.Libc;
import io.meshd.ipam.Ipv6;
import java.io.IOException;
import java.net.Inet6Address;
import java.net.InetAddress;
import java.net.NetworkInterface;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.Iterator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * The addresses on which this node holds a published port. One socket has them all, unless another
 * program has the port on a single address, such as a database on 127.0.0.1, or the {@link
 * StubResolver} will need it. Then each of the node's other addresses gets a socket of its own,
 * also those that the node gets later. Host thread only.
 *
 * @param <S> what a port opens for an address
 */
final class PortAddresses<S extends PortAddresses.Sockets> {
  private static final String ALL = "";
  private static final String ADDRESS_GONE = Libc.strerror(Errno.EADDRNOTAVAIL);

  /** How long an address stays free for the program that had the port there. */
  private static final long RESTART_NANOS = TimeUnit.MINUTES.toNanos(5);

  /** The sockets of one address. */
  interface Sockets {
    /** Frees the port there. Established connections go on. */
    void unpublish();
  }

  /** Opens the sockets of an address. */
  @FunctionalInterface
  interface Opener<S> {
    /**
     * @param address the only one, or null for all
     * @param suffix for the sockets' names, differs for each address
     */
    S open(@Nullable String address, String suffix) throws IOException;
  }

  /** Binds a socket to a port. */
  @FunctionalInterface
  interface Binder {
    /**
     * @param address the only one, or null for all
     * @return the descriptor, the caller's to close
     * @throws IOException when another program has the port there
     */
    int bind(@Nullable String address, int port) throws IOException;
  }

  private final Opener<S> opener;
  private final Binder binder;
  private final Map<String, S> open = new LinkedHashMap<>();

  /** Addresses where another program has or had the port; no interface lists 127.0.0.53. */
  private final Set<String> others = new TreeSet<>();

  private final Set<String> taken = new TreeSet<>();

  /** Since when the port is free on addresses of {@link #taken}. */
  private final Map<String, Long> freeSince = new HashMap<>();

  /** Null until the first attempt, for which the ingress has told the firewall, is over. */
  private @Nullable Consumer<ListeningPort> beforeLateBind;

  /** {@code binder}: binds as {@code opener} does, to test whether an address is free. */
  PortAddresses(Opener<S> opener, Binder binder) {
    this.opener = opener;
    this.binder = binder;
  }

  /**
   * Opens the sockets that are missing.
   *
   * @param main the address that this node advertises
   * @throws IOException when the port is taken on all addresses
   */
  void hold(IngressPort port, InetAddress main) throws IOException {
    if (open.containsKey(ALL)) {
      return;
    }
    if (open.isEmpty()
        && (port.hostIp() != null || StubResolver.addresses(port.publishedPort()).isEmpty())) {
      try {
        open.put(ALL, openOn(port, port.hostIp(), ALL));
        taken.clear();
        return;
      } catch (IOException e) {
        List<InetAddress> servers = port.hostIp() == null ? servers(port) : List.of();
        if (servers.isEmpty() || servers.stream().anyMatch(InetAddress::isAnyLocalAddress)) {
          throw e;
        }
        others.clear();
        servers.stream().filter(InetAddress::isLoopbackAddress).forEach(a -> others.add(text(a)));
      }
    }
    holdEach(port, text(main));
  }

  /** From now on, tells the listener of each address on which the port is about to be bound. */
  void reportLateBindsTo(Consumer<ListeningPort> listener) {
    beforeLateBind = listener;
  }

  private S openOn(IngressPort port, @Nullable String address, String suffix) throws IOException {
    if (beforeLateBind != null) {
      // Throws while another program has the port, whose clients must not be filtered.
      Libc.close(binder.bind(address, port.publishedPort()));
      beforeLateBind.accept(
          new ListeningPort(port.protocol().label(), address, port.publishedPort()));
    }
    return opener.open(address, suffix);
  }

  private static List<InetAddress> servers(IngressPort port) throws IOException {
    return ListeningSockets.ofThisThread().servers().stream()
        .filter(server -> server.port() == port.publishedPort())
        .filter(server -> server.protocol().equals(port.protocol().label()))
        .map(ListeningSockets.Server::address)
        .toList();
  }

  private void holdEach(IngressPort port, String main) throws IOException {
    Set<String> wanted = new TreeSet<>(others);
    NetworkInterface.networkInterfaces()
        .flatMap(NetworkInterface::inetAddresses)
        .filter(address -> !(address instanceof Inet6Address && address.isLinkLocalAddress()))
        .forEach(address -> wanted.add(text(address)));
    Iterator<Map.Entry<String, S>> held = open.entrySet().iterator();
    while (held.hasNext()) {
      Map.Entry<String, S> entry = held.next();
      if (!wanted.contains(entry.getKey())) {
        entry.getValue().unpublish();
        held.remove();
      }
    }
    Set<String> before = taken();
    taken.clear();
    IOException failure = null;
    for (String address : wanted) {
      if (!open.containsKey(address)) {
        try {
          // Behind NAT no interface has the advertised address, and clients may use any.
          boolean spare =
              InetAddress.ofLiteral(address).isLoopbackAddress()
                  || (wanted.contains(main) && !address.equals(main));
          if (spare && before.contains(address) && mayRestart(address, port.publishedPort())) {
            taken.add(address);
          } else {
            open.put(address, openOn(port, address, " on " + address));
          }
        } catch (IOException e) {
          failure = e;
          freeSince.remove(address);
          if (!BindError.reason(e).equals(ADDRESS_GONE)) {
            taken.add(address);
          }
        }
      }
    }
    if (open.isEmpty() && failure != null) {
      throw failure;
    }
  }

  /**
   * Whether the program that had the port on an address ended only lately. The port stays free for
   * that program, so that it can start again.
   *
   * @throws IOException when the program still has the port
   */
  private boolean mayRestart(String address, int port) throws IOException {
    Libc.close(binder.bind(address, port));
    long now = System.nanoTime();
    boolean lately = now - freeSince.computeIfAbsent(address, _ -> now) < RESTART_NANOS;
    if (!lately) {
      freeSince.remove(address);
    }
    return lately;
  }

  private static String text(InetAddress address) {
    return Ipv6.textOf(address);
  }

  /** The sockets that are open. */
  Collection<S> sockets() {
    return open.values();
  }

  /** The port on each address that is open. */
  List<ListeningPort> held(IngressPort port) {
    return open.keySet().stream()
        .map(
            address ->
                new ListeningPort(
                    port.protocol().label(),
                    address.equals(ALL) ? port.hostIp() : address,
                    port.publishedPort()))
        .toList();
  }

  /** The addresses that another program has, or had until lately, while others answer. */
  Set<String> taken() {
    return Set.copyOf(taken);
  }

  /** The {@link #taken} addresses whose program has ended. They stay free for its return. */
  Set<String> leftFree() {
    Set<String> free = new TreeSet<>(taken);
    free.retainAll(freeSince.keySet());
    return free;
  }

  /** Whether {@link #hold} has to be repeated now and then, for new addresses and free ones. */
  boolean isDivided() {
    return !open.isEmpty() && !open.containsKey(ALL);
  }

  /** Frees the port on all addresses. */
  void unpublish() {
    List<S> all = new ArrayList<>(open.values());
    open.clear();
    taken.clear();
    all.forEach(Sockets::unpublish);
  }

  /** Forgets the sockets, which were handed over. */
  void forget() {
    open.clear();
  }
}
