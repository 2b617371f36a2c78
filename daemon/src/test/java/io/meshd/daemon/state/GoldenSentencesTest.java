package io.meshd.daemon.state;

import static java.util.Objects.requireNonNull;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertIterableEquals;

import io.meshd.api.FixedText;
import io.meshd.api.Sentence;
import io.meshd.api.TaskState;
import io.meshd.daemon.state.NodeRecord.NodeState;
import io.meshd.daemon.state.format.Command;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Pins the sentences that released versions store or send, and then compare. No row may change. */
class GoldenSentencesTest {
  private static final Map<String, Predicate<NodeRecord>> PREDICATES =
      Map.of(
          "up",
          NodeRecord::up,
          "stopped",
          NodeRecord::stopped,
          "silent",
          NodeRecord::silent,
          "impaired",
          NodeRecord::impaired,
          "lacksAddress",
          NodeRecord::lacksAddress,
          "responds",
          NodeRecord::responds,
          "lost",
          NodeRecord::lost,
          "unattended",
          NodeRecord::unattended,
          "unreachable",
          NodeRecord::unreachable,
          "stalled",
          NodeRecord::stalled);

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          responds up                       | READY        |
          up                                | UNKNOWN      |
          up                                | UNKNOWN      | a message of a later version
          stopped                           | DISCONNECTED | meshd was stopped
          lost                              | DOWN         | meshd was stopped
          lost silent                       | UNKNOWN      | no response: traffic avoids the node, its tasks are kept
          responds up                       | READY        | no response: traffic avoids the node, its tasks are kept
          impaired responds up              | UNKNOWN      | disk full: it keeps its tasks and gets no new ones
          lost                              | DOWN         | disk full: it keeps its tasks and gets no new ones
          impaired up                       | UNKNOWN      | the manager is locked, or cannot reach the leader: it keeps its tasks and gets no new ones
          impaired lacksAddress responds up | UNKNOWN      | no interface has the node's address 10.0.0.9: it keeps its tasks and gets no new ones
          lost                              | DOWN         | heartbeat failure
          lacksAddress lost                 | DOWN         | heartbeat failure: the node reaches the leader, but does not respond to gossip (TCP and UDP 7946); no interface has the node's address 10.0.0.9
          responds unreachable up           | READY        | no response on the data path
          lost unattended                   | DOWN         | no daemon, but its kernel carries frames
          lost stalled unattended           | DOWN         | no daemon, but its kernel carries frames; open connections are kept
          lost stalled                      | DOWN         | no response; open connections are kept
          """)
  void statusMessageKeepsItsMeaning(String meaning, NodeState state, @Nullable String message) {
    TestCluster cluster = TestCluster.of(1);
    cluster.done(new Command.SetNodeStatus(TestCluster.AT, "n1", state, message));
    NodeRecord node = requireNonNull(cluster.state().nodes().get("n1"));

    assertEquals(
        meaning,
        PREDICATES.entrySet().stream()
            .filter(each -> each.getValue().test(node))
            .map(Map.Entry::getKey)
            .sorted()
            .collect(Collectors.joining(" ")));
  }

  @ParameterizedTest
  @CsvSource({"pending task scheduling on node n7, false", "pending update on node n7, true"})
  void pendingTaskNamesItsNode(String message, boolean holdsUpdate) {
    TaskRecord.Edit task = Filled.of(TaskRecord.class).new Edit();
    task.nodeId = "";
    task.status =
        new TaskRecord.Status(TaskState.PENDING, TestCluster.AT, message, null, null, null);

    assertEquals(new AwaitedNode("n7", holdsUpdate), AwaitedNode.of(task.build()));
    assertEquals(message, new AwaitedNode("n7", holdsUpdate).message());
  }

  @Test
  void sentencesKeepTheirWording() throws IOException {
    List<String> lines =
        Stream.<Sentence>concat(Stream.of(NodeCondition.values()), Stream.of(FixedText.values()))
            .map(each -> each + " | " + each.template())
            .toList();

    assertIterableEquals(
        Files.readAllLines(Path.of("src/test/resources/io/meshd/daemon/state/sentences.txt")),
        lines);
  }
}
