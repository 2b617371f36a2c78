package io.meshd.cli;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.fasterxml.jackson.databind.JsonNode;
import io.meshd.api.Json;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.List;
import java.util.Locale;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** {@code swarm import} of a saved Docker Swarm into a cluster that has nothing of it yet. */
final class SwarmImportTest {
  @TempDir Path folder;
  private String file = "";

  @BeforeEach
  void save() throws IOException {
    file = folder.resolve("swarm.json").toString();
    try (InputStream in = RecordedDaemon.resource("/saved-swarm-1.json")) {
      Files.copy(in, Path.of(file));
    }
    Files.writeString(folder.resolve("db_password"), "s3cret\n");
  }

  private static RecordedDaemon emptyCluster() throws IOException {
    RecordedDaemon daemon = new RecordedDaemon();
    daemon.answer("GET /swarm", 200, "{\"DefaultAddrPool\":[\"10.20.0.0/16\"],\"SubnetSize\":26}");
    for (String list : List.of("configs", "secrets", "services", "nodes")) {
      daemon.answer("GET /" + list, 200, "[]");
    }
    daemon.answer("GET /mesh/v1/doctor", 200, "{\"Nodes\":[\"n1\",\"n2\"],\"Findings\":[]}");
    daemon.answer("POST /networks/create", 201, "{\"Id\":\"net\"}");
    daemon.answer("POST /configs/create", 201, "{\"ID\":\"config\"}");
    daemon.answer("POST /secrets/create", 201, "{\"ID\":\"secret\"}");
    for (String path : List.of("/services/create", "/mesh/v1/services/import")) {
      daemon.answer(
          "POST " + path,
          400,
          "{\"message\":\"rpc error: code = InvalidArgument desc = no such thing\"}");
    }
    return daemon;
  }

  @Test
  void continuesAfterRejectedObject() throws IOException {
    try (RecordedDaemon daemon = emptyCluster()) {
      Run run = Run.of(daemon.host(), "swarm", "import", "--secrets", folder.toString(), file);
      assertEquals(1, run.code(), run.err());
      assertTrue(run.out().contains("secret   db_password  created\n"), run.out());
      assertTrue(
          run.out()
              .contains(
                  "unused       rejected: no file named after the secret in " + folder + "\n"),
          run.out());
      assertTrue(run.out().contains("service  web          rejected: no such thing\n"), run.out());
      assertTrue(run.out().contains("\n5 created or updated."), run.out());
      assertEquals(
          "Not imported: secret unused, node n1, node n2, service job, service"
              + " onhost, service sctp, service web\n",
          run.err());
      JsonNode service = Json.MAPPER.readTree(daemon.requests().getLast().body());
      assertEquals("web", service.path("Name").asText());
      assertEquals("secret", service.findPath("SecretID").asText());
      assertEquals("config", service.findPath("ConfigID").asText());
      assertEquals(
          "czNjcmV0Cg==",
          daemon.requests().stream()
              .filter(request -> request.target().equals("/secrets/create"))
              .map(request -> request.body().replaceAll(".*\"Data\":\"([^\"]*).*", "$1"))
              .findFirst()
              .orElseThrow());
    }
  }

  @ParameterizedTest
  @CsvSource({
    "n1, always, starts by its restart policy, true",
    "n1, no, needs docker start, false",
    "n2, always, moves only if its node joins, false"
  })
  void servicesWaitOnlyForContainersThatStart(
      String node, String policy, String outcome, boolean waits) throws IOException {
    JsonNode saved = Json.MAPPER.readTree(Path.of(file).toFile());
    saved.withArrayProperty("Networks").addObject().put("Name", "own").put("Driver", "overlay");
    saved
        .withArrayProperty("Containers")
        .addObject()
        .put("Name", "proxy")
        .put("Node", node)
        .put("Running", true)
        .put("RestartPolicy", policy)
        .putArray("Networks")
        .add("own");
    Files.writeString(Path.of(file), saved.toString());
    try (RecordedDaemon daemon = emptyCluster()) {
      daemon.answer("GET /nodes", 200, "[{\"Description\":{\"Hostname\":\"n1\"},\"Spec\":{}}]");
      daemon.answer(
          "GET /mesh/v1/endpoints", 200, "[{\"NetworkName\":\"own\",\"NodeName\":\"n1\"}]");
      Run run = Run.of(daemon.host(), "swarm", "import", file);
      assertTrue(
          run.out().contains(outcome + " (node " + node + "; on own)"), run.out() + run.err());
      assertEquals(
          waits,
          daemon.requests().stream()
              .map(request -> request.target())
              .takeWhile(target -> !target.equals("/services/create"))
              .anyMatch("/mesh/v1/endpoints"::equals));
    }
  }

