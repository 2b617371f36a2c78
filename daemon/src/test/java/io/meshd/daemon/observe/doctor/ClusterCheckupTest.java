package io.meshd.daemon.observe.doctor;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.meshd.api.Checkups;
import io.meshd.api.Checkups.Checkup;
import io.meshd.api.Checkups.Finding;
import io.meshd.api.Checkups.Result;
import io.meshd.api.Services;
import io.meshd.api.TaskState;
import io.meshd.daemon.cluster.control.BusyNodeException;
import io.meshd.daemon.observe.doctor.ClockSkew.Reading;
import io.meshd.daemon.observe.doctor.check.ExaminedNode;
import io.meshd.daemon.observe.findings.ClusterFindings;
import io.meshd.daemon.observe.findings.Incidents;
import io.meshd.daemon.state.CommandFormat;
import io.meshd.daemon.state.NodeRecord;
import io.meshd.daemon.state.TaskRecord;
import io.meshd.daemon.state.TestCluster;
import io.meshd.daemon.state.format.Command;
import io.meshd.dataplane.RoundTrip;
import java.io.IOException;
import java.net.BindException;
import java.net.ConnectException;
import java.time.Clock;
import java.time.Instant;
import java.time.ZoneOffset;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.Collectors;
import org.junit.jupiter.api.Test;

class ClusterCheckupTest {
  private final TestCluster cluster = TestCluster.of(3);

  /** The clock stands still: a pause of a busy machine would look like a clock that is wrong. */
  private final Clock clock = Clock.fixed(Instant.EPOCH, ZoneOffset.UTC);

  private Set<String> accepting = Set.of();
  private IOException failure = new ConnectException("connection refused");

  private List<Finding> faults(Map<String, Long> ahead, String unreachable)
      throws InterruptedException {
    ClusterCheckup checkup =
        new ClusterCheckup(
            cluster.state(),
            "n1",
            (node, padding) ->
                new Checkups.Time(
                    clock.millis() + ahead.getOrDefault(node.id(), 0L), "", "", false),
            node -> examined(node, unreachable),
            nodes ->
                nodes.stream()
                    .filter(node -> accepting.contains(node.id()))
                    .collect(Collectors.toSet()),
            RoundTrip.NONE,
            clock);
    return ProbedFindings.combine(
            checkup.run().findings(),
            new ClusterFindings(
                    "host1", cluster.state(), Map.of(), Map.of(), Instant.parse(TestCluster.AT))
                .withLeader(Map.of(), new Incidents()))
        .stream()
        .filter(f -> f.result().faulty() && !f.check().equals("services"))
        .toList();
  }

  private Checkup examined(NodeRecord node, String unreachable) throws IOException {
    if (node.id().equals(unreachable)) {
      throw failure;
    }
    return new Checkup(List.of(node.hostname()), List.of());
  }

  @Test
  void healthyClusterHasNoFaults() throws InterruptedException {
    assertEquals(List.of(), faults(Map.of(), ""));
  }

  @Test
  void unreachableNodeIsAnError() throws InterruptedException {
    Finding only = only(faults(Map.of(), "n3"), "nodes");
    assertEquals("host3", only.node());
    assertEquals(Result.ERROR, only.result());
    assertTrue(only.text().endsWith("connection refused"), only.text());
  }

  @Test
  void downNodeIsReportedOnceWithCauseServicesAndRemoval() throws InterruptedException {
    service("web", "web:1");
    runs("web", "n3", "sha256:aaaa");
    cluster.status(3, NodeRecord.NodeState.DOWN);
    Finding only = only(faults(Map.of(), "n3"), "nodes");
    assertTrue(only.text().endsWith("connection refused; it ran tasks of web"), only.text());
    assertTrue(String.valueOf(only.mend()).endsWith("run `meshctl node rm n3`"), only.mend());
  }

  @Test
  void lackOfEphemeralPortsIsNotBlamedOnAFirewall() throws InterruptedException {
    failure = new IOException("node host3", new BindException("Cannot assign requested address"));
    Finding only = only(faults(Map.of(), "n3"), "limits");
    assertEquals("host1 source_ports_exhausted", only.node() + " " + only.code());
  }

  @Test
  void busyNodeIsNotTakenForUnreachable() throws InterruptedException {
    accepting = Set.of("n3");
    assertEquals(Result.ERROR, only(faults(Map.of(), "n3"), "nodes").result());
    failure = new BusyNodeException("no answer");
    Finding only = only(faults(Map.of(), "n3"), "nodes");
    assertEquals("host3", only.node());
    assertEquals(Result.WARNING, only.result());
    assertEquals(ExaminedNode.SLOW_FIX, only.mend());
    accepting = Set.of();
    assertEquals(Result.ERROR, only(faults(Map.of(), "n3"), "nodes").result());
  }

