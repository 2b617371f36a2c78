package io.meshd.daemon.meshctl;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNotEquals;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.meshd.api.TaskState;
import io.meshd.daemon.state.Attachment;
import io.meshd.daemon.state.ServiceRecord;
import io.meshd.daemon.state.TaskRecord;
import io.meshd.daemon.state.TestCluster;
import io.meshd.daemon.state.format.Command;
import io.meshd.daemon.state.format.StateCodec;
import io.meshd.ipam.Ipv4;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * The address that a plain service keeps. {@code ZoneCompilerTest} has its names, and {@code
 * ComposeContainersTest} its traffic.
 */
class ComposeAddressesTest extends ComposeOnSimulation {
  private static final String WITH_VIP = "db: {deploy: {endpoint_mode: vip}}";
  private static final String MOVABLE = "placement: {constraints: [node.role==worker]}";
  private static final String SUBNET =
      "{networks: {default: {name: s_default, ipam: {config: [{subnet: 10.9.0.0/24}]}}}}";

  private ServiceRecord db() {
    return machine.service("s_db");
  }

  private List<String> addresses(TaskRecord task) {
    String network = machine.network("s_default").id();
    return task.attachments().stream()
        .filter(at -> at.networkId().equals(network))
        .map(Attachment::address)
        .toList();
  }

  private List<TaskRecord> tasks() {
    return simulation.tasks(task -> task.serviceName().equals("s_db") && task.running());
  }

  private TaskRecord task() {
    assertEquals(1, tasks().size(), () -> meshctl("service ps --no-trunc s_db"));
    return tasks().getFirst();
  }

  private String address() {
    return addresses(task()).getFirst();
  }

  private List<String> virtualIps() {
    return db().virtualIps().stream().map(vip -> Ipv4.format(ServiceRecord.address(vip))).toList();
  }

  /** Lets time pass, during which no address may have two holders. */
  private void watch(int seconds) {
    for (int second = 0; second < seconds; second++) {
      List<String> held = new ArrayList<>(virtualIps());
      machine.state().tasks().values().forEach(task -> held.addAll(addresses(task)));
      assertEquals(held.size(), Set.copyOf(held).size(), held::toString);
      pass(1);
    }
  }

  private void replaceWithStoppedTask(String id) {
    scriptNewTasks("exit=1");
    machine.done(new Command.SetDesiredState(simulation.at(), List.of(id), TaskState.SHUTDOWN));
    pass(10);
    scriptNewTasks("");
  }

  private int nodeNumber() {
    return Integer.parseInt(task().nodeId().replaceAll("\\D", ""));
  }

  @Test
  void addressOutlastsDeploysScalingAndLeaders() {
    String project = "db: {command: [%s, stop=5s], ports: [{target: 80, published: '8080'}]}";
    compose(project.formatted("v1")).orFail();
    String address = address();
    assertEquals(List.of(), virtualIps());
    assertEquals("ingress", db().ports().getFirst().publishMode());

    String first = task().id();
    compose(project.formatted("v2"), "--detach").orFail();
    simulation.newLeader();
    watch(30);
    assertNotEquals(first, task().id());
    assertEquals(address, address());

    meshctl("service scale -d s_db=0");
    pass(1);
    meshctl("service scale -d s_db=1");
    watch(30);
    assertEquals(address, address());
  }

  @Test
  void furtherReplicasGoFirst() {
    compose("db: {}").orFail();
    TaskRecord first = task();
    meshctl("service scale s_db=3");
    assertEquals(3, tasks().stream().map(this::addresses).distinct().count());

    // A slot without a running task would otherwise go first.
    replaceWithStoppedTask(first.id());
    meshctl("service scale -d s_db=1");
    watch(30);
    assertEquals(
        List.of(addresses(first)),
        simulation.tasks(TaskRecord::wanted).stream().map(this::addresses).toList());
  }

  @Test
  void addressIsReservedWhileTheServiceIsOnItsNetwork() {
    String small = SUBNET.replace("/24", "/30");
    composeWith(small, "db: {}").orFail();
    String other = "service create -d --no-resolve-image --name %s --network s_default %s image";
    String address = address();
    meshctl("service scale s_db=0");
    run(other.formatted("any", "")).assertFails("no available IPv4 addresses");
    run(other.formatted("fixed", "--vip " + address)).assertFails("slot 1 of service s_db");

    meshctl("service update --network-rm s_default s_db");
    assertNull(db().keptAddresses());
    meshctl(other.formatted("fixed", "--vip " + address));
    meshctl("service rm fixed");
    pass(30);

    composeWith(small, "db: {}").orFail();
    meshctl("service rm s_db");
    pass(30);
    meshctl(other.formatted("any", ""));
  }

