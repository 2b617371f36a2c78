package io.meshd.daemon.tasks.process;

import io.meshd.daemon.host.firewall.HostPortRules;
import io.meshd.daemon.host.firewall.HostTables;
import io.meshd.daemon.host.link.NodeBridges;
import io.meshd.daemon.host.linux.ErrorList;
import io.meshd.daemon.host.socket.PortReservation;
import io.meshd.daemon.host.socket.ServersByPort;
import io.meshd.daemon.tasks.runtime.HostPort;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The ports that tasks publish on this node in host mode. A task has its ports from before its
 * start until its end. Each port has NAT rules that lead to the task, and a socket that keeps other
 * processes from the port. When the daemon stops, the rules stay and the sockets close; the next
 * daemon opens them again.
 */
final class HostPorts implements AutoCloseable {
  private static final Logger LOG = LoggerFactory.getLogger(HostPorts.class);

  /** Range of automatically chosen ports: Linux's default ip_local_port_range, as in Docker. */
  private static final int FIRST = 32_768;

  private static final int LAST = 60_999;

  private final @Nullable Path hostNetns;
  private final Supplier<String> nodeName;
  private final HostPortRules rules;
  private final Map<String, Held> byTask = new TreeMap<>();
  private int next = FIRST;

  /** {@code reservations}: lacks a port that could not be reserved again after a restart. */
  private record Held(
      List<HostPort> ports, String address, Map<HostPort, PortReservation> reservations) {}

  /**
   * @param nodeName for error messages
   */
  HostPorts(
      @Nullable Path hostNetns,
      HostTables tables,
      NodeBridges.Subnets subnets,
      Supplier<String> nodeName) {
    this.hostNetns = hostNetns;
    this.nodeName = nodeName;
    this.rules = new HostPortRules(hostNetns, tables, subnets);
  }

  /**
   * Reserves a task's ports and leads them to the task.
   *
   * @param address of the task on a bridge of this node, or null when it is on none
   * @return the wanted ports, all with a number
   * @throws IOException in words when one port cannot be had; the task has none then
   */
  synchronized List<HostPort> hold(String taskId, List<HostPort> wanted, @Nullable String address)
      throws IOException {
    if (address == null) {
      throw new IOException(
          "ports cannot be published in host mode: all networks of the task are internal");
    }
    ServersByPort servers = new ServersByPort(hostNetns);
    Held held = new Held(new ArrayList<>(), address, new HashMap<>());
    try {
      for (HostPort port : wanted) {
        if (port.published() != 0) {
          held.reservations.put(port, reserve(port, servers));
          held.ports.add(port);
        }
      }
      for (HostPort port : wanted) {
        if (port.published() == 0) {
          held.ports.add(choose(port, held.reservations));
        }
      }
      byTask.put(taskId, held);
      apply();
      return List.copyOf(held.ports);
    } catch (IOException e) {
      byTask.remove(taskId);
      close(held);
      throw new IOException(
          String.valueOf(e.getMessage()).replace(" is already in use", onNode()), e);
    }
  }

  private PortReservation reserve(HostPort port, ServersByPort servers) throws IOException {
    PortReservation reservation =
        PortReservation.holdOrShare(servers, port.protocol(), port.hostIp(), port.published());
    if (!reservation.except().isEmpty()) {
      LOG.info(
          "port {}/{} is not published on {}, where another program listens",
          port.published(),
          port.protocol(),
          String.join(" and ", reservation.except()));
    }
    return reservation;
  }

  private String onNode() {
    return " on node " + nodeName.get() + " is already in use";
  }

  private HostPort choose(HostPort port, Map<HostPort, PortReservation> reservations)
      throws IOException {
    for (int tries = FIRST; tries <= LAST; tries++) {
      int candidate = next;
      next = candidate == LAST ? FIRST : candidate + 1;
      try {
        reservations.put(
            port.at(candidate),
            PortReservation.hold(hostNetns, port.protocol(), port.hostIp(), candidate));
        return port.at(candidate);
      } catch (IOException e) {
        LOG.debug("skipping host port {}: {}", candidate, e.getMessage());
      }
    }
    throw new IOException(
        "no free port is left on node " + nodeName.get() + " between " + FIRST + " and " + LAST);
  }

  /** Reserves the ports of a task of an earlier daemon; call {@link #apply} afterwards. */
  synchronized void adopt(String taskId, List<HostPort> ports, String address) {
    ServersByPort servers = new ServersByPort(hostNetns);
    Map<HostPort, PortReservation> reservations = new HashMap<>();
    for (HostPort port : ports) {
      try {
        reservations.put(port, reserve(port, servers));
      } catch (IOException e) {
        LOG.warn(
            "task {}: cannot reserve its host port again, the port stays published: {}",
            taskId,
            e.getMessage());
      }
    }
    byTask.put(taskId, new Held(ports, address, reservations));
  }

  /** Replaces the NAT rules by those for the present tasks. */
  synchronized void apply() throws IOException {
    List<HostPortRules.Rule> wanted = new ArrayList<>();
    for (Held held : byTask.values()) {
      for (HostPort port : held.ports) {
        PortReservation reservation = held.reservations.get(port);
        wanted.add(
            new HostPortRules.Rule(
                port.protocol(),
                port.hostIp(),
                port.published(),
                held.address,
                port.target(),
                reservation == null ? List.of() : reservation.except()));
      }
    }
    rules.apply(wanted);
  }

  /** Lets the node reach the ports at 127.0.0.1, also after its bridges were made again. */
  void admitLoopback() throws IOException {
    rules.admitLoopback();
  }

  /** Frees a task's ports, if it has any. */
  synchronized void release(String taskId) throws IOException {
    Held held = byTask.remove(taskId);
    if (held == null) {
      return;
    }
    try {
      apply();
    } finally {
      close(held);
    }
  }

  private static void close(Held held) throws IOException {
    ErrorList errors = new ErrorList();
    held.reservations.values().forEach(reservation -> errors.attempt(reservation::close));
    errors.throwIfAny();
  }

  /** Closes the sockets; the NAT rules stay. */
  @Override
  public synchronized void close() throws IOException {
    ErrorList errors = new ErrorList();
    byTask.values().forEach(held -> errors.attempt(() -> close(held)));
    byTask.clear();
    errors.throwIfAny();
  }
}
