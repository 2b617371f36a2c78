package io.meshd.cli;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.PrintStream;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.nio.charset.StandardCharsets;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** The errors with which {@code port-forward} exits before it forwards anything. */
@Timeout(300)
final class PortForwardErrorsTest {
  private final RecordedDaemon daemon;

  PortForwardErrorsTest() throws IOException {
    daemon = new RecordedDaemon();
  }

  @AfterEach
  void close() throws IOException {
    daemon.close();
  }

  private void assertFails(String error, String ports) {
    ByteArrayOutputStream output = new ByteArrayOutputStream();
    PrintStream both = new PrintStream(output);
    Meshctl meshctl = new Meshctl(InputStream.nullInputStream(), both, both, false, daemon.host());
    assertEquals(1, meshctl.run(List.of("port-forward", "db", ":1", ports)));
    String text = output.toString(StandardCharsets.UTF_8);
    assertTrue(text.startsWith(error), text);
  }

  @ParameterizedTest
  @ValueSource(strings = {"0", "80:0", "80:", "65536:80", "65536", "53/udp", "0.0.0.0:80:80", "db"})
  void refusesInvalidPorts(String ports) {
    assertFails("invalid port \"" + ports + "\"", ports);
  }

  @Test
  void namesTakenPort() throws IOException {
    try (ServerSocket taken = new ServerSocket(0, 1, InetAddress.ofLiteral("127.0.0.1"))) {
      int port = taken.getLocalPort();
      assertFails("cannot listen on 127.0.0.1:" + port + ": Address already in use", port + ":80");
    }
  }
}
