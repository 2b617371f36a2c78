package io.meshd.daemon.cluster.watch;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertEquals;

import io.meshd.daemon.state.ClusterState;
import io.meshd.daemon.state.TestCluster;
import io.meshd.daemon.state.format.StateDelta;
import java.io.BufferedInputStream;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.util.Objects;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/** The lines of the state stream that a node reads from a manager. */
@Tag("network-input")
class StateStreamFuzzTest {
  static Stream<byte[]> seeds() {
    TestCluster cluster = TestCluster.of(1);
    ClusterState empty = ClusterState.empty();
    ClusterState first = cluster.state();
    cluster.done(TestCluster.createService("web", TestCluster.spec("web", 1)));
    cluster.tasks("web", "n1", "task");
    return Stream.of(
        new WatchLine.Beat(7).encode(),
        new WatchLine.Full(empty).encode(),
        new WatchLine.Full(cluster.state()).encode(),
        new WatchLine.Delta(StateDelta.between(empty, empty)).encode(),
        new WatchLine.Delta(StateDelta.between(first, cluster.state())).encode(),
        "{\"beat\":1}\n{\"delta\":\n".getBytes(UTF_8));
  }

  @ParameterizedTest
  @MethodSource("seeds")
  void readsOrRefuses(byte[] input) throws IOException {
    BufferedInputStream stream = stream(input);
    for (WatchLine line = next(stream); line != null; line = next(stream)) {
      byte[] encoded = line.encode();
      WatchLine again = Objects.requireNonNull(WatchLine.read(stream(encoded)));
      assertEquals(new String(encoded, UTF_8), new String(again.encode(), UTF_8));
    }
  }

  private static BufferedInputStream stream(byte[] bytes) {
    return new BufferedInputStream(new ByteArrayInputStream(bytes), 64);
  }

  private static @Nullable WatchLine next(BufferedInputStream stream) {
    try {
      return WatchLine.read(stream);
    } catch (IOException refused) {
      return null;
    }
  }
}
