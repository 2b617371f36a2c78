package io.meshd.daemon.tasks.reconcile;

import static org.junit.jupiter.api.Assertions.assertTrue;

import io.meshd.api.Services;
import io.meshd.daemon.host.linux.ScratchNamespaces;
import io.meshd.daemon.network.forwarding.PreservedPorts;
import io.meshd.daemon.state.Attachment;
import java.nio.file.Path;
import java.util.Map;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

@Tag("root")
class ReplyPathsTest {
  /** Docker may give the name eth0 to the interface on another network of the task. */
  @Test
  void repliesLeaveByInterfaceWithTaskAddress() throws Exception {
    LeaderState cluster = new LeaderState();
    String net = cluster.network(1, Map.of());
    cluster.service(
        "web", new Services.PortConfig(null, "tcp", 80, 8080, "ingress", null, "preserve"));
    try (ScratchNamespaces scratch = new ScratchNamespaces()) {
      Path task = scratch.make("task");
      ScratchNamespaces.ip(
          task,
          "link add name eth0 type veth peer name far0",
          "link add name eth1 type veth peer name far1",
          "link set dev eth1 address 02:42:0a:00:01:03",
          "link set dev far0 up",
          "link set dev far1 up",
          "address add 10.0.2.3/24 dev eth0",
          "address add 10.0.1.3/24 dev eth1",
          "link set dev eth0 up",
          "link set dev eth1 up");
      ReplyPaths paths = new ReplyPaths(PreservedPorts.of(cluster.state()));
      Attachment attachment = LeaderState.attachment(net, "10.0.1.3");
      paths.bring("task", task, "eth0", attachment, "web", cluster.state());
      String question = "ip route get 203.0.113.7 from 10.0.1.3 ipproto tcp sport 80";
      String way = ScratchNamespaces.in(task, question.split(" ", -1)).out();
      assertTrue(way.contains("via 10.0.1.1 dev eth1"), way);
    }
  }
}
