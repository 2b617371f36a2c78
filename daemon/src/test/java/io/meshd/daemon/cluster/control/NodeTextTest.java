package io.meshd.daemon.cluster.control;

import static java.util.Objects.requireNonNull;
import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertTrue;
import static org.junit.jupiter.api.Assertions.fail;

import com.fasterxml.jackson.core.type.TypeReference;
import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.meshd.api.Json;
import io.meshd.api.Nodes;
import io.meshd.api.Services;
import io.meshd.api.TaskExits;
import io.meshd.api.TaskState;
import io.meshd.daemon.http.Routes;
import io.meshd.daemon.rest.HostileText;
import io.meshd.daemon.rest.TestSwarm;
import io.meshd.daemon.security.NodeIdentity;
import io.meshd.daemon.state.CommandFormat;
import io.meshd.daemon.state.NodeRecord;
import io.meshd.daemon.state.TaskRecord;
import io.meshd.daemon.state.TestCluster;
import io.meshd.daemon.state.format.Command;
import java.io.ByteArrayInputStream;
import java.io.InputStream;
import java.net.http.HttpResponse;
import java.time.Clock;
import java.time.Instant;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/**
 * Tries each string that a worker reports with {@link HostileText}, which includes what its Engine
 * and registries say. Docker's clients print the state as it is, so it must get only inert text.
 */
@Tag("slow")
final class NodeTextTest extends ManagerAndNodes {
  private static final String AT = "2026-01-01T00:00:00Z";
  private static final String SERVICE = "s".repeat(25);
  private static final String TASK = "t".repeat(25);

  private NodeRecord stored(NodeIdentity node) {
    return requireNonNull(manager.state().nodes().get(node.nodeId()));
  }

  private TaskRecord.Status storedStatus() {
    return requireNonNull(manager.state().tasks().get(TASK)).status();
  }

  private void post(ClusterClient client, String path, JsonNode body) throws Exception {
    HttpResponse<InputStream> answer =
        call(client, manager.identity.controlAddress(), "POST", path, Map.of(), Json.bytes(body));
    try (InputStream content = answer.body()) {
      assertEquals(200, answer.statusCode(), Json.MAPPER.readTree(content).toString());
    }
  }

  private static void assertInert(JsonNode stored, String field) {
    HostileText.strings(stored).forEach(text -> HostileText.assertInert(text, field));
  }

  @Test
  void descriptionsAreEscapedAndBounded() throws Exception {
    NodeIdentity node = manager.join("w1");
    ClusterClient client = client(node);
    Nodes.NodeDescription full =
        TestManager.description("w1")
            .withTls(new Nodes.TlsInfo("root", "subject", "key"))
            .withPlugins(List.of(new Nodes.EnginePlugin("Log", "local")))
            .withGenericResources(
                List.of(
                    new Nodes.GenericResource(
                        new Nodes.NamedResource("gpu", "a"), new Nodes.DiscreteResource("b", 1))));
    JsonNode valid = Json.MAPPER.valueToTree(new AgentMessages.DescribeCall(full));
    for (String field : HostileText.fields(AgentMessages.DescribeCall.class)) {
      for (String text : HostileText.ALL) {
        post(client, AgentMessages.DESCRIBE, HostileText.with(valid, field, text));
        Nodes.NodeDescription description = stored(node).description();
        ObjectNode shown = Json.MAPPER.valueToTree(description);
        String roots = shown.withObjectProperty("TLSInfo").remove("TrustRoot").asText();
        HostileText.assertInert(roots.replace("\n", ""), field); // PEM has lines
        assertInert(shown, field);
        Map<String, String> labels = requireNonNull(description.engine().labels());
        assertTrue(labels.entrySet().containsAll(CommandFormat.labels().entrySet()), field);
      }
    }
  }

  @Test
  void nodeWithOddHostnameJoinsAndItsRepeatedDescriptionWritesNothing() throws Exception {
    String hostname = "w\u001b" + "1".repeat(50_000);
    NodeIdentity node = manager.join(hostname);
    assertEquals(255, stored(node).hostname().length());
    assertTrue(stored(node).hostname().startsWith("w\\u001b11"));

    // An attempt may coincide with a change of the node's status.
    RemoteReports reports = reports(node);
    await()
        .atMost(LIMIT)
        .until(
            () -> {
              long before = manager.state().version();
              reports.describe(TestManager.description(hostname));
              return manager.state().version() == before;
            });
  }

