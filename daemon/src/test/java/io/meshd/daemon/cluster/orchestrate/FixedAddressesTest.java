package io.meshd.daemon.cluster.orchestrate;

import static io.meshd.daemon.state.TestCluster.AT;
import static io.meshd.daemon.state.TestCluster.createService;
import static io.meshd.daemon.state.TestCluster.spec;
import static io.meshd.daemon.state.TestCluster.with;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNotEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.meshd.api.FixedText;
import io.meshd.api.Json;
import io.meshd.api.Networks;
import io.meshd.api.Nodes;
import io.meshd.api.Services;
import io.meshd.api.Services.ServiceSpec;
import io.meshd.api.TaskState;
import io.meshd.daemon.state.Attachment;
import io.meshd.daemon.state.ClusterState;
import io.meshd.daemon.state.NodeRecord;
import io.meshd.daemon.state.ServiceRecord;
import io.meshd.daemon.state.TaskRecord;
import io.meshd.daemon.state.TestCluster;
import io.meshd.daemon.state.format.Command;
import io.meshd.daemon.state.machine.RestoredState;
import io.meshd.daemon.state.view.AddressUsage;
import java.io.IOException;
import java.math.BigInteger;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeMap;
import java.util.stream.Collectors;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Chosen virtual IPs and slot addresses, from the request to the tasks' replacements. */
class FixedAddressesTest {
  private static final String TWO = "10.9.0.21 10.9.0.22";
  private static final String BOTH_RUN = "{1=10.9.0.21, 2=10.9.0.22}";

  private final Simulation sim = new Simulation(3);
  private final TestCluster cluster = sim.cluster;
  private final List<Long> versionsWithDuplicates = new ArrayList<>();

  @BeforeEach
  void networks() throws IOException {
    String request =
        """
        {"Name": "net", "Driver": "overlay", "Attachable": true, "EnableIPv6": true, "IPAM": {"Config": [
          {"Subnet": "10.9.0.0/27", "AuxiliaryAddresses": {"router": "10.9.0.30"}},
          {"Subnet": "fd00:9::/64", "Gateway": "fd00:9::1d"}]}}
        """;
    cluster.done(
        TestCluster.createNetwork(
            "netid", Json.MAPPER.readValue(request, Networks.CreateRequest.class)));
    cluster.done(
        TestCluster.createNetwork(
            "backid", TestCluster.request("back", "10.8.0.0/24", null, null, true, Map.of())));
    cluster.machine().subscribe(this::noteDuplicates);
  }

  private void noteDuplicates(ClusterState state) {
    List<Attachment> all =
        state.tasks().values().stream().flatMap(task -> task.attachments().stream()).toList();
    if (Set.copyOf(all).size() < all.size()) {
      versionsWithDuplicates.add(state.version());
    }
  }

  @AfterEach
  void noTwoTasksEverHadOneAddress() {
    assertEquals(List.of(), versionsWithDuplicates);
  }

  private static ServiceSpec fixed(ServiceSpec spec, String mode, String vips, String slots) {
    return spec.withEndpointSpec(
        new Services.EndpointSpec(
            mode,
            null,
            null,
            null,
            null,
            null,
            new Services.FixedAddresses(list(vips), list(slots))));
  }

  private static List<String> list(String words) {
    return words.isEmpty() ? List.of() : List.of(words.split(" ", -1));
  }

  private static ServiceSpec db(long replicas, String vips, String slots) {
    return fixed(spec("db", replicas, "net"), "vip", vips, slots);
  }

  private void create(ServiceSpec spec) {
    cluster.done(createService(spec.name() + sim.now.getEpochSecond(), spec));
    run();
  }

  private void update(ServiceSpec spec) {
    cluster.done(
        new Command.UpdateService(sim.at(), "db", cluster.service("db").version(), spec, null));
    run();
  }

  private void run() {
    sim.run(Duration.ofSeconds(30));
  }

