package io.meshd.daemon.observe.doctor.peers;

import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.meshd.api.Checkups;
import io.meshd.api.Checkups.Finding;
import io.meshd.api.Checkups.Result;
import io.meshd.daemon.cluster.control.BusyNodeException;
import io.meshd.daemon.cluster.control.NodeRequests;
import io.meshd.daemon.cluster.control.RemovedNodeException;
import io.meshd.daemon.http.ApiException;
import io.meshd.daemon.observe.doctor.check.Clocks;
import io.meshd.daemon.observe.doctor.check.ExaminedNode;
import io.meshd.daemon.observe.doctor.check.Notes;
import io.meshd.daemon.observe.doctor.check.SharedClocks;
import io.meshd.daemon.state.NodeRecord;
import io.meshd.daemon.state.TestCluster;
import io.meshd.dataplane.RoundTrip;
import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.time.Duration;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

@Tag("slow")
class ControlCheckTest {
  private static List<NodeRecord> nodes(int count) {
    return TestCluster.of(count).state().nodes().values().stream()
        .sorted(Comparator.comparing(NodeRecord::hostname))
        .toList();
  }

  static NodeRecord onLoopback(int port) {
    NodeRecord node = nodes(1).getFirst();
    return new NodeRecord(
        node.id(),
        node.version(),
        node.createdAt(),
        node.updatedAt(),
        node.spec(),
        node.description(),
        node.vtep(),
        "127.0.0.1:" + port,
        node.status(),
        null,
        null,
        null,
        null,
        null,
        null,
        null);
  }

  private static Finding findingAboutSilent(NodeRecord node) throws InterruptedException {
    Notes notes = new Notes("n1", "control");
    Clocks silent =
        (_, _) -> {
          throw new BusyNodeException("no answer");
        };
    assertFalse(
        ControlCheck.judge(false, List.of(node), silent, "192.0.2.1", RoundTrip.NONE, notes));
    return notes.findings().getFirst();
  }

  /** The kernel accepts connections for a server that is too busy to do it. */
  @Test
  void slowNodeIsNotTakenForClosedPort() throws Exception {
    int port;
    try (ServerSocket busy = new ServerSocket(0, 50, InetAddress.getLoopbackAddress())) {
      port = busy.getLocalPort();
      NodeRecord node = onLoopback(port);
      // On a busy machine even the connection may take longer than the check waits for it.
      Finding slow =
          await().until(() -> findingAboutSilent(node), f -> f.result() == Result.WARNING);
      assertEquals(
          "TCP 127.0.0.1:" + port + " of host1 is open, but its meshd does not respond: no answer",
          slow.text());
    }
    Finding closed = findingAboutSilent(onLoopback(port));
    assertEquals(Result.ERROR, closed.result());
    assertTrue(String.valueOf(closed.mend()).contains("if it is, allow TCP " + port + " from"));
  }

  @Test
  void removedNodeIsToLeave() throws Exception {
    Notes notes = new Notes("n1", "control");
    Clocks refusing =
        (_, _) -> {
          throw new ApiException(403, RemovedNodeException.refusalOf("id"));
        };
    assertFalse(
        ControlCheck.judge(
            false, nodes(1), new SharedClocks(refusing), "192.0.2.1", RoundTrip.NONE, notes));
    assertEquals("node_removed", notes.findings().getFirst().code());
    String fix = String.valueOf(notes.findings().getFirst().mend());
    assertTrue(
        fix.startsWith("if you have removed this node, run `meshctl swarm leave --force`"), fix);
  }

  @Test
  void nodeThatAManagerAcceptsIsNotRemoved() throws Exception {
    Notes notes = new Notes("n3", "control");
    Clocks clocks =
        (node, _) -> {
          if (node.manager()) {
            return new Checkups.Time(0, "192.0.2.1", "", false);
          }
          throw new ApiException(403, RemovedNodeException.refusalOf("id"));
        };
    assertFalse(ControlCheck.judge(false, nodes(2), clocks, "192.0.2.1", RoundTrip.NONE, notes));
    assertEquals(
        List.of("control_unreachable"), notes.findings().stream().map(Finding::code).toList());
  }

