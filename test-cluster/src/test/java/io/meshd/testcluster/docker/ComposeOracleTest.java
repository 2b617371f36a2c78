package io.meshd.testcluster.docker;

import static io.meshd.testcluster.docker.ObservedProject.APP_IMAGE;
import static io.meshd.testcluster.docker.ObservedProject.SERVICES;
import static io.meshd.testcluster.docker.ProjectDirectory.assertSays;
import static io.meshd.testcluster.harness.CommandWait.await;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.meshd.testcluster.harness.Cluster;
import io.meshd.testcluster.harness.CommandResult;
import io.meshd.testcluster.harness.LongTier;
import io.meshd.testcluster.harness.NodeApi;
import io.meshd.testcluster.harness.Scenario;
import java.io.IOException;
import java.nio.file.Files;
import java.util.ArrayList;
import java.util.Collections;
import java.util.EnumSet;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.Consumer;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.Order;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/**
 * Takes one project through the same random {@link Step}s under Compose and on two meshd nodes, and
 * compares what its applications see after each. Both copies share n1, so a restart or reboot hits
 * them together. Only a {@link Difference} is accepted.
 *
 * <p>The long form takes each step twice in each image store. {@code -Dmeshd.seed=S} draws other
 * steps, and {@code -Dmeshd.steps=N} sets their number.
 */
@Scenario
@Tag("newest-clients")
class ComposeOracleTest {
  private static final boolean LONG = Boolean.getBoolean("meshd.long");
  private static final String PROFILE = "--profile tools";
  private static final long SEED = Long.getLong("meshd.seed", 28584);
  private static final int STEPS =
      Integer.getInteger("meshd.steps", LONG ? 2 * Step.values().length : 2);

  /** The rows of the table in docs/reference/COMPOSE.md. Those without facts shape the steps. */
  private enum Difference {
    HOSTNAME("The service keeps its hostname", "new", "same", "hostname"),
    ANONYMOUS_VOLUMES(
        "The service keeps its anonymous volumes", "lost", "kept", "/data", "/anonymous"),
    NEW_CONTAINER("scaling up replace the container", "kept", "lost", "/layer"),
    /** So no step gives another command to a service in {@link #stoppedByMeshctl}. */
    ONLY_START_STARTS("stays stopped until `stack start` or a deploy"),
    /** So Compose gets the profile once its container exists, and no service has a job. */
    ALL_PROFILES("include the deployed services of all profiles"),
    /** See {@link #afterStartOfEngine}. */
    STAYS_STOPPED("A stopped container stays stopped"),
    /** So the step after a crash waits for the restart. */
    STOP_IN_DELAY("It has no effect during that delay"),
    /** So both services have a restart policy. */
    RUNS_AFTER_REBOOT("It runs again if it ran before"),
    /** So neither service has dependencies or a hostname. */
    RUN("only warns of stopped dependencies"),
    /** So no step writes a long log. */
    LOG_LIMIT("five files of 20 MB"),
    /** So no step edits a secret's file. */
    COPIED_SECRETS("It takes effect at the next deploy"),
    /** So no step renames a service. */
    PRUNES_LAST("`--prune` comes last"),
    /** See {@link #up}. */
    DEPLOY_WAITS("The deploy fails if a service crashes"),
    /** So the services connect to each other by name. */
    DEFAULT_ROUTE("That address is only for egress");

    final String documented;
    final String underCompose;
    final String underMeshd;
    final String facts;

    Difference(String documented) {
      this(documented, "", "");
    }

    Difference(String documented, String underCompose, String underMeshd, String... facts) {
      this.documented = documented;
      this.underCompose = underCompose;
      this.underMeshd = underMeshd;
      this.facts = String.join("|", facts);
    }

    /** Turns what Compose's copy of the service sees into what meshd's must see. */
    void apply(String service, Map<String, String> seen) {
      seen.replaceAll(
          (fact, value) ->
              fact.matches(service + " (" + facts + ")") && value.equals(underCompose)
                  ? underMeshd
                  : value);
    }
  }

  /**
   * Edits, builds, tags and pulls only show at a later deploy, so half of them are followed by one.
   */
  private enum Step {
    CRASH,
    DOCKER_STOP,
    DOCKER_KILL,
    DOCKER_START,
    DOCKER_RESTART,
    UP,
    UP_ONE,
    UP_WITH_PROFILE,
    STOP,
    STOP_ONE,
    START,
    START_ONE,
    RUN,
    RESTART,
    SCALE_TO_0_AND_BACK,
    EDIT,
    BUILD,
    TAG,
    PULL,
    PRUNE,
    DOWN_AND_UP,
    DOWN_WITH_VOLUMES_AND_UP,
    RESTART_OF_DOCKERD,
    POWER_CUT
  }