  private List<TaskRecord> running() {
    return sim.running().stream().filter(task -> task.serviceName().equals("db")).toList();
  }

  private String addresses() {
    Map<Long, String> bySlot = new TreeMap<>();
    for (TaskRecord task : running()) {
      bySlot.put(
          task.slot(),
          task.attachments().stream().map(Attachment::address).collect(Collectors.joining(" ")));
    }
    return bySlot.toString();
  }

  private TaskRecord slot(long number) {
    return running().stream().filter(task -> task.slot() == number).findFirst().orElseThrow();
  }

  private String vip() {
    return cluster.service("db").virtualIps().getFirst().addr();
  }

  private void drain(String id) {
    NodeRecord node = Objects.requireNonNull(cluster.state().nodes().get(id));
    cluster.done(
        new Command.UpdateNodeSpec(
            sim.at(),
            id,
            node.version(),
            new Nodes.NodeSpec(null, Map.of(), node.spec().role(), "drain")));
    run();
  }

  @Test
  void eachNetworkGetsItsAddressesInEitherFamily() {
    create(
        fixed(
            spec("db", 2, "net", "back"),
            "vip",
            "10.8.0.9 10.9.0.20 FD00:9::14",
            "10.8.0.2 fd00:9::15 fd00:9::16 10.8.0.3"));
    assertEquals("{1=10.9.0.21 10.8.0.2, 2=10.9.0.22 10.8.0.3}", addresses());
    assertEquals(
        List.of("10.9.0.20/27", "10.8.0.9/24"),
        cluster.service("db").virtualIps().stream().map(Services.VirtualIp::addr).toList());
  }

  @Test
  void replacementKeepsAddressAfterFailureUpdateAndDrain() {
    create(db(2, "", TWO));
    cluster.report(sim.at(), TaskState.FAILED, slot(1).id());
    run();
    assertEquals(BOTH_RUN, addresses());
    String before = slot(2).id();
    ServiceSpec spec = db(2, "", TWO);
    update(with(spec, spec.taskTemplate().withForceUpdate(1)));
    assertNotEquals(before, slot(2).id());
    String node = slot(2).nodeId();
    drain(node);
    assertNotEquals(node, slot(2).nodeId());
    assertEquals(BOTH_RUN, addresses());
  }

  @Test
  void taskOnLostNodeLosesItsAddressForGood() {
    create(db(2, "", TWO));
    TaskRecord old = slot(2);
    cluster.done(
        new Command.SetNodeStatus(sim.at(), old.nodeId(), NodeRecord.NodeState.DOWN, null));
    sim.settle();
    assertEquals(BOTH_RUN, addresses());
    assertEquals(List.of(), cluster.task(old.id()).attachments());
    cluster.done(
        new Command.SetNodeStatus(sim.at(), old.nodeId(), NodeRecord.NodeState.READY, null));
    run();
    assertEquals(TaskState.SHUTDOWN, cluster.task(old.id()).status().state());
    assertEquals(BOTH_RUN, addresses());
  }

  @Test
  void newTaskWaitsForOneThatStillStops() {
    create(db(2, "", TWO));
    TaskRecord old = slot(2);
    sim.stuck = task -> task.id().equals(old.id());
    cluster.done(new Command.RemoveService(sim.at(), "db"));
    create(db(2, "", TWO));
    sim.run(Duration.ofMinutes(5));
    assertEquals("{1=10.9.0.21}", addresses());
    assertEquals(
        "waiting for address 10.9.0.22 until task " + old.name() + " has stopped",
        sim.tasks(task -> task.nodeId().isEmpty()).getFirst().status().err());
    sim.stuck = _ -> false;
    sim.settle();
    assertEquals(BOTH_RUN, addresses());
  }

