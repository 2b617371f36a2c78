package io.meshd.daemon.raft.transport;

import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertEquals;

import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufUtil;
import io.netty.buffer.Unpooled;
import io.netty.buffer.UnpooledByteBufAllocator;
import io.netty.channel.embedded.EmbeddedChannel;
import io.netty.handler.codec.DecoderException;
import java.util.Arrays;
import java.util.Objects;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/** The stream of frames that another manager sends. */
@Tag("network-input")
class RaftFramesFuzzTest {
  static Stream<byte[]> seeds() {
    return Arrays.stream(Frames.Kind.values())
        .map(kind -> encode(new Frames.Frame(kind, 7, "m1/append", new byte[] {1, 2, 3})));
  }

  private static byte[] encode(Frames.Frame frame) {
    ByteBuf encoded = Frames.encode(new UnpooledByteBufAllocator(false), frame);
    byte[] bytes = ByteBufUtil.getBytes(encoded);
    encoded.release();
    return bytes;
  }

  @ParameterizedTest
  @MethodSource("seeds")
  void decodesOrRefuses(byte[] input) {
    EmbeddedChannel channel = new EmbeddedChannel(Frames.splitter());
    try {
      channel.writeInbound(Unpooled.wrappedBuffer(input));
      for (Object part : channel.inboundMessages()) {
        Frames.Frame frame = Frames.decode((ByteBuf) part);
        if (frame != null) {
          survivesEncoding(frame);
        }
      }
    } catch (DecoderException refused) {
      // closes the connection
    } finally {
      channel.releaseInbound();
    }
  }

  private static void survivesEncoding(Frames.Frame frame) {
    byte[] encoded = encode(frame);
    Frames.Frame again =
        Objects.requireNonNull(Frames.decode(Unpooled.wrappedBuffer(encoded).skipBytes(4)));
    assertEquals(frame.subject(), again.subject());
    assertArrayEquals(encoded, encode(again));
  }
}
