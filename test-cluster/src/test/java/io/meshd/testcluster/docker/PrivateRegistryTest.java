package io.meshd.testcluster.docker;

import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.meshd.testcluster.harness.Cluster;
import io.meshd.testcluster.harness.CommandResult;
import io.meshd.testcluster.harness.Scenario;
import io.meshd.testcluster.harness.ServiceCommands;
import io.meshd.testcluster.harness.SharesCluster;
import io.meshd.testcluster.harness.StockCli;
import io.meshd.testcluster.harness.Task;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Base64;
import java.util.List;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Order;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/**
 * {@code --with-registry-auth}: nodes pull images from a registry that asks for a password,
 * although no node was logged in by hand.
 */
@SharesCluster(SharesCluster.Shape.DOCKER)
@Scenario
@Tag("newest-clients")
class PrivateRegistryTest {
  private static final Duration TIMEOUT = Duration.ofSeconds(90);

  /** Nodes that take tasks: n3 is paused. */
  private static final List<String> NODES = List.of("n1", "n2");

  /** Speaks plain HTTP, which the Engines accept only during this test. */
  private static final String REGISTRY = "10.99.0.254:5000";

  private static final String IMAGE = REGISTRY + "/team/web";
  private static final String FIRST_PASSWORD = "first-gulliver";
  private static final String SECOND_PASSWORD = "second-gulliver";

  private final Cluster cluster = Cluster.shared(PrivateRegistryTest.class);
  private final ServiceCommands services = new ServiceCommands(cluster);
  private final StockCli stock = StockCli.all(cluster).getFirst();
  private final Path folder = cluster.state().resolve("registry");
  private final Path logins = folder.resolve("logins");
  private final List<Process> processes = new ArrayList<>();

  @BeforeAll
  void registryWithTwoImages() throws IOException {
    cluster.meshctl(List.of("node", "update", "--availability", "pause", "n3"));
    configureEngines("\"" + REGISTRY + "\"");
    Files.createDirectories(logins);
    Files.writeString(
        folder.resolve("config.yml"),
        """
        version: 0.1
        log: {level: warn}
        storage:
          filesystem: {rootdirectory: %1$s/data}
        http: {addr: "%2$s"}
        auth:
          htpasswd: {realm: test, path: %1$s/users}
        """
            .formatted(folder, REGISTRY));
    setPassword(FIRST_PASSWORD);
    processes.add(
        cluster.background(
            folder.resolve("log"),
            "client",
            "docker-registry",
            "serve",
            folder.resolve("config.yml").toString()));
    await()
        .atMost(TIMEOUT)
        .until(
            () ->
                cluster
                    .run("n1", "curl", "-s", "-m", "5", "http://" + REGISTRY + "/v2/")
                    .out()
                    .contains("UNAUTHORIZED"));
    logIn(FIRST_PASSWORD);
    push("1", "1");
    push("2", "2");
  }

  /** Sets {@code insecure-registries}, which dockerd reads again on SIGHUP. */
  private void configureEngines(String registries) {
    for (String node : NODES) {
      cluster.sh(
          node,
          """
          mkdir -p /etc/docker
          echo '{"insecure-registries": [%s]}' >/etc/docker/daemon.json
          kill -HUP "$(cat /run/docker.pid)"
          """
              .formatted(registries));
      String info = "curl -s --unix-socket /run/docker.sock http://docker/info";
      await()
          .atMost(TIMEOUT)
          .until(() -> cluster.sh(node, info).contains(REGISTRY) != registries.isEmpty());
      cluster.sh(node, "rm /etc/docker/daemon.json");
    }
  }

  /** Pushes an image that has this label under the tag. */
  private void push(String tag, String label) {
    String made = cluster.sh("n1", "docker create busybox true").strip();
    cluster.sh(
        "n1",
        "docker commit -c 'LABEL tag=%5$s' %2$s %3$s:%1$s && docker rm %2$s && docker --config %4$s push %3$s:%1$s && docker rmi %3$s:%1$s"
            .formatted(tag, made, IMAGE, logins, label));
  }

