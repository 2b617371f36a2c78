package io.meshd.daemon.meshctl;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNotEquals;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.meshd.api.DiskLevel;
import io.meshd.api.Nodes;
import io.meshd.api.Paths;
import io.meshd.api.Services;
import io.meshd.api.TaskState;
import io.meshd.api.VersionFloor;
import io.meshd.api.http.ExecFrames;
import io.meshd.api.settings.ComposeLabels;
import io.meshd.cli.command.DockerClient;
import io.meshd.daemon.http.ApiException;
import io.meshd.daemon.http.Exchange;
import io.meshd.daemon.http.Routes.Access;
import io.meshd.daemon.network.forwarding.ClusterTables;
import io.meshd.daemon.rest.request.Lookup;
import io.meshd.daemon.state.ClusterState;
import io.meshd.daemon.state.EgressPolicy;
import io.meshd.daemon.state.TaskRecord;
import io.meshd.daemon.state.format.Command;
import io.meshd.daemon.state.template.TaskTemplates;
import io.meshd.daemon.state.view.NodeSecrets;
import java.io.IOException;
import java.io.OutputStream;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * One-off tasks. No node is there to attach to, so meshctl returns as soon as it has started the
 * task, which then runs as if its client had gone. {@code OneOffTaskTest} has the streams.
 */
class ServiceRunTest extends ComposeOnSimulation {
  private static final String VOLUME = "--mount src=rows,dst=/rows";

  @BeforeEach
  void serveAttach() {
    server.routes().add(Access.LOCAL, "POST", Paths.TASK + "run", this::attach);
  }

  private void attach(Exchange exchange) throws IOException {
    if (failing.contains("run")) {
      throw new ApiException(502, "cannot reach the node");
    }
    Exchange.Upgraded client = exchange.upgrade("application/octet-stream");
    new ExecFrames(client.out()).write(ExecFrames.EXIT, "0");
    client.in().transferTo(OutputStream.nullOutputStream());
  }

  private List<TaskRecord> oneOffs() {
    return simulation.tasks(TaskRecord::oneOff);
  }

  /** Runs the command, and returns its task once that runs. */
  private TaskRecord start(String line) {
    List<String> before = oneOffs().stream().map(TaskRecord::id).toList();
    meshctl("service run " + line);
    pass(1);
    TaskRecord task =
        oneOffs().stream().filter(one -> !before.contains(one.id())).findAny().orElseThrow();
    assertTrue(task.running(), task::toString);
    return task;
  }

  private void assertRefused(String line, String... texts) {
    assertUnchangedAfter(() -> run("service run " + line).assertFails(texts));
  }

  /** The container as the task's node fills it in, from what that node is told. */
  private Services.ContainerSpec container(TaskRecord task) {
    ClusterState state = NodeSecrets.of(machine.state(), task.nodeId());
    return new TaskTemplates(task, state).fill(task.spec()).containerSpec();
  }

  /** Starts db on host2, which is then the node that the scheduler likes least. */
  private void givenDatabase(String flags) {
    loseNode(1);
    givenService("db", flags, "v1");
    givenService("other", "--replicas 2 --constraint node.hostname==host2", "");
    returnNode(1);
    assertEquals("0/1/0", spread("db"));
  }

  @Test
  void leavesTheNodeWithTheImageOnlyIfItIsFullAndHasNoData() {
    givenDatabase(VOLUME);
    givenService("web", "", "v1");
    String own = start("web v2").nodeId();
    int number = Integer.parseInt(own.substring(1));
    describeNode(number, DiskLevel.LABEL, "low");
    assertEquals(own, start("web v2").nodeId());
    describeNode(number, DiskLevel.LABEL, "full");
    assertNotEquals(own, start("web v2").nodeId());
    describeNode(2, DiskLevel.LABEL, "full");
    assertEquals("n2", start("db v2").nodeId());
  }

