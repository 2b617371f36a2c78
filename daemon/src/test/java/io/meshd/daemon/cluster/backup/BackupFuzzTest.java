package io.meshd.daemon.cluster.backup;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertEquals;

import io.meshd.api.Json;
import io.meshd.daemon.security.ClusterCa;
import io.meshd.daemon.security.UnlockKey;
import io.meshd.daemon.state.Authority;
import io.meshd.daemon.state.ClusterState;
import io.meshd.daemon.state.TestCluster;
import io.meshd.daemon.state.format.StateCodec;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.security.MessageDigest;
import java.security.NoSuchAlgorithmException;
import java.util.Base64;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/** A backup's file, as it is and with a valid digest, and the content behind its encryption. */
class BackupFuzzTest {
  private static final UnlockKey KEY = UnlockKey.parse("SWMKEY-1-" + "A".repeat(43));
  private static final int HEADER_BYTES = 48;

  static Stream<byte[]> seeds() throws IOException {
    ClusterCa ca = ClusterCa.create();
    ClusterState state = TestCluster.of(1, new Authority(ca.rootPem(), ca.keyPem(), null)).state();
    Backup.Head head =
        new Backup.Head(
            TestCluster.AT,
            "n1",
            "cluster",
            List.of("192.0.2.1:2377"),
            "192.0.2.1",
            "192.0.2.1:2377",
            "192.0.2.1",
            4789,
            "192.0.2.1:2377");
    byte[] file = new Backup(head, state).toFile(false);
    String json = new String(StateCodec.encode(state), UTF_8);
    return Stream.of(
        file,
        BackupFile.write(out -> out.write('\n'), KEY),
        BackupFile.read(file, null).readAllBytes(),
        (Json.text(head) + "\n" + json.replace("vtep", "x")).getBytes(UTF_8),
        (Json.text(head) + "\n" + json.replace("root", "x")).getBytes(UTF_8),
        (Json.text(head) + "\n" + json.replace(escaped(ca.rootPem()), escaped(withBadSubject(ca))))
            .getBytes(UTF_8),
        ("null\n" + json).getBytes(UTF_8),
        ("{\"clusterId\":\"cluster\"}\n" + json).getBytes(UTF_8));
  }

  private static String escaped(String pem) {
    return pem.replace("\n", "\\n");
  }

  /** The root, with a tag in place of UTF8String that only the JDK reads. */
  private static String withBadSubject(ClusterCa ca) {
    byte[] der = Base64.getMimeDecoder().decode(ca.rootPem().replaceAll("-----.*-----", ""));
    byte[] bad =
        new String(der, ISO_8859_1).replace("\f\bswarm-ca", "\21\bswarm-ca").getBytes(ISO_8859_1);
    return "-----BEGIN CERTIFICATE-----\n%s\n-----END CERTIFICATE-----\n"
        .formatted(Base64.getEncoder().encodeToString(bad));
  }

  @ParameterizedTest
  @MethodSource("seeds")
  void readsOrRefuses(byte[] input) throws IOException, NoSuchAlgorithmException {
    read(input);
    if (input.length > 0 && input[0] != 'M') {
      read(BackupFile.write(out -> out.write(input), null));
    } else if (input.length >= HEADER_BYTES) {
      ByteBuffer file = ByteBuffer.wrap(input).putInt(12, input.length - HEADER_BYTES);
      MessageDigest digest = MessageDigest.getInstance("SHA-256");
      digest.update(input, 0, 16);
      digest.update(input, HEADER_BYTES, input.length - HEADER_BYTES);
      read(file.put(16, digest.digest()).array());
    }
  }

  private static void read(byte[] file) throws IOException {
    Backup backup;
    try {
      backup = Backup.ofFile(file, KEY);
      var _ = backup.identity();
    } catch (IOException refused) {
      return;
    }
    var _ = backup.commands(TestCluster.AT);
    Backup again = Backup.ofFile(backup.toFile(false), null);
    assertEquals(backup.head(), again.head());
    assertEquals(StateCodec.digest(backup.state()), StateCodec.digest(again.state()));
  }
}
