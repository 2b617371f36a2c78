package io.meshd.testcluster.access;

import static java.nio.charset.StandardCharsets.ISO_8859_1;

import io.meshd.testcluster.harness.Cluster;
import io.meshd.testcluster.harness.CommandWait;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Set;
import java.util.stream.Collectors;

/** Records the VXLAN datagrams between the nodes. */
final class UnderlayCapture implements AutoCloseable {
  private final Path file;
  private final Process tcpdump;

  UnderlayCapture(Cluster cluster) {
    file = cluster.state().resolve("underlay.pcap");
    String command =
        "tcpdump -Z root -i br0 -U --immediate-mode -s 2000 -B 32768 -w - udp port 4789";
    tcpdump = cluster.background(file, "underlay", command.split(" ", -1));
    CommandWait.await("tcpdump").until(() -> has("listening on"));
  }

  boolean has(String text) throws IOException {
    return Files.readString(file, ISO_8859_1).contains(text);
  }

  /** The IDs of the flows that have had a message in plaintext. */
  Set<Integer> readable() throws IOException {
    return ProbeFlow.MESSAGE
        .matcher(Files.readString(file, ISO_8859_1))
        .results()
        .map(message -> Integer.valueOf(message.group(1)))
        .collect(Collectors.toSet());
  }

  @Override
  public void close() {
    tcpdump.descendants().forEach(ProcessHandle::destroyForcibly);
    tcpdump.destroy();
  }
}
