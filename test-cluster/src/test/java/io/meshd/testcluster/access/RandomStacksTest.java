package io.meshd.testcluster.access;

import static org.junit.jupiter.api.Assertions.assertTrue;

import io.meshd.dataplane.sys.Netns;
import io.meshd.testcluster.access.Party.Replica;
import io.meshd.testcluster.access.StackPlan.Service;
import io.meshd.testcluster.harness.Cluster;
import io.meshd.testcluster.harness.CommandWait;
import io.meshd.testcluster.harness.NameLookup;
import io.meshd.testcluster.harness.NodeApi;
import io.meshd.testcluster.harness.SharesCluster;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Collections;
import java.util.List;
import java.util.Random;
import java.util.concurrent.Callable;
import java.util.stream.LongStream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/**
 * Deploys random stacks, tries every path into their services, and changes the rules under the open
 * flows. Packets, {@code service access} and {@code trace} must all agree with {@link
 * ReferenceModel}.
 *
 * <p>The short form has one stack with every feature, and traces a part of the paths. {@code
 * -Dmeshd.long=true} runs {@code -Dmeshd.rounds=N} stacks with consecutive seeds from {@code
 * -Dmeshd.seed=S}, on its own cluster because it replaces the ingress network.
 */
@SharesCluster(SharesCluster.Shape.DOCKER)
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
@Tag("newest-engine")
class RandomStacksTest {
  private static final boolean LONG = Boolean.getBoolean("meshd.long");

  /** Four tasks, an unencrypted ingress network, and a change that cuts flows of every kind. */
  private static final long SHORT_SEED = 22_559;

  private static final int RULE_CHANGES = LONG ? 2 : 1;
  private static final int MAX_TRACES = LONG ? Integer.MAX_VALUE : 60;

  private final Cluster cluster =
      LONG
          ? Cluster.up(RandomStacksTest.class, "--docker", "--flow-cache", "n2")
          : Cluster.shared(RandomStacksTest.class);

  @BeforeAll
  void addIpv6() {
    Lan.changeIpv6(cluster, "add");
  }

  @AfterAll
  void down() {
    try (cluster) {
      Lan.changeIpv6(cluster, "delete");
    }
  }

  static LongStream seeds() {
    long first = Long.getLong("meshd.seed", 0);
    return LONG
        ? LongStream.range(first, first + Long.getLong("meshd.rounds", 36))
        : LongStream.of(SHORT_SEED);
  }

  @ParameterizedTest(name = "seed {0}")
  @MethodSource("seeds")
  void packetsAccessAndTraceAgreeWithTheModel(long seed) throws IOException {
    StackGenerator generator = new StackGenerator(seed, cluster.hasEngine28());
    StackPlan plan = generator.plan();
    System.out.printf(
        "seed %d: %s%s%n",
        seed, generator.features(), plan.ingress().encrypted() ? ", encrypted ingress" : "");
    assertTrue(LONG || !plan.ingress().encrypted(), "the generator changed: choose a new seed");
    assertTrue(LONG || !plan.restricted().isEmpty(), "no service has allow-to: choose a new seed");
    Path files = Files.createDirectories(Cluster.folder().resolve("target/logs/RandomStacksTest"));
    List<ReferenceModel> versions = new ArrayList<>();
    for (int version = 0; version <= RULE_CHANGES; version++) {
      StackRules rules = generator.rules(plan);
      Files.writeString(
          files.resolve("seed-%d-rules-%d.yml".formatted(seed, version)),
          StackFile.of(plan, rules));
      versions.add(new ReferenceModel(plan, rules));
    }
    Differences differences = new Differences();
    run(plan, versions, new Random(seed), differences);
    assertTrue(
        differences.isEmpty(),
        "repeat with -Dmeshd.long=true -Dmeshd.rounds=1 -Dmeshd.seed=%d; the stack is in %s\n%s"
            .formatted(seed, files, differences));
  }

  private void run(
      StackPlan plan, List<ReferenceModel> versions, Random random, Differences differences)
      throws IOException {
    try (DeployedStack stack = new DeployedStack(cluster, plan);
        UnderlayCapture capture = new UnderlayCapture(cluster);
        ProbeTraffic traffic = new ProbeTraffic()) {
      stack.deploy(versions.getFirst().rules());
      List<Replica> tasks = stack.awaitTasks();
      for (Replica task : tasks) {
        traffic.serve(task);
      }
      for (String address : Lan.SERVERS) {
        traffic.serveTargets(stack.outsideServer(), address);
      }
      plan.services().forEach(service -> awaitName(service, stack, tasks));
      plan.services().forEach(stack::awaitFloatingAddresses);
      List<Attempt> attempts = Attempts.of(plan, stack, tasks);
      PacketComparison packets = new PacketComparison(traffic, capture, differences);
      for (int version = 0; version < versions.size(); version++) {
        ReferenceModel model = versions.get(version);
        ReferenceModel before = versions.get(Math.max(0, version - 1));
        if (version > 0 && model.equals(before)) {
          continue;
        } else if (version > 0) {
          differences.beginPhase("open flows under rules " + version);
          packets.change(before, model, () -> stack.deploy(model.rules()));
        }
        differences.beginPhase("rules " + version);
        Collections.shuffle(attempts, random);
        packets.connect(model, attempts);
        new AccessComparison(model, differences).compare(cluster, attempts);
        new TraceComparison(new NodeApi(cluster.state(), "n1"), model, differences)
            .compare(attempts.stream().limit(MAX_TRACES).toList());
        System.out.printf(
            "  rules %d: %d paths, %d permitted, %d open flows to cut%n",
            version,
            attempts.size(),
            attempts.stream().filter(model::arrives).count(),
            attempts.stream().filter(one -> before.arrives(one) && !model.arrives(one)).count());
      }
    }
  }

  /** On its networks, a service's name gives a virtual IP, or with dnsrr a task's address. */
  private static void awaitName(Service service, DeployedStack stack, List<Replica> tasks) {
    Collection<String> expected =
        service.dnsrr()
            ? tasks.stream()
                .filter(task -> task.service().equals(service))
                .flatMap(task -> task.addresses().values().stream())
                .toList()
            : stack.virtualIps(service).values();
    for (Replica client : tasks) {
      if (!Collections.disjoint(client.service().networks(), service.networks())) {
        Callable<String> lookup = () -> NameLookup.resolve(client.nameServer(), service.name());
        CommandWait.await(client.name() + " resolves " + service.name())
            .pollDelay(Duration.ZERO)
            .ignoreExceptionsInstanceOf(IOException.class)
            .until(() -> Netns.callIo(client.namespace(), lookup), expected::contains);
      }
    }
  }
}
