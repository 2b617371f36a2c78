package io.meshd.daemon.meshctl;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNotEquals;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.meshd.api.TaskState;
import io.meshd.daemon.state.CommandFormat;
import io.meshd.daemon.state.NodeCondition;
import io.meshd.daemon.state.NodeRecord;
import io.meshd.daemon.state.ServiceRecord;
import io.meshd.daemon.state.SlotMove;
import io.meshd.daemon.state.SwarmSettings;
import io.meshd.daemon.state.TaskRecord;
import io.meshd.daemon.state.TestCluster;
import io.meshd.daemon.state.VolumeHome;
import io.meshd.daemon.state.format.Command;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** A slot with data of its own runs where that data is, or waits until a person says otherwise. */
class HeldSlotsTest extends MeshctlOnSimulation {
  private static final String VOLUME = "--mount src=rows,dst=/rows";
  private static final String DIRECTORY = "--mount type=bind,src=/rows,dst=/rows";
  private static final String JOB = "--mode replicated-job ";
  private static final String HOME = "0/1/0";
  private static final String WAITS = "0/0/0";

  /** Starts db on host2, which is then the node that the scheduler likes least. */
  private void givenDatabase(String flags, String script) {
    loseNode(1);
    givenService("db", flags, script);
    givenService("other", "--replicas 2 --constraint node.hostname==host2", "");
    returnNode(1);
    assertEquals(HOME, spread("db"));
  }

  private void givenDatabase(String flags) {
    givenDatabase(flags, "v1");
  }

  private void change(String service, String flags) {
    meshctl("service update -d --no-resolve-image " + flags + " " + service);
    pass(30);
  }

  private String error(String service) {
    return meshctl("service ps --no-trunc --format {{.Error}} " + service);
  }

  /** The ID of the node of the service's newest task; empty while it waits. */
  private String node(String service) {
    return simulation.tasks(task -> task.serviceName().equals(service)).stream()
        .max(Comparator.comparing(TaskRecord::createdAt))
        .orElseThrow()
        .nodeId();
  }

  private void beginMove(String service, String to, String... volumes) {
    ServiceRecord record = machine.service(service);
    long slot = record.jobStatus() == null ? 1 : 0;
    VolumeHome home = record.homes().get(slot);
    SlotMove.Phase phase = volumes.length == 0 ? SlotMove.Phase.DONE : SlotMove.Phase.COPYING;
    String from = home == null ? "" : home.nodeId();
    SlotMove move = new SlotMove("move", from, to, List.of(volumes), phase, simulation.at());
    machine.done(new Command.BeginMove(simulation.at(), record.id(), slot, move));
    pass(30);
  }

  private void endMove(boolean cancel) {
    machine.done(
        new Command.EndMove(simulation.at(), machine.service("db").id(), 1, "move", cancel));
    pass(30);
  }

  private void leave(int node) {
    machine.done(
        new Command.SetNodeStatus(
            simulation.at(), "n" + node, NodeRecord.NodeState.DOWN, NodeCondition.LEFT.text()));
  }

