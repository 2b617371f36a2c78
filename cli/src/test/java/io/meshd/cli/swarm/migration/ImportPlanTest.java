package io.meshd.cli.swarm.migration;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertInstanceOf;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.meshd.api.Json;
import io.meshd.cli.grammar.Failure;
import java.io.IOException;
import java.io.InputStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import org.junit.jupiter.api.Test;

/**
 * The plan for a Docker Swarm that was saved from Docker Engine 20.10. Later versions must read
 * that file too: it is never changed.
 */
final class ImportPlanTest {
  private static final Path FILE = Path.of("saved-swarm-1.json");

  private static ImportFile saved() throws IOException {
    try (InputStream in = ImportPlanTest.class.getResourceAsStream("/" + FILE)) {
      return ImportFile.parse(FILE, Objects.requireNonNull(in).readAllBytes());
    }
  }

  private static ImportPlan newSwarm() throws IOException {
    return new ImportPlan(saved(), ClusterObjects.ofNewSwarm(saved()));
  }

  private static JsonNode json(String text) throws IOException {
    return Json.MAPPER.readTree(text);
  }

  /** Each step as a line: what it is, of what, and the notes or the reason. */
  private static List<String> lines(ImportPlan plan) {
    return plan.steps().stream()
        .map(
            step ->
                "%s %s: ".formatted(step.kind(), step.name())
                    + switch (step) {
                      case ImportStep.Present present -> present.reason() + present.notes();
                      case ImportStep.Container container -> container.outcome();
                      case ImportStep.LeftOut out -> "left out, " + out.reason();
                      case ImportStep.Create create -> "create" + create.notes();
                      case ImportStep.Update update -> update.path() + update.notes();
                    })
        .toList();
  }

  private static ObjectNode body(ImportPlan plan, String kind, String name) {
    return plan.steps().stream()
        .filter(step -> step.kind().equals(kind) && step.name().equals(name))
        .map(step -> assertInstanceOf(ImportStep.Create.class, step).body())
        .findFirst()
        .orElseThrow();
  }

  @Test
  void everyObjectOfTheSwarmHasItsStep() throws IOException {
    assertEquals(
        List.of(
            "network back: create[]",
            "network front: create[]",
            "network ingress: exists in every swarm[]",
            "network mac: create[uses the config-only network maccfg of each node's Engine]",
            "config site.conf: create[]",
            "secret db_password: create[]",
            "secret unused: create[]",
            "node n1: /nodes//update?version=0[zone=a]",
            "node n2: /nodes//update?version=0[zone=b, drain]",
            "service job: left out, importing a job would run it again: create it when you"
                + " want it to run",
            "service onhost: create[]",
            "service sctp: create[]",
            "service web: create[constraint node.id==h73fo7z4dpgrmzbsnd8kfcvyr becomes"
                + " node.hostname==n1, keeps web.1, web.2 on n1 with its data]"),
        lines(newSwarm()));
  }

  @Test
  void networkKeepsItsAddressesAndOptions() throws IOException {
    ObjectNode back = body(newSwarm(), "network", "back");
    assertEquals(json("{\"encrypted\":\"\"}"), back.path("Options"));
    assertEquals(
        json(
            """
            [{"Subnet":"10.50.0.0/24","IPRange":"10.50.0.128/25","Gateway":"10.50.0.254"}]
            """),
        back.at("/IPAM/Config"));
  }

  @Test
  void macvlanNetworkKeepsItsDriverAndConfigNetwork() throws IOException {
    ImportFile copy =
        new ImportFile(
            json(
                """
                {"Swarm":{},"Networks":[{"Name":"lan","Id":"l1","Driver":"macvlan","Scope":"swarm",
                  "ConfigFrom":{"Network":"cfg"},"IPAM":{"Config":[{"Subnet":"10.50.0.0/24"}]}}]}
                """));
    assertEquals(
        json(
            """
            {"Name":"lan","Driver":"macvlan","Scope":"swarm","ConfigFrom":{"Network":"cfg"}}
            """),
        body(new ImportPlan(copy, ClusterObjects.ofNewSwarm(copy)), "network", "lan"));
  }

  @Test
  void pluginNetworkBecomesOverlay() throws IOException {
    ImportFile copy =
        new ImportFile(
            json(
                """
                {"Swarm":{},"Networks":[{"Name":"swnet","Id":"w1","Driver":"meshd-swarm:latest",
                  "IPAM":{"Config":[{"Subnet":"10.50.0.0/24"}]}}]}
                """));
    ObjectNode made =
        body(new ImportPlan(copy, ClusterObjects.ofNewSwarm(copy)), "network", "swnet");
    assertEquals("overlay", made.path("Driver").asText());
    assertEquals("10.50.0.0/24", made.at("/IPAM/Config/0/Subnet").asText());
  }

  @Test
  void serviceNamesItsNetworksAndKeepsItsPorts() throws IOException {
    ImportPlan plan = newSwarm();
    ObjectNode web = body(plan, "service", "web");
    assertEquals(
        json("[{\"Target\":\"back\",\"Aliases\":[\"w\"]},{\"Target\":\"front\"}]"),
        web.at("/TaskTemplate/Networks"));
    assertEquals(
        json("[\"node.hostname==n1\",\"node.role==manager\"]"),
        web.at("/TaskTemplate/Placement/Constraints"));
    // The second port was the Swarm's choice.
    assertEquals(
        List.of(8080, 30000),
        web.at("/EndpointSpec/Ports")
            .valueStream()
            .map(port -> port.path("PublishedPort").asInt())
            .toList());
    assertEquals(
        json("[{\"Target\":\"host\"}]"),
        body(plan, "service", "onhost").at("/TaskTemplate/Networks"));
  }