  @Test
  void hasTheServicesSettingsButNothingThatAttractsTraffic() {
    meshctl("network create -d overlay --subnet 10.9.0.0/24 net");
    givenService(
        "web",
        "--network name=net,alias=www -p 8080:80 -p mode=host,published=81,target=80"
            + " --hostname web -e A=1 -e B=2 --container-label traefik.enable=true"
            + " --health-cmd false --label io.meshd.slot-addresses=10.9.0.50"
            + " --label io.meshd.routes=10.8.0.0/24",
        "v1");
    long version = Lookup.service(machine.state(), "web").version();

    TaskRecord task = start("-e B=3 -e C={{.Node.ID}} --image next web v2");

    Services.ContainerSpec container = container(task);
    assertEquals("next:latest", container.image());
    assertEquals(List.of("v2"), container.args());
    assertEquals(List.of("A=1", "B=3", "C={{.Node.ID}}"), container.env());
    assertNull(container.hostname());
    assertFalse(Objects.requireNonNull(container.labels()).containsKey("traefik.enable"));
    assertEquals(List.of("NONE"), Objects.requireNonNull(container.healthcheck()).test());
    assertNull(Objects.requireNonNull(task.spec().networks()).getFirst().aliases());
    assertNull(task.lastAccess());
    assertEquals(1, task.attachments().size());
    assertNotEquals("10.9.0.50", task.attachments().getFirst().address());
    assertEquals(version, Lookup.service(machine.state(), "web").version());
    assertEquals("1/1", meshctl("service ls --format {{.Replicas}}"));
    assertTrue(meshctl("service ps web").contains("web:run.1"));
  }

  @Test
  void takesAnotherEntrypointUserAndMountToTheServicesData() {
    givenDatabase(VOLUME + " --entrypoint postgres --user postgres");

    TaskRecord task = start("--entrypoint sh -u 0 --mount type=bind,src=/dumps,dst=/in db v2");

    Services.ContainerSpec container = container(task);
    assertEquals("n2", task.nodeId());
    assertEquals(List.of("sh"), container.command());
    assertEquals("0", container.user());
    assertEquals(
        List.of("/dumps", "rows"),
        Objects.requireNonNull(container.mounts()).stream().map(one -> one.source()).toList());
    assertRefused("--entrypoint= db v2", "--entrypoint must not be empty");
  }

  @Test
  void execFindsItOnlyByItsOwnNameOrId() {
    givenService("web", "", "v1");
    TaskRecord task = start("web v2");
    meshctl("service scale web=0");
    assertEquals(task.id(), Lookup.runningTask(machine.state(), task.id()).id());
    assertEquals(task.id(), Lookup.runningTask(machine.state(), task.name()).id());
    for (String name : List.of("web", "web.1")) {
      assertThrows(ApiException.class, () -> Lookup.runningTask(machine.state(), name));
    }
  }

  @Test
  void templatesSeeTheService() {
    givenService(
        "db",
        "--replicas 2 --label tier=gold -e ID={{.Service.ID}}"
            + " --mount src={{.Service.Name}}-{{.Service.Labels.tier}}-{{.Task.Slot}},dst=/rows",
        "v1");
    Services.ContainerSpec container = container(start("db.2 v2"));
    assertEquals("db-gold-2", Objects.requireNonNull(container.mounts()).getFirst().source());
    assertEquals(List.of("ID=" + Lookup.service(machine.state(), "db").id()), container.env());
  }

  private List<String> rules() {
    return new ClusterTables(machine.state())
        .policy(Lookup.network(machine.state(), "net")).rules().stream()
            .map(rule -> rule.source() + ">" + rule.target())
            .sorted()
            .toList();
  }

  @Test
  void policyCountsItAsTheServiceAndFollowsEdits() {
    meshctl("network create -d overlay net");
    givenService("db", "--network net --label io.meshd.allow-from=web", "v1");
    givenService("web", "--network net --label io.meshd.allow-from=db", "v1");
    start("web v2");
    assertEquals(List.of("db>web", "db>web:run", "web:run>db", "web>db"), rules());
    meshctl("service update --label-add io.meshd.allow-from=none web");
    assertEquals(List.of("web:run>db", "web>db"), rules());
  }