  private void happen(String event) {
    switch (event) {
      case "down" -> loseNode(2);
      case "left" -> leave(2);
      case "removed" -> meshctl("node rm --force host2");
      case "no Engine" -> {
        describeNode(2, NodeRecord.DOCKER, null);
        machine.report(simulation.at(), TaskState.FAILED, running("db").getFirst());
      }
      case "drained" -> meshctl("node update --availability drain host2");
      default -> throw new IllegalArgumentException(event);
    }
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
      src=rows | down | it is down | start host2
      src=rows | left | it is not in the cluster | service move --no-copy db.1 host2
      src=rows | removed | it is not in the cluster | service move --no-copy db.1 NODE
      src=rows | no Engine | it has no Docker Engine | start Docker on host2
      src=rows | drained | it is drained | service move db.1 NODE
      type=bind,src=/rows | drained | it is drained | --availability active host2
      type=bind,src=/rows | down | it is down | service move --no-copy db.1 NODE
      src=rows,volume-opt=type=ext4,volume-opt=device=/dev/sdb | down | it is down | start host2
      """)
  void waitsLoudlyWithoutALimit(String mount, String event, String why, String fix) {
    givenDatabase("--mount dst=/rows," + mount);
    happen(event);
    pass(3 * 86_400);
    simulation.newLeader();
    pass(60);
    assertEquals("", node("db"));
    for (String told : List.of(error("db"), findings())) {
      assertTrue(Stream.of("node host2", why, fix).allMatch(told::contains), told);
    }
  }

  @Test
  void drainNamesWhatWillWaitAndTheSlotReturns() {
    givenDatabase(VOLUME);
    givenService("agent", VOLUME + " --mode global", "");
    long version = machine.state().version();
    MeshctlResult dryRun = run("node drain --dry-run host2");
    dryRun.assertPrints("db.1: would stop", "other.1: would stop");
    assertEquals(version, machine.state().version());
    String warning =
        "WARNING: db.1 will stop and wait for host2, which has its local volume rows; to run it elsewhere, use `meshctl service move db.1 NODE`";
    assertEquals(warning, dryRun.err());
    MeshctlResult drain = run("node drain host2");
    drain.assertPrints("host2 is drained");
    assertEquals(warning, drain.err().lines().findFirst().orElseThrow());
    pass(600);
    assertEquals(WAITS, spread("db"));
    meshctl("node update --availability active host2");
    pass(5);
    assertEquals(HOME, spread("db"));
  }

  @ParameterizedTest
  @CsvSource({"data=plugin, ''", "data=directory, ''", "data=shared, n1", "data=no_data, n1"})
  void nodesReportDecides(String script, String node) {
    givenDatabase(VOLUME, script);
    happen("drained");
    pass(2);
    assertEquals(node, node("db").replace("n3", "n1"));
  }

  @Test
  void sharedDirectoryStaysSharedAfterItsNodeHasLostTheMount() {
    givenDatabase(DIRECTORY, "data=shared");
    change("db", "--constraint-add node.hostname==host2 --args data=directory");
    change("db", "--constraint-rm node.hostname==host2");
    loseNode(2);
    pass(2);
    assertNotEquals("", node("db"));
    assertFalse(findings().contains("db"), findings());
    meshctl("service move --no-copy db " + node("db").replace("n", "host"));
    assertTrue(findings().contains("service db is held"), findings());
  }

  /** A node of 0.8 gets no new tasks, so host2 becomes one while they start. */
  @Test
  void directoryKeepsTheEarlierRulesUntilItsNodeReportsIt() {
    String create = "service create -d --no-resolve-image --constraint node.hostname==host2 ";
    meshctl(create + "--name db " + DIRECTORY + " image start=10s");
    meshctl(create + "--name volume " + VOLUME + " image start=10s");
    pass(1);
    describeNode(2, "meshd.log-format", "16");
    pass(60);
    for (String service : List.of("db", "volume")) {
      change(service, "--constraint-rm node.hostname==host2");
      assertEquals(HOME, spread(service));
    }
    describeNode(2, "meshd.log-format", "17");
    pass(5);
    loseNode(2);
    pass(2);
    assertNotEquals("", node("db"));
    assertEquals("", node("volume"));
  }

  @Test
  void startFirstStopsFirstAndSaysSo() {
    givenDatabase(VOLUME + " --update-order start-first --rollback-order start-first", "stop=3s");
    List<Integer> writers = new ArrayList<>();
    machine.machine().subscribe(_ -> writers.add(running("db").size()));
    for (String command : List.of("update --force", "rollback")) {
      MeshctlResult result = run("service " + command + " db");
      result.orFail();
      assertTrue(result.err().contains("db is updated stop-first"), result::toString);
      assertEquals(HOME, spread("db"));
    }
    assertEquals(1, Collections.max(writers));
  }

  @Test
  void startFirstOverlapsOnTheOnlyNodeThatThePlacementLeaves() {
    givenDatabase(VOLUME + " --update-order start-first --constraint node.hostname==host2");
    List<Integer> writers = new ArrayList<>();
    machine.machine().subscribe(_ -> writers.add(running("db").size()));
    assertEquals("", run("service update --force db").err());
    assertEquals(2, Collections.max(writers));
  }

  @Test
  void changedLabelLetsTheSlotWait() {
    meshctl("node update --label-add db=yes host2");
    givenDatabase(VOLUME + " --constraint node.labels.db==yes");
    meshctl("node update --label-add db=yes host1");
    meshctl("node update --label-rm db host2");
    pass(3600);
    assertTrue(error("db").matches(".*node host2.*the constraints exclude it.*"), error("db"));
    assertTrue(findings().contains("db.1 is waiting for node host2"), findings());
    meshctl("service move --no-copy db host1");
    assertEquals("1/0/0", spread("db"));
  }

  @ParameterizedTest
  @CsvSource({"0, 0", "5m, 300", "1h, 3600"})
  void volumeWaitThatAPersonHasSetCounts(String wait, int seconds) {
    givenDatabase(DIRECTORY);
    meshctl("swarm update --volume-wait " + wait);
    meshctl("swarm update --task-history-limit 3");
    loseNode(2);
    if (seconds > 0) {
      pass(seconds - 5);
      assertTrue(error("db").contains("it starts without its data at"), error("db"));
    }
    pass(10);
    assertNotEquals("", node("db"));
    assertTrue(findings().contains("is still on host2"), findings());
    meshctl("swarm update --volume-wait unlimited");
    assertNull(SwarmSettings.volumeWait(machine.state()));
  }

  @ParameterizedTest
  @CsvSource({"0, ", "5, ", "6, 6"})
  void upgradeRemovesOnlyTheDefaultLimits(long stored, @Nullable Long expected) {
    TestCluster cluster = TestCluster.of(0);
    cluster.node(1, Map.of("meshd.log-format", "16"));
    SwarmSettings settings = SwarmSettings.NONE.withVolumeWait(Duration.ofMinutes(stored), 16);
    long version = Objects.requireNonNull(cluster.state().cluster()).version();
    cluster.done(new Command.UpdateCluster(TestCluster.AT, version, 5, null, settings));
    assertEquals(Duration.ofMinutes(stored), SwarmSettings.volumeWait(cluster.state()));
    cluster.describe("n1", CommandFormat.labels());
    assertEquals(
        expected == null ? null : Duration.ofMinutes(expected),
        SwarmSettings.volumeWait(cluster.state()));
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
      --mode replicated-job --mount src=rows,dst=/d | n2
      --mode replicated-job --mount src=rows,dst=/d,readonly | n2
      --mount src=rows,dst=/d,readonly | n2
      --mount src=rows,dst=/d --constraint node.hostname==host3 | n3
      --mount src=other,dst=/d | n1
      --mount type=bind,src=/rows,dst=/d | n1
      """)
  void newSlotFollowsANamedVolume(String flags, String node) {
    givenDatabase(VOLUME + " --mount type=bind,src=/rows,dst=/more");
    givenService("next", flags, "");
    assertEquals(node, node("next"));
  }