  @Test
  void taskReportsAreEscapedAndBounded() throws Exception {
    NodeIdentity node = manager.join("w1");
    ClusterClient client = client(node);
    manager.must(new Command.CreateService(AT, SERVICE, TestCluster.spec("web", 1)));
    Command.NewTask task = new Command.NewTask(TASK, 1, node.nodeId(), TaskState.RUNNING, null);
    manager.must(new Command.CreateTasks(AT, SERVICE, List.of(task)));
    Services.PortConfig port =
        new Services.PortConfig(null, "tcp", 80, 8080, "host", "192.0.2.1", null);
    int pid = 1;
    for (String field : HostileText.fields(TaskRecord.Status.class)) {
      for (String text : HostileText.ALL) {
        pid++;
        TaskRecord.Status valid =
            new TaskRecord.Status(
                    TaskState.STARTING,
                    AT,
                    "starting",
                    "error",
                    pid,
                    null,
                    List.of(port),
                    "c".repeat(64),
                    "sha256:" + pid,
                    List.of("80/tcp"))
                .withExits(
                    new TaskExits(
                        1, List.of(new TaskExits.Run(AT, AT, "failed", 1, false)), false));
        ObjectNode call = Json.MAPPER.createObjectNode();
        call.putArray("reports")
            .addObject()
            .put("taskId", TASK)
            .set("status", HostileText.with(Json.MAPPER.valueToTree(valid), field, text));
        post(client, AgentMessages.REPORT, call);

        assertEquals(pid, storedStatus().pid(), field);
        assertInert(Json.MAPPER.valueToTree(storedStatus()), field);
        assertTrue(Instant.parse(storedStatus().timestamp()).isAfter(Instant.EPOCH));
        if (!field.startsWith("/hostPorts")) {
          assertEquals(List.of(port), storedStatus().hostPorts());
        }
      }
    }

    // The time would overflow the milliseconds in every node's tables, and the list a log entry.
    TaskRecord.Status extreme =
        new TaskRecord.Status(TaskState.STARTING, Instant.MAX.toString(), null, null, 1, null)
            .withOpenPorts(Collections.nCopies(100_000, "80/tcp"));
    reports(node).send(List.of(new Command.Report(TASK, extreme)));
    assertEquals(1, storedStatus().pid());
    assertTrue(Instant.parse(storedStatus().timestamp()).toEpochMilli() > 0);
    assertNull(storedStatus().openPorts());
  }

  private record Response(String text, List<String> list, Map<String, String> map, JsonNode tree) {}

  /** Doctor, trace and the dashboard show what other nodes respond. */
  @Test
  void responsesAndErrorsOfNodesAreEscaped() throws Exception {
    TestCluster cluster = TestCluster.of(2);
    NodeRecord other = requireNonNull(cluster.state().nodes().get("n2"));
    for (String text : HostileText.ALL) {
      Map<String, String> map = Map.of(text.substring(0, Math.min(text.length(), 9000)), text);
      byte[] sent =
          Json.bytes(new Response(text, List.of(text), map, Json.MAPPER.valueToTree(map)));
      ClusterAccess access =
          new ClusterAccess(
              TestSwarm.leader(cluster),
              _ -> {},
              (_, _, _) -> new ByteArrayInputStream(sent),
              Clock.systemUTC());
      var call = NodeCall.of(Routes.Access.MANAGERS, "text", CommandFormat.FIRST);
      Response read =
          new NodeCall.Document<>(
                  access, call, new TypeReference<Response>() {}, _ -> fail("not this node"))
              .ask(other, NodeCall.Nothing.NOTHING);
      assertEquals(1, read.tree().size());
      assertInert(Json.MAPPER.valueToTree(read), "a response");
    }
    byte[] error = Json.bytes(Map.of("message", HostileText.CONTROLS));
    HostileText.assertInert(ErrorText.of(500, new ByteArrayInputStream(error)), "an error");
  }
}
