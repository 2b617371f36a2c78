package io.meshd.daemon.state.machine;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertInstanceOf;
import static org.junit.jupiter.api.Assertions.assertNotEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.meshd.api.Services;
import io.meshd.daemon.state.ClusterState;
import io.meshd.daemon.state.CommandFormat;
import io.meshd.daemon.state.History;
import io.meshd.daemon.state.Outcome;
import io.meshd.daemon.state.TestCluster;
import io.meshd.daemon.state.format.Command;
import io.meshd.daemon.state.format.StateCodec;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

class RestoredStateTest {
  private static final String LATER = "2026-02-02T00:00:00.000000000Z";

  /** Most bytes of a log entry. */
  private static final int ENTRY = 255 << 10;

  private static TestCluster used() {
    TestCluster cluster = TestCluster.of(5);
    for (int i = 1; i <= 40; i++) {
      cluster.done(TestCluster.createNetwork("net" + i, "net-" + i));
    }
    cluster.done(new Command.RemoveNetwork(TestCluster.AT, "net40"));
    return cluster;
  }

  /** The state as text, without its version. */
  private static String content(ClusterState state) {
    return new String(StateCodec.encode(state), StandardCharsets.UTF_8)
        .replaceFirst("\"version\":\\d+", "");
  }

  @Test
  void restoresStateFromPiecesOfAnySize() {
    TestCluster cluster = used();
    for (int most : List.of(1, 900, 1 << 20)) {
      List<Command> commands = RestoredState.commands(cluster.state(), LATER, most);
      assertEquals(most == 1 << 20, commands.size() == 1);
      TestCluster restored = new TestCluster();
      for (Command command : commands) {
        restored.done(command);
        restored.machine().restore(restored.machine().snapshot());
      }
      assertEquals(content(cluster.state()), content(restored.state()));
      assertEquals(cluster.state().version() + History.GAP, restored.state().version());
      assertTrue(
          commands.stream().allMatch(c -> most == 1 || StateCodec.encode(c).length < most + 4000));
      // The allocators continue, so that recently freed values are not reused at once.
      cluster.done(TestCluster.createNetwork("next", "next"));
      restored.done(TestCluster.createNetwork("next", "next"));
      assertEquals(cluster.network("next").subnet(), restored.network("next").subnet());
      assertEquals(cluster.network("next").vni(), restored.network("next").vni());
      assertNotEquals(cluster.network("next").version(), restored.network("next").version());
      cluster.done(new Command.RemoveNetwork(TestCluster.AT, "next"));
    }
  }

  @Test
  void restoresServiceThatIsLongerThanEntry() {
    TestCluster cluster = TestCluster.of(2);
    Services.PortConfig[] ports =
        IntStream.range(10_000, 12_000)
            .mapToObj(port -> TestCluster.port(port, port))
            .toArray(Services.PortConfig[]::new);
    Services.ServiceSpec spec = TestCluster.with(TestCluster.spec("web", 1), null, ports);
    cluster.done(TestCluster.createService("s", spec));
    cluster.done(cluster.update("web", spec));
    assertTrue(StateCodec.encodedBytes(cluster.service("web")) > ENTRY);
    // The backup is of managers of an earlier version.
    String earlier =
        new String(StateCodec.encode(cluster.state()), StandardCharsets.UTF_8)
            .replaceAll("(?<=meshd.log-format\":\")\\d+", "7");
    ClusterState state = StateCodec.decode(earlier.getBytes(StandardCharsets.UTF_8));
    assertEquals(7, CommandFormat.agreed(state));

    TestCluster restored = new TestCluster();
    for (Command command : RestoredState.commands(state, LATER, 128 << 10)) {
      assertTrue(StateCodec.encode(command).length < ENTRY);
      restored.done(command);
      restored.machine().restore(restored.machine().snapshot());
    }
    assertEquals(content(state), content(restored.state()));
  }

  @Test
  void refusesPiecesInLogWithCluster() {
    TestCluster cluster = used();
    for (Command command : RestoredState.commands(used().state(), LATER, 900)) {
      assertEquals("the cluster already exists", cluster.refusal(command));
    }
  }

  @Test
  void clusterExistsOnlyAfterLastPiece() {
    TestCluster restored = new TestCluster();
    List<Command> commands = RestoredState.commands(used().state(), LATER, 900);
    for (Command command : commands.subList(0, commands.size() - 1)) {
      restored.done(command);
      assertInstanceOf(
          Outcome.Refused.class, restored.apply(TestCluster.createNetwork("early", "early")));
    }
  }
}
