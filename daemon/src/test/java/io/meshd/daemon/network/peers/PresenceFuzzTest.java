package io.meshd.daemon.network.peers;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertEquals;

import io.meshd.daemon.cluster.control.Authorities;
import io.meshd.daemon.security.ClusterCa;
import io.meshd.daemon.security.SignedStatement;
import io.meshd.daemon.state.Assignment;
import io.meshd.daemon.state.Attachment;
import io.meshd.daemon.state.ClusterState;
import io.meshd.daemon.state.TestCluster;
import io.meshd.daemon.state.format.StateCodec;
import io.meshd.gossip.wire.Bytes;
import java.io.UncheckedIOException;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/**
 * The gossip records of an endpoint, with its assignment. The input is also tried as the content of
 * an assignment with a valid signature, which only a manager can make.
 */
@Tag("network-input")
class PresenceFuzzTest {
  private static final String NET = "net";
  private static final ClusterCa CA = ClusterCa.create();
  private static final TestCluster CLUSTER = TestCluster.of(2, Authorities.of(CA));

  /** The receiver's state, which lacks the task. */
  private static final ClusterState OLD;

  private static final Attachment PLACE;

  static {
    CLUSTER.done(TestCluster.createNetwork(NET, NET));
    CLUSTER.done(
        TestCluster.createService(
            "web",
            TestCluster.with(TestCluster.spec("web", 1, NET), null, TestCluster.port(8080, 80))));
    OLD = CLUSTER.state();
    CLUSTER.tasks("web", "n2", "task");
    PLACE = CLUSTER.task("task").attachments().getFirst();
  }

  static Stream<byte[]> seeds() {
    byte[] assignment =
        StateCodec.encode(Objects.requireNonNull(Assignment.of(CLUSTER.state(), "n2", "task")));
    Presence presence = presence(SignedStatement.sign(CA, "cluster", assignment));
    return Stream.of(
        assignment,
        // The task has no ports, which failed each later update of the peers.
        new String(assignment, UTF_8).replace("[[\"tcp\",8080,80,null]]", "null").getBytes(UTF_8),
        PresenceCodec.endpoint(presence).toArray(),
        Objects.requireNonNull(PresenceCodec.backend(presence)).toArray());
  }

  private static Presence presence(byte[] statement) {
    return new Presence(
        PLACE.address(), PLACE.mac(), Presence.Answers.NEW_FLOWS, 1, Bytes.of(statement));
  }

  @ParameterizedTest
  @MethodSource("seeds")
  void readsOrIgnores(byte[] input) {
    PresenceCodec.BackendRecord backend = PresenceCodec.backend(Bytes.of(input));
    if (backend != null) {
      Presence presence = new Presence("", "", backend.answers(), backend.since());
      assertEquals(
          backend, PresenceCodec.backend(Objects.requireNonNull(PresenceCodec.backend(presence))));
      var _ = backend.answers().applyTo(CLUSTER.task("task"), backend.since());
    }
    PresenceCodec.Place place = PresenceCodec.place(Bytes.of(input));
    if (place != null) {
      Presence presence =
          new Presence(
              place.address(), place.mac(), Presence.Answers.NOTHING, 0, place.assignment());
      assertEquals(place, PresenceCodec.place(PresenceCodec.endpoint(presence)));
      for (Assignment accepted : hear(presence)) {
        assertEquals(Assignment.of(CLUSTER.state(), "n2", "task"), accepted, "forged");
      }
    }
    if (isAssignment(input)) {
      var _ = hear(presence(SignedStatement.sign(CA, "cluster", input)));
    }
  }

  private static boolean isAssignment(byte[] json) {
    Assignment assignment;
    try {
      assignment = StateCodec.decodeAssignment(json);
    } catch (UncheckedIOException refused) {
      return false;
    }
    assertEquals(assignment, StateCodec.decodeAssignment(StateCodec.encode(assignment)));
    return true;
  }

  /** Returns the assignments that the receiver has accepted. */
  private static List<Assignment> hear(Presence presence) {
    HeardAssignments heard = new HeardAssignments();
    String announcer = new PeerFacts.Announcer("n2", PLACE.networkId()).key();
    var _ = heard.addTo(OLD, new PeerFacts(Map.of(), Map.of(announcer, Map.of("task", presence))));
    return heard.all();
  }
}
