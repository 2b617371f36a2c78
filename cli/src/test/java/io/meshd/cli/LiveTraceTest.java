package io.meshd.cli;

import static org.junit.jupiter.api.Assertions.assertEquals;

import java.io.IOException;
import java.net.StandardProtocolFamily;
import java.net.UnixDomainSocketAddress;
import java.nio.ByteBuffer;
import java.nio.channels.ServerSocketChannel;
import java.nio.channels.SocketChannel;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

@Tag("slow")
final class LiveTraceTest {
  @TempDir private Path folder;

  /** The answer has no end if a node dies meanwhile. */
  @Test
  @Timeout(300)
  void endsAfterItsTimeWithoutEndOfAnswer() throws IOException {
    Path socket = folder.resolve("s");
    try (ServerSocketChannel server = ServerSocketChannel.open(StandardProtocolFamily.UNIX)) {
      server.bind(UnixDomainSocketAddress.of(socket));
      Thread.ofVirtual().start(() -> answerWithoutEnd(server));
      assertEquals(
          new Run("", "no matching packets captured in 1 s\n", 1),
          Run.of("unix://" + socket, "trace", "--live", "--timeout", "1s", "a", "b:80"));
    }
  }

  private static void answerWithoutEnd(ServerSocketChannel server) {
    try {
      SocketChannel connection = server.accept();
      connection.write(
          ByteBuffer.wrap("HTTP/1.1 200 OK\r\n\r\n".getBytes(StandardCharsets.US_ASCII)));
    } catch (IOException _) {
      // The test is over.
    }
  }
}