  private final Cluster cluster = Cluster.up(ComposeOracleTest.class, "--docker", "--nodes", "2");
  private final ObservedProject compose = new ObservedProject(cluster, "oracle", 8081);
  private final ObservedProject meshd = new ObservedProject(cluster, "shop", 8082);
  private final List<ObservedProject> both = List.of(compose, meshd);
  private final Random random = new Random(SEED);
  private final List<String> taken = new ArrayList<>();
  private final Set<String> stopped = new TreeSet<>();
  private final Set<String> stoppedByMeshctl = new TreeSet<>();
  private final List<Integer> builds = new ArrayList<>();

  /** The state of the container of the service that has a profile; empty without one. */
  private String tool = "";

  @AfterAll
  void down() {
    cluster.close();
  }

  /** {@code settled}: fails until Compose's copy has reached the state to compare with. */
  private void compare(
      Consumer<Map<String, String>> settled, Consumer<Map<String, String>> differ) {
    Map<String, String> expected = new TreeMap<>();
    await("Compose's copy after " + taken)
        .untilAsserted(
            () -> {
              expected.clear();
              expected.putAll(compose.observe());
              settled.accept(expected);
              assertServes(expected);
            });
    SERVICES.forEach(service -> Difference.HOSTNAME.apply(service, expected));
    differ.accept(expected);
    await("meshd's copy, with seed " + SEED + " after " + taken)
        .untilAsserted(() -> assertEquals(expected, withoutOpenHealth(meshd.observe(), expected)));
  }

  /** Without its database, the application is healthy only if a check was quick enough. */
  private Map<String, String> withoutOpenHealth(
      Map<String, String> seen, Map<String, String> expected) {
    if (stopped.contains("db")) {
      seen.remove("app health");
      expected.remove("app health");
    }
    return seen;
  }

  private void assertServes(Map<String, String> seen) {
    String peers =
        (stopped.contains("app") ? "" : "app ") + (stopped.contains("db") ? "" : "db db");
    for (String service : SERVICES) {
      assertEquals(stopped.contains(service) ? "exited" : "running", seen.get(service + " state"));
      if (!stopped.contains(service)) {
        assertEquals(peers.strip(), seen.get(service + " peers"));
        assertEquals(peers.replace("db db", "db").strip(), seen.get(service + " names"));
        assertEquals("own", seen.get(service + " name"));
      }
    }
    assertEquals(tool, seen.get("tool state"));
    if (!stopped.contains("app")) {
      assertEquals("app", seen.get("port"));
    }
    if (stopped.isEmpty()) {
      assertEquals("healthy", seen.get("app health"));
    }
  }

  private void build() {
    int version = taken.size();
    builds.add(version);
    both.forEach(project -> project.build(version));
  }

  private void publishAndPull() {
    ProjectDirectory directory = compose.directory();
    directory.write(
        "registry.yml", "{version: 0.1, storage: {inmemory: {}}, http: {addr: '127.0.0.1:5000'}}");
    directory.sh(
        """
        docker-registry serve registry.yml >registry.log 2>&1 &
        trap "kill $!" EXIT
        curl -fs --retry 60 --retry-delay 1 --retry-connrefused 127.0.0.1:5000/v2/
        export DOCKER_HOST=unix:///run/docker.sock
        docker tag %1$s present; docker create --name seed busybox
        docker commit -c 'ENV VERSION=%2$d' seed %1$s; docker push %1$s
        docker tag present %1$s; docker rmi present; docker rm seed
        docker-compose pull app
        """
            .formatted(APP_IMAGE, taken.size()));
  }

  /** It does not wait, because a deploy watches a service for minutes after a crash. */
  private void up(String flags, String service) {
    compose.compose(flags + " up -d " + service).orFail();
    meshd
        .directory()
        .sh("meshctl stack deploy --compose --detach %s shop %s".formatted(flags, service));
    noteStart(service);
  }

  /** An empty name stands for all services. */
  private static List<String> named(String service) {
    return service.isEmpty() ? SERVICES : List.of(service);
  }

  private void noteStart(String service) {
    stopped.removeAll(named(service));
    stoppedByMeshctl.removeAll(named(service));
  }

  private String profile() {
    return tool.isEmpty() ? "" : PROFILE;
  }

  private void stop(String service) {
    compose.compose(profile() + " stop " + service).orFail();
    meshd.directory().sh("meshctl stack stop shop " + service);
    stopped.addAll(named(service));
    stoppedByMeshctl.addAll(named(service));
    tool = service.isEmpty() && !tool.isEmpty() ? "exited" : tool;
    // The containers have stopped when the command returns.
    named(service).forEach(one -> assertEquals("exited", meshd.state(one)));
  }

  private void start(String service) {
    compose.compose(profile() + " start " + service).orFail();
    meshd.directory().sh("meshctl stack start --detach shop " + service);
    noteStart(service);
    tool = service.isEmpty() && !tool.isEmpty() ? "running" : tool;
  }

