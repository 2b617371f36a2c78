package io.meshd.daemon.observe.doctor.check;

import io.meshd.daemon.cluster.control.NodeRequests;
import io.meshd.daemon.state.NodeRecord;
import io.meshd.dataplane.RoundTrip;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.net.SocketTimeoutException;
import java.time.Duration;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.function.ToIntFunction;

/**
 * Connects to TCP ports of other nodes and sends nothing. A node's kernel accepts the connection,
 * however busy meshd is there. So this tells a slow node from a port that a firewall closes.
 */
public final class TcpProbe {
  private static final Duration LIMIT = Duration.ofSeconds(2);
  private static final Duration MARGIN = Duration.ofMillis(500);

  private TcpProbe() {}

  /**
   * @return true
   * @throws IOException when the port is closed or silent; the message says which
   */
  public static boolean connect(String ip, int port, RoundTrip link) throws IOException {
    Duration limit = link.extend(LIMIT, 1);
    try (Socket socket = new Socket()) {
      socket.connect(
          new InetSocketAddress(InetAddress.ofLiteral(ip), port), (int) limit.toMillis());
      return true;
    } catch (SocketTimeoutException e) {
      throw new IOException("no response within " + limit.toSeconds() + " s", e);
    }
  }

  /** The nodes whose port accepts a connection; probes all concurrently. */
  public static Set<NodeRecord> accepting(
      List<NodeRecord> nodes, ToIntFunction<NodeRecord> port, RoundTrip links)
      throws InterruptedException {
    Set<NodeRecord> accepting = new HashSet<>();
    for (var answer : probe(nodes, port, links)) {
      if (answer.answer() != null) {
        accepting.add(answer.target());
      }
    }
    return accepting;
  }

  public static List<NodeRequests.Answer<NodeRecord, Boolean>> probe(
      List<NodeRecord> nodes, ToIntFunction<NodeRecord> port, RoundTrip links)
      throws InterruptedException {
    Duration limit = links.extend(LIMIT, 1).plus(MARGIN);
    return NodeRequests.ask(
        nodes, limit, node -> connect(node.address(), port.applyAsInt(node), links));
  }
}
