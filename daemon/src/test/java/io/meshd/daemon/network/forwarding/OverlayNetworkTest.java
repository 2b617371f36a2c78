package io.meshd.daemon.network.forwarding;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.meshd.daemon.state.TestCluster;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

@Tag("root")
@Timeout(300)
class OverlayNetworkTest {
  /** Hides OpenSSL's library in the command's own mount namespace. */
  private static final String WITHOUT_LIBCRYPTO =
      "for f in /usr/lib/*/libcrypto.so.3; do mount --bind /dev/null $f; done; exec \"$@\"";

  /** Prints whether a node accepts tasks and endpoints of a plain and of an encrypted network. */
  static final class Program {
    public static void main(String[] args) {
      TestCluster cluster = TestCluster.of(1);
      for (String option : List.of("plain", "encrypted")) {
        cluster.done(
            TestCluster.createNetwork(
                option, TestCluster.request(option, null, null, null, true, Map.of(option, ""))));
        try {
          OverlayNetwork.check(Objects.requireNonNull(cluster.state().networks().get(option)));
          System.out.println("accepted " + option);
        } catch (IOException e) {
          System.out.println(e.getMessage());
        }
      }
    }
  }

  @Test
  void nodeWithoutLibcryptoRefusesOnlyEncryptedNetworks() throws Exception {
    Process program =
        new ProcessBuilder(
                "unshare",
                "--mount",
                "sh",
                "-c",
                WITHOUT_LIBCRYPTO,
                "sh",
                System.getProperty("java.home") + "/bin/java",
                "--enable-native-access=ALL-UNNAMED",
                "-XX:TieredStopAtLevel=1",
                "-cp",
                System.getProperty("java.class.path"),
                Program.class.getName())
            .redirectErrorStream(true)
            .start();
    String output = new String(program.getInputStream().readAllBytes(), StandardCharsets.UTF_8);

    assertEquals(0, program.waitFor(), output);
    assertTrue(output.contains("accepted plain"), output);
    assertTrue(output.contains("this node does not support encryption: OpenSSL's"), output);
  }
}
