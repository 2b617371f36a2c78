package io.meshd.dataplane;

import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;

/** Captures an interface with tcpdump and reads the VXLAN frames with tshark. */
final class WireCapture {
  /** The long form of {@link KernelVxlanMatrixTest} captures hundreds of megabytes. */
  private static final Duration TSHARK_LIMIT = Duration.ofMinutes(15);

  private final Path file;
  private final Process tcpdump;

  /**
   * @param filter filter expression of tcpdump
   */
  WireCapture(Path folder, String namespace, String device, String filter) throws IOException {
    file = Files.createTempFile(folder, "wire", ".pcap");
    Path log = Files.createTempFile(folder, "tcpdump", ".log");
    tcpdump =
        TestNamespaces.start(
            namespace,
            log,
            "tcpdump",
            "-Z",
            "root",
            "-B",
            "16384",
            "-U",
            "-i",
            device,
            "-w",
            file.toString(),
            filter);
    await().until(() -> Files.readString(log).contains("listening on"));
  }

  /** Ends the capture. */
  void end() throws InterruptedException {
    tcpdump.destroy(); // tcpdump writes its buffer on SIGTERM
    assertTrue(tcpdump.waitFor() >= 0);
  }

  /**
   * One line for each VXLAN frame with these fields, separated by tabs. A field that occurs outside
   * and inside VXLAN has both values, separated by a comma.
   */
  List<String> frames(String... fields) {
    List<String> command =
        new ArrayList<>(
            List.of(
                "tshark",
                "-r",
                file.toString(),
                "-o",
                "ip.check_checksum:TRUE",
                "-o",
                "tcp.check_checksum:TRUE",
                "-o",
                "udp.check_checksum:TRUE",
                "-Y",
                "vxlan.flag_i == 1", // without it: path probes
                "-T",
                "fields"));
    for (String field : fields) {
      command.addAll(List.of("-e", field));
    }
    return TestNamespaces.run(TSHARK_LIMIT, command.toArray(String[]::new))
        .lines()
        .filter(line -> line.contains("\t"))
        .toList();
  }
}