  @Test
  void keepsExistingObjectsAndAddsMissingNodeLabels() throws IOException {
    JsonNode nodes =
        json(
            """
            [{"ID":"x1","Version":{"Index":7},"Description":{"Hostname":"n1"},
              "Spec":{"Role":"worker","Availability":"active","Labels":{"zone":"c"}}},
             {"ID":"x2","Version":{"Index":8},"Description":{"Hostname":"n2"},
              "Spec":{"Role":"worker","Availability":"active"}}]
            """);
    ClusterObjects here =
        new ClusterObjects(
            json("{}"),
            nodes.valueStream().toList(),
            Map.of(
                "network front",
                json("{\"IPAM\":{\"Config\":[{\"Subnet\":\"10.0.1.0/24\"}]}}"),
                "config site.conf",
                json("{\"ID\":\"c1\",\"Spec\":{\"Data\":\"eA==\"}}"),
                "secret db_password",
                json("{\"ID\":\"s1\",\"Spec\":{}}"),
                "service web",
                json("{}")));
    ImportPlan plan = new ImportPlan(saved(), here);
    List<String> lines = lines(plan);
    for (String line :
        List.of(
            "network front: already exists[subnet is 10.20.1.0/24 in Docker Swarm,"
                + " 10.0.1.0/24 in meshd]",
            "config site.conf: already exists[content differs from Docker Swarm's]",
            "secret db_password: already exists[]",
            "node n1: already exists[label zone is a in Docker Swarm, c in meshd, manager"
                + " in Docker Swarm, worker in meshd: run meshctl node promote n1]",
            "node n2: /nodes/x2/update?version=8[zone=b, drain]",
            "service web: already exists[]")) {
      assertTrue(lines.contains(line), () -> line + " is not in " + lines);
    }
    assertEquals(
        Map.of("bg4aa1f5qa0l8d1m0g50bz282", "c1", "mbqq7on0jomngoed8fccsu4iw", "s1"), plan.ids());
  }

  @Test
  void settingsThatDifferNameTheirFlag() throws IOException {
    assertEquals(
        List.of(
            "default address pool: 10.20.0.0/16 in Docker Swarm, 10.0.0.0/8 in meshd; can"
                + " only be set with meshctl swarm init --default-addr-pool=10.20.0.0/16",
            "task history limit: 3 in Docker Swarm, 5 in meshd; set it with meshctl swarm"
                + " update --task-history-limit=3"),
        SettingDifferences.differences(saved().swarm(), SettingDifferences.DEFAULTS));
  }

  @Test
  void defaultsThatEnginesLeaveOutAreNoDifference() throws IOException {
    JsonNode swarm = json("{\"DefaultAddrPool\":null,\"SubnetSize\":0,\"DataPathPort\":0}");
    assertEquals(List.of(), SettingDifferences.differences(swarm, SettingDifferences.DEFAULTS));
    assertEquals("10.0.0.0/8", SettingDifferences.firstPool(swarm));
  }

  @Test
  void syntaxErrorNamesLineAndCause() {
    byte[] comma = "{\n\"Format\": 1\n\"Swarm\": {}}".getBytes(StandardCharsets.UTF_8);
    assertEquals(
        "saved-swarm-1.json line 3, column 1: invalid JSON: Unexpected character ('\"' (code 34)):"
            + " was expecting comma to separate Object entries",
        assertThrows(Failure.class, () -> ImportFile.parse(FILE, comma)).text());
    byte[] deep = "[".repeat(101).getBytes(StandardCharsets.UTF_8);
    assertEquals(
        "saved-swarm-1.json: invalid JSON: nested more than 100 levels deep",
        assertThrows(Failure.class, () -> ImportFile.parse(FILE, deep)).text());
  }

  @Test
  void refusesOtherFiles() {
    for (String text : List.of("", "[]", "{\"Format\":1}")) {
      byte[] bytes = text.getBytes(StandardCharsets.UTF_8);
      assertEquals(
          "saved-swarm-1.json is not a saved Docker Swarm: create one with meshctl swarm"
              + " import --save",
          assertThrows(Failure.class, () -> ImportFile.parse(FILE, bytes)).text());
    }
    byte[] later = "{\"Format\":2,\"Swarm\":{}}".getBytes(StandardCharsets.UTF_8);
    assertEquals(
        "saved-swarm-1.json was saved by a newer version of meshctl: use that version to"
            + " import it",
        assertThrows(Failure.class, () -> ImportFile.parse(FILE, later)).text());
  }

  @Test
  void networkThatSwarmNeverAllocatedIsLeftOutForThatReason() throws IOException {
    ImportFile swarm = saved();
    swarm.networks().forEach(network -> ((ObjectNode) network).put("Driver", ""));
    assertEquals(
        "network back: left out, the Docker Swarm has never allocated it: create it again if you need it",
        lines(new ImportPlan(swarm, ClusterObjects.ofNewSwarm(swarm))).getFirst());
  }
}
