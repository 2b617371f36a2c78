package io.meshd.daemon.meshctl;

import static org.junit.jupiter.api.Assertions.assertDoesNotThrow;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.meshd.api.NodeContainer;
import io.meshd.api.SpecOutline;
import io.meshd.api.TaskState;
import io.meshd.api.settings.ComposeLabels;
import io.meshd.daemon.observe.doctor.cluster.ComposeFindings;
import io.meshd.daemon.state.format.Command;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/**
 * What the services of a Compose project keep, and how a project of 0.7 is converted. {@code
 * ComposeOracleTest} compares the result with the real Compose.
 */
class ComposeLifeCycleTest extends ComposeOnSimulation {
  private static final String SLOW = "command: [unhealthy=30s, start=100s]";
  private static final String BIND =
      "volumes: [{type: bind, source: '%s', target: /data, bind: {create_host_path: true}}]";

  private MeshctlResult composeAs(String stack, String services, String... flags) {
    return run(
        "stack deploy --compose %s %s".formatted(String.join(" ", flags), stack),
        new ResolvedProject(services, "{}"));
  }

  private String hostname(String service) {
    return spec(service).at("/TaskTemplate/ContainerSpec/Hostname").asText();
  }

  private String volume(String service) {
    return spec(service).at("/TaskTemplate/ContainerSpec/Mounts/0/Source").asText();
  }

  /** Creates the services as 0.7 did. The project's node is host3, and the first task on host2. */
  private void givenOldProject(String services) {
    compose(services).orFail();
    List<JsonNode> specs = Stream.of(services().split(" ", -1)).map(this::spec).toList();
    meshctl("service rm " + services());
    pass(60);
    meshctl("node update --availability pause host1");
    for (JsonNode spec : specs) {
      spec.withObject("/Labels").put(ComposeLabels.NODE, "n3").remove(ComposeLabels.LIFE_CYCLE);
      spec.withObject("/TaskTemplate").remove("Placement");
      ObjectNode container = spec.withObject("/TaskTemplate/ContainerSpec");
      container.remove("Hostname");
      container.withObject("/Labels").retain(SpecOutline.STACK_LABEL);
      assertEquals(
          201, assertDoesNotThrow(() -> call("POST", "/services/create", "" + spec)).status());
    }
    pass(120);
    meshctl("node update --availability active host1");
  }

  @Test
  void onlyPlainServicesWithoutPlacementRunOnTheProjectsNode() {
    compose(
            """
        a: {}
        b: {}
        many: {scale: 3}
        rolling: {deploy: {update_config: {order: start-first}}}
        placed: {deploy: {placement: {constraints: [node.hostname==host3]}}}
        """)
        .assertPrints(
            "Services on host1, as under Compose: s_a, s_b. To spread one",
            "meshctl exec s_SERVICE");
    assertEquals(
        List.of("1/0/0", "1/0/0", "1/1/1", "0/0/1"),
        Stream.of("s_a", "s_b", "s_many", "s_placed").map(this::spread).toList());
    assertTrue(spec("s_rolling").findPath("Constraints").isEmpty());
    assertEquals(
        List.of("", "", "915df51293ae"),
        Stream.of("s_many", "s_rolling", "s_a").map(this::hostname).toList());
    assertEquals(12, hostname("s_placed").length());
  }

  @Test
  void managerWithoutTasksSpreadsAProjectWithoutLocalNeeds() {
    meshctl("node update --availability drain host1");
    MeshctlResult result = compose("web: {}");
    result.orFail();
    assertTrue(result.err().contains("host1 runs no tasks"), result::toString);
    assertEquals(1, running("s_web").size());
    compose("db: {volumes: [{type: volume, source: data, target: /data}]}")
        .assertFails("availability drain");
  }

  @Test
  void drainWarnsThatTiedServicesWithoutDataWillWait() {
    compose("web: {}").orFail();

    assertEquals(
        "WARNING: s_web will stop and wait for host1, which is the node of its Compose project",
        run("node drain --dry-run host1").err().lines().findFirst().orElse(""));
    assertEquals("", run("node drain --dry-run host2").err());
  }

  @Test
  void drainOfTheProjectsNodeDoesNotScatterItsServices() {
    compose("web: {}").orFail();
    meshctl("node update --availability drain host1");
    compose("web: {}").assertFails("availability drain");
  }

