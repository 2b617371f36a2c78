package io.meshd.testcluster.docker;

import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.meshd.testcluster.harness.Cluster;
import io.meshd.testcluster.harness.LongTier;
import io.meshd.testcluster.harness.Scenario;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Consumer;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Order;
import org.junit.jupiter.api.Test;

/**
 * Releases from a real registry and a task that logs without pause fill no disk, and the cleanup
 * leaves all that somebody needs. The manager has the classic image store, and the worker has
 * containerd's. The long form has a hundred releases.
 */
@Scenario
class SmallDisksTest {
  private static final Duration TIMEOUT = Duration.ofSeconds(90);
  private static final List<String> NODES = List.of("n1", "n2");
  private static final String REGISTRY = "10.99.0.254:5000";
  private static final int DISK_MIB = 320;
  private static final int RELEASES = Boolean.getBoolean("meshd.long") ? 100 : 6;

  private final Cluster cluster =
      Cluster.up(
          SmallDisksTest.class,
          "--docker",
          "--engine",
          "sid",
          "--nodes",
          "2",
          "--flags",
          "--image-min-age 1s");
  private final Path directory = cluster.state().resolve("registry");
  private final List<Process> registry = new ArrayList<>();

  /** Images that must outlast every cleanup, on both nodes. */
  private final List<String> kept = new ArrayList<>();

  /** The releases' images, by their digests. */
  private final List<String> releases = new ArrayList<>();

  @BeforeAll
  void smallDisksAndARegistry() throws IOException {
    Files.createDirectories(directory);
    Files.writeString(
        directory.resolve("config.yml"),
        "{version: 0.1, log: {level: warn}, storage: {filesystem: {rootdirectory: %s/data}}, http: {addr: '%s'}}"
            .formatted(directory, REGISTRY));
    registry.add(
        cluster.background(
            directory.resolve("log"),
            "client",
            "docker-registry",
            "serve",
            directory + "/config.yml"));
    onBoth(
        node -> {
          cluster.script("stop", "--docker", node).orFail();
          cluster.sh(
              node,
              "cd %s; mount -t tmpfs -o size=%dm disk $PWD && cp containerd.toml $PWD"
                  .formatted(disk(node), DISK_MIB));
          cluster.sh(
              node,
              "mkdir -p /etc/containerd; echo 'root = \"%s/containerd\"' >/etc/containerd/config.toml"
                  .formatted(disk(node)));
          startEngine(node, "");
        });
    await()
        .atMost(TIMEOUT)
        .until(() -> cluster.run("client", "curl", "-fs", REGISTRY + "/v2/").ok());
    assertTrue(cluster.sh("n2", "docker info").contains("io.containerd.snapshotter"));
    meshctl("swarm update --task-history-limit 1");
  }

  @AfterAll
  void down() {
    registry.forEach(Process::destroy);
    cluster.close();
  }

  private static void onBoth(Consumer<String> step) {
    NODES.parallelStream().forEach(step);
  }

  private Path disk(String node) {
    return cluster.state().resolve(node).resolve("docker");
  }

  private void startEngine(String node, String settings) {
    cluster.sh(
        node,
        "mkdir -p /etc/docker; echo '{%s \"insecure-registries\": [\"%s\"], \"features\": {\"containerd-snapshotter\": %s}}' >/etc/docker/daemon.json"
            .formatted(settings, REGISTRY, node.equals("n2")));
    cluster.script("start", "--docker", node).orFail();
  }

  private String meshctl(String line) {
    return cluster.meshctl(List.of(line.split(" ")));
  }

  /** Returns the image's name with its digest. */
  private String push(String name, int megabytes, String tags) {
    String script = Cluster.folder().resolve("lib/push-image").toString();
    String line = "%s %s %s %d %s".formatted(script, REGISTRY, name, megabytes, tags);
    return REGISTRY + "/" + name + "@" + cluster.sh("client", line).strip();
  }

  private void create(String name, String flagsAndImage) {
    meshctl("service create -d --no-resolve-image --name %s %s".formatted(name, flagsAndImage));
  }

  private void awaitOutput(String node, String script, String expected) {
    await()
        .atMost(TIMEOUT)
        .untilAsserted(
            () -> assertEquals(expected, cluster.run(node, "sh", "-c", script).out().strip()));
  }

  private void awaitVersion(String service, Object version) {
    String script = "docker exec $(docker ps -q -f name=^%s[.]) cat /version".formatted(service);
    onBoth(node -> awaitOutput(node, script, version.toString()));
  }

  private boolean has(String node, String image) {
    return cluster.engine(node, "image", "inspect", image).ok();
  }

