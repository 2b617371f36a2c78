package io.meshd.daemon.cluster.control;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertEquals;

import com.fasterxml.jackson.annotation.JsonInclude;
import com.fasterxml.jackson.databind.json.JsonMapper;
import io.meshd.api.Json;
import io.meshd.api.Nodes;
import io.meshd.api.Services;
import io.meshd.api.TaskState;
import io.meshd.daemon.cluster.watch.SimulatedWatch;
import io.meshd.daemon.cluster.watch.WatchLine;
import io.meshd.daemon.http.JsonBody;
import io.meshd.daemon.state.Allocation;
import io.meshd.daemon.state.Attachment;
import io.meshd.daemon.state.ClusterState;
import io.meshd.daemon.state.NodeAddress;
import io.meshd.daemon.state.PayloadStore;
import io.meshd.daemon.state.TaskRecord;
import io.meshd.daemon.state.format.Command;
import io.meshd.daemon.state.format.StateDelta;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;
import org.pcollections.HashTreePMap;

/**
 * Messages of an earlier version, kept in files that never change: during an upgrade, nodes of two
 * versions are in one cluster. Fields that were added since are null in these messages. The records
 * of the state, which the watch sends, have their own files.
 */
class GoldenMessagesTest {
  private static final Path FILES =
      Path.of("src/test/resources/io/meshd/daemon/cluster/control/messages-1");

  /** Omits null fields, which the earlier version did not have. */
  private static final JsonMapper EARLIER =
      Json.MAPPER
          .rebuild()
          .defaultPropertyInclusion(
              JsonInclude.Value.construct(JsonInclude.Include.NON_NULL, JsonInclude.Include.ALWAYS))
          .build();

  private static final Nodes.NodeDescription DESCRIPTION =
      new Nodes.NodeDescription(
          "host2",
          new Nodes.Platform("x86_64", "linux"),
          new Nodes.Resources(2_000_000_000L, 4096),
          new Nodes.Engine("0.1.0", Map.of("meshd.log-format", "4")),
          new Nodes.TlsInfo("root", "subject", "key"));

  private static final TaskRecord.Status STATUS =
      new TaskRecord.Status(
          TaskState.FAILED,
          "2026-01-01T00:00:00Z",
          "finished",
          "exit code 3",
          812,
          3,
          List.of(new Services.PortConfig("http", "tcp", 80, 8080, "host", "192.0.2.2", "snat")),
          "container",
          "sha256:1",
          null);

  private static final NodeAddress ADDRESS =
      new NodeAddress("node1", new Attachment("net", "10.0.1.3", "02:42:0a:00:01:03"));

  static Stream<Record> messages() {
    return Stream.of(
        new AgentMessages.JoinCall(
            "token", "request", "active", DESCRIPTION, "192.0.2.2", 2377, "192.0.2.3"),
        new AgentMessages.JoinAnswer(
            "node2",
            "cluster",
            "worker",
            "certificate",
            "root",
            List.of("192.0.2.1:2377"),
            "192.0.2.2",
            "192.0.2.2:2377",
            "192.0.2.3",
            4789,
            null,
            null),
        new AgentMessages.RenewCall("request"),
        new AgentMessages.RenewAnswer("certificate"),
        new AgentMessages.MembersAnswer(List.of("node1"), Map.of("node1", "192.0.2.1:2377")),
        new AgentMessages.DescribeCall(DESCRIPTION),
        new AgentMessages.ReportCall(List.of(new Command.Report("task", STATUS))));
  }

  static Stream<WatchLine> lines() {
    return Stream.of(
        new WatchLine.Full(
            new ClusterState(
                7,
                null,
                HashTreePMap.empty(),
                HashTreePMap.empty(),
                HashTreePMap.empty(),
                HashTreePMap.empty(),
                HashTreePMap.empty(),
                HashTreePMap.singleton("net/node1", ADDRESS),
                new Allocation(Map.of(), 0, Map.of()),
                PayloadStore.EMPTY)),
        new WatchLine.Delta(
            new StateDelta(
                7,
                9,
                null,
                unchanged(),
                unchanged(),
                unchanged(),
                unchanged(),
                unchanged(),
                new StateDelta.Entries<>(Map.of("net/node1", ADDRESS), List.of("net/node2")),
                null,
                null,
                null)),
        new WatchLine.Beat(9));
  }

  private static <V> StateDelta.Entries<V> unchanged() {
    return new StateDelta.Entries<>(Map.of(), List.of());
  }

  private static String stored(Object message) throws IOException {
    return Files.readString(FILES.resolve(message.getClass().getSimpleName() + ".json")).strip();
  }

  @ParameterizedTest
  @MethodSource("messages")
  void readsMessagesOfEarlierVersion(Record message) throws IOException {
    assertEquals(message, JsonBody.read(stored(message).getBytes(UTF_8), message.getClass()));
  }

  @ParameterizedTest
  @MethodSource("messages")
  void writesMessagesForEarlierVersion(Record message) throws IOException {
    byte[] now = EARLIER.writeValueAsBytes(message);
    assertEquals(EARLIER.readTree(stored(message)), EARLIER.readTree(now));
  }

  @ParameterizedTest
  @MethodSource("messages")
  void ignoresLaterFieldsOfMessages(Record message) {
    String later = new String(Json.bytes(message), UTF_8).replaceFirst("\\{", "{\"later\":[1],");
    assertEquals(message, JsonBody.read(later.getBytes(UTF_8), message.getClass()));
  }

  @ParameterizedTest
  @MethodSource("lines")
  void readsAndWritesWatchLinesOfEarlierVersion(WatchLine line) throws IOException {
    assertEquals(line, SimulatedWatch.decode((stored(line) + "\n").getBytes(UTF_8)));
    assertEquals(EARLIER.readTree(stored(line)), EARLIER.readTree(line.encode()));
  }

  /** States and deltas may get new fields; a beat is a number. */
  @ParameterizedTest
  @MethodSource("lines")
  void ignoresLaterFieldsOfWatchLines(WatchLine line) throws IOException {
    String later =
        new String(line.encode(), UTF_8).strip().replaceFirst(":\\{", ":{\"later\":[1],");
    assertEquals(line, SimulatedWatch.decode((later + "\n").getBytes(UTF_8)));
  }
}