  /** The registry reads the password file again at the next request. */
  private void setPassword(String password) throws IOException {
    String line = cluster.sh("client", "htpasswd -Bbn ann " + password).strip();
    Files.writeString(folder.resolve("users"), line + "\n");
  }

  /** Logs in with the stock client; meshctl reads the same file. */
  private void logIn(String password) {
    cluster.sh(
        "n1",
        "echo %s | docker --config %s login --username ann --password-stdin %s"
            .formatted(password, logins, REGISTRY));
  }

  @AfterAll
  void down() {
    processes.forEach(Process::destroy);
    forgetImages();
    configureEngines("");
    cluster.close();
  }

  /** Removes the images from all nodes, except those of running containers. */
  private void forgetImages() {
    for (String node : NODES) {
      cluster.run(node, "sh", "-c", "docker rmi -f $(docker images -q " + IMAGE + " | sort -u)");
    }
  }

  private void removeService(String service) {
    cluster.meshctl(List.of("service", "rm", service));
    await()
        .atMost(TIMEOUT)
        .until(() -> NODES.stream().allMatch(n -> cluster.sh(n, "docker ps -aq").isBlank()));
  }

  private CommandResult dockerService(String... args) {
    List<String> line = new ArrayList<>(List.of("--config", logins.toString(), "service"));
    line.addAll(List.of(args));
    return stock.on("n1", line.toArray(String[]::new));
  }

  private CommandResult meshctlService(String... args) {
    List<String> line = new ArrayList<>(List.of("env", "DOCKER_CONFIG=" + logins));
    line.addAll(List.of("PATH=" + folder + ":" + System.getenv("PATH")));
    line.addAll(List.of(Cluster.folder().resolve("bin/meshctl").toString(), "service"));
    line.addAll(List.of(args));
    return cluster.run("n1", line.toArray(String[]::new));
  }

  private String taskStates(String service) {
    return cluster.meshctl(
        List.of(
            "service", "ps", "--no-trunc", "--format", "{{.CurrentState}}|{{.Error}}", service));
  }

  private void awaitRejected(String service, String image) {
    await()
        .atMost(TIMEOUT)
        .untilAsserted(
            () -> {
              String states = taskStates(service);
              assertTrue(
                  states.lines().anyMatch(l -> l.startsWith("Rejected") && l.contains(image)),
                  states);
            });
  }

  private String serviceImage(String service) {
    return cluster
        .meshctl(
            List.of(
                "service",
                "inspect",
                "--format",
                "{{.Spec.TaskTemplate.ContainerSpec.Image}}",
                service))
        .strip();
  }

  @Test
  @Order(1)
  void tasksAreRejectedWithoutRegistryAuth() {
    CommandResult created =
        dockerService(
            "create", "-d", "--name", "none", "--stop-signal", "KILL", IMAGE + ":1", "sleep", "9");
    assertTrue(created.err().contains("could not be accessed on a registry"), created.err());
    awaitRejected("none", "no basic auth credentials");
    removeService("none");
  }

  @Test
  @Order(2)
  void registryAuthLetsEveryNodePullAndPinsDigest() {
    CommandResult created =
        dockerService(
            ("create --with-registry-auth --mode global --name web --stop-signal KILL "
                    + IMAGE
                    + ":1 sleep 1000000")
                .split(" ", -1));
    assertTrue(created.ok(), created.err());
    assertEquals("", created.err());
    services.awaitRunning("web", 2);
    assertTrue(serviceImage("web").matches(IMAGE + ":1@sha256:[0-9a-f]{64}"), serviceImage("web"));
  }

