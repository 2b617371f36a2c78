package io.meshd.daemon.state.check;

import static io.meshd.daemon.state.LargeSpecs.ports;
import static io.meshd.daemon.state.LargeSpecs.spec;
import static io.meshd.daemon.state.LargeSpecs.times;
import static org.junit.jupiter.api.Assertions.assertEquals;

import io.meshd.api.Services.ServiceSpec;
import io.meshd.api.TaskState;
import io.meshd.daemon.network.dns.TestZones;
import io.meshd.daemon.network.forwarding.ForwardingCompiler;
import io.meshd.daemon.network.forwarding.TestForwarding;
import io.meshd.daemon.network.ingress.TestPorts;
import io.meshd.daemon.state.ClusterState;
import io.meshd.daemon.state.LargeSpecs;
import io.meshd.daemon.state.ServiceRecord;
import io.meshd.daemon.state.ServiceSpecs;
import io.meshd.daemon.state.TaskRecord;
import io.meshd.daemon.state.TestCluster;
import io.meshd.daemon.state.format.Command;
import io.meshd.dataplane.ForwardingSpec;
import io.meshd.dataplane.lb.LoadBalancer;
import io.meshd.dataplane.switching.ForwardingTables;
import java.io.IOException;
import java.lang.ref.Reference;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/**
 * Compares the estimates with the heap that the switch's tables, the DNS zones and the ports'
 * backends really take.
 */
@Timeout(300)
@Tag("slow")
final class NodeCostTest {
  @Test
  void tablesTakeNoMoreHeapThanEstimated() throws Exception {
    Process process =
        new ProcessBuilder(
                Path.of(System.getProperty("java.home"), "bin", "java").toString(),
                "--enable-native-access=ALL-UNNAMED",
                "-Xmx64m",
                "-XX:+UseSerialGC",
                "-XX:MarkSweepDeadRatio=0",
                "-XX:-UseTLAB",
                "-XX:TieredStopAtLevel=1",
                "-XX:+ExitOnOutOfMemoryError",
                "-cp",
                System.getProperty("java.class.path"),
                Measurement.class.getName())
            .redirectErrorStream(true)
            .start();
    String out = new String(process.getInputStream().readAllBytes(), StandardCharsets.UTF_8);
    System.out.print(out);
    assertEquals(0, process.waitFor(), out);
  }

  /** Builds the tables of services that need about an eighth of its heap, and rebuilds them. */
  static final class Measurement {
    /** For what the estimate leaves to the state's limit: the tasks' first addresses. */
    private static final long UNCOUNTED_BYTES = 1 << 20;

    private Measurement() {}

    /** Services that mostly need one kind of entry; none for those of the proxy. */
    private static List<ServiceSpec> services(NodeCost.Unit unit) {
      Map<String, ?> affinity = Map.of("Affinity", "client-ip", "PreferLocal", true);
      Map<String, ?> policy = Map.of("AllowFrom", List.of("web*:80", "web*:443"));
      return switch (unit) {
        case LISTENER, ALLOW_ENTRY -> List.of();
        case AFFINITY_TABLE ->
            times(15, i -> spec("web" + i, 2, 3, 0, Map.of("Balancing", affinity)));
        case PORT_BACKEND ->
            List.of(
                spec(
                    "web",
                    40,
                    1,
                    0,
                    Map.of("Ports", ports(1000, 200, "ClientAddress", "preserve"))));
        case POLICY_RULE -> times(150, i -> spec("web" + i, 1, 1, 0, Map.of("Policy", policy)));
        case ROUTE ->
            List.of(
                spec("web", 400, 1, 0, Map.of("Routes", times(100, i -> "fd00:" + i + "::/64"))));
        case DNS_NAME ->
            List.of(
                spec(
                    "web",
                    50,
                    1,
                    100,
                    Map.of("Mode", "dnsrr", "Ports", ports(1000, 300, "PublishMode", "host"))));
        case DNS_ADDRESS -> times(2, i -> spec("web" + i, 150, 1, 1500, Map.of("Mode", "dnsrr")));
        case ATTACHMENT -> List.of(spec("web", 250, 20, 0, Map.of()));
      };
    }

    public static void main(String[] arguments) throws IOException {
      var _ = tables(state(List.of(spec("warm", 1, 1, 1, Map.of()))));
      boolean covered = true;
      for (NodeCost.Unit unit : NodeCost.Unit.values()) {
        List<ServiceSpec> services = services(unit);
        covered &= services.isEmpty() || isCovered(unit, state(services));
      }
      System.exit(covered ? 0 : 1);
    }

    private static boolean isCovered(NodeCost.Unit unit, ClusterState state) throws IOException {
      NodeCost cost =
          new NodeCost(state, state.services().values().stream().map(ServiceRecord::spec).toList());
      long estimate =
          cost.bytes() - cost.count(NodeCost.Unit.LISTENER) * NodeCost.Unit.LISTENER.bytes;
      long before = used();
      Object tables = tables(state);
      long measured = used() - before;
      try {
        var _ = tables(state);
      } finally {
        Reference.reachabilityFence(tables);
      }
      System.out.printf(
          "%s: %,d entries, estimated %,d bytes, measured %,d%n",
          unit, cost.count(unit), estimate, measured);
      return measured <= estimate + UNCOUNTED_BYTES && measured >= estimate / 4;
    }

    private static Object tables(ClusterState state) throws IOException {
      ForwardingSpec spec = ForwardingCompiler.compile(state, "n1", TaskRecord::reachable);
      LoadBalancer balancer = LoadBalancer.trial(System::nanoTime);
      return List.of(
          spec,
          balancer,
          ForwardingTables.compile(spec, _ -> ForwardingTables.NO_SLOT, balancer),
          TestZones.compile(state, "n1"),
          TestPorts.pools(TestForwarding.ports(state, "n1")));
    }

    /** The first task of the first service runs on n1, and all others on n2. */
    private static ClusterState state(List<ServiceSpec> services) {
      TestCluster cluster = TestCluster.of(2);
      LargeSpecs.createNetworks(cluster, 20);
      TaskRecord.Status running =
          new TaskRecord.Status(TaskState.RUNNING, TestCluster.AT, "started", null, null, null);
      for (ServiceSpec spec : services) {
        cluster.done(TestCluster.createService(spec.name(), spec));
        int earlier = cluster.state().tasks().size();
        List<Command.NewTask> tasks =
            times(
                (int) ServiceSpecs.replicas(spec),
                i ->
                    new Command.NewTask(
                        "%-25d".formatted(earlier + i).replace(' ', 't'),
                        i + 1L,
                        earlier + i == 0 ? "n1" : "n2",
                        TaskState.RUNNING,
                        null));
        cluster.done(new Command.CreateTasks(TestCluster.AT, spec.name(), tasks));
        cluster.done(
            new Command.ReportTasks(
                TestCluster.AT,
                tasks.stream().map(task -> new Command.Report(task.id(), running)).toList()));
      }
      return cluster.state().withKeys(List.of(), List.of());
    }

    private static long used() {
      System.gc();
      return Runtime.getRuntime().totalMemory() - Runtime.getRuntime().freeMemory();
    }
  }
}
