package io.meshd.daemon.network.forwarding;

import static io.meshd.daemon.state.TestCluster.AT;
import static java.nio.charset.StandardCharsets.UTF_8;
import static java.util.Objects.requireNonNull;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.fasterxml.jackson.databind.node.ObjectNode;
import io.meshd.api.Json;
import io.meshd.api.Services;
import io.meshd.api.TaskState;
import io.meshd.daemon.cluster.certs.AuthorityRotation;
import io.meshd.daemon.cluster.control.AgentMessages;
import io.meshd.daemon.cluster.control.AssignmentSigner;
import io.meshd.daemon.cluster.control.Authorities;
import io.meshd.daemon.network.dns.SimulatedNames;
import io.meshd.daemon.network.ingress.IngressPort;
import io.meshd.daemon.network.peers.Presence;
import io.meshd.daemon.network.peers.Presence.Answers;
import io.meshd.daemon.network.peers.SimulatedPeers;
import io.meshd.daemon.security.ClusterCa;
import io.meshd.daemon.security.SignedStatement;
import io.meshd.daemon.state.Assignment;
import io.meshd.daemon.state.Attachment;
import io.meshd.daemon.state.Authority;
import io.meshd.daemon.state.ClusterState;
import io.meshd.daemon.state.NodeAddress;
import io.meshd.daemon.state.NodeRecord;
import io.meshd.daemon.state.TaskRecord;
import io.meshd.daemon.state.TestCluster;
import io.meshd.daemon.state.format.Command;
import io.meshd.daemon.state.format.StateCodec;
import io.meshd.daemon.state.view.NodeSecrets;
import io.meshd.dataplane.ForwardingSpec;
import io.meshd.dataplane.Ipv4Address;
import io.meshd.gossip.wire.Bytes;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.util.Base64;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/**
 * The worker n2 has an old state, and hears only gossip. It runs db, which admits only web. The
 * network is so small that addresses are soon reused.
 */
class GossipedAssignmentsTest {
  private static final String NET = "net";

  private final ClusterCa ca = ClusterCa.create();
  private final TestCluster cluster = TestCluster.of(3, Authorities.of(ca));
  private final AssignmentSigner signer = new AssignmentSigner(cluster::state);
  private SimulatedPeers peers = new SimulatedPeers("n2");
  private ClusterState old = ClusterState.empty();
  private int count;

  @BeforeEach
  void deploy() {
    cluster.done(
        TestCluster.createNetwork(
            NET, TestCluster.request(NET, "10.9.0.0/28", null, null, true, Map.of())));
    ObjectNode db = Json.MAPPER.valueToTree(TestCluster.spec("db", 1, NET));
    db.set(
        "EndpointSpec",
        Json.MAPPER.valueToTree(Map.of("Policy", new Services.Policy(List.of("web"), null))));
    cluster.done(
        TestCluster.createService("db", Json.MAPPER.convertValue(db, Services.ServiceSpec.class)));
    cluster.done(TestCluster.createService("web", web(80)));
    cluster.done(TestCluster.createService("other", TestCluster.spec("other", 1, NET)));
    var _ = run("db", "n2", "db1");
    peers.hearAll("n1", NET, Map.of());
    peers.hearAll("n3", NET, Map.of("web1", run("web", "n3", "web1")));
    receiveState();
  }

  private static Services.ServiceSpec web(int target) {
    return TestCluster.with(TestCluster.spec("web", 1, NET), null, TestCluster.port(8080, target));
  }

  private void receiveState() {
    old = NodeSecrets.of(cluster.state().redacted().withKeys(List.of(), List.of()), "n2");
    var _ = peers.own(old);
  }

  private Bytes signed(String node, String id) {
    String base64 =
        signer
            .sign(node, new AgentMessages.AssignmentsCall(0, List.of(id)))
            .signed()
            .getOrDefault(id, "");
    return Bytes.owning(Base64.getDecoder().decode(base64));
  }