  @Test
  void unhealthyTaskFailsTheDeployButFinishesItsStart() {
    String project =
        "{db: {%s}, web: {depends_on: {db: {condition: service_healthy}}}}".formatted(SLOW);
    compose(project).assertFails("s_db", "unhealthy", "runs on", "deploy again: s_web");
    List<String> task = running("s_db");
    assertTrue(findings().contains("is unhealthy on host1"), this::findings);
    pass(100);
    compose(project).orFail();
    assertEquals(task, running("s_db"));
    assertFalse(findings().contains("s_db"), this::findings);
  }

  @Test
  void unhealthyServiceHoldsBackOnlyThoseThatNeedItsHealth() {
    compose(
            """
        sick: {command: [unhealthy=2s, start=never]}
        db: {command: [start=60s]}
        peer: {depends_on: {sick: {condition: service_started}}}
        web: {depends_on: {db: {condition: service_healthy}}}
        held: {depends_on: {sick: {condition: service_healthy}}}
        """)
        .assertFails("s_sick", "deploy again: s_held");
    pass(10);
    assertEquals(List.of(1, 1), List.of(running("s_peer").size(), running("s_web").size()));
  }

  @Test
  void serviceStartedDoesNotWaitForHealth() {
    after(20, () -> assertEquals(1, running("s_b").size()));
    compose("{a: {command: [start=60s]}, b: {depends_on: {a: {condition: service_started}}}}")
        .assertTookSeconds(60, 70);
  }

  @Test
  void waitForGoesByHealth() {
    compose("{db: {%s}, web: {deploy: {labels: {io.meshd.wait-for: db}}}}".formatted(SLOW), "-d")
        .orFail();
    pass(90);
    assertEquals(List.of(), running("s_web"));
    pass(20);
    assertEquals(1, running("s_web").size());
  }

  @Test
  void failureActionGoesByHealth() {
    String project = "db: {command: [%s], deploy: {update_config: {failure_action: rollback}}}";
    compose(project.formatted("v1")).orFail();
    compose(project.formatted("unhealthy=30s, start=never"))
        .assertFails("rollback completed", "was unhealthy");
    assertEquals(List.of("v1"), runningScripts("s_db"));
    compose(project.formatted("start=60s, exit=1"))
        .assertFails("rollback completed", "non-zero exit");
  }

  @Test
  void pausedUpdateCompletesWhenItsTaskBecomesHealthy() {
    compose("db: {command: [v1]}").orFail();
    run("service update --args unhealthy=30s\tstart=100s s_db")
        .assertFails("paused", "is unhealthy");
    List<String> task = running("s_db");
    pass(100);
    assertEquals("completed", meshctl("service inspect --format {{.UpdateStatus.State}} s_db"));
    assertEquals(task, running("s_db"));
  }

  @ParameterizedTest
  @CsvSource({"v1", "run=20s"})
  void scalingToZeroKeepsThePlainServicesLastTask(String script) {
    compose("{db: {command: [%s], restart: 'no'}, web: {scale: 2}}".formatted(script)).orFail();
    String task = running("s_db").getFirst();
    pass(60);
    meshctl("service scale s_db=0 s_web=0");
    pass(60);
    assertEquals(List.of(), running("s_db"));
    assertEquals(Set.of(task), machine.state().tasks().keySet());
    assertTrue(findings().contains("no service is missing tasks"), this::findings);
    meshctl("service scale s_db=1");
    assertEquals(1, running("s_db").size());
  }

  @Test
  void containerNameHasOneOwner() {
    otherContainers.add(new NodeContainer("c", "taken", null, null, null, null, List.of()));
    compose("db: {container_name: taken}")
        .assertFails("another container on host1 has the name taken");
    compose("db: {container_name: base}").orFail();
    composeAs("t", "store: {container_name: base}").assertFails("service s_db has the name base");
    run("service scale -d s_db=2").assertFails("only one task at a time");
    run("service update -d --update-order start-first s_db").assertFails("only one task at a time");
  }

  @Test
  void secondStackNameOfOneProjectIsRefusedButOtherServicesShareADirectory() {
    String bind = BIND.formatted(folder.resolve("data"));
    compose("db: {" + bind + "}").orFail();
    composeAs("ss", "db: {" + bind + "}").assertFails("deployed as stack s already");
    composeAs("media", "player: {" + bind + "}").orFail();
  }

