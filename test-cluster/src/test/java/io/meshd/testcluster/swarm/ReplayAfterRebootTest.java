package io.meshd.testcluster.swarm;

import static org.awaitility.Awaitility.await;

import io.meshd.testcluster.harness.Cluster;
import io.meshd.testcluster.harness.LongTier;
import io.meshd.testcluster.harness.ServiceCommands;
import io.meshd.testcluster.harness.SharesCluster;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Arrays;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** A node that has lost {@code /run} still knows which encrypted datagrams it has received. */
@SharesCluster
@LongTier
class ReplayAfterRebootTest {
  /** The headers of the capture file, of its first packet, and of Ethernet, IPv4 and UDP. */
  private static final int PAYLOAD_OFFSET = 24 + 16 + 14 + 20 + 8;

  @TempDir Path folder;

  @Test
  void rebootedNodeDropsRecordedDatagram() throws Exception {
    try (Cluster cluster = Cluster.shared(ReplayAfterRebootTest.class)) {
      cluster.createNetwork("secret", "--opt", "encrypted");
      new ServiceCommands(cluster)
          .startPageServer(
              "web", "--network", "secret", "--constraint", "node.hostname==n2", "-p", "8080:80");
      cluster.awaitPage("n1", 8080);
      Path datagram = recordDatagramToN2(cluster);

      cluster.stop("n2");
      cluster.cutPower("n2");
      cluster.start("n2");
      cluster.awaitPage("n1", 8080);
      long before = cluster.counter("n2", "dropped.replayed");
      cluster.run("n1", "bash", "-c", "cat " + datagram + " >/dev/udp/10.99.0.2/4789").orFail();

      await()
          .atMost(Duration.ofSeconds(30))
          .until(() -> cluster.counter("n2", "dropped.replayed") == before + 1);
    }
  }

  private Path recordDatagramToN2(Cluster cluster) throws Exception {
    Path capture = folder.resolve("capture");
    Path log = folder.resolve("log");
    String sealed = "src 10.99.0.1 and udp dst port 4789 and udp[8] = 0x48";
    Process tcpdump =
        cluster.background(
            log, "n2", "tcpdump", "-Z", "root", "-c1", "-ieth0", "-w" + capture, sealed);
    try {
      await().until(() -> Files.readString(log).contains("listening on"));
      cluster.awaitPage("n1", 8080);
      await().until(() -> !tcpdump.isAlive());
    } finally {
      tcpdump.destroy();
    }
    byte[] bytes = Files.readAllBytes(capture);
    return Files.write(
        folder.resolve("datagram"), Arrays.copyOfRange(bytes, PAYLOAD_OFFSET, bytes.length));
  }
}
