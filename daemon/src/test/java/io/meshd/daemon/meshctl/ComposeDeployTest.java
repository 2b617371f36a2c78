package io.meshd.daemon.meshctl;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * The decisions of {@code stack deploy --compose}. {@code ComposeProjectsTest} has the real
 * Compose.
 */
class ComposeDeployTest extends ComposeOnSimulation {
  private static final String VOLUME = "volumes: [{type: volume, source: data, target: /data}]";
  private static final String NODE_LABEL = "meshd.compose.project.s";

  private static String shop(String migration, String web) {
    return """
        db: {command: [start=20s], %s}
        migrate: {command: [%s], depends_on: {db: {condition: service_healthy}}}
        web:
          command: [%s]
          deploy: {replicas: 3}
          depends_on: {migrate: {condition: service_completed_successfully}}
        """
        .formatted(VOLUME, migration, web);
  }

  @Test
  void startsEachServiceAfterItsDependenciesEvenIfDetached() {
    after(15, () -> assertEquals("s_db", services()));
    after(50, () -> assertEquals("s_db s_migrate", services()));
    compose(shop("run=30s", "start=never"), "--detach")
        .assertPrints("s_web: waiting for s_migrate");
    assertEquals("s_db s_migrate s_web", services());
  }

  @Test
  void failedMigrationLeavesTheOldVersionAndPrunesNothing() {
    compose(shop("run=1s", "v1") + "old: {}").orFail();
    List<String> tasks = running("s_web");
    compose(shop("run=40s exit=1", "v2"), "--prune")
        .assertFails("s_migrate", "deploy again: s_web");
    pass(120);
    assertEquals(tasks, running("s_web"));
    assertEquals(1, running("s_old").size());
    compose(shop("run=2s", "v2"), "--prune").assertPrints("Removing service s_old");
    assertEquals(List.of("v2", "v2", "v2"), runningScripts("s_web"));
  }

  @Test
  void earlierSuccessOfAnUnchangedMigrationDoesNotCount() {
    compose(shop("run=1s", "v1")).orFail();
    scriptNewTasks("run=30s exit=1");
    compose(shop("run=1s", "v2")).assertFails("s_migrate");
    assertEquals(List.of("v1", "v1", "v1"), runningScripts("s_web"));
  }

  @ParameterizedTest
  @ValueSource(strings = {"run=100s", "start=40s run=60s"})
  void repeatedDeployWaitsForTheMigrationThatIsRunningOrStarting(String script) {
    compose(shop("run=1s", "v1")).orFail();
    compose(shop(script, "v2"), "--timeout 30s")
        .assertFails("has not converged", "deploy again: s_web");
    List<String> migration =
        simulation
            .tasks(task -> task.serviceName().equals("s_migrate") && task.reachable())
            .stream()
            .filter(task -> !task.status().state().terminal())
            .map(task -> task.id())
            .toList();
    after(30, () -> assertEquals(migration, running("s_migrate")));
    compose(shop(script, "v2")).assertPrints("running job s_migrate");
    assertEquals(List.of("v2", "v2", "v2"), runningScripts("s_web"));
  }

  @Test
  void failedOptionalDependencyHoldsNothingBackButFailsTheDeploy() {
    compose(
            """
        seed: {command: [exit=1]}
        web: {depends_on: {seed: {condition: service_completed_successfully, required: false}, absent: {required: false}}}
        """)
        .assertFails("s_seed");
    pass(10);
    assertEquals(1, running("s_web").size());
  }

  @Test
  void unchangedProjectKeepsTasksImagesAndTheSettingsOfFlags() {
    String project = "web: {ports: [{target: 80, published: '80'}]}";
    compose(project).orFail();
    meshctl(
        "service update --force --no-resolve-image --allow-from-add app --publish-rm 80 --publish-add published=80,target=80,allow=192.0.2.0/24 --image image:latest@sha256:"
            + "a".repeat(64)
            + " s_web");
    List<String> tasks = running("s_web");
    compose(project + "\nworker: {}").assertPrints("192.0.2.0/24");
    assertEquals(tasks, running("s_web"));
    assertEquals("app", spec("s_web").at("/EndpointSpec/Policy/AllowFrom/0").asText());
    assertEquals(spec("s_web").findValue("Image"), spec("s_worker").findValue("Image"));
    compose("web: {image: 'image:2'}").orFail();
    assertEquals("image:2", spec("s_web").findPath("Image").asText());
  }