  @Test
  void placementThatNamesNoNodeMustNotCreateTheDataElsewhere() {
    String project =
        "db: {" + BIND.formatted(folder) + ", deploy: {placement: {constraints: ['%s']}}}";
    compose(project.formatted("node.platform.os==linux"))
        .assertFails("new, empty directory", "node.hostname == host1");
    compose(project.formatted("node.hostname==host1")).orFail();
  }

  @Test
  void deployNamesAVolumeThatItLeavesBehind() {
    compose("db: {volumes: [{type: volume, target: /data}]}").orFail();
    String old = volume("s_db").replace("{{.Task.Slot}}", "1");
    MeshctlResult result = compose("db: {volumes: [{type: volume, source: data, target: /data}]}");
    result.orFail();
    assertTrue(
        result.err().contains("its data in /data stays behind in the volume " + old),
        result::toString);
  }

  @Test
  void deployOfOneServiceKnowsTheVolumesOfTheOthers() {
    String data = "{volumes: [{type: volume, source: data, target: /data}]}";
    compose("db: %1$s\nbackup: %1$s".formatted(data)).orFail();
    MeshctlResult result = compose("db: {}\nbackup: " + data, "db");
    result.orFail();
    assertFalse(result.err().contains("stays behind"), result::toString);
  }

  @Test
  void reservationsKeepNoTiedServicePending() {
    String reserves = "deploy: {resources: {reservations: {cpus: '1000'}}}";
    compose("web: {" + reserves + "}").orFail();
    compose(
            "db: {scale: 2, volumes: [{type: volume, source: data, target: /data}], "
                + reserves
                + "}",
            "--dry-run")
        .assertFails("reserve more CPUs");
  }

  @ParameterizedTest
  @CsvSource({"rw-r--r--, 292, 0", "rw-------, 256, 1000"})
  void settingsOfAFileSecretLockOutNobodyWhoReadsItUnderCompose(
      String permissions, int mode, String uid) throws IOException {
    Path file = Files.writeString(folder.resolve("key"), "hush");
    Files.setPosixFilePermissions(file, PosixFilePermissions.fromString(permissions));
    String owner = Files.getAttribute(file, "unix:uid").toString();
    run(
            "stack deploy --compose s",
            new ResolvedProject(
                "web: {secrets: [{source: key, uid: '1000', mode: '0400'}]}",
                "secrets: {key: {name: s_key, file: '" + file + "'}}"))
        .orFail();
    assertEquals(mode, spec("s_web").findPath("File").path("Mode").asInt());
    assertEquals(
        uid.equals("0") || owner.equals("0") ? uid : owner, spec("s_web").findPath("UID").asText());
  }

  @Test
  void oldProjectRunsOnButNeedsItsConversionForADeploy() {
    givenOldProject("{db: {container_name: base}, web: {command: [v1]}}");
    assertUnchangedAfter(
        () ->
            compose("{db: {container_name: base}, web: {command: [v2]}}")
                .assertFails("Swarm's life cycle, not Compose's: s_db, s_web", "--convert"));
    assertTrue(ComposeFindings.of("host1", machine.state()).toString().contains("--convert s"));
  }

  @Test
  void conversionStoresWhatItKeepsInTheReleasedFormat() {
    imageVolumes.add("/a,b%=c");
    givenOldProject("db: {}");
    String task = running("s_db").getFirst();
    String kept = task.substring(0, 12) + ",/a%2Cb%25=c=" + anonymous(task);
    for (String flags : List.of("--convert", "")) { // the second deploy reads the label
      compose("db: {}", flags).orFail();
      assertEquals("n2," + kept, spec("s_db").findPath("meshd.compose.kept-task").asText());
    }
    assertEquals(
        kept,
        assertDoesNotThrow(() -> get("/nodes/n2"))
            .findPath("meshd.compose.converted.s_db")
            .asText());
  }