  private static Presence presence(Attachment at, Bytes assignment) {
    return new Presence(at.address(), at.mac(), Answers.NEW_FLOWS, 1, assignment);
  }

  private Attachment place(String task) {
    return cluster.task(task).attachments().getFirst();
  }

  /** Starts a task, and returns what its node would announce. */
  private Presence run(String service, String node, String id) {
    cluster.tasks(service, node, id);
    cluster.report(TaskState.RUNNING, id);
    return presence(place(id), signed(node, id));
  }

  /** Starts tasks until one gets this address, and announces that one. */
  private String reuse(String address, String service, String node) {
    while (count < 100) {
      String id = "reuser" + count++;
      Presence presence = run(service, node, id);
      if (presence.address().equals(address)) {
        peers.hear(node, NET, id, presence);
        return id;
      }
      cluster.report(TaskState.FAILED, id);
    }
    throw new AssertionError(address + " was not reused");
  }

  private ForwardingSpec.Network table() {
    return ForwardingCompiler.compile(peers.own(old), "n2", TaskRecord::reachable)
        .networks()
        .stream()
        .filter(network -> network.id().equals(NET))
        .findAny()
        .orElseThrow();
  }

  private List<IngressPort.Backend> published() {
    return IngressCompiler.compile(peers.own(old), "n2", List.of()).getFirst().backends();
  }

  /** Checks port, virtual IP, DNS and policy. {@code expected}: addresses by task ID. */
  private void assertWebIs(Map<String, String> expected) {
    assertEquals(
        expected,
        published().stream()
            .collect(Collectors.toMap(IngressPort.Backend::taskId, IngressPort.Backend::address)));
    var vip =
        table().services().stream().filter(one -> one.name().equals("web")).findAny().orElseThrow();
    assertEquals(
        expected,
        vip.backends().stream()
            .collect(Collectors.toMap(one -> one.id(), one -> one.ip().toString())));
    String answer =
        new SimulatedNames("n2")
            .onState(peers.own(old))
            .answers(List.of("tasks.web"))
            .values()
            .toString();
    Set<String> addresses = Set.copyOf(expected.values());
    assertEquals(
        addresses,
        Pattern.compile("10\\.9\\.0\\.\\d+")
            .matcher(answer)
            .results()
            .map(found -> found.group())
            .collect(Collectors.toSet()));
    assertEquals(
        addresses,
        table().policy().groups().stream()
            .filter(group -> group.name().equals("web"))
            .flatMap(group -> group.members().stream())
            .filter(address -> !address.equals(vip.vip().ip()))
            .map(Ipv4Address::toString)
            .collect(Collectors.toSet()));
  }

  /** Replaces web1 by web2, and returns the latter's presence. */
  private Presence update() {
    Presence next = run("web", "n1", "web2");
    peers.hear("n1", NET, "web2", next);
    cluster.report(TaskState.SHUTDOWN, "web1");
    peers.withdraw("n3", NET, "web1");
    assertWebIs(Map.of("web2", next.address()));
    return next;
  }

  @Test
  void assignmentDoesNotMakeTaskReady() {
    Presence ready = run("web", "n1", "web2");
    peers.hear(
        "n1",
        NET,
        "web2",
        new Presence(ready.address(), ready.mac(), Answers.NOTHING, 0, ready.assignment()));
    assertEquals(List.of("web1"), published().stream().map(IngressPort.Backend::taskId).toList());

    peers.hear("n1", NET, "web2", ready);
    assertWebIs(Map.of("web1", place("web1").address(), "web2", ready.address()));
  }

  @Test
  void nodeWithLeaderIgnoresAssignmentsOfForcedCluster() {
    cluster.done(new Command.TakeOver(TestCluster.AT, "n1"));
    Presence forced = run("web", "n1", "web2");
    peers.hear("n1", NET, "web2", forced);
    assertWebIs(Map.of("web1", place("web1").address(), "web2", forced.address()));

    peers.setFollowsLeader(true);

    assertWebIs(Map.of("web1", place("web1").address()));
  }

