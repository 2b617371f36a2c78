package io.meshd.testcluster.docker;

import static io.meshd.testcluster.docker.ProjectDirectory.assertSays;
import static io.meshd.testcluster.harness.CommandWait.await;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertIterableEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.meshd.testcluster.harness.Cluster;
import io.meshd.testcluster.harness.LongTier;
import io.meshd.testcluster.harness.Scenario;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.Order;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/**
 * Runs a project with Compose and then with {@code stack deploy --compose}, and compares the
 * containers.
 */
@Scenario
@Tag("newest-clients")
class ComposeProjectsTest {
  private static final List<String> SERVICES = List.of("app", "store", "tool");
  private static final String FLAGS = "--profile tools";

  private static final String KEPT_IMAGES = "docker images -q meshd-kept | wc -l";

  private static final String PROJECT =
      """
      include: [store.yaml]
      services:
        app:
          extends: {file: base.yaml, service: base}
          entrypoint: [sh, -c]
          command: ['exec sleep $$FOREVER']
          user: "1000:1000"
          group_add: ["77"]
          working_dir: /tmp
          env_file: app.env
          environment: {FOREVER: 100000, FLAG: true, PASSWORD: "${PASSWORD}", MONEY: "$$$$5", EMPTY: "", UNSET: null, TOPIC: "{{{ .Id }}"}
          read_only: true
          cap_drop: [ALL]
          cap_add: [NET_BIND_SERVICE]
          security_opt: ["no-new-privileges:true"]
          mem_limit: 64m
          memswap_limit: 96m
          pids_limit: 100
          shm_size: 32m
          ulimits: {core: 0, nofile: {soft: 500, hard: 600}}
          sysctls: {net.core.somaxconn: 777}
          extra_hosts: ["printer:192.0.2.7"]
          tmpfs: ["/mnt/tmp:size=1m,mode=1770"]
          volumes: ["files:/mnt/files:ro", "./missing/directory:/mnt/bind"]
          secrets: [key]
          links: ["store:linked"]
          depends_on: {store: {condition: service_healthy}}
        tool:
          extends: {file: base.yaml, service: base}
          profiles: [tools]
          entrypoint: ""
          command: sleep 100000
          init: true
          tty: true
          networks: [apart]
          secrets: [{source: password, target: renamed}]
          configs: [{source: inline, target: /run/secrets/inline}]
          deploy: {resources: {limits: {memory: 32M}}}
      networks: {apart: {driver: bridge, internal: true}}
      secrets: {key: {file: key}, password: {environment: PASSWORD}}
      configs: {inline: {content: "$$1 ${PASSWORD}"}}
      """;

  private static final String STORE =
      """
      services:
        store:
          image: stored
          container_name: the-store
          stop_signal: SIGKILL
          stop_grace_period: 45s
          command: httpd -f -vv -h /etc
          healthcheck: {test: "wget -qO /dev/null http://store/passwd", interval: 1s, timeout: 20s, retries: 30}
          networks: {default: {aliases: [depot]}}
          ports: ["8080:80", "127.0.0.1:8081:80"]
          volumes: ["files:/mnt/files", /mnt/anonymous]
      volumes: {files: {}}
      """;

  /** The limits are those of process 1: runc before 1.1.13 can get them wrong for an exec. */
  private static final String SEEN_INSIDE =
      """
      env | grep -v HOSTNAME | sort; id; pwd; cat /proc/1/limits
      grep -E '^(Cap|NoNewPrivs|Seccomp:)' /proc/1/status; cat /proc/sys/net/core/somaxconn
      grep -E ' /(mnt/|dev/shm)' /proc/mounts | cut -d' ' -f2-4 | sort; grep printer /etc/hosts
      for file in /run/secrets/* /mnt/files/*; do echo $file; cat $file 2>&1; done
      """;

  private static final String SEEN_BY_ENGINE =
      """
      .[0] | [.Image, .Path, .Args, (.Config | .User, .Healthcheck, .Tty, .StopSignal, .StopTimeout // 10, .Labels.team),
        (.HostConfig | .ReadonlyRootfs, .Init, .LogConfig),
        ([.Mounts[] | select(.Destination | test("files|bind")) | [.Source, .Destination, .RW]] | sort)]
      """;

