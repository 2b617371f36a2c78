package io.meshd.gossip.records;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static org.junit.jupiter.api.Assertions.assertEquals;

import io.meshd.gossip.protocol.GossipNode;
import io.meshd.gossip.records.RecordMessage.Delta;
import io.meshd.gossip.records.RecordMessage.Digests;
import io.meshd.gossip.records.RecordMessage.Entry;
import io.meshd.gossip.records.RecordMessage.Pull;
import io.meshd.gossip.records.RecordMessage.Snapshot;
import io.meshd.gossip.records.RecordMessage.Snapshots;
import io.meshd.gossip.records.RecordMessage.Summary;
import io.meshd.gossip.records.RecordMessage.Want;
import io.meshd.gossip.wire.Address;
import io.meshd.gossip.wire.Bytes;
import io.meshd.gossip.wire.Message;
import io.meshd.gossip.wire.PacketCodec;
import io.meshd.gossip.wire.PushPull;
import io.meshd.gossip.wire.Serf;
import io.meshd.gossip.wire.StreamCodec;
import io.meshd.gossip.wire.StreamMessage;
import io.meshd.gossip.wire.Tags;
import io.meshd.gossip.wire.WireException;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.time.Duration;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/**
 * Record messages, packets and streams that a running member of a simulated cluster receives. No
 * member may fail, or send what the others cannot decode.
 */
@Tag("network-input")
class GossipMemberFuzzTest {
  private static final String SEPARATOR = "\n--\n";
  private static final PacketCodec PACKETS = new PacketCodec("", null);
  private static final StreamCodec STREAMS = new StreamCodec("", null);
  private static final Bytes VALUE = RecordCluster.bytes("value");
  private static final Bytes IP = Bytes.of(new byte[] {10, 9, 9, 9});

  static Stream<byte[]> seeds() {
    byte[] delta = record(new Delta("net", "n0", 1, 9, 8, "ep", VALUE, true));
    byte[] snapshots =
        record(
            new Snapshots(
                List.of(
                    new Snapshot(
                        "net",
                        "n0",
                        1,
                        12,
                        4,
                        List.of(3L),
                        List.of(new Entry("a", 11, VALUE), new Entry("b", 12, null))))));
    Message.Source source = new Message.Source(IP, 7946, "n9");
    Bytes meta = Tags.encode(Map.of("role", "worker"));
    PushPull.NodeState node =
        new PushPull.NodeState(
            "n9", IP, 7946, meta, 1, PushPull.Liveness.ALIVE, Message.Versions.OURS);
    byte[] notUtf8 = record(new Summary("x".repeat(200), 1));
    Arrays.fill(notUtf8, 3, 203, (byte) 0xff);
    return Stream.of(
        join(delta, snapshots),
        record(new Delta("net", "n0", 2, 300, 9, "large", null, false)),
        record(
            new Digests("n0", List.of("net"), List.of(new Digest("net", "n0", 1, 1, 1, 77, true)))),
        record(new Pull("n0", List.of(new Want("net", "n1", 1, 5), new Want("net", "n0", 0, -1)))),
        record(new Summary("n0", 1)),
        notUtf8,
        join(
            PacketCodec.encode(node.toAlive()),
            PacketCodec.encode(new Message.Suspect(1, "n9", "n0")),
            PacketCodec.encode(new Message.Dead(1, "n9", "n9"))),
        PacketCodec.encode(new Message.Suspect(1, "n1", "n0")),
        PacketCodec.encode(new Message.Ping(1, "n1", source)),
        join(
            PacketCodec.encode(new Message.IndirectPing(1, IP, 7946, "n9", true, source)),
            PacketCodec.encode(new Message.Ack(1, VALUE))),
        PacketCodec.encode(new Message.User(Serf.leaveIntent(9, "n0"))),
        STREAMS.encode(
            new StreamMessage.State(
                new PushPull(true, List.of(node), Serf.state(3, Bytes.of(snapshots))))));
  }

  private static byte[] record(RecordMessage message) {
    return RecordCodec.encode(message).toArray();
  }

  private static byte[] join(byte[]... messages) {
    return Arrays.stream(messages)
        .map(message -> new String(message, ISO_8859_1))
        .collect(Collectors.joining(SEPARATOR))
        .getBytes(ISO_8859_1);
  }

  @ParameterizedTest
  @MethodSource("seeds")
  void survivesMessages(byte[] input) throws IOException {
    RecordCluster cluster = RecordCluster.of(2, 17, "net");
    cluster.member(1).publish("net", "ep", "v");
    GossipNode member = cluster.member(1).node;
    Address from = cluster.member(0).machine.address();
    for (String part : new String(input, ISO_8859_1).split(SEPARATOR, 16)) {
      byte[] bytes = part.getBytes(ISO_8859_1);
      receiveRecord(member, from, Bytes.of(bytes));
      receivePacket(member, from, bytes);
      receiveStream(member, bytes);
      cluster.run(Duration.ofMillis(100));
    }
    cluster.run(Duration.ofSeconds(3));
  }

  private static void receiveRecord(GossipNode member, Address from, Bytes bytes)
      throws IOException {
    RecordMessage message;
    try {
      message = RecordCodec.decode(bytes);
    } catch (WireException refused) {
      return;
    }
    assertEquals(message, RecordCodec.decode(RecordCodec.encode(message)));
    member.packet(from, List.of(new Message.User(Serf.message(bytes))));
    respond(member, new StreamMessage.User(Serf.message(bytes)));
  }

  private static void receivePacket(GossipNode member, Address from, byte[] bytes) {
    List<Message> messages;
    try {
      messages = PACKETS.decode(bytes);
    } catch (WireException refused) {
      return;
    }
    member.packet(from, messages);
  }

  private static void receiveStream(GossipNode member, byte[] bytes) throws IOException {
    StreamMessage request;
    try {
      request = STREAMS.decode(new ByteArrayInputStream(bytes));
    } catch (WireException refused) {
      return;
    }
    respond(member, request);
  }

  private static void respond(GossipNode member, StreamMessage request) throws IOException {
    StreamMessage response = member.stream(request);
    if (response != null) {
      assertEquals(response, STREAMS.decode(new ByteArrayInputStream(STREAMS.encode(response))));
    }
  }
}