  @Test
  void conversionKeepsNodeHostnameAndVolumesAlsoAfterARollbackOrARemoval() {
    imageVolumes.add("/var/lib/db");
    givenOldProject("db: {}");
    String task = running("s_db").getFirst();
    List<String> kept = List.of("0/1/0", task.substring(0, 12), anonymous(task));
    Supplier<List<String>> now = () -> List.of(spread("s_db"), hostname("s_db"), volume("s_db"));

    compose("db: {}", "--convert").assertPrints("its data in /var/lib/db", "s_db stays on host2");
    assertEquals(kept, now.get());
    assertEquals(List.of(), ComposeFindings.of("host1", machine.state()));
    meshctl("service rollback -d s_db");
    pass(60);
    assertEquals(kept, now.get());

    run("service update -d --label-rm meshd.compose.life-cycle s_db")
        .assertFails("newer meshctl than 0.7");
    run("service scale -d s_db=2").assertFails("anonymous volume at /var/lib/db");
    List<String> converted = running("s_db");
    meshctl("node update --label-rm meshd.compose.converted.s_db host2");
    compose("db: {}", "--convert").orFail();
    assertEquals(converted, running("s_db"));
    meshctl("service rm s_db");
    compose("db: {}").orFail();
    assertEquals(kept, now.get());
    compose("db: {scale: 2}").assertFails(anonymous(task), "several tasks");
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
      scale: 2 | cannot keep its anonymous volumes at /data
      image: other | services.db.image
      hostname: other | changes its hostname
      volumes: [{type: volume, source: data, target: /data}] | would hide the data
      ports: [{host_ip: 127.0.0.1, target: 80, published: "81"}] | now needs a port on 127.0.0.1
      """)
  void conversionThatCannotKeepEverythingIsRefused(String setting, String error) {
    imageVolumes.add("/data");
    givenOldProject("db: {}");
    JsonNode before = spec("s_db");
    compose("db: {" + setting + "}", "--convert").assertFails(error);
    assertEquals(before, spec("s_db"));
  }

  /** The conversion of a plain service is not recorded as a deploy, so this one has replicas. */
  @Test
  void stackRollbackRefusesToUndoAConversionThatKeepsVolumes() {
    givenOldProject("db: {scale: 2}");
    meshctl("service scale s_db=0");
    compose("db: {scale: 2}", "--convert").orFail();
    assertTrue(keepsVolumes("s_db"));

    assertUpdatesNothing(() -> run("stack rollback s").assertFails("would start without the data"));
  }

  @Test
  void conversionDoesNotReplaceTheTasksOfAReplicatedService() {
    givenOldProject("web: {scale: 2}");
    List<String> tasks = running("s_web");
    compose("web: {scale: 2}", "--convert").orFail();
    assertEquals(tasks, running("s_web"));
    assertEquals(List.of(), ComposeFindings.of("host1", machine.state()));
  }

  @Test
  void conversionStopsIfTheTaskEndsBeforeItsTurn() {
    String project =
        "{first: {command: [start=60s]}, db: {depends_on: {first: {condition: service_healthy}}}}";
    imageVolumes.add("/data");
    givenOldProject(project);
    after(
        20,
        () ->
            machine.done(
                new Command.SetDesiredState(simulation.at(), running("s_db"), TaskState.SHUTDOWN)));
    compose(project, "--convert").assertFails("the task of s_db has changed during the deploy");
    assertEquals("", hostname("s_db"));
  }

  /** The manager's Engine has the usual image, and the image "storing", which has a VOLUME. */
  private void givenImages() {
    images =
        image -> {
          boolean stores = image.startsWith("storing") || image.startsWith("sha256:b");
          return Map.of(
              "Id",
              "sha256:" + (stores ? "b" : "a").repeat(64),
              "Config",
              Map.of("Volumes", stores ? Map.of("/data", Map.of()) : Map.of()));
        };
  }

  private boolean keepsVolumes(String service) {
    return spec(service).at("/TaskTemplate/ContainerSpec/Labels").has(ComposeLabels.KEEP_VOLUMES);
  }

  private String warningsOfNewImage(String service) {
    MeshctlResult result = run("service update -d --no-resolve-image --image storing " + service);
    result.orFail();
    return result.err();
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
      scale: 1 | false
      scale: 2 | true
      scale: 2, volumes: [{type: volume, source: data, target: /rows}] | false
      deploy: {mode: global} | false
      deploy: {update_config: {order: start-first}} | true
      """)
  void newServiceKeepsTheVolumesOfALaterImageAndWarnsIfItCanMove(String setting, boolean moves) {
    givenImages();
    compose("web: {" + setting + "}").orFail();
    String warnings = warningsOfNewImage("s_web");
    assertTrue(keepsVolumes("s_web"));
    assertEquals(moves, warnings.contains("starts on another node"), warnings);
    assertFalse(warnings.contains("each new task"), warnings);
  }

  @Test
  void anyNodeBelowTheVersionFloorStopsADeploy() {
    givenImages();
    describeNode(3, "meshd.log-format", "16");

    assertUnchangedAfter(() -> compose("web: {scale: 3}").assertFails("upgrade meshd on host3"));
  }

