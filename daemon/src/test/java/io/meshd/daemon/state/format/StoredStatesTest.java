package io.meshd.daemon.state.format;

import static io.meshd.daemon.state.TestCluster.AT;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.meshd.api.Json;
import io.meshd.api.Nodes;
import io.meshd.api.Services;
import io.meshd.daemon.cluster.control.AgentMessages.ReportCall;
import io.meshd.daemon.cluster.orchestrate.Rebalancing;
import io.meshd.daemon.state.ClusterState;
import io.meshd.daemon.state.NodeRecord;
import io.meshd.daemon.state.RestartTiming;
import io.meshd.daemon.state.ServiceRecord;
import io.meshd.daemon.state.TestCluster;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.Objects;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.NullAndEmptySource;
import org.junit.jupiter.params.provider.ValueSource;

/** States and modes in Raft commands, snapshots and node reports, also from a newer version. */
final class StoredStatesTest {
  private static final String REPORTS =
      "\"reports\":[{\"taskId\":\"t\",\"status\":{\"state\":%s,\"timestamp\":\"T\"}}]";

  private final TestCluster cluster = TestCluster.of(2);

  @BeforeEach
  void createService() {
    Services.ServiceSpec spec = TestCluster.spec("web", 1);
    var policy = new Services.RestartPolicy("none", null, null, null);
    cluster.done(TestCluster.createService("s", spec));
    cluster.done(
        TestCluster.createService(
            "o",
            TestCluster.with(
                TestCluster.spec("once", 1), spec.taskTemplate().withRestartPolicy(policy))));
    cluster.tasks("s", "n1", "t");
  }

  @Test
  void taskStatesKeepTheirNamesAndOrder() throws IOException {
    String[] states =
        ("new pending assigned accepted preparing ready starting running complete shutdown"
                + " failed rejected remove orphaned")
            .split(" ", -1);
    for (int i = 0; i < states.length; i++) {
      String json = Json.text(states[i]);
      assertEquals(entry(json), recoded(entry(json)));
      assertEquals(json, Json.text(report(json).status().state()));
      // Jackson also accepts an enum's position, and spaces around its name.
      assertEquals(report(json), report("" + i));
      assertEquals(report(json), report(Json.text(" " + states[i])));
      assertEquals(entry(json), recoded(entry("" + i)));
    }
  }

  @ParameterizedTest
  @ValueSource(strings = {"", "RUNNING", "Running", "allocated", "suspended"})
  void unknownTaskStateCannotBeRead(String state) {
    String json = Json.text(state);
    assertThrows(IOException.class, () -> report(json));
    assertThrows(UncheckedIOException.class, () -> recoded(entry(json)));
    assertThrows(UncheckedIOException.class, () -> snapshotWith("desiredState", "running", state));
  }

  @Test
  void missingTaskStateIsReadAsNull() throws IOException {
    assertNull(report("null").status().state());
    assertEquals(entry("null").replace("\"state\":null,", ""), recoded(entry("null")));
  }

  @ParameterizedTest
  @NullAndEmptySource
  @ValueSource(strings = {"Manager", "DRAIN", "None", "on_failure", "standby"})
  void commandWithUnknownModeIsRefused(String value) {
    assertEquals("invalid Role: \"" + value + "\"", nodeRefusal(value, "active"));
    assertEquals("invalid Availability: \"" + value + "\"", nodeRefusal("worker", value));
  }

  @ParameterizedTest
  @NullAndEmptySource
  @ValueSource(strings = {"Manager", "DRAIN", "None", "on_failure", "standby"})
  void snapshotKeepsUnknownModes(@Nullable String value) {
    snapshotWith("Availability", "active", value);
    ServiceRecord once =
        Objects.requireNonNull(snapshotWith("Condition", "none", value).services().get("o"));
    assertFalse(RestartTiming.neverRestarts(once.spec().taskTemplate()));
    ClusterState state = snapshotWith("Role", "manager", value);
    if (value != null) {
      assertFalse(state.nodes().values().stream().anyMatch(NodeRecord::manager));
    }
  }

  @ParameterizedTest
  @CsvSource({
    "updating, false, it is being updated",
    "paused, false, its update is paused",
    "completed, false,",
    "rollback_started, true, it is being updated",
    "rollback_paused, true, its update is paused",
    "rollback_completed, true,",
    "rollback_queued, true,",
    "canary_paused, false, its update is paused",
    "Updating, false,",
    "ROLLBACK_PAUSED, false,",
    "'', false,",
    ", false,"
  })
  void anyUpdateStateIsStored(@Nullable String state, boolean rollback, @Nullable String obstacle) {
    cluster.done(cluster.update("web", cluster.service("web").spec()));
    cluster.done(
        new Command.SetUpdateStatus(
            AT, "s", new Services.UpdateStatus("updating", "T", null, null)));
    cluster.done(
        new Command.SetUpdateStatus(AT, "s", new Services.UpdateStatus(state, "T", null, null)));

    String stored =
        "\"updateStatus\":{"
            + (state == null ? "" : field("State", state) + ",")
            + "\"StartedAt\":\"T\"}";
    assertTrue(text(cluster.state()).contains(stored), stored);
    ServiceRecord service = cluster.service("web");
    assertEquals(rollback, service.rollbackSpec() == null);
    assertEquals(
        Objects.requireNonNullElse(obstacle, "some of its tasks are waiting, starting or stopping"),
        new Rebalancing(cluster.state(), service, true).obstacle(false));
  }

  @Test
  void newNodeWithoutRoleIsMalformed() throws IOException {
    NodeRecord node = Objects.requireNonNull(cluster.state().nodes().get("n2"));
    Nodes.NodeSpec spec = Json.MAPPER.readValue("{}", Nodes.NodeSpec.class);
    assertEquals(
        "malformed command",
        cluster.refusal(
            new Command.UpsertNode(
                AT, "n3", spec, node.description(), "192.0.2.3", "192.0.2.3:2377")));
  }

  private String nodeRefusal(String role, String availability) {
    long version = Objects.requireNonNull(cluster.state().nodes().get("n2")).version();
    return cluster.refusal(
        new Command.UpdateNodeSpec(
            AT, "n2", version, new Nodes.NodeSpec(null, null, role, availability)));
  }

  /** Reads the snapshot with one field changed or removed, and checks that it encodes the same. */
  private ClusterState snapshotWith(String name, String old, @Nullable String value) {
    String original = text(cluster.state());
    String field = field(name, old);
    assertTrue(original.contains(field), field);
    String changed =
        value == null
            ? original.replaceAll(",?" + field, "")
            : original.replace(field, field(name, value));
    ClusterState state = StateCodec.decode(changed.getBytes(UTF_8));
    assertEquals(changed, text(state));
    return state;
  }

  private static String field(String name, String value) {
    return Json.text(name) + ":" + Json.text(value);
  }

  private static String text(ClusterState state) {
    return new String(StateCodec.encode(state), UTF_8);
  }

  private static Command.Report report(String state) throws IOException {
    return Json.MAPPER
        .readValue("{" + REPORTS.formatted(state) + "}", ReportCall.class)
        .reports()
        .getFirst();
  }

  private static String entry(String state) {
    return "{\"type\":\"report-tasks\",\"at\":\"T\"," + REPORTS.formatted(state) + "}";
  }

  private static String recoded(String entry) {
    return new String(StateCodec.encode(StateCodec.decodeCommand(entry.getBytes(UTF_8)), 1), UTF_8);
  }
}
