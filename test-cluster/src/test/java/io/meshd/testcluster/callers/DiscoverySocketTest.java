package io.meshd.testcluster.callers;

import static io.meshd.testcluster.harness.CommandWait.await;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.fasterxml.jackson.databind.JsonNode;
import io.meshd.api.Json;
import io.meshd.testcluster.harness.Cluster;
import io.meshd.testcluster.harness.LongTier;
import io.meshd.testcluster.harness.NodeApi;
import io.meshd.testcluster.harness.Scenario;
import io.meshd.testcluster.harness.ServiceCommands;
import io.meshd.testcluster.harness.Task;
import java.io.IOException;
import java.nio.file.Files;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.Order;
import org.junit.jupiter.api.Test;

/**
 * Tasks with {@code io.meshd.socket=discovery} on the worker n2, which has {@code task-socket:
 * engine}. The long form adds Traefik and Prometheus.
 */
@Scenario
class DiscoverySocketTest {
  private static final String LABEL = "io.meshd.socket=discovery";
  private static final String MOUNT = "--mount type=bind,dst=/docker.sock,src=";

  private static final String PROMETHEUS =
      """
      scrape_configs:
        - job_name: swarm
          dockerswarm_sd_configs:
            - {host: "unix:///var/run/docker.sock", role: nodes, refresh_interval: 2s}
            - {host: "unix:///var/run/docker.sock", role: services, refresh_interval: 2s}
            - {host: "unix:///var/run/docker.sock", role: tasks, refresh_interval: 2s}
          relabel_configs: [{action: drop}]
      """;

  private static final String STACK =
      """
      version: "3.8"
      configs:
        prometheus.yml: {file: prometheus.yml}
      services:
        traefik:
          image: traefik
          command: --providers.swarm.exposedByDefault=false --providers.swarm.refreshSeconds=1
            --global.checkNewVersion=false
          volumes: ["/var/run/docker.sock:/var/run/docker.sock"]
          ports: ["8000:80"]
          deploy: &discovery
            placement: {constraints: [node.role == worker]}
            labels: {io.meshd.socket: discovery}
        prometheus: &prometheus
          image: prometheus
          command: prometheus --config.file=/prometheus.yml --storage.tsdb.path=/tmp/data
          configs: [prometheus.yml]
          volumes: ["/var/run/docker.sock:/var/run/docker.sock"]
          ports: ["9001:9090"]
          deploy: *discovery
        full:
          <<: *prometheus
          volumes: ["/run/meshd/meshd.sock:/var/run/docker.sock"]
          ports: [{published: 9002, target: 9090, mode: host}]
          deploy:
            placement: {constraints: [node.role == manager]}
        web:
          image: busybox
          command: sh -c 'echo hello >/index.html; exec httpd -f -h /'
          stop_signal: KILL
          hostname: web
          deploy:
            mode: global
            labels:
              traefik.enable: "true"
              traefik.http.routers.web.rule: PathPrefix(`/`)
              traefik.http.services.web.loadbalancer.server.port: "80"
      """;

  private final Cluster cluster =
      Cluster.up(
          DiscoverySocketTest.class, "--nodes", "2", "--docker", "--flags", "--task-socket=engine");
  private final ServiceCommands services = new ServiceCommands(cluster);

  /** The socket that the task of {@code proxy} has mounted, as a path on n2. */
  private String socket = "";

  @AfterAll
  void down() {
    cluster.close();
  }

  private void create(String name, String options) {
    // An image's ID is never pulled.
    String image = cluster.engine("n2", "images", "-q", "--no-trunc", "busybox").orFail().strip();
    String line =
        "service create -d --no-resolve-image --constraint node.role==worker --stop-signal KILL"
            + " --name %s %s %s sleep 100000".formatted(name, options, image);
    cluster.meshctl(List.of(line.split(" ", -1)));
  }

  private String socketOf(Task task) {
    String format = "/proc/{{.State.Pid}}/root/docker.sock";
    return cluster.engine("n2", "inspect", "-f", format, task.name() + "." + task.id()).orFail();
  }

  private String status(String path) {
    return cluster.sh(
        "n2",
        "curl -sm 90 -o /dev/null -w '%{http_code}' --unix-socket "
            + socket
            + " http://meshd"
            + path);
  }

  private int workersStatus() {
    return new NodeApi(cluster.state(), "n2")
        .ask("GET", "/mesh/v1/discovery/services", null, Duration.ofSeconds(90))
        .status();
  }

  private boolean doctorHasNote() {
    return new NodeApi(cluster.state(), "n1")
        .get("/mesh/v1/doctor")
        .toString()
        .contains("full_socket_published");
  }

  private void awaitError(String service, String error) {
    await(service)
        .until(
            () -> cluster.meshctl(List.of("service", "ps", "--no-trunc", service)),
            tasks -> tasks.contains(error));
  }

  @Test
  @Order(1)
  void labelReplacesTheTaskAndItsSocket() {
    create(
        "proxy",
        "-p mode=host,target=53,protocol=udp --health-cmd true --health-interval 1s "
            + MOUNT
            + "/var/run/docker.sock");
    socket = socketOf(services.awaitTask("proxy"));
    assertEquals("200", status("/images/json"));
    assertEquals(403, workersStatus());
    assertTrue(doctorHasNote());

    socket = socketOf(services.update("proxy", "--label-add", LABEL).getFirst());
    assertEquals("403", status("/images/json"));
    assertGreedyClientBlocksOnlyItself();
    assertEquals("200", status("/nodes/n1"));
    assertFalse(doctorHasNote());
  }