  private void compareRuns(String service) {
    Map<String, String> expected =
        compose.observeRun(
            service, "DOCKER_HOST=unix:///run/docker.sock docker-compose run --rm -T " + service);
    assertEquals("other", expected.get(service + " name"));
    Difference.ANONYMOUS_VOLUMES.apply(service, expected);
    assertEquals(
        expected,
        meshd.observeRun(service, "meshctl service run --compose shop_" + service),
        taken::toString);
  }

  private void removeBoth(boolean withVolumes) {
    compose.compose(profile() + (withVolumes ? " down --volumes" : " down")).orFail();
    tool = "";
    meshd.directory().sh("meshctl stack rm shop");
    String left = "docker ps -aqf name=shop; meshctl network ls -qf name=shop";
    await().until(() -> meshd.directory().sh(left), ""::equals);
    if (withVolumes) {
      meshd.directory().sh("docker volume rm $(docker volume ls -qf name=shop_)");
    }
  }

  /** Compose's {@code always} has started a stopped database, which meshd leaves alone. */
  private void afterStartOfEngine() {
    if (stopped.contains("db")) {
      await().untilAsserted(() -> compose.docker("top", "db"));
      compose.docker("stop", "db");
    }
    await().untilAsserted(() -> meshd.directory().deploy("n1", "--dry-run").orFail());
  }

  private void take(Step step) {
    List<String> running = SERVICES.stream().filter(one -> !stopped.contains(one)).toList();
    List<String> startable =
        SERVICES.stream().filter(one -> !stoppedByMeshctl.contains(one)).toList();
    List<String> candidates =
        switch (step) {
          case CRASH, DOCKER_STOP, DOCKER_KILL -> running;
          case DOCKER_START -> startable.stream().filter(stopped::contains).toList();
          case DOCKER_RESTART, RESTART, SCALE_TO_0_AND_BACK -> startable;
          default -> SERVICES;
        };
    if (candidates.isEmpty()) {
      take(running.isEmpty() ? Step.START : Step.DOCKER_STOP);
      take(step);
      return;
    }
    String service = candidates.get(random.nextInt(candidates.size()));
    taken.add(step + " " + service);
    both.forEach(ObservedProject::mark);
    act(step, service);
    List<String> restarting =
        switch (step) {
          case CRASH -> List.of(service);
          case RESTART_OF_DOCKERD, POWER_CUT -> running;
          default -> List.of();
        };
    compare(
        seen -> {
          restarting.forEach(one -> assertEquals("new", seen.get(one + " process")));
          assertEquals("healthy", seen.getOrDefault("db health", "healthy"));
        },
        expected -> {
          switch (step) {
            case RESTART, SCALE_TO_0_AND_BACK -> Difference.NEW_CONTAINER.apply(service, expected);
            case DOWN_AND_UP -> Difference.ANONYMOUS_VOLUMES.apply("db", expected);
            default -> {}
          }
        });
    if (EnumSet.of(Step.EDIT, Step.BUILD, Step.TAG, Step.PULL).contains(step)
        && random.nextBoolean()) {
      take(Step.UP);
    }
  }

  private void act(Step step, String service) {
    switch (step) {
      case CRASH -> both.forEach(project -> project.crash(service));
      case DOCKER_STOP, DOCKER_KILL -> {
        both.forEach(
            project -> project.docker(step == Step.DOCKER_STOP ? "stop" : "kill", service));
        stopped.add(service);
      }
      case DOCKER_START, DOCKER_RESTART -> {
        both.forEach(
            project -> project.docker(step == Step.DOCKER_START ? "start" : "restart", service));
        stopped.remove(service);
      }
      case UP -> up("", "");
      case UP_ONE -> up("", service);
      case UP_WITH_PROFILE -> {
        up(PROFILE, "");
        tool = "running";
      }
      case STOP -> stop("");
      case STOP_ONE -> stop(service);
      case START -> start("");
      case START_ONE -> start(service);
      case RUN -> compareRuns(service);
      case RESTART -> {
        compose.compose("restart " + service).orFail();
        meshd.directory().sh("meshctl service update --detach --force shop_" + service);
        stopped.remove(service);
      }
      case SCALE_TO_0_AND_BACK -> {
        compose.compose("stop " + service).orFail();
        compose.compose("start " + service).orFail();
        meshd.directory().sh("meshctl service scale shop_%s=0".formatted(service));
        meshd.directory().sh("meshctl service scale --detach shop_%s=1".formatted(service));
        stopped.remove(service);
      }
      case EDIT -> both.forEach(project -> project.writeEnv("edit" + taken.size()));
      case BUILD -> build();
      case TAG -> {
        int version = builds.get(random.nextInt(builds.size()));
        both.forEach(project -> project.tag(version));
      }
      case PULL -> publishAndPull();
      case PRUNE -> meshd.directory().sh("docker image prune -f; docker volume prune -f");
      case DOWN_AND_UP, DOWN_WITH_VOLUMES_AND_UP -> {
        removeBoth(step == Step.DOWN_WITH_VOLUMES_AND_UP);
        up("", "");
      }
      case RESTART_OF_DOCKERD -> {
        cluster.script("stop", "--docker", "n1").orFail();
        cluster.script("start", "--docker", "n1").orFail();
        afterStartOfEngine();
      }
      case POWER_CUT -> {
        cluster.cutPower("n1");
        cluster.start("n1");
        afterStartOfEngine();
      }
    }
  }

