package io.meshd.daemon.meshctl;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNotEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.meshd.daemon.state.Constraint;
import io.meshd.daemon.state.ServiceRecord;
import io.meshd.daemon.state.SlotMove;
import io.meshd.daemon.state.VolumeHome;
import io.meshd.daemon.state.format.Command;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** A hold outlasts every edit of the service and its node, and ends only by a person's choice. */
class StoredHoldsTest extends MeshctlOnSimulation {
  private static final String VOLUME = "--mount src=rows,dst=/rows";
  private static final String HOME = "0/1/0";
  private static final String WAITS = "0/0/0";

  /** Starts the service on host2. */
  private void givenOnHost2(String name, String flags, String script) {
    loseNode(1);
    loseNode(3);
    givenService(name, flags, script);
    returnNode(1);
    returnNode(3);
    assertEquals(HOME, spread(name));
  }

  private void change(String flags) {
    meshctl("service update -d --no-resolve-image " + flags + " db");
    pass(30);
  }

  private void drainHost2() {
    meshctl("node update --availability drain host2");
    pass(30);
  }

  private void copyTo(String node, String volume) {
    String id = machine.service("db").id();
    SlotMove move =
        new SlotMove("move", "n2", node, List.of(volume), SlotMove.Phase.COPYING, simulation.at());
    machine.done(new Command.BeginMove(simulation.at(), id, 1, move));
    pass(30);
    machine.done(new Command.EndMove(simulation.at(), id, 1, "move", false));
    pass(30);
  }

  private String error(String service) {
    return meshctl("service ps --no-trunc --format {{.Error}} " + service);
  }

  private List<String> constraints(String service) {
    return Constraint.of(machine.service(service).spec().taskTemplate());
  }

  @ParameterizedTest
  @ValueSource(strings = {"src=rows", "type=bind,src=/rows"})
  void firstSlotWaitsWhileTheServiceHasMoreReplicasAndIsTheOneThatRemains(String mount) {
    givenOnHost2("db", "--mount dst=/rows," + mount, "");
    drainHost2();

    MeshctlResult scaled = run("service scale -d db=2");
    assertTrue(scaled.err().contains("only db.1 stays with its"), scaled::toString);
    pass(60);
    assertEquals(1, running("db").size());
    assertTrue(error("db").contains("waiting for node host2"), error("db"));
    change("--replicas 1");
    assertEquals(WAITS, spread("db"));
    change("--replicas 0");
    change("--replicas 1");
    assertEquals(WAITS, spread("db"));

    meshctl("node update --availability active host2");
    pass(30);
    assertEquals(HOME, spread("db"));
  }