  @Test
  @Order(2)
  void everyOtherRouteIsRefused() throws IOException {
    Set<String> served = new TreeSet<>();
    RouteClient.ofSocket("n2", socket, "")
        .send(cluster, RouteRow.all())
        .forEach(
            (row, response) -> {
              if (response.status() != 403) {
                served.add(row.route() + " " + response.status());
              }
            });
    assertEquals(
        Set.of(
            "HEAD /_ping 200",
            "GET /_ping 200",
            "GET /version 200",
            "GET /services 200",
            "GET /tasks 200",
            "GET /networks 200",
            "GET /nodes 200",
            "GET /nodes/{id} 404"),
        served);
  }

  @Test
  @Order(3)
  void nodeRejectsLinksTemplatesAndVolumesAboveSocket() {
    cluster.sh("n2", "ln -s /var/run /run/link");
    cluster
        .engine("n2", "volume", "create", "-otype=none", "-oo=bind", "-odevice=/run/link", "old")
        .orFail();
    Map<String, String> mounts =
        Map.of(
            "link",
            MOUNT + "/run/link/meshd",
            "run",
            MOUNT + "/{{.Service.Name}}",
            "volume",
            "--mount src=old,dst=/x");
    mounts.forEach(
        (name, mount) -> create(name, "--restart-condition none -l " + LABEL + " " + mount));
    create("linked", "-l " + LABEL + " " + MOUNT + "/run/link/meshd/meshd.sock");
    mounts.keySet().forEach(name -> awaitError(name, "would expose"));
    cluster.sh("n2", "test " + socket + " -ef " + socketOf(services.awaitTask("linked")));
    services.remove("link", "run", "volume", "linked");
  }

  @Test
  @Order(4)
  void plainContainerIsRefused() {
    String error = cluster.sh("n2", "! docker create -l " + LABEL + " busybox 2>&1");
    assertTrue(error.contains("works only on services"), error);
  }

  @Test
  @Order(5)
  void socketSurvivesRestartAndFailsWithoutManager() {
    cluster.script("stop", "--replaced", "n1").orFail();
    cluster.script("stop", "--replaced", "n2").orFail();
    cluster.start("n2");
    assertEquals("403", status("/info"));
    assertEquals("503", status("/networks"));
    cluster.start("n1");
    await().until(() -> status("/services"), "200"::equals);
  }

  @Test
  @Order(6)
  void rollbackEndsTheWorkersAccess() {
    assertEquals(200, workersStatus());
    String output = cluster.sh("n1", "docker service rollback -d proxy 2>&1");
    assertTrue(output.contains("its tasks get the full socket"), output);
    await().until(() -> workersStatus() == 403);
    services.remove("proxy");
  }

  @Test
  @Order(7)
  @LongTier
  void traefikRoutesAndPrometheusFindsTheSameAsWithFullSocket() throws IOException {
    String traefik = cluster.script("lib/conda-unpack", "traefik=3").orFail() + "/bin/traefik";
    load("n2", "--entrypoint", traefik, "traefik", traefik);
    load("n1", "prometheus", "prometheus");
    load("n2", "prometheus", "prometheus");
    Files.writeString(cluster.state().resolve("prometheus.yml"), PROMETHEUS);
    cluster.sh(
        "n1",
        "docker stack deploy --resolve-image never s -c "
            + Files.writeString(cluster.state().resolve("stack.yml"), STACK));
    services.awaitConverged("s_traefik", "s_prometheus", "s_full", "s_web");
    await().until(() -> cluster.page("n2", 8000).strip(), "hello"::equals);
    await()
        .untilAsserted(
            () -> {
              Set<String> found = targets(9001);
              for (String label :
                  List.of("node_manager_leader", "task_container_image", "task_id")) {
                assertTrue(found.toString().contains(label), label + " in " + found);
              }
              assertEquals(targets(9002), found);
            });
    cluster.sh("n1", "docker stack rm s");
  }

  private void load(String node, String... image) {
    cluster
        .engine(node, "load", "-qi", cluster.script("lib/docker-image", image).orFail())
        .orFail();
  }

  private Set<String> targets(int port) throws IOException {
    String url = Cluster.address("n1") + ":" + port + "/api/v1/targets";
    JsonNode response = Json.MAPPER.readTree(cluster.sh("client", "curl -fsSm 60 " + url));
    return new TreeSet<>(
        response.findValues("discoveredLabels").stream().map(JsonNode::toString).toList());
  }

  /** Like each task, the second client has its own PID namespace. */
  private void assertGreedyClientBlocksOnlyItself() {
    String script =
        """
    import socket, subprocess, sys
    held = [socket.socket(socket.AF_UNIX) for _ in range(300)]
    for one in held: one.connect(sys.argv[1])
    assert held[-1].recv(1) == b''
    subprocess.run(['unshare', '-pf', 'curl', '-s', '--unix-socket', sys.argv[1], 'http://meshd/_ping'])
    """;
    assertEquals(
        "OK",
        cluster.run("n2", "unshare", "-pf", "/usr/bin/python3", "-c", script, socket).orFail());
  }
}
