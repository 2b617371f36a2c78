package io.meshd.daemon.cluster.orchestrate;

import static io.meshd.daemon.state.TestCluster.createService;
import static io.meshd.daemon.state.TestCluster.spec;
import static io.meshd.daemon.state.TestCluster.with;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNotEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.meshd.api.HostPermissions;
import io.meshd.api.Services;
import io.meshd.api.Services.HostAccess;
import io.meshd.api.TaskState;
import io.meshd.daemon.state.CommandFormat;
import io.meshd.daemon.state.NodeRecord;
import io.meshd.daemon.state.TestCluster;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** Validation and placement of tasks with devices, privileged mode or a shared memory size. */
class HostAccessTest {
  private final Simulation sim = new Simulation(2);
  private final TestCluster cluster = sim.cluster;

  @BeforeEach
  void engines() {
    cluster.engines();
  }

  private void allow(String node, boolean privileged, String... devices) {
    Map<String, String> labels = new HashMap<>(CommandFormat.labels());
    labels.put(NodeRecord.DOCKER, "1.41");
    labels.putAll(new HostPermissions(List.of(devices), privileged).labels());
    cluster.describe(node, labels);
    sim.settle();
  }

  private static Services.ServiceSpec service(HostAccess host, String runtime) {
    Services.ServiceSpec web = spec("web", 2);
    Services.ContainerSpec container = TestCluster.container("app", List.of("run")).withHost(host);
    return with(web, web.taskTemplate().with(container, runtime));
  }

  private static HostAccess devices(String... devices) {
    return new HostAccess(List.of(devices), null, null);
  }

  private void create(HostAccess host) {
    cluster.done(createService("s", service(host, "container")));
    sim.settle();
  }

  private String whyPending() {
    return String.valueOf(
        sim.tasks(task -> task.status().state() == TaskState.PENDING).getFirst().status().err());
  }

  @Test
  void tasksRunOnlyWhereAllTheirDevicesAreAllowed() {
    allow("n1", true, "/dev/dri");
    create(devices("/dev/dri/card0", "/dev/ttyUSB0:/dev/zigbee"));
    assertEquals(
        "no suitable node (devices not allowed on 2 nodes: list them under allow-devices in meshd.yaml)",
        whyPending());
    allow("n2", false, "/dev/dri", "/dev/ttyUSB*");
    assertEquals("{n2=2}", sim.spread());
  }

  @Test
  void privilegedTasksLeaveANodeThatNoLongerAllowsThem() {
    allow("n1", true);
    create(new HostAccess(null, true, null));
    assertEquals("{n1=2}", sim.spread());
    allow("n1", false, "/dev");
    assertEquals("{}", sim.spread());
    assertEquals(
        "no suitable node (privileged mode not allowed on 2 nodes: set allow-privileged in meshd.yaml)",
        whyPending());
  }

  @Test
  void cdiDevicesNeedANewerEngine() {
    allow("n1", false, "nvidia.com/gpu=*");
    create(devices("nvidia.com/gpu=all"));
    assertTrue(whyPending().contains("too old for CDI devices (Engine 25"), whyPending());
  }

  @Test
  void sharedMemoryNeedsANewMeshdAndAChangeReplacesTasks() {
    cluster.describe("n2", Map.of("meshd.log-format", "10", NodeRecord.DOCKER, "1.47"));
    create(new HostAccess(null, null, 1L << 20));
    String before = sim.running().getFirst().id();
    cluster.done(cluster.update("web", service(new HostAccess(null, null, 2L << 20), "container")));
    sim.run(Duration.ofMinutes(1));
    assertEquals("{n1=2}", sim.spread());
    assertNotEquals(TaskState.RUNNING, cluster.task(before).status().state());
  }

  private void assertRefused(String words, HostAccess host, String runtime) {
    String refusal = cluster.refusal(createService("s", service(host, runtime)));
    assertTrue(refusal.contains(words), refusal);
  }

  @Test
  void refusesBadValuesAndProcessTasks() {
    for (String bad :
        List.of(
            "",
            "/",
            "sda",
            "/dev/dri/../sda",
            "/dev//sda",
            "/dev/a:b",
            "/a:/b:rr",
            "/a:/b:/c",
            "/a:",
            "/a\0")) {
      assertRefused("invalid device", devices(bad), "container");
    }
    assertRefused("two devices have the path /b", devices("/a:/b", "/b"), "container");
    assertRefused("cannot be negative", new HostAccess(null, null, -1L), "container");
    for (HostAccess host :
        List.of(devices("/a"), new HostAccess(null, true, null), new HostAccess(null, null, 1L))) {
      assertRefused("settings of containers", host, "process");
    }
  }
}