  @Test
  void namesWithTemplatesAreComparedAsFilledIn() {
    givenDatabase("--mount src={{.Service.Name}}-rows,dst=/rows");
    givenService("own", "--mount src={{.Service.Name}}-rows,dst=/rows", "");
    givenService("backup", JOB + "--mount src=db-rows,dst=/rows", "");
    assertEquals(List.of("n1", "n2"), List.of(node("own"), node("backup")));
  }

  @Test
  void jobOfTheSameDeployRunsWhereItsVolumesWriterIsPinned() {
    List.of(1, 2, 3).forEach(this::loseNode);
    givenStack(
        """
        backup:
          Mode: {ReplicatedJob: {}}
          TaskTemplate: {ContainerSpec: {Mounts: [{Type: volume, Source: rows, Target: /rows}]}}
        db:
          TaskTemplate:
            ContainerSpec: {Mounts: [{Type: volume, Source: rows, Target: /rows}]}
            Placement: {Constraints: [node.hostname==host3]}
        """);
    returnNode(1);
    pass(5);
    returnNode(3);
    pass(5);
    assertEquals("n3", node("s_backup"));
  }

  @Test
  void readingJobWaitsForTheDrainedNodeOfItsVolume() {
    givenDatabase(VOLUME);
    givenService("backup", JOB + VOLUME + ",readonly", "exit=0");
    happen("drained");
    change("backup", "--force");
    assertTrue(error("backup").contains("waiting for node host2"), error("backup"));
    beginMove("backup", "n3");
    assertEquals("n3", node("backup"));
  }

  @Test
  void jobWithADirectoryOfItsOwnDoesNotReadTheCopyThatTheDatabaseHasLeft() {
    givenDatabase(VOLUME);
    givenService("backup", JOB + VOLUME + ",readonly --mount type=bind,src=/b,dst=/b", "exit=0");
    beginMove("db", "n3");
    change("backup", "--force");
    assertTrue(error("backup").contains("between the nodes host2, host3"), error("backup"));
  }

  @Test
  void severalHomesAreNamedAndAPersonChooses() {
    givenDatabase(VOLUME);
    givenService("second", VOLUME + " --constraint node.hostname==host3", "");
    givenService("third", VOLUME, "");
    assertTrue(error("third").contains("between the nodes host2, host3"), error("third"));
    beginMove("third", "n3");
    assertEquals("0/0/1", spread("third"));
  }

  @Test
  void renamedServiceFindsItsVolumeAndTheOldNameDoesNotReturnToAnOldCopy() {
    givenDatabase(VOLUME);
    meshctl("service rm db");
    givenService("renamed", VOLUME, "");
    assertEquals(HOME, spread("renamed"));
    beginMove("renamed", "n3");
    meshctl("service rm renamed");
    givenService("db", VOLUME, "");
    change("db", "--replicas 2");
    change("db", "--replicas 1");
    assertTrue(error("db").contains("between the nodes host2, host3"), error("db"));
    assertEquals(List.of(), running("db"));
  }

  @Test
  void renamedServiceIsHeldBeforeItHasRun() {
    givenDatabase(VOLUME);
    beginMove("db", "n3");
    meshctl("node update --availability drain host3");
    meshctl("service rm db");
    givenService("renamed", VOLUME, "");
    change("renamed", "--replicas 2");
    assertTrue(error("renamed").contains("waiting for node host3"), error("renamed"));
  }