  /** Draws without replacement, so that no step is left out of a long run. */
  private void takeRandomSteps() {
    List<Step> deck = new ArrayList<>();
    for (int i = 0; i < STEPS; i++) {
      if (deck.isEmpty()) {
        deck.addAll(List.of(Step.values()));
        Collections.shuffle(deck, random);
      }
      take(deck.removeLast());
    }
    System.out.println("seed " + SEED + ": " + taken);
  }

  @Test
  @Order(1)
  void firstStartOutlastsItsHealthCheck() {
    meshd.directory().sh("docker tag busybox " + APP_IMAGE);
    build();
    assertSays(compose.compose("up -d --wait"), 1, "unhealthy");
    assertSays(meshd.directory().deploy("n1", ""), 1, "shop_db", "unhealthy");
    compare(
        seen -> assertEquals("unhealthy", seen.get("db health")),
        first -> SERVICES.forEach(service -> first.put(service + " hostname", "new")));

    both.forEach(ObservedProject::mark);
    both.forEach(ObservedProject::letImportFinish);
    NodeApi api = new NodeApi(cluster.state(), "n1");
    await()
        .until(
            () -> api.get("/tasks").findValuesAsText("Health"),
            List.of("healthy", "healthy")::equals);
    meshd.directory().deploy("n1", "").orFail();
    compare(seen -> assertEquals("healthy", seen.get("db health")), _ -> {});
  }

  @Test
  @Order(2)
  void containersJoinTheNetworkOnlyOnTheProjectsNode() {
    String run = "docker run --rm --network %s_default busybox wget -qO- http://db/";
    for (String socket : List.of("/run/docker.sock", "/run/meshd/meshd.sock")) {
      for (String name : List.of("oracle", "shop")) {
        assertEquals(
            "db", meshd.directory().sh("DOCKER_HOST=unix://" + socket + " " + run.formatted(name)));
      }
    }
    CommandResult refused =
        meshd
            .directory()
            .run("n2", "DOCKER_HOST=unix:///run/meshd/meshd.sock " + run.formatted("shop"));
    assertTrue(
        !refused.ok() && refused.err().contains("not manually attachable"), refused::toString);
  }

  @Test
  @Order(3)
  void oneOffContainersSeeTheSame() {
    SERVICES.forEach(this::compareRuns);
  }

  @Test
  @Order(4)
  void acceptedDifferencesAreTheDocumentedOnes() throws IOException {
    String page = Files.readString(Cluster.folder().resolveSibling("docs/reference/COMPOSE.md"));
    List<String> rows =
        page.lines()
            .dropWhile(line -> !line.equals("| Under Compose | On meshd |"))
            .skip(2)
            .takeWhile(line -> line.startsWith("|"))
            .toList();
    assertEquals(Difference.values().length, rows.size(), rows::toString);
    Iterator<String> row = rows.iterator();
    for (Difference difference : Difference.values()) {
      assertTrue(row.next().contains(difference.documented), difference.documented);
    }
  }

  @Test
  @Order(5)
  void randomSteps() {
    takeRandomSteps();
  }

  @Test
  @Order(6)
  @LongTier
  void stopAndStartWithAProfile() {
    List.of(Step.UP_WITH_PROFILE, Step.STOP, Step.START_ONE, Step.START).forEach(this::take);
  }

  @Test
  @Order(7)
  @LongTier
  void randomStepsInContainerdsStore() {
    removeBoth(true);
    meshd.directory().sh("docker save -o busybox.tar busybox");
    cluster.script("stop", "--docker", "n1").orFail();
    meshd
        .directory()
        .sh(
            "mkdir -p /etc/docker; echo '{\"features\": {\"containerd-snapshotter\": true}}' >/etc/docker/daemon.json");
    cluster.script("start", "--docker", "n1").orFail();
    meshd.directory().sh("docker load -i busybox.tar; docker tag busybox " + APP_IMAGE);
    builds.clear();
    build();
    await().untilAsserted(() -> up("", ""));
    compare(seen -> assertEquals("healthy", seen.get("db health")), _ -> {});
    takeRandomSteps();
  }
}