  @Test
  void imageWithAVolumeTiesASpreadServiceUnlessItsNodesHaveThatVolumeAlready() {
    givenImages();
    compose("{web: {scale: 3}, other: {scale: 3}}").orFail();
    compose("web: {scale: 3, image: storing}").orFail();
    assertEquals("3/0/0", spread("s_web"));
    meshctl("service update --no-resolve-image --image storing s_other");
    compose("other: {scale: 3, image: storing}").assertFails("either may have data");
  }

  @Test
  void anotherManagerKeepsTheVersionAndItsRecord() {
    givenImages();
    compose("web: {}").orFail();
    JsonNode before = spec("s_web");
    meshctl("node update --label-add meshd.compose.project.s=data host2");
    images = _ -> Map.of("Id", "sha256:" + "c".repeat(64));
    compose("web: {}").orFail();
    assertEquals(before.findValue("Image"), spec("s_web").findValue("Image"));
    assertEquals(
        "sha256:" + "a".repeat(64), spec("s_web").findPath("meshd.compose.tag-id").asText());
  }

  private void givenVolumeOfCompose() {
    volumes.add(Map.of("Name", "s_data", "Labels", Map.of("com.docker.compose.project", "s")));
  }

  @Test
  void takeoverUnderAnotherNameIsRefusedAndSoIsAMissingExternalVolume() {
    givenVolumeOfCompose();
    String db = "db: {volumes: [{type: volume, source: data, target: /data}]}";
    run("stack deploy --compose t", new ResolvedProject(db, "volumes: {data: {name: t_data}}"))
        .assertFails("volume s_data would stay behind");
    run(
            "stack deploy --compose s",
            new ResolvedProject(db, "volumes: {data: {name: rows, external: true}}"))
        .assertFails("the external volume rows does not exist");
  }

  @Test
  void takeoverWarnsOnceOfAnAnonymousVolume() {
    givenVolumeOfCompose();
    NodeContainer.Mounted mount = new NodeContainer.Mounted(anonymous("c"), "/rows", true);
    otherContainers.add(new NodeContainer("c", "s-db-1", null, "s", "db", null, List.of(mount)));
    String project = "db: {volumes: [{type: volume, target: /rows}]}";
    String warnings = compose(project, "--dry-run").err();
    assertEquals(1, warnings.lines().filter(line -> line.contains("/rows")).count(), warnings);
    otherContainers.clear();
    assertTrue(compose(project, "--dry-run").err().contains("/rows starts empty"));
  }

  @Test
  void newServiceNamesTheImageVolumesThatARemovedOneHasLeft() {
    String project = "web: {volumes: [{type: volume, target: /assets}]}";
    assertFalse(compose(project).err().contains("/assets"));
    String volume = volume("s_web").replace("{{.Task.Slot}}", "1");
    volumes.add(Map.of("Name", volume));
    assertFalse(compose(project).err().contains("/assets"));
    meshctl("stack rm s");
    String warnings = compose(project).err();
    assertTrue(warnings.contains("/assets keeps the files of the removed service"), warnings);
    assertTrue(warnings.contains("`docker volume rm " + volume + "`"), warnings);
  }

  @Test
  void takeoverNamesTheProxyVariablesWithoutTheirValues(@TempDir Path config) throws IOException {
    Files.writeString(
        config.resolve("config.json"),
        """
        {"proxies": {"default": {"httpProxy": "http://ann:gulliver@proxy", "noProxy": "db"},
                     "tcp://other:2376": {"ftpProxy": "ftp://proxy"}}}
        """);
    ResolvedProject project =
        new ResolvedProject("{web: {}, db: {environment: {HTTP_PROXY: '', no_proxy: x}}}", "{}");
    project.configDirectory = config.toString();
    String warnings = run("stack deploy --compose s", project).err();
    assertTrue(
        warnings.contains("services: web. If one needs them, set http_proxy, no_proxy in"),
        warnings);
    assertFalse(warnings.contains("gulliver"), warnings);
    assertFalse(run("stack deploy --compose s", project).err().contains("proxy"));
  }

  @Test
  void dryRunWithoutARegistryNamesAMissingImage() {
    String warnings = compose("web: {}", "--dry-run --resolve-image never").err();
    assertTrue(warnings.contains("this node does not have image"), warnings);
  }
}