  @Test
  void replicasThatHaveAlwaysSharedAVolumeAreNotHeldAfterAStop() {
    givenService("db", VOLUME + " --replicas 3", "");
    change("--replicas 0");
    change("--replicas 3");
    drainHost2();
    assertEquals(3, running("db").size());
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          src=rows            | src=rows,readonly
          src=db-1            | src=db-{{.Task.Slot}}
          type=bind,src=/rows | type=bind,src=/rows,readonly
          type=bind,src=/rows | type=bind,src=/rows/
          type=bind,src=/rows | type=bind,src=/rows/main
          """)
  void anotherMountOfTheSameDataKeepsTheHold(String before, String after) {
    givenOnHost2("db", "--mount dst=/rows," + before, "");
    drainHost2();
    change("--mount-add dst=/rows," + after);
    assertEquals(WAITS, spread("db"));
  }

  @ParameterizedTest
  @ValueSource(strings = {"--replicas 2", "--mount-add src=rows,dst=/rows,readonly"})
  void serviceThatIsCreatedAgainIsHeldBeforeItsFirstStart(String edit) {
    givenOnHost2("db", VOLUME, "");
    meshctl("service rm db");
    drainHost2();
    givenService("db", VOLUME, "");
    change(edit);
    assertTrue(error("db").contains("waiting for node host2"), error("db"));
  }

  @Test
  void serviceThatIsCreatedAgainWaitsIfItsSourcesAreOnTwoNodes() {
    String first = "--mount type=bind,src=/first,dst=/first";
    String second = "--mount type=bind,src=/second,dst=/second";
    givenOnHost2("db", first, "");
    meshctl("service rm db");
    givenService("db", second + " --constraint node.hostname==host3", "");
    meshctl("service rm db");
    givenService("db", first + " " + second, "");
    assertEquals(WAITS, spread("db"));
    assertTrue(error("db").contains("/second stayed on host3"), error("db"));
  }

  @ParameterizedTest
  @ValueSource(strings = {"src=rows", "type=bind,src=/rows"})
  void serviceThatIsCreatedAgainReturnsToTheDataOfItsOnlyReplica(String source) {
    String mount = "--mount dst=/rows," + source;
    givenService("db", mount + " --replicas 0", "");
    // As after an import from a Swarm that has scaled the first replica away.
    Map<Long, VolumeHome> homes = Map.of(2L, VolumeHome.on("n2", "host2"));
    machine.done(new Command.SetVolumeHomes(simulation.at(), machine.service("db").id(), homes));
    change("--replicas 1");
    assertTrue(meshctl("service ps db").contains("db.2"));
    meshctl("service rm db");
    // A second node with that volume leaves the choice to the record of the name.
    givenService("other", mount + " --constraint node.hostname==host3", "");

    givenService("db", mount, "");

    assertEquals(HOME, spread("db"));
  }

  @Test
  void waitingTaskKeepsItsHoldUntilTheUpdateReachesIt() {
    givenOnHost2("db", VOLUME, "");
    drainHost2();
    change("--replicas 2");
    change("--update-delay 10m --mount-rm /rows");
    assertEquals(
        List.of(),
        simulation.tasks(
            task ->
                task.slot() == 1
                    && task.nodeId().matches("n[13]")
                    && task.spec().toString().contains("rows")));
    pass(900);
    assertEquals(2, running("db").size());
  }

  @Test
  void disposableDataFreesAHeldSlot() {
    givenOnHost2("db", VOLUME, "");
    drainHost2();
    change("--label-add io.meshd.disposable-data=true");
    assertEquals(1, running("db").size());
    change("--label-rm io.meshd.disposable-data");
    change("--force");
    assertEquals(1, running("db").size());
  }

  @Test
  void recordOfThePreviousReleaseCarriesOver() {

    givenOnHost2("db", VOLUME, "");
    change("--replicas 0");
    ServiceRecord db = machine.service("db");
    VolumeHome earlier = Objects.requireNonNull(db.homes().get(1L)).knownTo(17);
    machine.done(new Command.SetVolumeHomes(simulation.at(), db.id(), Map.of(1L, earlier)));
    pass(1);
    drainHost2();
    change("--replicas 2");
    assertEquals(1, running("db").size());
  }

  @Test
  void recordOfThePreviousReleaseCoversTheVolumeOfARollback() {
    givenOnHost2("db", "--mount src=pg16,dst=/rows", "");
    change("--mount-add src=pg17,dst=/rows");
    ServiceRecord db = machine.service("db");
    VolumeHome earlier = Objects.requireNonNull(db.homes().get(1L)).knownTo(17);
    machine.done(new Command.SetVolumeHomes(simulation.at(), db.id(), Map.of(1L, earlier)));
    pass(1);
    copyTo("n1", "pg17");
    run("service rollback db").assertFails("pg16", "stayed on host2");
  }

  @Test
  void importedSlotWaitsForItsNodeWithMoreReplicasToo() {
    givenService("db", VOLUME + " --replicas 0", "");
    Map<Long, VolumeHome> homes = Map.of(1L, VolumeHome.on("", "host9"));
    machine.done(new Command.SetVolumeHomes(simulation.at(), machine.service("db").id(), homes));
    change("--replicas 1");
    change("--replicas 2");
    assertEquals(1, running("db").size());
    assertTrue(error("db").contains("waiting for node host9"), error("db"));
  }

  @Test
  void replicaThatWasScaledAwayIsNeitherHeldNorFollowed() {
    givenOnHost2("db", VOLUME, "");
    change("--replicas 2");
    change("--replicas 1");
    assertTrue(findings().contains("db is held on host2 by"), findings());
    givenService("exporter", VOLUME + ",readonly", "");
    assertEquals(HOME, spread("exporter"));
  }

  @Test
  void writableFileHoldsASlotUntilItIsMountedReadOnly() {
    givenOnHost2("db", "--mount type=bind,src=/app.db,dst=/app.db", "data=file");
    assertTrue(findings().matches(".*db is held on host2 only .* file /app.db.*:ro.*"), findings());
    drainHost2();
    assertTrue(error("db").contains("host2, which has its file /app.db"), error("db"));
    change("--mount-add type=bind,src=/app.db,dst=/app.db,readonly");
    assertEquals(1, running("db").size());
    assertFalse(findings().contains("app.db"), findings());
  }

  @Test
  void specThatMountsAVolumeLeftBehindIsRefusedUntilAPersonAcceptsThat() {
    givenOnHost2("db", "--mount src=pg16,dst=/rows", "");
    change("--mount-add src=pg17,dst=/rows");
    copyTo("n1", "pg17");
    List<String> task = running("db");

    run("service rollback db").assertFails("pg16", "stayed on host2", "--no-copy db.1 host1");
    pass(60);
    assertEquals(task, running("db"));

    meshctl("service move --no-copy db host1");
    meshctl("service rollback db");
    assertEquals("1/0/0", spread("db"));
  }

  @Test
  void slotThatReturnsFindsTheVolumeThatItHadLeft() {
    givenOnHost2("db", "--mount src=pg16,dst=/rows", "");
    change("--mount-add src=pg17,dst=/rows");
    copyTo("n1", "pg17");
    meshctl("service move --no-copy db host2");
    meshctl("service rollback db");
    assertEquals(HOME, spread("db"));
  }

  @Test
  void automaticRollbackToAVolumeLeftBehindDoesNotStartEmpty() {
    givenOnHost2("db", "--mount src=pg16,dst=/rows --update-failure-action rollback", "");
    drainHost2();
    change("--update-monitor 60s --mount-add src=pg17,dst=/rows --args run=20s");
    pass(300);
    assertTrue(machine.service("db").rolledBack());
    givenService("exporter", "--mount src=pg16,dst=/rows", "");
    assertTrue(error("exporter").contains("waiting for node host2"), error("exporter"));
    assertTrue(
        simulation
            .tasks(task -> task.status().started() && task.spec().toString().contains("pg16"))
            .isEmpty());
  }

  @Test
  void rollbackOfBothTheNodeAndTheVolumeReturnsToTheData() {
    givenOnHost2("db", "--mount src=pg16,dst=/rows --constraint node.hostname==host2", "");
    change(
        "--mount-add src=pg17,dst=/rows --constraint-rm node.hostname==host2 --constraint-add node.hostname==host3");
    assertEquals("0/0/1", spread("db"));
    loseNode(2);
    run("service rollback db").assertFails("waiting for node host2", "it is down");
    returnNode(2);
    meshctl("service rollback db");
    assertEquals(HOME, spread("db"));
    meshctl("service rollback db");
    assertEquals("0/0/1", spread("db"));
  }

  @Test
  void serviceThatIsCreatedAgainFindsTheVolumeOfAnEarlierSpec() {
    givenOnHost2("db", "--mount src=pg16,dst=/rows", "");
    change("--mount-add src=pg17,dst=/rows");
    copyTo("n1", "pg17");
    change("--args v2");
    meshctl("service rm db");
    givenService("other", "--replicas 2 --constraint node.hostname==host2", "");
    givenService("db", "--mount src=pg16,dst=/rows", "");
    assertEquals(HOME, spread("db"));
  }

  @ParameterizedTest
  @ValueSource(strings = {"node.hostname==host1", "node.hostname!=host2", "node.role==manager"})
  void updateThatExcludesTheNodeIsRefused(String constraint) {
    givenOnHost2("db", VOLUME, "");
    List<String> task = running("db");
    long version = machine.service("db").version();

    run("service update --constraint-add " + constraint + " db")
        .assertFails("exclude host2", "local volume rows", "meshctl service move db.1 NODE");

    assertEquals(version, machine.service("db").version());
    assertEquals(task, running("db"));
  }

  @Test
  void forcedClusterRollsNoServiceOfAFormerManagerBack() {
    meshctl("node promote host2");
    givenOnHost2(
        "db", VOLUME + " --constraint node.role==manager --update-failure-action rollback", "");
    meshctl("service update --no-resolve-image --args v2 db");
    meshctl("service update --no-resolve-image --label-add release=2 db");
    ServiceRecord before = machine.service("db");

    machine.done(new Command.TakeOver(simulation.at(), "n1"));
    pass(120);

    assertEquals(before.spec(), machine.service("db").spec());
    assertEquals(before.updateStatus(), machine.service("db").updateStatus());
    assertEquals(WAITS, spread("db"));
    meshctl("node promote host2");
    pass(60);
    assertEquals(List.of("v2"), runningScripts("db"));
  }

  @Test
  void updateMayExcludeARemovedNodeButStartsNothing() {
    givenOnHost2("db", VOLUME, "");
    meshctl("node rm --force host2");
    change("--constraint-add node.hostname==host1");
    assertTrue(error("db").contains("waiting for node host2"), error("db"));
  }

  @ParameterizedTest
  @CsvSource({
    "node.labels.db==yes, node update --label-rm db host2",
    "node.role==worker, node promote host2"
  })
  void changeOfANodeNamesWhatWillWait(String constraint, String command) {
    meshctl("node update --label-add db=yes host2");
    givenOnHost2("db", VOLUME + " --constraint " + constraint, "");
    assertEquals("", run("node update --label-add other=yes host2").err());

    String warning = run(command).err();

    assertTrue(warning.matches("WARNING: db.1 will stop and wait.* rows is on host2.*"), warning);
    pass(600);
    assertEquals(WAITS, spread("db"));
  }

  @ParameterizedTest
  @CsvSource({"node.hostname==host2, node.hostname==host3", "node.id==n2, node.id==n3"})
  void moveRewritesAConstraintThatNamesTheNodeAlsoForARollback(String before, String after) {
    givenOnHost2("db", VOLUME + " --constraint " + before, "");
    change("--args v2");
    copyTo("n3", "rows");
    assertEquals(List.of(after), constraints("db"));
    assertEquals("0/0/1", spread("db"));
    meshctl("service rollback db");
    assertEquals(List.of(after), constraints("db"));
    assertEquals("0/0/1", spread("db"));
  }

  @Test
  void moveSaysWhichLineToChangeAndKeepsAConstraintThatAnotherSlotNeeds() {
    givenOnHost2("db", "--mount src=db{{.Task.Slot}},dst=/d --constraint node.hostname==host2", "");
    run("service move --no-copy db host3")
        .assertPrints("`node.hostname==host3`", "in place of `node.hostname==host2`");
    assertEquals("0/0/1", spread("db"));

    change("--replicas 2");
    run("service move --no-copy db.1 host1").assertFails("--constraint-rm 'node.hostname==host3'");
  }

  @Test
  void moveWithoutACopyNamesTheSlotsThatShareASourceAndTakesThemOnlyWithAll() {
    givenOnHost2("db", VOLUME, "");
    givenService("exporter", VOLUME + " --mount src=cache,dst=/cache", "");
    givenService("cleaner", "--mount src=cache,dst=/cache", "");
    givenOnHost2("other", "--mount src=other,dst=/rows", "");
    givenService("sidecar", "--mount src=other,dst=/rows", "");
    loseNode(2);
    pass(5);

    run("service move --no-copy sidecar host1").assertPrints("were not moved: other.1");
    assertTrue(error("other").contains("waiting for node host2"), error("other"));

    // The names come before the checks, and so before anything moves.
    run("service move --no-copy --all db host2").assertFails("exporter.1, cleaner.1", "not ready");
    run("service move --no-copy --all db host3").assertPrints("exporter.1, cleaner.1");
    for (String service : List.of("db", "exporter", "cleaner")) {
      assertTrue(spread(service).endsWith("/1"), service);
    }
  }

  @Test
  void renamedDatabaseDoesNotFollowASidecarThatHasLeftWithoutTheData() {
    givenOnHost2("db", VOLUME, "");
    givenService("sidecar", VOLUME, "");
    meshctl("service move --no-copy sidecar host3");
    meshctl("service rm db");
    givenService("renamed", VOLUME, "");
    assertTrue(error("renamed").contains("between the nodes host2, host3"), error("renamed"));
  }

  @Test
  void servicesWithOneVolumeNameOnTwoNodesEachReturnToTheirOwn() {
    givenOnHost2("db", VOLUME, "");
    meshctl("service rm db");
    givenService("other", VOLUME + " --constraint node.hostname==host3", "");
    meshctl("service rm other");

    givenService("db", VOLUME, "");
    assertEquals(HOME, spread("db"));

    // To prefer a successor's copy, a person removes the older one.
    meshctl("service rm db");
    machine.done(new Command.ForgetVolumes(simulation.at(), "n2", List.of("rows")));
    givenService("db", VOLUME, "");
    assertEquals("0/0/1", spread("db"));
  }

  @Test
  void removedVolumeEndsTheRecordOfARemovedService() {
    givenOnHost2("db", VOLUME, "");
    meshctl("service rm db");
    machine.done(new Command.ForgetVolumes(simulation.at(), "n2", List.of("rows")));
    drainHost2();
    givenService("db", VOLUME, "");
    assertNotEquals(WAITS, spread("db"));
  }

  @Test
  void secondStackIsNotPutOnTheLiveFilesOfTheFirst() {
    String prod = " --label com.docker.stack.namespace=prod";
    String create = "service create -d --no-resolve-image --name staging_db " + VOLUME;
    givenOnHost2("prod_db", VOLUME + prod, "");

    run(create + " image:17").assertFails("rows on host2", "prod_db", ":ro", "constraint");

    MeshctlResult tied = run(create + " --constraint node.hostname==host2 image");
    tied.orFail();
    assertTrue(tied.err().contains("prod_db runs the same image"), tied::toString);
    meshctl("service rm staging_db");
    for (String allowed :
        List.of(",readonly image", " other", prod + " image", " --mode replicated-job image")) {
      assertFalse(run(create + allowed).err().contains("prod_db"), allowed);
      meshctl("service rm staging_db");
    }
  }

  @Test
  void secondWriterBesideAStoppedOrAStacklessServiceGetsAWarning() {
    String create = "service create -d --no-resolve-image " + VOLUME + " --name ";
    givenOnHost2("db", VOLUME, "");
    assertTrue(run(create + "second image").err().contains("db runs the same image"));
    meshctl("service rm second");
    change("--replicas 0");
    MeshctlResult staged = run(create + "s_db --label com.docker.stack.namespace=s image");
    staged.orFail();
    assertTrue(staged.err().contains("db runs the same image"), staged::toString);
  }

  @Test
  void serviceThatAStackFileRenamesNeedsPrune() {
    String service =
        ": {TaskTemplate: {ContainerSpec: {Mounts: [{Type: volume, Source: rows, Target: /r}]}}}";
    givenStack("db" + service);
    deploy("postgres" + service).assertFails("s_db, which is not in the file", "--prune");
    deploy("postgres" + service, "--prune").orFail();
  }

  @ParameterizedTest
  @CsvSource({"backup, '', 1/0/0", "restic, '', 1/0/0", "restic, node.hostname==host3, 0/0/1"})
  void deployPlacesServicesTogetherThatNeedEachOthersVolumes(
      String backup, String constraint, String spread) {
    givenStack(
        """
        app: {TaskTemplate: {ContainerSpec: {Mounts: [{Type: volume, Source: up, Target: /u}]}}}
        db:
          TaskTemplate:
            ContainerSpec: {Mounts: [{Type: volume, Source: rows, Target: /r}]}
            Placement: {Constraints: [%s]}
        %s:
          TaskTemplate:
            ContainerSpec:
              Mounts:
                - {Type: volume, Source: up, Target: /u, ReadOnly: true}
                - {Type: volume, Source: rows, Target: /r, ReadOnly: true}
        """
            .formatted(constraint, backup));
    for (String service : List.of("app", "db", backup)) {
      assertEquals(spread, spread("s_" + service), service);
    }
  }
}
