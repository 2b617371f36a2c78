package io.meshd.testcluster.faults;

import static io.meshd.testcluster.harness.CommandWait.await;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.meshd.testcluster.faults.FaultInjector.Fault;
import io.meshd.testcluster.faults.FaultInjector.InjectedFault;
import io.meshd.testcluster.faults.FaultLoad.FailedRequest;
import io.meshd.testcluster.harness.Cluster;
import io.meshd.testcluster.harness.ClusterCleanup;
import io.meshd.testcluster.harness.GossipView;
import io.meshd.testcluster.harness.LongTier;
import io.meshd.testcluster.harness.NodeResources;
import io.meshd.testcluster.harness.ServiceCommands;
import io.meshd.testcluster.harness.SharedCluster;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.EnumSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.Timeout;

/**
 * A cluster runs under load, changes and faults. Once idle again its nodes have no more files,
 * kernel objects and records than before, and a fault explains every failed request.
 *
 * <p>Runs with {@code -Dmeshd.long=true}, for half an hour: leaks need time to show. {@code
 * -Dmeshd.seconds=N} sets another length and {@code -Dmeshd.seed=S} another schedule.
 */
@LongTier
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
@Timeout(value = 1, unit = TimeUnit.HOURS)
class LoadUnderFaultsTest {
  private static final Duration LENGTH =
      Duration.ofSeconds(Integer.getInteger("meshd.seconds", 1800));

  /** The time is divided into this many parts; the first is a warm-up. */
  private static final int PARTS = 4;

  /** Faults that end a daemon strike n2 and n3 only, so that a leak adds up on n1. */
  private static final Set<Fault> FAULTS =
      EnumSet.of(
          Fault.KILL_OTHER,
          Fault.FREEZE_OTHER,
          Fault.CUT_LEADER,
          Fault.END_TASK,
          Fault.REPLACE_OTHER,
          Fault.POWER_OF_OTHER,
          Fault.ROTATE_KEYS,
          Fault.ROTATE_TOKENS,
          Fault.ROTATE_ROOT);

  private static final long SEED = Long.getLong("meshd.seed", 20_261_218);

  private static final String HEALTH = "127.0.0.1:7981";

  private final Cluster cluster =
      Cluster.up(
          LoadUnderFaultsTest.class, "--managers", "3", "--flags", "--health-addr " + HEALTH);

  private final ServiceCommands services = new ServiceCommands(cluster);

  private long seed = SEED;

  @AfterAll
  void down() {
    cluster.close();
  }

  @Test
  void clusterLeaksNothingAndFailsNoRequestWithoutFault() throws Exception {
    Duration warmUp = LENGTH.dividedBy(PARTS);
    runUnderFaults(warmUp, FAULTS);
    // A node creates some directories and routes with its first task after a boot, and keeps them.
    // Every node must have run tasks since its last power cut, or these would count as leaks.
    runUnderFaults(Duration.ofMinutes(1), EnumSet.of(Fault.ROTATE_TOKENS));
    Map<String, Long> before = NodeResources.ofMachines(cluster, SharedCluster.NODES);
    runUnderFaults(LENGTH.minus(warmUp), FAULTS);
    await()
        .untilAsserted(
            () ->
                assertEquals(
                    Map.of(),
                    NodeResources.growth(
                        before, NodeResources.ofMachines(cluster, SharedCluster.NODES))));
  }

  private void runUnderFaults(Duration length, Set<Fault> kinds)
      throws IOException, InterruptedException {
    seed++;
    FaultLoad load = new FaultLoad(cluster, "load-" + seed);
    load.start();
    ChurnSchedule churn = new ChurnSchedule(cluster, "n1", seed);
    Thread churnThread = Thread.ofPlatform().daemon().start(churn);
    FaultInjector injector =
        new FaultInjector(
            cluster, List.of("n2", "n3"), SharedCluster.NODES, kinds, this::awaitRecovery, seed);
    List<InjectedFault> faults = new ArrayList<>();
    long end = System.nanoTime() + length.toNanos();
    do {
      faults.add(injector.injectNext());
      System.out.println(faults.getLast());
    } while (System.nanoTime() < end);
    churn.end();
    churnThread.join();
    List<FailedRequest> failures = load.end();
    System.out.printf("seed %d: %s; %d requests failed%n", seed, churn, failures.size());
    assertEquals(List.of(), FaultAttribution.unexplained(failures, faults));
    ClusterCleanup.clean(cluster);
  }

  /**
   * Waits until every node serves its published ports, no node runs a task that was replaced while
   * it was away, and all have heard the same of each other.
   */
  private void awaitRecovery() {
    cluster.awaitLeader(SharedCluster.NODES);
    await("the cluster serves as before")
        .untilAsserted(
            () -> {
              for (String node : SharedCluster.NODES) {
                cluster.run(node, "curl", "-fs", "-m", "5", HEALTH + "/healthz").orFail();
              }
              for (String service : FaultLoad.SERVICES) {
                services.running(service).forEach(task -> assertTrue(task.isWanted(), "" + task));
              }
              GossipView.assertSame(cluster);
            });
  }
}