  @Test
  @Order(3)
  void imageUpdateUsesStoredCredentials() {
    // The nodes use the credentials that are stored with the service. The client has none for this
    // command, so it cannot ask for the digest.
    CommandResult updated = dockerService("update", "--detach", "--image", IMAGE + ":2", "web");
    assertTrue(updated.ok(), updated.err());
    if (updateResolvesDigest()) {
      assertTrue(updated.err().contains("could not be accessed on a registry"), updated.err());
    }
    await().atMost(TIMEOUT).until(() -> allRun(IMAGE + ":2"));
    assertEquals(IMAGE + ":2", serviceImage("web"));
    // Without a digest, each new task runs what the registry has under the tag by then.
    push("2", "newer");
    dockerService("update", "--detach", "--force", "web").orFail();
    await().atMost(TIMEOUT).until(() -> allHave("{{.Config.Labels.tag}}", "newer"));
  }

  /** Client 29 asks no registry in {@code service update}, as docs/reference/DOCKER.md says. */
  private boolean updateResolvesDigest() {
    return !stock.docker("--version").startsWith("Docker version 29.");
  }

  private boolean allRun(String image) {
    return allHave("{{.Config.Image}}", image);
  }

  private boolean allHave(String format, String value) {
    List<Task> running = services.running("web");
    return running.size() == 2
        && running.stream()
            .allMatch(
                task ->
                    cluster
                        .sh(
                            task.node(),
                            "docker inspect -f '%s' %s.%s"
                                .formatted(format, task.name(), task.id()))
                        .strip()
                        .equals(value));
  }

  @Test
  @Order(4)
  void newPasswordReplacesOldOneAndKeepsTasks() throws IOException {
    List<Task> before = services.awaitRunning("web", 2);
    setPassword(SECOND_PASSWORD);
    logIn(SECOND_PASSWORD);
    forgetImages();
    dockerService("update", "--with-registry-auth", "web").orFail();
    assertEquals(before, services.awaitRunning("web", 2));
    // A node without the image pulls it with the new password.
    CommandResult updated =
        dockerService("update", "--with-registry-auth", "--image", IMAGE + ":1", "web");
    assertTrue(updated.ok(), updated.err());
    String image = IMAGE + (updateResolvesDigest() ? ":1@sha256:" : ":1");
    assertTrue(serviceImage("web").startsWith(image), serviceImage("web"));
    services.awaitRunning("web", 2);
  }

  @Test
  @Order(5)
  void stackDeployUsesRegistryAuth() throws IOException {
    Path compose = folder.resolve("compose.yml");
    Files.writeString(
        compose,
        """
        version: "3.8"
        services:
          app:
            image: %s:2
            command: sleep 1000000
            stop_signal: KILL
            deploy:
              mode: global
        """
            .formatted(IMAGE));
    removeService("web");
    forgetImages();
    stock
        .on(
            "n1",
            "--config",
            logins.toString(),
            "stack",
            "deploy",
            "--with-registry-auth",
            "-c",
            compose.toString(),
            "st")
        .orFail();
    services.awaitRunning("st_app", 2);
    assertTrue(serviceImage("st_app").startsWith(IMAGE + ":2@sha256:"), serviceImage("st_app"));
  }

  @Test
  @Order(6)
  void passwordIsNeitherShownNorStoredInClear() {
    String first = base64(FIRST_PASSWORD);
    String second = base64(SECOND_PASSWORD);
    for (String shown :
        List.of(
            dockerService("inspect", "st_app").orFail(),
            cluster.meshctl(List.of("service", "inspect", "st_app")),
            cluster.sh(
                "n1",
                "curl -fs --unix-socket /run/meshd/meshd.sock http://d/tasks http://d/services"))) {
      for (String secret : List.of(FIRST_PASSWORD, SECOND_PASSWORD, first, second)) {
        assertFalse(shown.contains(secret), shown);
      }
    }
    for (String node : NODES) {
      String places = "/var/lib/meshd " + cluster.state().resolve(node).resolve("meshd.log");
      // The search itself works: it finds the name of the service, which is stored in plaintext.
      String search = "grep -rlaF st_app " + places + " || true";
      await().atMost(TIMEOUT).until(() -> cluster.sh(node, search).contains("state.json"));
      String secrets =
          "grep -rlaF -e %s -e %s -e %s -e %s %s || true"
              .formatted(FIRST_PASSWORD, SECOND_PASSWORD, first, second, places);
      assertEquals("", cluster.sh(node, secrets).strip(), node);
      await().atMost(TIMEOUT).until(() -> hasCredentials(node));
    }
    removeService("st_app");
  }