  private final Cluster cluster = Cluster.up(ComposeProjectsTest.class, "--docker", "--nodes", "1");
  private final ProjectDirectory project = ProjectDirectory.create(cluster, "demo");
  private List<String> underCompose = List.of();

  @AfterAll
  void down() {
    cluster.close();
  }

  /** {@code label}: lacks the service's name at its end. */
  private List<String> containers(String label) {
    List<String> seen = new ArrayList<>();
    for (String service : SERVICES) {
      String id = project.sh("docker ps -qf label=" + label + service);
      seen.add(project.sh("docker inspect %s | jq -c '%s'".formatted(id, SEEN_BY_ENGINE)));
      seen.addAll(
          cluster
              .engine("n1", "exec", id, "sh", "-c", SEEN_INSIDE + "true")
              .orFail()
              .lines()
              .toList());
      if (!service.equals("store")) {
        seen.add(
            cluster
                .engine(
                    "n1",
                    "exec",
                    id,
                    "sh",
                    "-c",
                    "for name in store the-store depot linked demo-app-1 tool; do (timeout 5 nslookup -type=a $name. | grep -q ^Name && echo $name) & done | sort | xargs")
                .orFail());
      }
    }
    seen.add(requestedLimits());
    return seen;
  }

  /**
   * The nodes may lack cgroup controllers. The Engine then drops these limits, so they are read
   * from its log of requests. It would refuse a CPU limit, which {@code ComposeDeployTest} has
   * instead.
   */
  private String requestedLimits() {
    return project.sh(
        "log=../n1/dockerd.log; tr -d '\\\\\"' <$log | grep -aoE '\\b(Memory|MemorySwap|PidsLimit):[1-9][0-9]*' | LC_ALL=C sort -u | xargs; : >$log");
  }

  @Test
  @Order(1)
  void refusesWhileComposeHasContainers() {
    project.write("compose.yaml", PROJECT);
    project.write("store.yaml", STORE);
    project.write(
        "base.yaml",
        "services: {base: {image: busybox, stop_signal: SIGKILL, labels: {team: a}, logging: {options: {max-size: 1m}}}}");
    project.write("compose.override.yaml", "services: {app: {environment: {OVERRIDDEN: yes}}}");
    project.write(".env", "PASSWORD='pä$$word'");
    project.write("app.env", "FROM_FILE=1");
    project.sh(
        "mkdir -p /etc/docker; echo '{\"debug\": true}' >/etc/docker/daemon.json; kill -HUP $(cat /run/docker.pid)");
    await().untilAsserted(() -> assertEquals("true", project.sh("docker info -f {{.Debug}}")));
    project.sh("echo first >key; chown 1000 key; chmod 400 key");
    project.sh(
        "docker create --name seed busybox; docker commit -c 'VOLUME /uncovered' seed stored");
    project.sh(
        "docker-compose "
            + FLAGS
            + " up -d; docker exec the-store sh -c 'echo kept >/mnt/files/row'");
    underCompose = containers("com.docker.compose.service=");
    assertTrue(
        underCompose.containsAll(
            List.of("MONEY=$$5", "kept", "demo-app-1 depot linked store the-store", "tool")),
        underCompose::toString);
    assertEquals(
        "Memory:33554432 Memory:67108864 MemorySwap:100663296 PidsLimit:100",
        underCompose.getLast());

    project.sh("docker-compose " + FLAGS + " stop");
    assertSays(
        project.deploy("n1", FLAGS),
        1,
        "docker compose down",
        "/mnt/anonymous of service store will stay behind",
        "services.store: gets another hostname");
    project.sh("docker-compose " + FLAGS + " down; rm -r missing");
    assertSays(
        project.run("n1", "meshctl stack deploy --compose other"),
        1,
        "volume demo_files would stay behind");
    assertSays(project.run("n1", "meshctl stack deploy -c compose.yaml demo"), 1, "with --compose");
  }

  @Test
  @Order(2)
  void tasksEqualTheContainersOfCompose() {
    assertSays(
        project.deploy("n1", FLAGS),
        0,
        "demo_store is tied to n1",
        "8080->80/tcp on all nodes",
        "its image's volume at /uncovered");
    String limited = "\"Config\":{\"max-file\":\"5\",\"max-size\":\"20m\"}";
    assertIterableEquals(
        underCompose.stream().map(seen -> seen.replace("\"Config\":{}", limited)).toList(),
        containers("com.docker.swarm.service.name=demo_"));
  }