  @Test
  void scalingRemovesHighestSlotsAndKeepsTheirAddressesReserved() {
    create(db(2, "", TWO));
    sim.crashing = task -> task.slot() == 1; // Swarm's order would remove this slot
    sim.settle();
    sim.crashing = _ -> false;
    update(db(1, "", TWO));
    assertEquals("{1=10.9.0.21}", addresses());
    // Both slots, the virtual IP, and the subnet's own, gateway, auxiliary and broadcast address.
    assertEquals(
        new Networks.SubnetStatus(BigInteger.valueOf(7), BigInteger.valueOf(25)),
        AddressUsage.of(cluster.network("net"), cluster.state())
            .ipam()
            .subnets()
            .get("10.9.0.0/27"));
    create(spec("greedy", 30, "net"));
    assertFalse(sim.tasks(task -> task.nodeId().isEmpty()).isEmpty(), "the network is full");
    update(db(2, "", TWO));
    assertEquals(BOTH_RUN, addresses());
    assertEquals(
        "3 replicas need as many slot addresses on network net, but service db lists 2",
        cluster.refusal(cluster.update("db", db(3, "", TWO))));
  }

  @Test
  void changeReplacesOnlyTasksWithAnotherAddressOneAtATime() {
    create(spec("db", 3, "net"));
    assertEquals("{1=10.9.0.3, 2=10.9.0.4, 3=10.9.0.5}", addresses());
    List<TaskRecord> before = running();
    update(db(3, "10.9.0.20", "10.9.0.3 10.9.0.4 10.9.0.5"));
    assertEquals(before, running());
    assertEquals("10.9.0.20/27", vip());

    sim.mostDown = 0;
    update(db(3, "10.9.0.20", "10.9.0.2 10.9.0.4 10.9.0.23"));
    assertEquals("{1=10.9.0.2, 2=10.9.0.4, 3=10.9.0.23}", addresses());
    assertEquals(before.get(1).id(), slot(2).id());
    assertEquals(1, sim.mostDown);

    ServiceRecord service = cluster.service("db");
    cluster.done(
        new Command.UpdateService(
            sim.at(),
            "db",
            service.version(),
            Objects.requireNonNull(service.previousSpec()),
            FixedText.ROLLBACK_BY_USER.text()));
    run();
    assertEquals("{1=10.9.0.3, 2=10.9.0.4, 3=10.9.0.5}", addresses());
    assertEquals(before.get(1).id(), slot(2).id());

    List<TaskRecord> last = running();
    update(spec("db", 3, "net"));
    assertEquals(last, running());
    assertEquals("10.9.0.20/27", vip());
  }

  @Test
  void allocatedVirtualIpAvoidsTheServicesOwnSlotAddresses() {
    create(db(1, "", "10.9.0.2 10.9.0.3"));
    assertEquals("10.9.0.4/27", vip());
  }

  @Test
  void reservationsSurviveBackupAndSnapshot() {
    create(fixed(spec("db", 0, "net"), "dnsrr", "", "10.9.0.2"));
    TestCluster restored = new TestCluster();
    RestoredState.commands(cluster.state(), AT, 1 << 20).forEach(restored::done);
    restored.machine().restore(restored.machine().snapshot());
    assertEquals(
        "Address already in use: 10.9.0.2 is a slot address of service db",
        restored.refusal(
            new Command.AttachEndpoint(AT, "e", "n1", "net", null, null, "/ns", "10.9.0.2")));
    restored.done(createService("w", spec("web", 1, "net")));
    assertEquals("10.9.0.3/27", restored.service("web").virtualIps().getFirst().addr());
  }