  @Test
  void largeClusterIsExaminedInParts() throws InterruptedException {
    AtomicInteger now = new AtomicInteger();
    AtomicInteger most = new AtomicInteger();
    Checkup all =
        new ClusterCheckup(
                TestCluster.of(40).state(),
                "n1",
                (_, _) -> new Checkups.Time(clock.millis(), "", "", false),
                node -> {
                  most.accumulateAndGet(now.incrementAndGet(), Math::max);
                  Thread.sleep(1); // lets calls overlap, if more may run at once
                  now.decrementAndGet();
                  return new Checkup(List.of(node.hostname()), List.of());
                },
                _ -> Set.of(),
                RoundTrip.NONE,
                clock)
            .run();
    assertEquals(40, all.nodes().size());
    assertTrue(most.get() <= ClusterCheckup.atOnce(40), most + " at the same time");
    assertEquals(125, ClusterCheckup.atOnce(1000));
  }

  @Test
  void reportsClockThatDiffersFromOthers() throws InterruptedException {
    Finding other = only(faults(Map.of("n2", -5000L), ""), "clock");
    assertEquals("host2", other.node());
    assertTrue(other.text().contains("5.0 s behind"), other.text());
    Finding own = only(faults(Map.of("n2", 60_000L, "n3", 60_000L), ""), "clock");
    assertEquals("host1", own.node());
    assertTrue(own.text().contains("60.0 s behind"), own.text());
  }

  @Test
  void reportsDifferentImagesUnderOneName() throws InterruptedException {
    service("web", "web:1");
    runs("web", "n1", "sha256:aaaaaaaaaaaabbbb");
    runs("web", "n2", "sha256:aaaaaaaaaaaabbbb");
    assertEquals(List.of(), faults(Map.of(), ""));
    runs("web", "n3", "sha256:ccccccccccccdddd");
    Finding other = only(faults(Map.of(), ""), "images");
    assertEquals(
        "image web:1 of service web is not the same on all nodes:"
            + " sha256:aaaaaaaaaaaa on host1, host2; sha256:cccccccccccc on host3",
        other.text());
  }

  @Test
  void imageWithDigestIsNotCompared() throws InterruptedException {
    service("web", "web:1@sha256:eeee");
    runs("web", "n1", "sha256:aaaa");
    runs("web", "n2", "sha256:cccc");
    assertEquals(List.of(), faults(Map.of(), ""));
  }

  /** The same image has another ID where containerd keeps it. */
  @Test
  void imagesInDifferentStoresAreNotCompared() throws InterruptedException {
    service("web", "web:1");
    Map<String, String> labels = new HashMap<>(CommandFormat.labels());
    labels.put(NodeRecord.IMAGE_STORE, "containerd");
    cluster.describe("n2", labels);
    runs("web", "n1", "sha256:aaaa");
    runs("web", "n2", "sha256:cccc");
    assertEquals(List.of(), faults(Map.of(), ""));
  }

  private void service(String name, String image) {
    Services.ContainerSpec container = TestCluster.container(image, null);
    Services.TaskSpec task =
        new Services.TaskSpec(container, null, null, null, null, null, null, "container");
    cluster.done(
        TestCluster.createService(name, TestCluster.with(TestCluster.spec(name, 3), task)));
  }

  private void runs(String service, String node, String imageId) {
    String id = service + "-" + node;
    cluster.tasks(service, node, id);
    TaskRecord.Status running =
        new TaskRecord.Status(
            TaskState.RUNNING, TestCluster.AT, null, null, null, null, null, "c", imageId, null);
    cluster.done(new Command.ReportTasks(TestCluster.AT, List.of(new Command.Report(id, running))));
  }

  private static Finding only(List<Finding> faults, String check) {
    assertEquals(1, faults.size(), faults.toString());
    assertEquals(check, faults.getFirst().check());
    return faults.getFirst();
  }

  @Test
  void clockUncertaintyIsHalfTheRoundTrip() {
    Reading reading = new Reading(1000, 6100, 1200);
    assertEquals(5000, reading.ahead());
    assertEquals(100, reading.uncertainty());
    assertEquals(0, ClockSkew.agreed(List.of()));
    assertEquals(5000, ClockSkew.agreed(List.of(reading, reading, new Reading(0, 0, 0))));
  }
}