  @Test
  void egressIsRestrictedAsTheServices() {
    for (int node = 1; node <= 3; node++) {
      describeNode(node, "meshd.docker-api", "1.48");
    }
    meshctl("network create -d overlay net");
    givenService("web", "--network net --label io.meshd.allow-to=192.0.2.1:443", "v1");
    TaskRecord task = start("web v2");
    assertTrue(task.spec().hasRestrictedEgress());
    assertEquals(List.of("192.0.2.1:443"), EgressPolicy.of(task, machine.state()).items());
  }

  @ParameterizedTest
  @ValueSource(strings = {"run=100s", "run=100s exit=3"})
  void runsOnceToItsEndThroughUpdatesAndElectionsAndIsRemoved(String script) {
    givenService("web", "", "v1");
    TaskRecord task = start("web " + script);
    meshctl("service update --args v2 web");
    meshctl("service scale web=0");
    simulation.newLeader();
    pass(30);
    assertEquals(List.of(task.id()), running("web"));
    pass(90);
    assertEquals(List.of(), oneOffs());
    assertFalse(findings().contains("web"), findings());
  }

  @Test
  void taskThatNobodyStartsIsRemovedUnrun() {
    givenService("web", "", "v1");
    failing.add("run");
    MeshctlResult result = run("service run web start=200s");
    result.assertFails("may have to pull the image", "the command was not started");
    result.assertTookSeconds(200, 205);
    pass(50);
    assertEquals(TaskState.PREPARING, oneOffs().getFirst().status().state());
    pass(15);
    assertEquals(List.of(), oneOffs());
  }

  @Test
  void rejectionAndLostNodeAreReported() {
    givenService("web", "--constraint node.hostname==host2", "v1");
    run("service run web rejected").assertFails("not started on host2: No such image");
    after(20, () -> loseNode(2));
    run("service run web start=never").assertFails("not started: node host2 is down");
    meshctl("node rm --force host2");
    pass(1);
    assertEquals(List.of(), oneOffs());
  }

  @Test
  void outlastsTheAbsenceOfItsNodeAndADrainWaitsForIt() {
    givenDatabase(VOLUME);
    TaskRecord task = start("db run=200s");
    loseNode(2);
    pass(60);
    returnNode(2);
    pass(10);
    assertTrue(running("db").contains(task.id()));
    MeshctlResult drain = run("node drain host2");
    drain.assertPrints("db:run.1: waiting for the command to finish");
    drain.assertTookSeconds(125, 135);
  }

  @ParameterizedTest
  @ValueSource(strings = {"web", "web:run"})
  void removalStopsIt(String name) {
    givenService("web", "", "v1");
    start("web v2");
    meshctl("service rm " + name);
    pass(1);
    assertEquals(List.of(), oneOffs());
    assertEquals(name.equals("web") ? 0 : 1, running("web").size());
    run("service rm web:run").assertFails("not found");
  }

  @ParameterizedTest
  @ValueSource(strings = {VOLUME, "--mount type=bind,src=/rows,dst=/rows"})
  void runsWhereTheDataOfAStoppedServiceIs(String mount) {
    givenDatabase(mount);
    meshctl("service scale db=0");
    assertEquals("n2", start("db v2").nodeId());
  }

  @Test
  void runsBesideATaskThatHasReservedItsWholeNode() {
    Nodes.NodeDescription node = Lookup.node(machine.state(), "n2").description();
    machine.done(
        new Command.DescribeNode(
            simulation.at(),
            "n2",
            new Nodes.NodeDescription(
                node.hostname(), node.platform(), new Nodes.Resources(1, 1 << 30), node.engine())));
    givenDatabase(VOLUME + " --replicas-max-per-node 1 --reserve-memory 1G");
    assertEquals("n2", start("db v2").nodeId());
  }

  @ParameterizedTest
  @CsvSource({
    "down, that node is not ready",
    "drain, that node is drained",
    "old, meshd older than " + VersionFloor.RELEASE,
    "excluded, the constraints exclude it"
  })
  void neverRunsWithoutTheData(String event, String why) {
    givenDatabase(VOLUME);
    switch (event) {
      case "down" -> loseNode(2);
      case "drain" -> meshctl("node update --availability drain host2");
      case "old" -> describeNode(2, "meshd.log-format", "" + (VersionFloor.FORMAT - 1));
      default -> {
        meshctl("service update -d --constraint-add node.labels.retired!=yes db");
        meshctl("node update --label-add retired=yes host2");
      }
    }
    assertRefused("db v2", "host2", why);
  }