  @Test
  void serviceThatWasRemovedAtZeroReplicasFindsItsDirectory() {
    givenDatabase(DIRECTORY);
    change("db", "--replicas 0");
    meshctl("service rm db");
    givenService("db", DIRECTORY, "");
    assertEquals(HOME, spread("db"));
  }

  @Test
  void rollbackFindsTheVolumeThatAnUpdateHadReplacedBySharedStorage() {
    givenDatabase(VOLUME);
    change("db", "--mount-add src=nfs,dst=/rows,volume-opt=type=nfs");
    assertEquals("1/0/0", spread("db"));
    meshctl("service rollback db");
    assertEquals(HOME, spread("db"));
  }

  @Test
  void nothingStartsOnAVolumeThatIsBeingMovedAndIdleJobsComeAlong() {
    givenDatabase(VOLUME);
    givenService("backup", JOB + VOLUME, "exit=0");
    beginMove("db", "n3", "rows");
    change("backup", "--force");
    givenService("pinned", VOLUME + " --constraint node.hostname==host3", "");
    for (String service : List.of("db", "backup", "pinned")) {
      assertTrue(error(service).contains("move of db.1 from host2 to host3"), error(service));
    }
    endMove(false);
    assertEquals(List.of("n3", "n3"), List.of(node("db"), node("backup")));
    assertEquals(Map.of(), machine.service("db").moves());
    assertFalse(findings().contains("still on"), findings());
  }

  @Test
  void jobThatMovesWithoutACopyTakesNoDatabaseAlong() {
    givenDatabase(VOLUME);
    givenService("migrate", JOB + VOLUME, "exit=0");
    change("db", "--replicas 0");
    meshctl("service move --no-copy migrate host3");
    change("db", "--replicas 1");
    assertEquals(HOME, spread("db"));
  }

  @Test
  void writerJoinsAReaderThatWasCreatedBeforeIt() {
    loseNode(1);
    givenService("backup", JOB + VOLUME + ",readonly --mount src=dumps,dst=/b", "exit=0");
    givenService("other", "--replicas 2 --constraint node.hostname==host2", "");
    returnNode(1);
    givenService("db", VOLUME, "");
    assertEquals(List.of("n2", "n2"), List.of(node("backup"), node("db")));
  }

  @Test
  void jobThatWouldReadAnEmptyVolumeWaitsAndDoctorNamesTheWriter() {
    givenService("backup", JOB + VOLUME + ",readonly --mount src=dumps,dst=/b", "exit=0");
    givenService("db", VOLUME + " --constraint node.hostname==host3", "");
    assertTrue(findings().contains("`meshctl service move backup.0 host3`"), findings());
    change("backup", "--force");
    assertTrue(error("backup").contains("between the nodes host1, host3"), error("backup"));
  }

  @ParameterizedTest
  @ValueSource(strings = {"db", "renamed"})
  void removedServiceWaitsForItsRemovedNode(String name) {
    givenDatabase(VOLUME);
    meshctl("service rm db");
    meshctl("node rm --force host2");
    givenService(name, VOLUME, "");
    meshctl("service rm " + name);
    givenService(name, VOLUME, "");
    assertTrue(error(name).contains("waiting for node host2"), error(name));
    meshctl("service move --no-copy " + name + " host3");
    givenService("backup", JOB + VOLUME, "");
    assertEquals(List.of("n3", "n3"), List.of(node(name), node("backup")));
  }

  @Test
  void cancelledMoveRestartsTheTask() {
    givenDatabase(VOLUME);
    beginMove("db", "n3", "rows");
    endMove(true);
    assertEquals(HOME, spread("db"));
  }

  @Test
  void releasedTaskThatCrashesStays() {
    givenDatabase(VOLUME);
    String task = running("db").getFirst();
    ServiceRecord db = machine.service("db");
    VolumeHome released = Objects.requireNonNull(db.homes().get(1L)).released(task);
    machine.done(new Command.SetVolumeHomes(simulation.at(), db.id(), Map.of(1L, released)));
    machine.report(simulation.at(), TaskState.FAILED, task);
    pass(30);
    assertEquals(HOME, spread("db"));
  }

  @Test
  void deploySaysOnceThatAServiceIsHeldAndDoctorListsIt() {
    String file =
        "db: {TaskTemplate: {ContainerSpec: {Mounts: [{Type: volume, Source: rows, Target: /rows}]}}}";
    String first = deploy(file).err();
    assertTrue(first.matches("s_db is held on host1 by its local volume rows: .*"), first);
    assertEquals("", deploy(file).err());
    assertTrue(findings().contains("s_db is held on host1"), findings());
    assertFalse(findings().contains("constraint"), findings());
  }
}
