package io.meshd.testcluster.harness;

import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;

/** A running {@code meshctl port-forward}. */
public record ForwardedPorts(Process process, Path output) implements AutoCloseable {
  /** Runs the script, which ends with {@code exec meshctl port-forward}, until that listens. */
  public static ForwardedPorts start(Cluster cluster, String node, String script)
      throws IOException {
    Path output = Files.createTempFile(cluster.state(), "port-forward", ".txt");
    var ports = new ForwardedPorts(cluster.background(output, node, "sh", "-c", script), output);
    ports.awaitOutput("Forwarding from");
    return ports;
  }

  public void awaitOutput(String text) throws IOException {
    await().until(() -> !process.isAlive() || Files.readString(output).contains(text));
    assertTrue(Files.readString(output).contains(text), Files.readString(output));
  }

  @Override
  public void close() {
    process.descendants().forEach(ProcessHandle::destroy);
    process.destroy();
    process.onExit().join();
  }
}
