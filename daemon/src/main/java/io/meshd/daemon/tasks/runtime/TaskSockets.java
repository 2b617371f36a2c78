package io.meshd.daemon.tasks.runtime;

import io.meshd.daemon.host.socket.SocketTable;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Set;
import java.util.function.IntSupplier;
import java.util.stream.Collectors;

/**
 * The server sockets in a task's network namespace, without those on loopback.
 *
 * @param listening TCP ports
 * @param datagrams UDP ports
 * @param connections counts the TCP connections to one of {@code listening} that may still send,
 *     not those that have only a time-out left. A call takes milliseconds: see {@link SocketTable}
 * @param accepted number of TCP connections ever accepted, over loopback too ({@code PassiveOpens}
 *     of RFC 4022)
 */
public record TaskSockets(
    Set<Integer> listening, Set<Integer> datagrams, IntSupplier connections, long accepted) {
  /**
   * States in which bytes may still be sent: established, SYN received, FIN_WAIT1, CLOSE_WAIT,
   * LAST_ACK, CLOSING (net/tcp_states.h).
   */
  private static final Set<Integer> BUSY = Set.of(0x01, 0x03, 0x04, 0x08, 0x09, 0x0b);

  /**
   * @throws IOException when the process is gone
   */
  public static TaskSockets of(long pid) throws IOException {
    SocketTable table = SocketTable.ofProcess(pid);
    Set<Integer> listening = ports(table.servers("tcp"));
    return new TaskSockets(
        listening,
        ports(table.all("udp")),
        () -> countConnections(table, listening),
        accepted(Path.of("/proc/" + pid + "/net")));
  }

  private static Set<Integer> ports(List<SocketTable.Entry> sockets) {
    return sockets.stream()
        .filter(socket -> !socket.address().isLoopbackAddress())
        .map(SocketTable.Entry::port)
        .collect(Collectors.toUnmodifiableSet());
  }

  private static int countConnections(SocketTable table, Set<Integer> ports) {
    try {
      return (int)
          table.all("tcp").stream()
              .filter(socket -> BUSY.contains(socket.state()) && ports.contains(socket.port()))
              .filter(socket -> !socket.address().isLoopbackAddress())
              .count();
    } catch (IOException _) {
      return 1; // cannot tell; if the process is gone, the next reading fails
    }
  }

  /** Reads a counter from {@code snmp}: lines of names and of values for each protocol. */
  private static long accepted(Path net) throws IOException {
    List<String[]> tcp =
        Files.readAllLines(net.resolve("snmp")).stream()
            .filter(line -> line.startsWith("Tcp: "))
            .map(line -> line.split(" "))
            .toList();
    return Long.parseLong(tcp.getLast()[List.of(tcp.getFirst()).indexOf("PassiveOpens")]);
  }

  /** Whether the task has no socket that a client could use. */
  public boolean servesNobody() {
    return listening.isEmpty() && datagrams.isEmpty();
  }
}