  @Test
  void followsUpdateToAnotherTargetPort() {
    cluster.done(cluster.update("web", web(81)));
    Presence next = update();
    assertEquals(81, published().getFirst().port());

    receiveState();
    assertWebIs(Map.of("web2", next.address()));
    assertEquals(List.of(), peers.view(old).assignments());
  }

  @Test
  void learnsOfNodeAndContainerThatCameLater() {
    cluster.node(4);
    Presence task = run("web", "n4", "web2");
    cluster.done(new Command.AttachContainer(AT, "e", "n4", NET, null));
    cluster.done(
        new Command.NameContainers(
            AT, "n4", List.of(new Command.ContainerName("e", "c", "backup", List.of("alias")))));
    Attachment container = requireNonNull(cluster.state().endpoints().get("e")).attachment();
    NodeAddress own =
        requireNonNull(cluster.state().nodeAddresses().get(NodeAddress.key(NET, "n4")));

    peers.hearAll(
        "n4",
        NET,
        Map.of(
            "web2",
            task,
            "e",
            presence(container, signed("n4", "e")),
            own.key(),
            presence(own.attachment(), signed("n4", own.key()))));

    assertWebIs(Map.of("web1", place("web1").address(), "web2", task.address()));
    String alias =
        new SimulatedNames("n2")
            .onState(peers.own(old))
            .answers(List.of("alias"))
            .values()
            .toString();
    assertTrue(alias.contains(container.address()), alias);
    var before = table().remotes();
    receiveState();
    assertEquals(table().remotes(), before);
  }

  @Test
  void workerCannotClaimWhatItWasNotGiven() throws IOException {
    Presence real = run("web", "n1", "web2");
    Presence own = run("other", "n3", "other1");
    assertEquals(Bytes.EMPTY, signed("n3", "web2"));
    byte[] edited =
        new String(SignedStatement.parse(own.assignment().toArray()).content(), UTF_8)
            .replace("\"other\"", "\"web\"")
            .getBytes(UTF_8);

    peers.hear("n3", NET, "web2", real);
    for (byte[] forged :
        List.of(
            real.assignment().toArray(),
            SignedStatement.sign(ClusterCa.create(), "cluster", edited),
            SignedStatement.sign(ca, "another cluster", edited),
            SignedStatement.sign(ClusterCa.create(), "cluster", "[9999]".getBytes(UTF_8)),
            new byte[] {1},
            new byte[0])) {
      peers.hear("n3", NET, "other1", presence(place("other1"), Bytes.owning(forged)));
      assertWebIs(Map.of("web1", place("web1").address()));
    }
    assertEquals(6, peers.rejected());
  }

  @Test
  void replayRevivesNoTaskThatTheStateKnowsToHaveEnded() {
    Presence replayed = update();
    cluster.report(TaskState.FAILED, "web2");
    receiveState();
    assertWebIs(Map.of());

    cluster.done(new Command.RemoveTasks(AT, List.of("web2")));
    peers.withdraw("n1", NET, "web2");
    receiveState();
    peers.hear("n1", NET, "web2", replayed);
    assertWebIs(Map.of());
  }

  @Test
  void reusedAddressLosesItsRightsForGoodAlsoAfterRestart() throws IOException {
    Presence replayed = update();
    cluster.report(TaskState.FAILED, "web2"); // its node goes on announcing it
    String reuser = reuse(replayed.address(), "other", "n3");
    assertWebIs(Map.of());

    peers.withdraw("n3", NET, reuser);
    assertWebIs(Map.of());
    restart();
    peers.hearAll("n1", NET, Map.of("web2", replayed));
    assertWebIs(Map.of());
  }

