package io.meshd.daemon.state.machine;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertArrayEquals;

import io.meshd.daemon.raft.ReplicatedLog;
import io.meshd.daemon.state.ClusterState;
import io.meshd.daemon.state.CommandFormat;
import io.meshd.daemon.state.Filled;
import io.meshd.daemon.state.Outcome;
import io.meshd.daemon.state.TestCluster;
import io.meshd.daemon.state.format.Command;
import io.meshd.daemon.state.format.Snapshot;
import io.meshd.daemon.state.format.SnapshotException;
import io.meshd.daemon.state.format.StateCodec;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.Arrays;
import java.util.stream.Stream;
import java.util.zip.CRC32C;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/**
 * Entries of the Raft log, and snapshots of the state. The input is also tried as the content of a
 * snapshot with a valid checksum.
 */
class StateMachineFuzzTest {
  private final ClusterState state = cluster().state();

  private static TestCluster cluster() {
    TestCluster cluster = TestCluster.of(1);
    cluster.done(TestCluster.createService("web", TestCluster.spec("web", 1)));
    cluster.tasks("web", "n1", "task");
    return cluster;
  }

  static Stream<byte[]> seeds() {
    return Stream.concat(
        Arrays.stream(Command.class.getPermittedSubclasses())
            .map(type -> StateCodec.encode((Command) Filled.of(type))),
        Stream.of(
            StateCodec.encode(TestCluster.createNetwork("net", "net")),
            StateCodec.encode(cluster().state()),
            Snapshot.write(ClusterState.empty()),
            "{\"nodes\":{\"n1\":null}}".getBytes(UTF_8)));
  }

  @ParameterizedTest
  @MethodSource("seeds")
  void appliesOrRefuses(byte[] input) throws IOException {
    StateMachine machine = new StateMachine(state);
    if (StateCodec.decodeOutcome(machine.apply(input)) instanceof Outcome.Done) {
      survivesEncoding(machine.state());
    }
    restore(input);
    CRC32C crc = new CRC32C();
    crc.update(ByteBuffer.allocate(4).putInt(0, CommandFormat.CURRENT));
    crc.update(input);
    restore(
        ByteBuffer.allocate(16 + input.length)
            .put("MSHD".getBytes(UTF_8))
            .putInt(CommandFormat.CURRENT)
            .putInt((int) crc.getValue())
            .putInt(input.length)
            .put(input)
            .array());
  }

  private static void restore(byte[] snapshot) throws IOException {
    ClusterState restored;
    try {
      restored = Snapshot.read(new ByteArrayInputStream(snapshot));
    } catch (SnapshotException | ReplicatedLog.LaterFormatException refused) {
      return;
    }
    survivesEncoding(restored);
  }

  private static void survivesEncoding(ClusterState state) {
    byte[] encoded = StateCodec.encode(state);
    assertArrayEquals(encoded, StateCodec.encode(StateCodec.decode(encoded)));
  }
}