  /** The beginning of the X-Registry-Auth header, up to the middle of the password. */
  private static String base64(String password) {
    return Base64.getEncoder()
        .encodeToString(
            ("{\"username\":\"ann\",\"password\":\"" + password + "\"")
                .getBytes(StandardCharsets.UTF_8))
        .substring(0, 48);
  }

  /** A credential helper keeps the login; only the node with the task gets the credentials. */
  @Test
  @Order(7)
  void meshctlReadsLoginFromCredentialHelper() throws IOException {
    Path program = folder.resolve("docker-credential-test");
    Files.writeString(
        program,
        "#!/bin/sh\nread registry; [ \"$1 $registry\" = 'get %s' ] && echo '{\"Username\":\"ann\",\"Secret\":\"%s\"}'\n"
            .formatted(REGISTRY, SECOND_PASSWORD));
    assertTrue(program.toFile().setExecutable(true));
    Files.writeString(logins.resolve("config.json"), "{\"credsStore\":\"test\"}");
    forgetImages();
    CommandResult created =
        meshctlService(
            ("create --with-registry-auth --name one --constraint node.hostname==n2"
                    + " --stop-signal KILL "
                    + IMAGE
                    + ":1 sleep 1000000")
                .split(" ", -1));
    assertTrue(created.ok(), created.err());
    assertEquals("", created.err());
    assertTrue(serviceImage("one").matches(IMAGE + ":1@sha256:[0-9a-f]{64}"), serviceImage("one"));
    assertEquals("n2", services.awaitTask("one").node());
    await().atMost(TIMEOUT).until(() -> hasCredentials("n2"));
    await().atMost(TIMEOUT).until(() -> !hasCredentials("n1") && !hasCredentials("n3"));
    removeService("one");
    await().atMost(TIMEOUT).until(() -> !hasCredentials("n2"));
  }

  @Test
  @Order(8)
  void updatePullsOnceAndStopsNoTaskForAMissingImage() {
    forgetImages();
    meshctlService(
            ("create -d --with-registry-auth --no-resolve-image --name kept --constraint node.hostname==n2"
                    + " --update-monitor 1s --stop-signal KILL "
                    + IMAGE
                    + ":1 sleep 1000000")
                .split(" ", -1))
        .orFail();
    Task old = services.awaitTask("kept");
    CommandResult typo =
        meshctlService("update", "--no-resolve-image", "--image", IMAGE + ":typo", "kept");
    assertTrue(
        typo.err().matches("(?s).*paused.*:typo on n2: .*not found.*rollback kept.*"),
        typo.toString());
    assertEquals(old, services.awaitTask("kept"));

    String since = cluster.sh("n2", "date +%s.%N").strip();
    meshctlService("update", "--no-resolve-image", "--image", IMAGE + ":2", "kept").orFail();
    String events =
        "docker events -f event=pull -f event=die -f event=start --format {{.Action}} --until $(date +%s.%N) --since ";
    assertEquals(
        List.of("pull", "die", "start"), cluster.sh("n2", events + since).lines().toList());
    removeService("kept");
  }

  private boolean hasCredentials(String node) {
    return cluster.run(node, "grep", "-q", "registryAuth", "/run/meshd/state.tasks").ok();
  }
}