  @Test
  void replacementOfALostTaskTakesItsAddress() {
    compose("db: {deploy: {%s}}".formatted(MOVABLE)).orFail();
    String address = address();
    int node = nodeNumber();
    loseNode(node);
    watch(30);
    returnNode(node);
    watch(30);
    assertNotEquals(node, nodeNumber());
    assertEquals(address, address());
  }

  @Test
  void virtualIpBecomesTheAddressAtADeployOfTheWholeProject() {
    compose("db: {command: [stop=10s], deploy: {endpoint_mode: vip}}").orFail();
    List<String> vip = virtualIps();
    String first = task().id();
    String project = "db: {command: [stop=10s]}";
    compose(project, "db").orFail();
    assertEquals(first, task().id());
    assertEquals(vip, virtualIps());

    MeshctlResult whole = compose(project, "--detach");
    assertTrue(whole.err().contains("replaces its container once"), whole::toString);
    pass(5);
    assertEquals(vip, virtualIps(), "the old task keeps its clients while it stops");
    watch(30);
    assertEquals(List.of(), virtualIps());
    assertEquals(vip, addresses(task()));

    assertUpdatesNothing(() -> assertFalse(compose(project).err().contains("replaces")));
    assertUpdatesNothing(() -> compose(project, "db").orFail());
  }

  @Test
  void virtualIpDoesNotWaitForATaskOnALostNode() {
    String project = "db: {command: [stop=9s], deploy: {%s}}";
    compose(project.formatted("endpoint_mode: vip, " + MOVABLE)).orFail();
    List<String> vip = virtualIps();
    int node = nodeNumber();
    compose(project.formatted(MOVABLE), "--detach").orFail();
    loseNode(node);
    watch(30);
    assertEquals(vip, addresses(task()));
  }

  @Test
  void serviceWhoseOnlyTaskIsInAnotherSlotStaysThere() {
    compose(WITH_VIP).orFail();
    String first = task().id();
    meshctl("service scale s_db=2");
    replaceWithStoppedTask(first);
    meshctl("service scale s_db=1");
    assertEquals(2, task().slot());
    List<String> vip = virtualIps();

    compose("db: {}").orFail();
    meshctl("service scale s_db=0");
    meshctl("service scale s_db=1");
    assertEquals(2, task().slot());
    assertEquals(vip, addresses(task()));
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "labels: {io.meshd.vip: 10.9.0.200}",
        "endpoint_mode: vip",
        "replicas: 2",
        "update_config: {order: start-first}"
      })
  void otherServicesHaveAVirtualIp(String deploy) {
    composeWith(SUBNET, "db: {}").orFail();
    MeshctlResult changed = composeWith(SUBNET, "db: {deploy: {%s}}".formatted(deploy));
    changed.orFail();
    assertTrue(changed.err().contains("its name gets another address"), changed::toString);
    assertEquals(1, virtualIps().size());
    assertNull(db().keptAddresses());
  }

  @Test
  void virtualIpOfAFlagStays() {
    composeWith(SUBNET, WITH_VIP).orFail();
    meshctl("service update --vip-add 10.9.0.200 s_db");
    composeWith(SUBNET, "db: {}").orFail();
    assertEquals(List.of("10.9.0.200"), virtualIps());
  }

  @Test
  void addressOfTheFileWinsAndIsGivenBack() {
    String fixed = "{networks: {default: {ipv4_address: 10.9.0.200}}}";
    composeWith(SUBNET, "db: " + fixed).orFail();
    assertEquals("10.9.0.200", address());
    assertEquals(List.of(), virtualIps());
    composeWith(SUBNET, "db: {}").orFail();
    composeWith(SUBNET, "{db: {}, web: " + fixed + "}").orFail();
    assertNotEquals("10.9.0.200", address());
  }

  @Test
  void startFirstIsRefused() {
    compose("db: {}").orFail();
    run("service update --update-order start-first s_db").assertFails("only one task at a time");
    meshctl("service update --update-order start-first --endpoint-mode vip s_db");
  }

  @Test
  void entriesOfFormat16AllocateNothing() {
    compose("db: {}").orFail();
    Command create = TestCluster.createService("again", db().spec());
    meshctl("service rm s_db");
    machine.machine().apply(StateCodec.encode(create, 16));
    assertNull(db().keptAddresses());
  }
}