  @Test
  void newestAssignmentTakesAddressFromOwnTaskAndFromVirtualIp() {
    String vip = cluster.service("other").virtualIps().getFirst().addr().split("/", -1)[0];
    String own = place("db1").address();
    cluster.done(new Command.RemoveService(AT, "other"));
    cluster.report(TaskState.ORPHANED, "db1");
    var _ = reuse(vip, "web", "n3");
    var _ = reuse(own, "db", "n3");

    assertEquals(List.of(), table().ports());
    assertFalse(table().services().stream().anyMatch(service -> service.name().equals("other")));
    assertEquals(
        old.tasks(), requireNonNull(peers.view(old).fromManagers()).tasks(), "tasks ignore gossip");
  }

  @Test
  void unsignedEndpointDoesNotInheritRightsOfTaskThatNeverStarted() {
    cluster.tasks("web", "n1", "web2");
    receiveState();
    peers.hear("n1", NET, "unknown", presence(place("web2"), Bytes.EMPTY));
    assertWebIs(Map.of("web1", place("web1").address()));
  }

  @Test
  void followsNodeThatWasRestartingInTheOldState() {
    cluster.status(3, NodeRecord.NodeState.DISCONNECTED);
    receiveState();
    cluster.status(3, NodeRecord.NodeState.READY);
    Presence next = run("web", "n3", "web2");
    peers.hear("n3", NET, "web2", next);
    peers.withdraw("n3", NET, "web1");
    assertWebIs(Map.of("web2", next.address()));
  }

  @Test
  void followsCaRotationAndThenDistrustsOldCa() {
    Authority.Next next = AuthorityRotation.next(Authorities.of(ca), null, null);
    cluster.done(
        new Command.RotateAuthority(AT, requireNonNull(cluster.state().cluster()).version(), next));
    Presence during = update(); // n2 knows only the old root

    receiveState();
    cluster.done(
        new Command.FinishAuthority(
            AT, requireNonNull(cluster.state().cluster()).version(), "W", "M"));
    Presence after = run("web", "n1", "web3");
    peers.hear("n1", NET, "web3", after);
    Map<String, String> both = Map.of("web2", during.address(), "web3", after.address());
    assertWebIs(both);

    receiveState();
    var _ = run("web", "n1", "web4");
    byte[] content =
        StateCodec.encode(requireNonNull(Assignment.of(cluster.state(), "n1", "web4")));
    peers.hear(
        "n1",
        NET,
        "web4",
        presence(place("web4"), Bytes.owning(SignedStatement.sign(ca, "cluster", content))));
    assertWebIs(both);
  }

  @Test
  void restartedDaemonForwardsAsBeforeWithoutGossip() throws IOException {
    Presence next = update();
    ForwardingSpec.Network before = table();
    restart();
    assertWebIs(Map.of("web2", next.address()));
    assertEquals(before, table());
  }

  private void restart() throws IOException {
    ByteArrayOutputStream file = new ByteArrayOutputStream();
    StoredView.of(peers.view(old), Map.of(), Map.of()).writeTo(file, "n2");
    StoredView stored = StoredView.decode(file.toByteArray());
    old = stored.part();
    peers = new SimulatedPeers("n2");
    peers.resume(old, stored.notes().assignments(), stored.notes().withdrawn());
  }

  /** Nodes of two versions exchange this. */
  @Test
  void formatStaysAndMayGrow() {
    String json =
        """
        [7,"t",["n","host","192.0.2.1",3],[["net","10.9.0.5",["www"]]],\
        ["s","web",1,5,null,[["tcp",8080,80,null]]],["e","s","c"]""";
    Assignment assignment =
        new Assignment(
            7,
            "t",
            new Assignment.Owner("n", "host", "192.0.2.1", 3),
            List.of(new Assignment.Address(NET, "10.9.0.5", List.of("www"))),
            new Assignment.OfTask(
                "s", "web", 1, 5, null, List.of(new Assignment.Port("tcp", 8080, 80, null))),
            new Assignment.OfEndpoint("e", "s", "c"));
    assertEquals(json + "]", new String(StateCodec.encode(assignment), UTF_8));
    assertEquals(assignment, StateCodec.decodeAssignment((json + ",[\"newer\"]]").getBytes(UTF_8)));
  }
}
