package io.meshd.daemon.network.forwarding;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertSame;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.meshd.daemon.network.dns.SimulatedNames;
import io.meshd.daemon.state.ClusterState;
import io.meshd.daemon.state.RandomCommands;
import io.meshd.daemon.state.ServiceRecord;
import io.meshd.daemon.state.TaskRecord;
import io.meshd.daemon.state.TestCluster;
import io.meshd.daemon.state.machine.StateMachine;
import io.meshd.daemon.state.view.NodePart;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class NodePartTest {
  private static final int COMMANDS = Boolean.getBoolean("meshd.long") ? 800 : 250;

  /**
   * The node's part must give it the same tables, ports and names as the whole state, also when
   * only the networks that changed are compiled.
   */
  @ParameterizedTest
  @ValueSource(longs = {11, 12, 13})
  void partIsEnoughForTheNode(long seed) {
    RandomCommands commands = new RandomCommands(seed);
    StateMachine machine = new StateMachine();
    String node = "n1";
    NodePart part = new NodePart(node);
    CompiledNetworks compiled = new CompiledNetworks(node);
    CompiledPorts ports = new CompiledPorts(node);
    SimulatedNames zones = new SimulatedNames(node);
    int smaller = 0;
    for (int i = 0; i < COMMANDS; i++) {
      var _ = machine.apply(commands.next(machine.state()));
      ClusterState whole = machine.state();
      ClusterState own = part.of(whole);
      assertEquals(new NodePart(node).of(whole), own, "as a new one selects it");
      assertEquals(
          ForwardingCompiler.compile(whole, node, TaskRecord::reachable),
          compiled.compile(own, TaskRecord::reachable, PreservedPorts.of(own)));
      assertEquals(IngressCompiler.compile(whole, node, List.of()), ports.compile(own, List.of()));
      Set<String> names = new HashSet<>();
      whole.services().values().forEach(service -> names.add(service.name()));
      whole.tasks().values().forEach(task -> names.add(task.name()));
      Map<String, String> answers = zones.onState(own).answers(names);
      // Removed networks keep their names until their tasks have ended.
      Set<String> gateways = new HashSet<>();
      whole.networks().values().forEach(network -> gateways.add(network.gateway()));
      answers
          .keySet()
          .removeIf(asked -> !gateways.contains(asked.substring(0, asked.indexOf(' '))));
      assertEquals(new SimulatedNames(node).onState(whole).answers(names), answers);
      smaller += own.tasks().size() < whole.tasks().size() ? 1 : 0;
    }
    assertTrue(smaller > COMMANDS / 10, "states with other nodes' tasks: " + smaller);
  }

  @Test
  void staysTheSameWhileOthersChange() {
    TestCluster cluster = TestCluster.of(3);
    cluster.done(TestCluster.createNetwork("net", "net"));
    cluster.done(TestCluster.createService("web", TestCluster.spec("web", 1, "net")));
    cluster.tasks("web", "n2", "t1");
    NodePart part = new NodePart("n2");
    ClusterState before = part.of(cluster.state());
    cluster.done(TestCluster.createService("other", TestCluster.spec("other", 1)));
    cluster.tasks("other", "n3", "t2");
    ClusterState after = part.of(cluster.state());
    assertEquals(cluster.state().version(), after.version());
    assertSame(before.services(), after.services());
    assertSame(before.tasks(), after.tasks());
    ServiceRecord web = after.services().get("web");
    assertEquals(cluster.service("web"), web);
  }
}