  @Test
  void secretsWithoutContentNameTheFlag() throws IOException {
    try (RecordedDaemon daemon = emptyCluster()) {
      Run run = Run.of(daemon.host(), "swarm", "import", file);
      assertTrue(
          run.out()
              .contains(
                  "secret   unused       rejected: content required: use --secrets with a"
                      + " directory that has a file named after the secret\n"),
          run.out());
    }
  }

  /** A Docker Engine with the saved Swarm. {@code info}: the response to {@code GET /info}. */
  private RecordedDaemon engine(String info) throws IOException {
    RecordedDaemon engine = new RecordedDaemon();
    engine.answer("GET /info", 200, info);
    JsonNode saved = Json.MAPPER.readTree(Path.of(file).toFile());
    for (String name : List.of("Swarm", "Networks", "Configs", "Secrets", "Nodes", "Services")) {
      engine.answer("GET /" + name.toLowerCase(Locale.ROOT), 200, saved.path(name).toString());
    }
    engine.answer("GET /tasks", 200, "[]");
    engine.answer("GET /containers/json", 200, "[]");
    for (String predefined : List.of("host", "bridge")) {
      engine.answer("GET /networks/" + predefined, 200, "{}");
    }
    return engine;
  }

  private static String info(String name, String state, boolean manager) {
    return """
        {"Name":"%s","Swarm":{"LocalNodeState":"%s","ControlAvailable":%s}}
        """
        .formatted(name, state, manager);
  }

  @Test
  void readsEngineOfAnotherMachineOnly() throws IOException {
    try (RecordedDaemon engine = engine(info("old1", "active", true));
        RecordedDaemon daemon = emptyCluster()) {
      daemon.answer("GET /info", 200, info("new1", "active", true));
      Run run = Run.of(daemon.host(), "swarm", "import", "--from", engine.host());
      assertTrue(run.out().contains("config   site.conf    created\n"), run.out() + run.err());
      daemon.answer("GET /info", 200, info("old1", "active", true));
      String error = Run.of(daemon.host(), "swarm", "import", "--from", engine.host()).err();
      assertTrue(error.startsWith("old1 is still a node of the Docker Swarm"), error);
    }
  }

  @Test
  void savedFileIsReadableOnlyByOwner() throws IOException {
    try (RecordedDaemon engine = engine(info("old1", "active", true))) {
      Path copy = folder.resolve("copy.json");
      Run run =
          Run.of(
              "unix:///none",
              "swarm",
              "import",
              "--from",
              engine.host(),
              "--save",
              copy.toString());
      assertEquals(0, run.code(), run.err());
      assertTrue(run.out().endsWith("one file per secret: db_password, unused\n"), run.out());
      assertEquals("rw-------", PosixFilePermissions.toString(Files.getPosixFilePermissions(copy)));
    }
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      value = {
        "inactive | false | is not an active Swarm node: its state is inactive",
        "active | false | is a Swarm worker: import from a manager"
      })
  void rejectsEngineThatIsNotSwarmManager(String state, boolean manager, String reason)
      throws IOException {
    try (RecordedDaemon engine = engine(info("old1", state, manager))) {
      Run run = Run.of("unix:///none", "swarm", "import", "--from", engine.host(), "--save", "x");
      assertEquals("the Docker Engine at %s %s\n".formatted(engine.host(), reason), run.err());
      assertEquals(1, run.code());
    }
  }

  @Test
  void namesNodesWhoseFirewallWasNotChecked() throws IOException {
    try (RecordedDaemon daemon = emptyCluster()) {
      daemon.answer("GET /mesh/v1/doctor", 503, "{\"message\":\"no leader\"}");
      daemon.answer("GET /mesh/v1/local/doctor", 200, "{\"Nodes\":[\"n1\"],\"Findings\":[]}");
      String err = Run.of(daemon.host(), "swarm", "import", file).err();
      assertTrue(err.contains("warning: the firewall of n2 was not checked"), err);
    }
  }

  @Test
  void dryRunSendsSizesOfSecretsAndConfigsWithoutTheirContents() throws IOException {
    try (RecordedDaemon daemon = emptyCluster()) {
      daemon.answer("GET /info", 200, info("n1", "active", true));
      daemon.answer("POST /mesh/v1/rehearsal", 200, "[" + "{},".repeat(20) + "{}]");
      Run run =
          Run.of(
              daemon.host(), "swarm", "import", "--dry-run", "--secrets", folder.toString(), file);
      assertTrue(run.out().contains("db_password  would be created\n"), run.out() + run.err());
      JsonNode calls =
          Json.MAPPER.readTree(
              daemon.requests().stream()
                  .filter(request -> request.method().equals("POST"))
                  .findFirst()
                  .orElseThrow()
                  .body());
      assertEquals(List.of("6", "7"), calls.findValuesAsText("DataSize"));
      assertEquals(List.of("eA==", "eA=="), calls.findValuesAsText("Data"));
    }
  }
}