  private int usedPercent(String node) {
    return Integer.parseInt(
        cluster.sh(node, "df --output=pcent " + disk(node)).replaceAll("\\D", ""));
  }

  /** Fills the disk up to a percentage with a file that no cleanup removes. */
  private void fill(String node, int percent) {
    cluster.sh(
        node,
        "cd %s; rm -f ballast; fallocate -l $((%d - $(df -k --output=used . | tail -1)))k ballast"
            .formatted(disk(node), DISK_MIB * 1024 * percent / 100));
  }

  @Test
  @Order(1)
  void fullDiskLosesOnlyImagesThatNobodyNeeds() {
    List<String> names =
        List.of("earlier", "tagged", "run", "db", "idle", "old", "twice", "mounted");
    List<String> images = names.parallelStream().map(name -> push(name, 0, "1 2")).toList();
    onBoth(node -> cluster.engine(node, "pull", images.getFirst()).orFail());
    for (String name : names.subList(0, 7)) {
      String mounts = name.equals("db") ? "--mount src=rows,dst=/rows " : "";
      create(name, "--mode global " + mounts + REGISTRY + "/" + name + ":1");
    }
    create(
        "again",
        "--mode global --mount type=image,dst=/files,src=%1$s/mounted:1 %1$s/twice:2"
            .formatted(REGISTRY));
    onBoth(node -> awaitOutput(node, "docker ps -q | wc -l", "8"));
    onBoth(
        node ->
            cluster.sh(
                node,
                "docker tag %1$s/tagged:1 mine && docker run --rm %1$s/run:1 cat /version && docker create --mount type=image,dst=/files,src=%1$s/mounted:1 mine"
                    .formatted(REGISTRY)));
    meshctl("service update -d --constraint-add node.hostname==none idle");
    meshctl("service rm earlier tagged run db old twice again");
    onBoth(
        node ->
            awaitOutput(
                node,
                "docker ps -q; docker ps -aq -f name=^old[.] -f name=^twice[.] -f name=^again[.]",
                ""));
    onBoth(node -> assertTrue(has(node, images.get(5)), "nothing goes while there is space"));

    onBoth(node -> fill(node, 88));
    kept.addAll(images.subList(0, 5));
    kept.addAll(List.of("mine", images.getLast()));
    onBoth(
        node -> {
          await()
              .atMost(TIMEOUT)
              .until(() -> !has(node, images.get(5)) && !has(node, images.get(6)));
          cluster.sh(node, "rm " + disk(node) + "/ballast");
        });
  }

  /** In containerd's store, an image whose tag has moved has no name any more. */
  @Test
  @Order(2)
  void stoppedDatabaseKeepsTheImageWhoseTagHasMoved() {
    String withData = imageOfMovedTag("ledger", "--mount src=ledger,dst=/rows ");
    String withoutData = imageOfMovedTag("cache", "");

    fill("n2", 88);

    await().atMost(TIMEOUT).until(() -> !has("n2", withoutData));
    assertTrue(has("n2", withData));
    cluster.sh("n2", "rm " + disk("n2") + "/ballast");
    meshctl("service rm ledger cache");
  }

  /** Leaves a stopped service on n2, and returns the ID of the image that it first ran. */
  private String imageOfMovedTag(String name, String flags) {
    String image = REGISTRY + "/" + name + ":latest";
    String images = "docker ps -aq -f name=^" + name + "[.] | xargs docker inspect -f {{.Image}}";
    var _ = push(name, 1, "latest");
    create(name, "--init --constraint node.hostname==n2 " + flags + image + " sleep 1000");
    awaitOutput("n2", "docker ps -q -f name=^" + name + "[.] | wc -l", "1");
    String first = cluster.sh("n2", images).strip();
    var _ = push(name, 1, "latest");
    meshctl("service update -q --no-resolve-image --update-monitor 1s --force " + name);
    meshctl("service scale " + name + "=0");
    awaitOutput("n2", images + " | grep -c " + first, "0");
    return first;
  }

  @Test
  @Order(2)
  void logHasALimitUnlessItsServiceSetsOne() {
    String image = push("noisy", 0, "1");
    cluster.meshctl(
        List.of(
            "service",
            "create",
            "-d",
            "--no-resolve-image",
            "--name",
            "noisy",
            "--mode",
            "global",
            image,
            "sh",
            "-c",
            "yes %s | head -c 120000000; while :; do yes %1$s | head -c 400000; sleep 0.1; done"
                .formatted("x".repeat(4000))));
    create("own", "--mode global --log-driver json-file --log-opt max-size=1m " + image);
    create("other", "--mode global --log-driver local " + image);
    onBoth(
        node -> {
          awaitOutput(node, logConfig("noisy"), "{json-file map[max-file:5 max-size:20m]}");
          awaitOutput(node, logConfig("own"), "{json-file map[max-size:1m]}");
          awaitOutput(node, logConfig("other"), "{local map[]}");
          awaitOutput(node, "ls %s/data/containers/*/*.log.4 | wc -l".formatted(disk(node)), "1");
        });
    assertFalse(meshctl("service inspect noisy").contains("max-size"));
    meshctl("service rm own other");
  }

