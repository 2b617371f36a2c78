package io.meshd.testcluster.managers;

import static io.meshd.testcluster.harness.CommandWait.await;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.meshd.testcluster.harness.Cluster;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Test;

/** A join that fails says why, and leaves no node that would get tasks. */
class FailedJoinTest {
  private static final String HOLD_VXLAN_PORT =
      """
      import socket, sys
      s = socket.socket(type=socket.SOCK_DGRAM)
      s.bind(("", 4789))
      print("bound", flush=True)
      sys.stdin.read()
      """;

  @Test
  void badAddressOrTakenPortLeavesNoReadyNode() throws Exception {
    try (Cluster cluster = Cluster.up(FailedJoinTest.class, "--nodes", "2")) {
      String token = cluster.meshctl(List.of("swarm", "join-token", "-q", "worker")).strip();
      String manager = Cluster.address("n1");
      cluster.meshctl("n2", List.of("swarm", "leave"));

      for (String port : List.of(":99999", ":", ":abc", ":-1")) {
        String error =
            cluster.meshctl("n2", "swarm", "join", "--token", token, manager + port).err();
        assertTrue(error.contains("invalid address " + manager + port + ": expected"), error);
      }

      Process holder = cluster.interactive("n2", "/usr/bin/python3", "-c", HOLD_VXLAN_PORT);
      try {
        assertEquals("bound", holder.inputReader().readLine());
        String error = cluster.meshctl("n2", "swarm", "join", "--token", token, manager).err();
        assertTrue(error.contains("port 4789/udp is already in use"), error);
      } finally {
        holder.getOutputStream().close();
        holder.waitFor();
      }
      // The node has told the leader, which would otherwise wait for its heartbeats.
      Path log = cluster.state().resolve("n1/meshd.log");
      await("the audit log has both leaves")
          .until(
              () ->
                  Files.readString(log)
                          .lines()
                          .filter(l -> l.contains(" verb=leave kind=node "))
                          .count()
                      == 2);

      cluster.meshctl("n2", List.of("swarm", "join", "--token", token, manager));
      await("only the last join is ready")
          .until(
              () -> cluster.meshctl(List.of("node", "ls", "--format", "{{.Hostname}} {{.Status}}")),
              nodes ->
                  nodes
                      .lines()
                      .sorted()
                      .toList()
                      .equals(List.of("n1 Ready", "n2 Down", "n2 Down", "n2 Ready")));
    }
  }
}