  private void assertRefused(String words, Command command) {
    String refusal = cluster.refusal(command);
    assertTrue(refusal.contains(words), refusal);
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          10.9.0.0    | is the subnet's own address
          10.9.0.1    | address 10.9.0.1 (fd00:9::1) on network net is the gateway
          fd00:9::1d  | is the gateway
          10.9.0.29   | is the gateway
          10.9.0.30   | is the auxiliary address router
          10.9.0.31   | is the broadcast address
          10.9.0.2    | is the virtual IP of service web
          10.9.0.3    | is in use by node host1
          fd00:9::6   | is in use by task web.1.
          10.9.0.10   | is in use by endpoint probe
          10.9.0.12   | is reserved for slot 2 of service idle
          10.8.0.5    | in no subnet of the service's overlay networks: net has 10.9.0.0/27, fd00:9::/64
          fd00:9::100 | network net uses fd00:9::1 to fd00:9::1e
          10.9.0.5/27 | invalid fixed address
          """)
  void refusesAddressAndNamesItsHolder(String address, String words) {
    create(with(spec("web", 1, "net"), null, TestCluster.port(80, 80)));
    create(fixed(spec("idle", 0, "net"), "dnsrr", "", "10.9.0.11 10.9.0.12"));
    cluster.done(
        new Command.AttachEndpoint(AT, "e", "n1", "net", null, "probe", "/ns", "10.9.0.10"));
    assertRefused(words, createService("s", db(1, address, "")));
    assertRefused(words, createService("s", db(1, "", address)));
  }

  @Test
  void refusesSettingsThatContradictEachOther() {
    Services.UpdateConfig startFirst =
        new Services.UpdateConfig(1L, null, null, null, null, "start-first");
    Map.of(
            "is listed twice", db(1, "10.9.0.21", TWO),
            "(fd00:9::15) on network net is listed twice", db(1, "", "10.9.0.21 10.9.0.21"),
            "one virtual IP on network net", db(1, TWO, ""),
            "such as fd00:9::15 with 10.9.0.21", db(1, "", "10.9.0.21 fd00:9::16"),
            "it has none", fixed(spec("db", 1), "vip", "10.9.0.20", ""),
            "dnsrr has no virtual IP", fixed(spec("db", 1, "net"), "dnsrr", "10.9.0.20", ""),
            "mode replicated, not global",
                with(db(1, "", TWO), new Services.ServiceMode(null, new Services.Global())),
            "update order stop-first", with(db(1, "", TWO), startFirst))
        .forEach((words, spec) -> assertRefused(words, createService("s", spec)));
    create(db(2, "", TWO));
    assertRefused("in use by task db.2.", cluster.update("db", db(2, "", "10.9.0.22 10.9.0.21")));
    assertRefused(
        "the virtual IP of service db", cluster.update("db", db(2, "", TWO + " 10.9.0.2")));
  }

  @Test
  void previousAddressesAreReservedUntilUpdateEnds() {
    ServiceSpec before = db(1, "10.9.0.2", "10.9.0.3");
    ServiceSpec after = db(1, "10.9.0.20", "10.9.0.21");
    Command other = createService("o", fixed(spec("other", 0, "net"), "vip", "10.9.0.2", ""));
    create(before);
    sim.crashing =
        task -> task.attachments().stream().anyMatch(at -> at.address().equals("10.9.0.21"));
    cluster.done(cluster.update("db", after));
    assertRefused("reserved until the update of service db has ended", other);
    run();
    assertRefused("reserved until the update of service db has ended", other);
    create(spec("web", 2, "net"));
    cluster.done(
        new Command.UpdateService(
            sim.at(),
            "db",
            cluster.service("db").version(),
            before,
            FixedText.ROLLBACK_BY_USER.text()));
    run();
    assertEquals("{1=10.9.0.3}", addresses());

    sim.crashing = _ -> false;
    update(after);
    cluster.done(other);
  }

  @Test
  void virtualIpIsTakenFromTaskOnLostNode() {
    create(spec("db", 1, "net"));
    TaskRecord old = slot(1);
    Command other = createService("o", fixed(spec("other", 0, "net"), "vip", "10.9.0.3", ""));
    assertRefused("in use by task db.1.", other);
    cluster.done(
        new Command.SetNodeStatus(sim.at(), old.nodeId(), NodeRecord.NodeState.DOWN, null));
    cluster.done(other);
    run();
    assertEquals(List.of(), cluster.task(old.id()).attachments());
    assertEquals("{1=10.9.0.4}", addresses());
  }
}
