package io.meshd.daemon.cluster.orchestrate;

import static java.util.Objects.requireNonNull;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.fasterxml.jackson.databind.node.ObjectNode;
import io.meshd.api.Json;
import io.meshd.api.Nodes;
import io.meshd.api.Services.ServiceSpec;
import io.meshd.api.TaskState;
import io.meshd.daemon.state.NodeRecord;
import io.meshd.daemon.state.References;
import io.meshd.daemon.state.ServiceRecord;
import io.meshd.daemon.state.TaskRecord;
import io.meshd.daemon.state.TestCluster;
import io.meshd.daemon.state.format.Command;
import java.time.Duration;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.Set;
import java.util.stream.LongStream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/**
 * Changes a crowded cluster at random. {@link Simulation#decide} compares each decision with that
 * of a leader which looks at every service.
 */
class PendingTasksTest {
  private static final long MEMORY = 1L << 30;

  private final Simulation sim = new Simulation(3);
  private final TestCluster cluster = sim.cluster;

  @BeforeEach
  void giveNodesMemory() {
    for (NodeRecord node : cluster.state().nodes().values()) {
      Nodes.NodeDescription old = node.description();
      var description =
          new Nodes.NodeDescription(
              old.hostname(), old.platform(), new Nodes.Resources(0, MEMORY), old.engine());
      cluster.done(new Command.DescribeNode(sim.at(), node.id(), description));
    }
  }

  static LongStream seeds() {
    long first = Long.getLong("meshd.seed", 1);
    return LongStream.range(first, first + 10);
  }

  @ParameterizedTest
  @MethodSource("seeds")
  @Tag("slow")
  void noTaskStaysPendingByMistake(long seed) {
    Random random = new Random(seed);
    Set<String> reasons = new HashSet<>();
    for (int step = 0; step < 300; step++) {
      change(random, step);
      switch (random.nextInt(4)) {
        case 0 -> sim.run(Duration.ofSeconds(6));
        case 1 -> {
          var _ = sim.decide(); // its commands are lost
        }
        default -> sim.decide().commands().forEach(cluster::done);
      }
      sim.tasks(task -> task.nodeId().isEmpty())
          .forEach(task -> reasons.add("" + task.status().err()));
    }
    for (String reason :
        List.of("resources", "constraints", "host-mode port", "max replicas", "not available")) {
      assertTrue(reasons.toString().contains(reason), "no task has waited for: " + reason);
    }
  }

  private void change(Random random, int step) {
    String name = "s" + random.nextInt(8);
    ServiceRecord old = References.find(cluster.state().services(), ServiceRecord::name, name);
    List<TaskRecord> running = sim.running();
    int kind = random.nextInt(8);
    if (old == null) {
      cluster.done(TestCluster.createService("id" + step, spec(name, random)));
    } else if (kind < 3) {
      cluster.done(
          new Command.UpdateService(sim.at(), old.id(), old.version(), spec(name, random), null));
    } else if (kind < 5) {
      cluster.done(new Command.RemoveService(sim.at(), old.id()));
    } else if (kind < 7 && !running.isEmpty()) {
      cluster.report(sim.at(), TaskState.FAILED, running.get(random.nextInt(running.size())).id());
    } else {
      NodeRecord node = requireNonNull(cluster.state().nodes().get("n" + random.nextInt(1, 4)));
      var spec =
          new Nodes.NodeSpec(
              null,
              Map.of("zone", "" + random.nextInt(2)),
              node.spec().role(),
              random.nextInt(4) == 0 ? "drain" : "active");
      cluster.done(new Command.UpdateNodeSpec(sim.at(), node.id(), node.version(), spec));
    }
  }

  private ServiceSpec spec(String name, Random random) {
    ObjectNode spec = Json.MAPPER.valueToTree(TestCluster.spec(name, random.nextInt(5)));
    if (name.equals("s0")) {
      spec.putObject("Mode").putObject("Global");
    }
    if (random.nextInt(3) == 0) {

      spec.withObject("/TaskTemplate/Resources/Reservations").put("MemoryBytes", MEMORY / 2);
    }
    if (random.nextInt(3) == 0) {
      spec.withArray("/TaskTemplate/Placement/Constraints")
          .add("node.labels.zone==" + random.nextInt(2));
    }
    if (random.nextInt(3) == 0 && !name.equals("s0")) {
      spec.withObject("/TaskTemplate/Placement").put("MaxReplicas", 1);
    }
    if (random.nextInt(3) == 0) {
      spec.withArray("/EndpointSpec/Ports")
          .addObject()
          .put("TargetPort", 80)
          .put("PublishedPort", 80 + random.nextInt(2))
          .put("PublishMode", "host");
    }
    return Json.MAPPER.convertValue(spec, ServiceSpec.class);
  }
}