  /** No node answers a manager without a certificate, which looks like a firewall. */
  @Test
  void lockedManagerIsToBeUnlocked() throws Exception {
    Notes notes = new Notes("n1", "control");
    Clocks silent =
        (_, _) -> {
          throw new IOException("no answer");
        };
    assertFalse(ControlCheck.judge(true, nodes(2), silent, "192.0.2.1", RoundTrip.NONE, notes));
    assertEquals(
        List.of("run `meshctl swarm unlock` on this node"),
        notes.findings().stream().map(Finding::mend).toList());
  }

  @Test
  void nodeThatAcceptsButDoesNotAnswerIsUnresponsive() throws Exception {
    Clocks hangs =
        (_, _) -> {
          Thread.sleep(Duration.ofMinutes(5)); // a node that hangs
          throw new IOException("no answer");
        };
    NodeRecord node;
    try (ServerSocket busy = new ServerSocket(0, 50, InetAddress.getLoopbackAddress())) {
      node = onLoopback(busy.getLocalPort());
      // On a busy machine a connection to it may take longer.
      await()
          .until(
              () ->
                  ControlCheck.unresponsive(
                      List.of(node), hangs, Duration.ofSeconds(5), RoundTrip.NONE),
              Set.of(node)::equals);
      Clocks answers = (_, _) -> new Checkups.Time(0, "", "", false);
      assertEquals(
          Set.of(),
          ControlCheck.unresponsive(List.of(node), answers, Duration.ofMinutes(1), RoundTrip.NONE));
    }
    assertEquals(
        Set.of(),
        ControlCheck.unresponsive(List.of(node), hangs, Duration.ofSeconds(1), RoundTrip.NONE));
  }

  @Test
  void checksShareOneAnswerOfEachNode() throws Exception {
    List<NodeRecord> all = nodes(3);
    Map<String, Integer> asked = new ConcurrentHashMap<>();
    SharedClocks clocks =
        new SharedClocks(
            (node, padding) -> {
              asked.merge(node.id() + padding, 1, Integer::sum);
              return new Checkups.Time(padding, "", "", false);
            });
    List<NodeRecord> twice = Stream.concat(all.stream(), all.stream()).toList();
    for (int padding : new int[] {0, 7}) {
      for (var answer :
          NodeRequests.ask(twice, Duration.ofMinutes(1), node -> clocks.ask(node, padding))) {
        assertEquals(padding, Objects.requireNonNull(answer.answer()).unixMillis());
      }
    }
    all.forEach(node -> assertEquals(1, asked.get(node.id() + 0)));
    all.forEach(node -> assertEquals(2, asked.get(node.id() + 7)));
  }

  @Test
  void eachOfManyNodesIsExaminedByEquallyMany() {
    List<NodeRecord> all = nodes(17);
    Map<NodeRecord, Integer> examined = new HashMap<>();
    for (NodeRecord node : all) {
      List<NodeRecord> others = all.stream().filter(other -> !other.equals(node)).toList();
      List<NodeRecord> peers = ExaminedNode.next(others, node, ExaminedNode.peersOf(16));
      assertFalse(peers.contains(node));
      peers.forEach(peer -> examined.merge(peer, 1, Integer::sum));
      for (NodeRecord other : others) {
        List<NodeRecord> rest = all.stream().filter(one -> !one.equals(other)).toList();
        assertTrue(
            peers.contains(other)
                || ExaminedNode.next(rest, other, ExaminedNode.peersOf(16)).contains(node),
            () -> "nobody looks between " + node.hostname() + " and " + other.hostname());
      }
    }
    all.forEach(node -> assertEquals(8, examined.get(node), node.hostname()));
    assertEquals(3, ExaminedNode.peersOf(17));
  }
}
