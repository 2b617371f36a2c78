package io.meshd.daemon.raft;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNotNull;
import static org.junit.jupiter.api.Assertions.fail;

import io.atomix.cluster.MemberId;
import io.atomix.protocols.raft.cluster.RaftMember;
import io.atomix.protocols.raft.cluster.impl.DefaultRaftMember;
import io.atomix.protocols.raft.storage.RaftStorage;
import io.atomix.protocols.raft.storage.system.Configuration;
import io.atomix.storage.StorageException;
import io.meshd.daemon.host.disk.DataKeys;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.stream.Stream;
import java.util.zip.CRC32C;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/**
 * The files beside the Raft log. An input's first byte chooses the file, and the rest is its
 * content. Log entries and the list of members are left out: Kryo decodes them, and believes any
 * length.
 */
class RaftFilesFuzzTest {
  private static final DataKeys KEYS = DataKeys.of(new byte[32]);
  private static final byte[] MEMBERS =
      LogFormat.STORAGE.serialize(
          new Configuration(
              1,
              1,
              1,
              new ArrayList<>(
                  List.of(
                      new DefaultRaftMember(
                          MemberId.from("n1"), RaftMember.Type.ACTIVE, Instant.EPOCH)))));

  static Stream<byte[]> seeds() {
    CRC32C crc = SnapshotFrame.beginChecksum(7, 2);
    crc.update(new byte[2]);
    return Stream.of(
            file('v', 112).putLong(1).put(1 + 32, (byte) 2),
            file('v', 112).putLong(1).put(1 + 32, (byte) 200), // the length of the name
            file('a', 32).putLong(7),
            file('c', 5).put((byte) 1).putInt(MEMBERS.length),
            file('c', 13)
                .put((byte) 1)
                .putInt(MEMBERS.length)
                .putInt(0)
                .put("MCNF".getBytes(UTF_8)),
            file('s', 100).putLong(SealedFile.MAGIC),
            file('s', 30).putLong(SealedFile.MAGIC),
            file('f', 26).put(SnapshotFrame.header(7, 2, crc)),
            file('r', 20).put("former n1\nother n2\n".getBytes(UTF_8)))
        .map(ByteBuffer::array);
  }

  private static ByteBuffer file(char kind, int bytes) {
    return ByteBuffer.allocate(1 + bytes).put((byte) kind);
  }

  @ParameterizedTest
  @MethodSource("seeds")
  void readsOrRefuses(byte[] input, @TempDir Path directory) {
    if (input.length == 0) {
      return;
    }
    byte[] content = Arrays.copyOfRange(input, 1, input.length);
    try {
      switch (input[0]) {
        case 'v' -> {
          Files.write(directory.resolve("promises"), withChecksum(content, 104));
          PersistentVote.open(directory).close();
        }
        case 'a' ->
            AcknowledgedMark.open(Files.write(directory.resolve("mark"), withChecksum(content, 8)))
                .close();
        case 'c' -> {
          Files.write(ConfigurationFile.path(directory), withMembers(content));
          RaftStorage storage =
              RaftStorage.builder().withDirectory(directory.toFile()).withPrefix("meshd").build();
          var _ = new ConfigurationFile(storage).loadConfiguration();
        }
        case 's' -> {
          try (SealedFile file =
              SealedFile.open(Files.write(directory.resolve("snapshot"), content), KEYS)) {
            file.readFrom(0, _ -> fail("decrypted a forged block"));
          }
        }
        case 'r' -> {
          Files.write(directory.resolve("rejoin"), content);
          assertNotNull(Rejoin.read(directory));
        }
        default -> frame(content);
      }
    } catch (IOException | StorageException refused) {
      assertNotNull(refused.getMessage());
    }
  }

  /** Inserts a valid list of members behind the header of meshd.conf. */
  private static byte[] withMembers(byte[] content) {
    int header = 5;
    return content.length < header
        ? new byte[0]
        : ByteBuffer.allocate(content.length + MEMBERS.length)
            .put(content, 0, header)
            .put(MEMBERS)
            .put(content, header, content.length - header)
            .array();
  }

  /** Corrects the checksum of a file's first record, which follows this many bytes. */
  private static byte[] withChecksum(byte[] content, int bytes) {
    if (content.length >= bytes + Long.BYTES) {
      CRC32C crc = new CRC32C();
      crc.update(content, 0, bytes);
      ByteBuffer.wrap(content).putLong(bytes, crc.getValue());
    }
    return content;
  }

  /** The verdict on a snapshot must not depend on the parts in which it arrives. */
  private static void frame(byte[] content) {
    SnapshotFrame.Check whole = new SnapshotFrame.Check();
    whole.update(ByteBuffer.wrap(content));
    SnapshotFrame.Check inParts = new SnapshotFrame.Check();
    for (int at = 0; at < content.length; at += 5) {
      inParts.update(ByteBuffer.wrap(content, at, Math.min(5, content.length - at)));
    }
    assertEquals(whole.isIntact(), inParts.isIntact());
  }
}