  private static String logConfig(String service) {
    return "docker inspect -f '{{.HostConfig.LogConfig}}' $(docker ps -aq -f name=^%s[.])"
        .formatted(service);
  }

  @Test
  @Order(3)
  void releasesFillNoDisk() throws IOException {
    onBoth(node -> fill(node, 62));
    for (int release = 1; release <= RELEASES || has("n1", releases.getFirst()); release++) {
      releases.add(push("app", 8, "" + release));
      Path file = directory.resolve("stack.yml");
      Files.writeString(
          file,
          "{version: '3.8', services: {app: {image: '%s', deploy: {mode: global}}}}"
              .formatted(releases.getLast()));
      meshctl("stack deploy --detach --resolve-image never -c " + file + " shop");
      awaitVersion("shop_app", release);
      onBoth(node -> await().atMost(TIMEOUT).until(() -> usedPercent(node) <= 86));
    }
    assertFalse(has("n2", releases.getFirst()));
    assertTrue(has("n1", earlier(2)), "the cleanup ends when there is enough space");
  }

  private String earlier(int count) {
    return releases.get(releases.size() - 1 - count);
  }

  @Test
  @Order(4)
  void rollbackWorksWithoutTheRegistryAndKeptImagesAreThere() {
    meshctl("service rm noisy");
    meshctl("service update -d --force --no-resolve-image shop_app");
    meshctl("service update -d --force --no-resolve-image shop_app");
    onBoth(node -> awaitOutput(node, "docker ps -aq -f name=noisy", ""));
    onBoth(
        node -> {
          fill(node, 97);
          await().atMost(TIMEOUT).until(() -> !has(node, earlier(2)));
          cluster.sh(node, "rm " + disk(node) + "/ballast");
        });
    registry.forEach(Process::destroy);
    meshctl("stack rollback --detach shop");
    awaitVersion("shop_app", releases.size() - 1);
    onBoth(
        node ->
            assertEquals(List.of(), kept.stream().filter(one -> !has(node, one)).toList(), node));
  }

  @Test
  @Order(5)
  void enginesOwnLogSettingsStay() {
    onBoth(node -> cluster.script("stop", "--docker", node).orFail());
    startEngine("n1", "\"log-opts\": {\"max-size\": \"3m\"},");
    startEngine("n2", "\"log-driver\": \"local\",");
    create("later", "--mode global " + releases.getLast());
    awaitOutput("n1", logConfig("later"), "{json-file map[max-size:3m]}");
    awaitOutput("n2", logConfig("later"), "{local map[]}");
  }

  @Test
  @Order(6)
  @LongTier
  void startOnAFullDiskWaitsAndKeepsTheContainer() {
    ProjectDirectory project = ProjectDirectory.create(cluster, "notes");
    project.write(
        "compose.yaml",
        "services: {app: {image: mine, container_name: notes, restart: always, stop_grace_period: 1s, deploy: {placement: {constraints: [node.hostname==n1]}}}}");
    project.deploy("n1", "--resolve-image never").orFail();
    project.sh("docker exec notes sh -c 'echo kept >/upload'; meshctl stack stop notes");
    // The container that the Engine's restart ended goes within a minute, which frees some space.
    awaitOutput("n1", "docker ps -aq -f name=^shop_app[.] | wc -l", "1");
    // The image cleanup may free some space again, so the disk is filled until it stays full.
    String fill =
        "cd %s; [ $(df --output=avail . | tail -1) = 0 ] || cat /dev/zero >>ballast"
            .formatted(disk("n1"));
    await()
        .during(Duration.ofSeconds(5))
        .atMost(TIMEOUT)
        .until(() -> cluster.run("n1", "sh", "-c", fill).ok());

    assertFalse(project.run("n1", "meshctl stack start --timeout 30s notes").ok());
    String tasks = meshctl("service ps --no-trunc notes_app");
    assertTrue(tasks.contains("a disk of this node is full"), tasks);

    cluster.sh("n1", "rm " + disk("n1") + "/ballast");
    awaitOutput("n1", "docker exec notes cat /upload", "kept");
  }
}