  @Test
  void startsStoppedServicesAgain() {
    String project =
        "{web: {restart: 'no', command: [run=60s exit=1]}, setup: {command: [run=1s]}}";
    compose(project).orFail();
    pass(100);
    assertEquals(List.of(), running("s_web"));
    compose(project).assertPrints("s_setup: 1/1 complete");
    assertEquals(1, running("s_web").size());
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
      tty: true | none | 0
      scale: 2 | on-failure | 0
      deploy: {update_config: {order: start-first}} | on-failure | 0
      restart: "no" | none | 0
      restart: always | any | 0
      restart: unless-stopped | any | 0
      restart: "on-failure:3" | on-failure | 3
      restart: "no", deploy: {restart_policy: {max_attempts: 2}} | any | 2
      """)
  void translatesRestartPolicies(String setting, String condition, int attempts) {
    compose("web: {" + setting + "}", "-d").orFail();
    assertEquals(condition, spec("s_web").findPath("Condition").asText());
    assertEquals(attempts, spec("s_web").findPath("MaxAttempts").asInt());
  }

  @Test
  void tiesOnlyServicesThatNeedTheNodeAndHaveNoPlacement() {
    compose(
            """
        db: {%1$s, scale: 2}
        admin: {ports: [{host_ip: 127.0.0.1, target: 80, published: '81'}]}
        placed: {%1$s, deploy: {placement: {constraints: [node.hostname==host3]}}}
        web: {scale: 3}
        """
                .formatted(VOLUME))
        .assertPrints(
            "s_db is tied to host1 by volume s_data", "81->80/tcp on 127.0.0.1 of its node");
    assertEquals(
        List.of("2/0/0", "1/0/0", "0/0/1", "1/1/1"),
        Stream.of("s_db", "s_admin", "s_placed", "s_web").map(this::spread).toList());
    compose("placed: {" + VOLUME + "}").assertFails("last run on host3");
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      value = {
        "driver: lvm | true",
        "driver_opts: {type: tmpfs, device: tmpfs} | true",
        "driver_opts: {type: glusterfs, device: 'server:/a'} | false"
      })
  void volumeTiesUnlessItIsKnownToBeShared(String volume, boolean tied) {
    for (int deploy = 0; deploy < 2; deploy++) {
      composeWith("volumes: {data: {name: rows, " + volume + "}}", "db: {scale: 2, " + VOLUME + "}")
          .orFail();
      assertEquals(tied, spec("s_db").toString().contains("node.id =="));
    }
  }

  @Test
  void globalServiceWithAVolumeIsNotTied() {
    compose("agent: {" + VOLUME + ", deploy: {mode: global}}").orFail();
    assertEquals("1/1/1", spread("s_agent"));
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "network_mode: host, networks: null",
        "extra_hosts: [gateway=host-gateway]",
        "ports: [{host_ip: 127.0.0.1, target: 80}]",
        "volumes: [{type: bind, source: /, target: /host, read_only: true}]"
      })
  void eachNeedOfTheNodeTiesAReplicatedService(String setting) {
    compose("web: {scale: 2, " + setting + "}").assertPrints("s_web is tied to host1");
    assertEquals("2/0/0", spread("s_web"));
  }

  @Test
  void nodeLabelOutlastsTheServicesAndMovesTheProject() {
    String project = "db: {" + VOLUME + "}";
    compose(project).orFail();
    meshctl("node update --label-add " + NODE_LABEL + "=data host2");
    compose(project).assertFails("host1, host2");
    meshctl("node update --label-rm " + NODE_LABEL + " host1");
    compose(project).assertFails("exclude host1", "--accept-data");
    assertEquals("1/0/0", spread("s_db"));
    compose(project, "--accept-data").assertPrints("tied to host2");
    assertEquals("0/1/0", spread("s_db"));
    meshctl("service rm s_db");
    compose(project).assertPrints("tied to host2");
    compose("db: {volumes: [{type: bind, source: /srv, target: /srv}]}")
        .assertFails("/srv is a new or changed bind source", "host2");
    loseNode(2);
    compose(project).assertFails("host2", "is down", "--label-rm meshd.compose.project.");
    assertTrue(findings().contains("--label-rm " + NODE_LABEL + " host2"), this::findings);
    meshctl("node rm --force host2");
    compose(project).assertFails("was removed", NODE_LABEL);
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void oneFlagAcceptsTheNewNodesDataForAllServices(boolean forgottenAtFirst) {
    String project = "{db: {%s}, files: {%s}}".formatted(VOLUME, VOLUME.replace("data", "more"));
    compose(project).orFail();
    meshctl("service rm s_db s_files");
    meshctl("node update --label-rm " + NODE_LABEL + " host1");
    meshctl("node update --label-add " + NODE_LABEL + "=data host2");
    if (forgottenAtFirst) {
      compose(project).assertFails("--accept-data");
      assertEquals("0/0/0", spread("s_db"));
    }
    compose(project, "--accept-data").orFail();
    assertEquals(List.of("0/1/0", "0/1/0"), List.of(spread("s_db"), spread("s_files")));
  }

  @Test
  void refusesASecondWriterAfterARename() {
    compose("db: {" + VOLUME + "}").orFail();
    compose("postgres: {" + VOLUME + "}", "--prune").assertFails("meshctl service rm s_db");
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
      pid: host | services.web.pid
      later_key: false | services.web.later_key
      healthcheck: {later_key: 1} | services.web.healthcheck.later_key
      ports: [{target: 80, later_key: 1}] | services.web.ports[0].later_key
      ports: [{target: 80, host_ip: "::1"}] | services.web.ports[0].host_ip
      networks: {default: {mac_address: x}} | services.web.networks.default.mac_address
      depends_on: {db: {condition: later}} | services.web.depends_on.db.condition
      security_opt: ["apparmor:custom"] | services.web.security_opt[0]
      tmpfs: ["/run:uid=1"] | services.web.tmpfs[0]
      network_mode: none | services.web.network_mode
      entrypoint: [] | services.web.entrypoint
      image: null, build: {context: .} | run `docker compose build`
      devices: [/dev/fuse] | allow-devices
      links: ["db:web"] | would name both
      deploy: {mode: global} | meshctl service rm s_web
      deploy: {labels: {io.meshd.allow-form: db}} | services.web: unknown label
      ports: [{target: 80, published: "8099"}] | in use by nginx
      scale: 2, ports: [{target: 80, published: "80", host_ip: 127.0.0.1}] | only one task
      deploy: {rollback_config: {order: start-first}}, ports: [{target: 80, published: "80", host_ip: 127.0.0.1}] | only one task
          image: NGINX | services.web.image
          mem_limit: "512" | services.web: invalid memory value
      """)
  void refusesASettingByNameBeforeAnythingChanges(String setting, String error) {
    compose("{db: {}, web: {}}", "-d").orFail();
    assertUnchangedAfter(
        () -> compose("{db: {command: [v2]}, web: {" + setting + "}}").assertFails(error));
  }

