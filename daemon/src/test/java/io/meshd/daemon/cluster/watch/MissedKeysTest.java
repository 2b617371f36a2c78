package io.meshd.daemon.cluster.watch;

import static java.util.Objects.requireNonNull;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertInstanceOf;

import io.meshd.daemon.cluster.certs.KeyRotator;
import io.meshd.daemon.state.ClusterRecord;
import io.meshd.daemon.state.ClusterState;
import io.meshd.daemon.state.TestCluster;
import io.meshd.daemon.state.format.Command;
import java.io.BufferedInputStream;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import org.junit.jupiter.api.Test;

class MissedKeysTest {
  @Test
  void returningNodeGetsTheKeysThatItHasMissed() throws IOException {
    TestCluster cluster = TestCluster.of(2);
    ClusterState before = cluster.state();
    cluster.done(new Command.RequestKeyRotation(TestCluster.AT));
    long version = requireNonNull(cluster.state().cluster()).keysVersion();
    String key = KeyRotator.newKey();
    cluster.done(new Command.AdvanceKeyRotation(TestCluster.AT, version, key, key));
    ByteArrayOutputStream sent = new ByteArrayOutputStream();

    new WatchPosition("n2", cluster.state(), new EncodedDeltaCache()).writeFirst(before, sent);

    var line = new BufferedInputStream(new ByteArrayInputStream(sent.toByteArray()));
    WatchLine.Delta first = assertInstanceOf(WatchLine.Delta.class, WatchLine.read(line));
    ClusterRecord received = requireNonNull(first.delta().applyTo(before).cluster());
    assertEquals(key, received.dataKeys().getLast());
    assertEquals(key, received.gossipKeys().getLast());
  }
}
