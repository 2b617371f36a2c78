package io.meshd.gossip.wire;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Random;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/**
 * Decodes randomly changed frames, from a fixed seed: each is either accepted or a WireException.
 * -Dmeshd.fuzz=N sets their number for each decoder.
 */
@Timeout(3600)
class HostileBytesTest {
  private static final int ROUNDS =
      Integer.getInteger("meshd.fuzz", Boolean.getBoolean("meshd.long") ? 100_000 : 5_000);

  private interface Decoder {
    void decode(byte[] bytes) throws IOException;
  }

  private static void decodeChanged(List<byte[]> seeds, boolean mostlyRefused, Decoder decoder) {
    Random random = new Random(20_240_607);
    int accepted = 0;
    for (int round = 0; round < ROUNDS; round++) {
      byte[] bytes = Mutation.of(seeds.get(random.nextInt(seeds.size())), random);
      try {
        decoder.decode(bytes);
        accepted++;
      } catch (WireException e) {
        assertEquals(0, e.getStackTrace().length);
      } catch (IOException | RuntimeException e) {
        throw new AssertionError("round " + round, e);
      }
    }
    assertTrue(accepted < ROUNDS, "understood all");
    assertTrue(mostlyRefused || accepted > ROUNDS / 100, "understood " + accepted);
  }

  private static List<byte[]> frames(String kind) {
    List<CapturedFrame> all = new ArrayList<>(CapturedFrame.plain());
    CapturedFrame.encrypted().stream()
        .filter(frame -> frame.kind().endsWith("-plain"))
        .forEach(all::add);
    return all.stream()
        .filter(frame -> frame.kind().startsWith(kind))
        .map(CapturedFrame::bytes)
        .toList();
  }

  @Test
  void changedPacketsAreDecodedOrRefused() {
    PacketCodec codec = new PacketCodec("", null);
    decodeChanged(
        frames("udp"),
        false,
        bytes -> {
          // Without the checksum, which would refuse nearly all of them.
          boolean checked = bytes.length >= 5 && bytes[0] == MessageType.CRC;
          codec.decode(checked ? Arrays.copyOfRange(bytes, 5, bytes.length) : bytes);
        });
  }

  @Test
  void changedStreamsAreDecodedOrRefused() {
    StreamCodec codec = new StreamCodec("", null);
    decodeChanged(frames("tcp"), false, bytes -> codec.decode(new ByteArrayInputStream(bytes)));
  }

  @Test
  void changedEncryptedPacketsAreRefused() {
    PacketCodec codec = new PacketCodec("", CapturedFrame.KEYS);
    List<byte[]> sealed =
        CapturedFrame.encrypted().stream()
            .filter(frame -> frame.kind().equals("udp-in"))
            .map(CapturedFrame::bytes)
            .toList();
    decodeChanged(sealed, true, codec::decode);
  }

  @Test
  void changedLabelsAndChecksumsAreRefused() {
    PacketCodec codec = new PacketCodec("a cluster", null);
    byte[] message = PacketCodec.encode(new Message.Nack(7));
    decodeChanged(
        List.of(codec.encode(List.of(message), true), codec.encode(List.of(message), false)),
        true,
        codec::decode);
  }

  @Test
  void changedSerfMessagesAreDecodedOrRefused() {
    Bytes payload = Bytes.of(new byte[100]);
    decodeChanged(
        List.of(
            Serf.state(7, payload).toArray(),
            Serf.leaveIntent(9, "n1").toArray(),
            Serf.message(payload).toArray()),
        false,
        bytes -> {
          Serf.readState(Bytes.of(bytes));
          Serf.intentTime(Bytes.of(bytes));
          Serf.readMessage(Bytes.of(bytes));
        });
  }

  @Test
  void changedTagsAreDecodedOrEmpty() {
    Random random = new Random(5);
    byte[] meta = Tags.encode(Map.of("role", "worker", "vtep", "10.0.0.1")).toArray();
    for (int round = 0; round < ROUNDS; round++) {
      Map<String, String> tags = Tags.decode(Bytes.of(Mutation.of(meta, random)));
      assertTrue(tags.size() < 50);
    }
  }
}