  @ParameterizedTest
  @ValueSource(strings = {"io.meshd.default-polcy: deny", "io.meshd.default-policy: denny"})
  void refusesAMistypedPolicyOfAnExistingNetwork(String label) {
    compose("web: {}", "-d").orFail();
    composeWith("networks: {default: {name: s_default, labels: {" + label + "}}}", "web: {}")
        .assertFails("has no effect");
  }

  @Test
  void warnsOfAMistypedPrefixOnAnExistingNetwork() {
    compose("web: {}", "-d").orFail();
    MeshctlResult result =
        composeWith(
            "networks: {default: {name: s_default, labels: {meshd.default-policy: deny}}}",
            "web: {}",
            "-d");
    result.orFail();
    assertTrue(result.err().contains("label meshd.default-policy has no effect"), result.err());
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
      attachable: true | attachable
      enable_ipv6: true | IPv6
      ipam: {config: [{subnet: "fd00:52::/64"}]} | IPv6
      driver_opts: {encrypted: ""} | encrypted
      driver_opts: {com.docker.network.driver.mtu: "1400"} | com.docker.network.driver.mtu
      """)
  void warnsOfARemovedSettingThatTheNetworkKeeps(String setting, String name) {
    String network = "networks: {default: {name: s_default, " + setting + "}}";
    composeWith(network, "web: {}", "-d").orFail();
    MeshctlResult unchanged = composeWith(network, "web: {}", "-d");
    unchanged.orFail();
    assertFalse(unchanged.err().contains("the file lacks"), unchanged.err());

    MeshctlResult removed = compose("web: {}", "-d");
    removed.orFail();
    assertTrue(removed.err().contains("the file lacks (" + name + ")"), removed.err());
  }

  @Test
  void advisesAnotherSubnetForANetworkWithAFixedOne() {
    String network =
        "networks: {default: {name: %s, internal: %s, ipam: {config: [{subnet: %s}]}}}";
    composeWith(network.formatted("s_old", false, "10.52.0.0/24"), "web: {}", "-d").orFail();
    composeWith(network.formatted("s_old", true, "10.52.0.0/24"), "web: {}", "-d")
        .assertFails("give it another name and subnet");
    composeWith(network.formatted("s_new", true, "10.52.0.0/24"), "web: {}", "-d")
        .assertFails("overlaps");
    composeWith(network.formatted("s_new", true, "10.52.1.0/24"), "web: {}", "-d").orFail();
  }

  @Test
  void acceptsOtherSpellingsOfAnExistingNetworksSettings() {
    String network =
        "networks: {default: {name: s_default, driver_opts: {encrypted: '%s'}, ipam: {config: [{subnet: %s}]}}}";
    composeWith(network.formatted("", "10.52.0.5/24"), "web: {}", "-d").orFail();
    composeWith(network.formatted("true", "10.52.0.5/24"), "web: {}", "-d").orFail();
    composeWith(network.formatted("", "10.52.1.0/24"), "web: {}", "-d")
        .assertFails("differs in subnet");
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "internal: true",
        "driver_opts: {encrypted: ''}",
        "labels: {io.meshd.default-policy: deny}"
      })
  void refusesAProtectionThatTheExistingNetworkLacks(String setting) {
    compose("web: {}", "-d").orFail();
    composeWith("networks: {default: {name: s_default, " + setting + "}}", "web: {}")
        .assertFails("networks.default");
    for (int deploy = 0; deploy < 2; deploy++) {
      composeWith("networks: {default: {name: s_new, " + setting + "}}", "web: {}", "-d").orFail();
    }
  }

  @Test
  void opensPortsNoWiderThanCompose() {
    composeWith(
            "networks: {default: {name: s_default}, back: {name: s_back, internal: true}}",
            """
        db: {networks: {back: null}, ports: [{target: 5432, published: '5432'}]}
        web: {ports: [{target: 80}, {target: 81, published: '81', host_ip: 0.0.0.0}]}
        """)
        .assertPrints(
            "30000->80/tcp on all nodes", "81->81/tcp on all nodes, for the clients [0.0.0.0/0]");
    assertTrue(spec("s_db").findPath("Ports").isEmpty());
    assertEquals(List.of("preserve", "preserve"), spec("s_web").findValuesAsText("ClientAddress"));
  }

  @Test
  void keepsFixedAddressesFreeForLaterStages() {
    composeWith(
            "networks: {default: {name: s_default, ipam: {config: [{subnet: 172.30.0.0/24}]}}}",
            "{db: {scale: 3}, dns: {depends_on: {db: {}}, networks: {default: {ipv4_address: 172.30.0.3}}}}")
        .orFail();
    assertEquals("172.30.0.3", spec("s_dns").findPath("Slots").path(0).asText());
  }

  @Test
  void nameOfAnAnonymousVolumeIsAStoredFormat() {
    compose("web: {volumes: [{type: volume, target: /a}]}", "-d").orFail();
    assertEquals("s_web-a-00000612.{{.Task.Slot}}", spec("s_web").findPath("Source").asText());
  }

  @Test
  void dryRunChangesNothingAndPrintsNoValues() {
    compose("old: {}", "-d").orFail();
    assertUnchangedAfter(
        () -> {
          MeshctlResult result =
              composeWith(
                  "configs: {key: {name: s_key, content: hush}}",
                  "web: {command: [hush], environment: {PASSWORD: hush}, labels: {a: hush}, configs: [{source: key}], "
                      + VOLUME
                      + "}",
                  "--dry-run --prune");
          result.assertPrints(
              "Would create service s_web",
              "PASSWORD",
              "s_key",
              "s_data:/data",
              "Would remove service s_old");
          assertFalse(result.toString().contains("hush"), result::toString);
        });
  }

  @ParameterizedTest
  @ValueSource(
      strings = {"cpus: 0.3", "cpu_quota: 30000", "deploy: {resources: {limits: {cpus: '0.3'}}}"})
  void translatesCpuLimits(String setting) {
    compose("web: {" + setting + "}", "-d").orFail();
    assertEquals(300_000_000, spec("s_web").at("/TaskTemplate/Resources/Limits/NanoCPUs").asLong());
  }

  @Test
  void deployWithoutTheFlagDoesNotUntieAProject() {
    compose("db: {" + VOLUME + "}", "-d").orFail();
    assertUnchangedAfter(() -> deploy("db: {}").assertFails("was deployed with --compose"));
  }

  @Test
  void onlyTheFullSocketTiesAServiceAndGetsAWarning() {
    String socket = "volumes: [{type: bind, source: /var/run/docker.sock, target: /s}]";
    MeshctlResult full = compose("proxy: {" + socket + ", deploy: {mode: global}}", "--dry-run");
    assertTrue(full.err().contains("only the containers of the task's own node"), full::toString);
    MeshctlResult limited =
        compose(
            "proxy: {" + socket + ", scale: 3, deploy: {labels: {io.meshd.socket: discovery}}}");
    assertFalse(limited.err().contains("Docker socket"), limited::toString);
    assertEquals("1/1/1", spread("s_proxy"));
  }

  @Test
  void laterStageMustBeStableAfterItWasSent() {
    String project = "{db: {}, web: {depends_on: {db: {condition: service_healthy}}}}";
    compose(project).orFail();
    compose(project).assertTookSeconds(0, 0);
    compose(project.replace("web: {", "web: {command: [v2], ")).assertTookSeconds(5, 7);
  }
}
