package io.meshd.gossip.wire;

import static org.junit.jupiter.api.Assertions.assertEquals;

import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/** Datagrams and streams of gossip, in plaintext and behind label, encryption and checksum. */
@Tag("network-input")
class GossipWireFuzzTest {
  private static final String LABEL = "cluster";
  private static final PacketCodec PACKETS = new PacketCodec("", null);
  private static final PacketCodec SEALED_PACKETS = new PacketCodec(LABEL, CapturedFrame.KEYS);
  private static final StreamCodec STREAMS = new StreamCodec("", null);
  private static final StreamCodec SEALED_STREAMS = new StreamCodec(LABEL, CapturedFrame.KEYS);

  static Stream<byte[]> seeds() {
    byte[] ack = PacketCodec.encode(new Message.Ack(7, Bytes.of(new byte[9])));
    byte[] notUtf8 = new byte[1000];
    Arrays.fill(notUtf8, (byte) 0xff);
    return Stream.concat(
        CapturedFrame.plain().stream().map(CapturedFrame::bytes),
        Stream.of(
            PacketCodec.compound(List.of(ack, PacketCodec.encode(new Message.Nack(7)))),
            SEALED_PACKETS.encode(List.of(ack), true),
            SEALED_STREAMS.encode(new StreamMessage.Failure("no")),
            STREAMS.encode(new StreamMessage.User(Serf.message(Bytes.of(ack)))),
            Serf.state(7, Bytes.of(ack)).toArray(),
            Serf.leaveIntent(9, "n1").toArray(),
            Tags.encode(Map.of("vtep", "10.0.0.1")).toArray(),
            // This name was relayed with 3,000 bytes, for which receivers drop the whole packet.
            new MsgpackWriter()
                .octet(MessageType.SUSPECT)
                .map(1)
                .field("Node", Bytes.of(notUtf8))
                .toByteArray()));
  }

  @ParameterizedTest
  @MethodSource("seeds")
  void decodesOrRefuses(byte[] input) throws IOException {
    var _ = packet(SEALED_PACKETS, input);
    List<Message> messages = packet(PACKETS, input);
    if (input.length == 0
        || (input[0] != MessageType.CRC && input[0] != (byte) MessageType.LABEL)) {
      assertEquals(messages, packet(SEALED_PACKETS, SEALED_PACKETS.encode(List.of(input), true)));
    }
    for (Message message : messages) {
      assertEquals(List.of(message), PACKETS.decode(PacketCodec.encode(message)));
    }

    var _ = stream(SEALED_STREAMS, input);
    StreamMessage message = stream(STREAMS, input);
    if (message != null) {
      assertEquals(message, stream(SEALED_STREAMS, SEALED_STREAMS.encode(message)));
    }

    readsSerfFormats(Bytes.of(input));
  }

  private static List<Message> packet(PacketCodec codec, byte[] datagram) {
    try {
      return codec.decode(datagram);
    } catch (WireException refused) {
      return List.of();
    }
  }

  private static @Nullable StreamMessage stream(StreamCodec codec, byte[] bytes)
      throws IOException {
    try {
      return codec.decode(new ByteArrayInputStream(bytes));
    } catch (WireException refused) {
      return null;
    }
  }

  private static void readsSerfFormats(Bytes input) throws WireException {
    Map<String, String> tags = Tags.decode(input);
    if (input.length() < Tags.MAX_BYTES / 4) { // invalid UTF-8 grows
      assertEquals(tags, Tags.decode(Tags.encode(tags)));
    }
    Serf.State state;
    try {
      var _ = Serf.intentTime(input);
      state = Serf.readState(input);
    } catch (WireException refused) {
      return;
    }
    assertEquals(state, Serf.readState(Serf.state(state.time(), state.payload())));
  }
}