  @Test
  void refusesToWriteWhereTheServiceMayNeverRun() {
    givenService("db", VOLUME + " --replicas 0", "v1");
    assertRefused("db v2", "db.1 has no data yet");
    meshctl("service update --constraint-add node.hostname==host3 db");
    assertEquals("n3", start("db v2").nodeId());
  }

  @Test
  void replicasAndNodesWithDifferentDataMustBeNamed() {
    givenService("db", VOLUME + " --replicas 3", "v1");
    givenService("agent", "--mode global --mount src=spool,dst=/spool", "v1");
    assertRefused("db v2", "name one, such as db.1");
    assertRefused("db.4 v2", "slot db.4 not found");
    assertRefused("agent v2", "has data on each node");
    assertEquals(Lookup.runningTask(machine.state(), "db.3").nodeId(), start("db.3 v2").nodeId());
    assertEquals("n3", start("agent.host3 v2").nodeId());
  }

  @Test
  void slotDoesNotMoveAwayFromARunningCommand() {
    givenDatabase(VOLUME);
    start("db v2");
    run("service move --no-copy db host3").assertFails("`meshctl service run` uses its data");
  }

  @Test
  void processesAreRefused() {
    meshctl("service create -d --name p --runtime process serve");
    assertRefused("p v2", "are processes");
  }

  private MeshctlResult composeRun(String services, String line) {
    return run("service run --compose " + line, new ResolvedProject(services, "{}"));
  }

  private static String project(String version) {
    return """
        db: {command: [v1]}
        web_app:
          image: app:%1$s
          command: [%1$s]
          container_name: app
          environment: {RELEASE: %1$s}
          depends_on: {db: {}}
          volumes: [{type: volume, source: data, target: /data}]
        """
        .formatted(version);
  }

  @Test
  void composeUsesTheFilesAndChangesNoService() {
    compose(project("v1")).orFail();
    pass(60);
    var services = machine.state().services();

    assertEquals("", composeRun(project("v2"), "s_web_app run=9s").orFail());

    TaskRecord task = oneOffs().getFirst();
    assertEquals("app:v2", container(task).image());
    assertEquals(List.of("RELEASE=v2"), container(task).env());
    assertEquals("n1", task.nodeId());
    assertFalse(ComposeLabels.isPlain(task.spec()));
    assertNull(ComposeLabels.containerName(task.spec()));
    assertTrue(ComposeLabels.keepsVolumes(task.spec()));
    assertEquals(services, machine.state().services());

    compose(project("v2")).orFail();
    composeRun(project("v2"), "s_nothing v1").assertFails("no service nothing");
    composeRun(project("v2"), "db v1").assertFails("STACK_SERVICE");
  }

  @Test
  void composeActivatesTheProfileOfTheService() {
    ResolvedProject active = new ResolvedProject("web: {}", "{}");
    ResolvedProject all =
        new ResolvedProject("{web: {}, tool: {profiles: [tools], environment: {A: b}}}", "{}");
    DockerClient docker =
        new DockerClient() {
          @Override
          public Map<String, String> environment() {
            return all.environment();
          }

          @Override
          public Output capture(List<String> line, @Nullable String input) {
            boolean activated = line.contains("tool") || line.contains("--profile=tools");
            return (activated ? all : active).capture(line, input);
          }
        };

    run("service run --compose s_tool run=9s", docker).orFail();

    assertEquals(List.of("A=b"), container(oneOffs().getFirst()).env());
  }

  @Test
  void composeWorksBeforeTheFirstDeployAndStackRemovalStopsIt() {
    MeshctlResult result = composeRun(project("v1"), "s_web_app stop=5s");
    assertEquals("", result.orFail());
    assertTrue(result.err().contains("depends on s_db, which is not running"), result::toString);
    assertEquals("", services());
    assertTrue(meshctl("node inspect host1").contains("meshd.compose.project.s"));

    run("stack rm s").assertPrints("Removing service s_web_app:run", "Removing network s_default");
    assertEquals(List.of(), running("s_web_app"));
  }
}