  @Test
  @Order(3)
  void portsKeepTheirAddressAndTheClients() {
    project.sh("curl -fsS 127.0.0.1:8081/passwd");
    assertFalse(cluster.run("client", "curl", "-m5", "10.99.0.1:8081/passwd").ok());
    cluster.sh("client", "curl -fsS 10.99.0.1:8080/passwd");
    await()
        .untilAsserted(
            () ->
                assertSays(project.run("n1", "meshctl service logs demo_store"), 0, "10.99.0.254"));
  }

  @Test
  @Order(4)
  void movedTagUpgradesAnImageAndAnonymousVolumesSurviveIt() {
    String tasks = project.runningTasks();
    project.deploy("n1", FLAGS).orFail();
    assertEquals(tasks, project.runningTasks());

    project.sh(
        "meshctl exec demo_store touch /mnt/anonymous/row; docker commit -c 'ENV VERSION=2' seed stored");
    project.sh("echo second >key");
    project.deploy("n1", "--prune").orFail();
    assertEquals(
        "2 row", project.sh("meshctl exec demo_store sh -c 'echo $VERSION $(ls /mnt/anonymous)'"));
    assertEquals("second", project.sh("meshctl exec demo_app cat /run/secrets/key"));
    assertEquals("demo 2", project.sh("meshctl stack ls --format '{{.Name}} {{.Services}}'"));
    project.sh("meshctl stack rm demo");
    assertEquals(
        "", project.sh("meshctl service ls -q; meshctl secret ls -q; meshctl config ls -q"));
  }

  @Test
  @Order(5)
  @LongTier
  void failedHealthCheckFailsTheDeployButStopsNothing() {
    project.write("sick.env", "CHECK=false");
    project.write(
        "sick.yaml",
        "services: {web: {image: busybox, command: sleep 100000, stop_signal: SIGKILL, restart: 'no', healthcheck: {test: '${CHECK:?}', interval: 1s, retries: 1}}}");
    assertSays(
        project.run(
            "n1", "meshctl stack deploy --compose --env-file sick.env -c - sick <sick.yaml"),
        1,
        "unhealthy, but not stopped: health check exited with 1");
    assertSays(
        project.run("n1", "meshctl exec sick_web true; meshctl service logs sick_web"),
        0,
        "health check exited with 1");
    assertSays(project.run("n1", "meshctl doctor"), 1, "is unhealthy on n1");
  }

  @Test
  @Order(6)
  void containerNamePassesFromTaskToTaskAndSparesOtherContainers() {
    project.write(
        "named.yaml",
        "services: {db: {image: busybox, container_name: base, init: true, restart: always, command: sh -c 'echo run; exec sleep 100000'}}");
    String deploy = "meshctl stack deploy --compose -d -c named.yaml named";
    project.sh("docker create --name base busybox");
    assertSays(project.run("n1", deploy), 1, "another container on n1 has the name base");
    project.sh("docker rm base; " + deploy);
    await().untilAsserted(() -> project.sh("docker exec base true"));
    project.sh("docker commit base copy; meshctl service update -d --force named_db");
    await()
        .untilAsserted(
            () ->
                assertEquals(
                    "run\nrun",
                    project.sh("docker exec base true; meshctl service logs --raw named_db")));

    // Compose would refuse the stack's default network.
    project.write("host.yaml", "services: {web: {image: busybox, network_mode: host}}");
    project.sh("docker-compose -p named -f host.yaml create");
    assertSays(project.run("n1", "meshctl doctor"), 1, "docker rm -f named-web-1");
    project.sh("docker rm -f named-web-1");

    // It has the task's labels and name, and must outlast the removal of the tasks' containers.
    project.sh("meshctl service scale named_db=0");
    project.sh(
        "docker ps -aqf label=com.docker.swarm.service.name=named_db -f status=exited | grep .");
    await().untilAsserted(() -> project.sh("docker create --name base copy"));
    project.sh("meshctl stack rm named");
    await()
        .untilAsserted(
            () ->
                assertEquals(
                    "base",
                    project.sh(
                        "docker ps -af label=com.docker.swarm.service.name=named_db --format {{.Names}}")));
    project.sh("docker rm base");
  }

