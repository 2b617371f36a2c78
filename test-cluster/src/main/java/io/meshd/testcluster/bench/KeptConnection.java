package io.meshd.testcluster.bench;

import io.meshd.api.http.HttpAnswer;
import io.meshd.api.http.RequestHead;
import java.io.BufferedInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.net.StandardProtocolFamily;
import java.net.UnixDomainSocketAddress;
import java.nio.channels.Channels;
import java.nio.channels.SocketChannel;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import org.jspecify.annotations.Nullable;

/**
 * A connection to meshd's socket for one request after the other, as panels and SDKs keep it. It is
 * opened again after it broke. For one thread.
 */
final class KeptConnection {
  private final Path socket;
  private @Nullable SocketChannel channel;
  private InputStream in = InputStream.nullInputStream();

  KeptConnection(Path socket) {
    this.socket = socket;
  }

  /** Returns the body of the answer, whose status must be less than 300. */
  byte[] call(String method, String path, byte @Nullable [] body) throws IOException {
    byte[] content = body == null ? new byte[0] : body;
    RequestHead head =
        new RequestHead(method, path)
            .header("Host", "localhost")
            .header("User-Agent", "bench")
            .header("Content-Type", "application/json")
            .header("Content-Length", content.length);
    HttpAnswer answer;
    byte[] answered;
    try {
      head.send(Channels.newOutputStream(open()), StandardCharsets.US_ASCII, content);
      answer = HttpAnswer.read(in, false);
      answered = answer.body().readAllBytes();
    } catch (IOException e) {
      close();
      throw e;
    }
    if (answer.status() >= 300) {
      throw new IOException(
          answer.status() + " " + new String(answered, StandardCharsets.UTF_8).strip());
    }
    return answered;
  }

  private SocketChannel open() throws IOException {
    SocketChannel open = channel;
    if (open == null) {
      open = SocketChannel.open(StandardProtocolFamily.UNIX);
      channel = open;
      open.connect(UnixDomainSocketAddress.of(socket));
      in = new BufferedInputStream(Channels.newInputStream(open));
    }
    return open;
  }

  private void close() throws IOException {
    SocketChannel open = channel;
    channel = null;
    if (open != null) {
      open.close();
    }
  }
}