  @Test
  @Order(7)
  void refusesBesideComposeThroughALinkAndWithAFileInASubdirectory() {
    ProjectDirectory blog = ProjectDirectory.create(cluster, "blog");
    blog.sh(
        """
        mkdir -p disk/docker; ln -s disk linked; cd linked
        printf 'COMPOSE_FILE=docker/compose.yaml\\nWORD=hush\\n' >.env
        echo '{services: {db: {image: busybox, network_mode: host, secrets: [word], volumes: ["./data:/data"]}},
          secrets: {word: {environment: WORD}}}' >docker/compose.yaml
        docker-compose create
        """);
    String deploy = "cd disk; meshctl stack deploy --compose --dry-run other";
    assertSays(blog.run("n1", deploy), 1, "containers of the Compose project docker exist");
    blog.sh("cd linked; docker-compose down");
    assertSays(blog.run("n1", deploy), 0, "other_word");
  }

  @Test
  @Order(8)
  void namedServiceActivatesItsProfile() {
    project.write(
        "part.yaml",
        "services: {db: {image: busybox}, web: {image: busybox}, setup: {image: busybox, profiles: [once], depends_on: [db]}}");
    String deploy = "meshctl stack deploy --compose --dry-run -c part.yaml part ";
    assertEquals(
        "part_db part_setup",
        project.sh(deploy + "setup | sed -n 's/^Would create service //p' | xargs"));
    assertSays(project.run("n1", deploy + "absent"), 1, "absent");

    project.write("part.env", "COMPOSE_PROFILES=other, sql");
    project.write(
        "part.yaml",
        "services: {db: {image: busybox, profiles: [sql]}, web: {image: busybox, depends_on: [db]}, setup: {image: busybox, profiles: [once]}}");
    assertEquals(
        "part_db part_setup part_web",
        project.sh(
            deploy
                + "--env-file part.env setup web | sed -n 's/^Would create service //p' | sort | xargs"));
  }

  @Test
  @Order(9)
  @LongTier
  void portStaysOnTheEnginesDefaultAddress() {
    cluster.script("stop", "--docker", "n1").orFail();
    project.sh(
        "echo '{\"default-network-opts\": {\"bridge\": {\"com.docker.network.bridge.host_binding_ipv4\": \"127.0.0.1\"}}}' >/etc/docker/daemon.json");
    cluster.script("start", "--docker", "n1").orFail();
    project.write("port.yaml", "services: {db: {image: busybox, ports: ['5432:80']}}");
    await()
        .untilAsserted(
            () ->
                assertSays(
                    project.run("n1", "meshctl stack deploy --compose --dry-run -c port.yaml port"),
                    0,
                    "5432->80/tcp on 127.0.0.1 of its node"));
    assertEquals("", project.sh("docker network ls -qf name=meshd-port-defaults"));
  }

  @Test
  @Order(10)
  @LongTier
  void localBuildSurvivesItsRebuildInContainerdsStore() {
    project.sh("meshctl stack rm sick; docker save -o busybox.tar busybox; docker rm seed");
    cluster.script("stop", "--docker", "n1").orFail();
    project.sh(
        "echo '{\"features\": {\"containerd-snapshotter\": true}}' >/etc/docker/daemon.json");
    cluster.script("start", "--docker", "n1").orFail();
    project.write(
        "built.yaml", "services: {app: {build: image, init: true, command: sleep 100000}}");
    project.sh("docker load -i busybox.tar; mkdir image");
    for (int version = 1; version <= 3; version++) {
      build(version);
      await().untilAsserted(() -> project.sh("meshctl stack deploy --compose -c built.yaml built"));
    }
    await().untilAsserted(() -> assertEquals("2", project.sh(KEPT_IMAGES)));
    build(4);
    project.sh("meshctl service rollback built_app");
    assertEquals("2", project.sh("meshctl exec built_app sh -c 'echo $VERSION'"));
    project.sh("meshctl service rollback built_app");
    assertEquals("3", project.sh("meshctl exec built_app sh -c 'echo $VERSION'"));
    project.sh("meshctl stack rm built");
    await().untilAsserted(() -> assertEquals("0", project.sh(KEPT_IMAGES)));
  }

  private void build(int version) {
    project.write("image/Dockerfile", "FROM busybox\nENV VERSION=" + version);
    project.sh("DOCKER_HOST=unix:///run/docker.sock docker-compose -p built -f built.yaml build");
  }
}
