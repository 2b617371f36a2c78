package io.meshd.testcluster.harness;

import static java.nio.charset.StandardCharsets.US_ASCII;

import java.io.IOException;
import java.net.DatagramPacket;
import java.net.DatagramSocket;
import java.net.InetAddress;
import java.nio.ByteBuffer;
import java.util.Arrays;

/** One DNS query for an A record (RFC 1035, section 4.1), without cache or retry. */
public final class NameLookup {
  private static final int ANSWER_COUNT_OFFSET = 6;
  private static final int LIMIT_MILLIS = 4000;

  private NameLookup() {}

  public static ByteBuffer query(String name) {
    ByteBuffer message = ByteBuffer.allocate(512);
    message.put(new byte[] {0, 1, 1, 0, 0, 1, 0, 0, 0, 0, 0, 0}); // a header with one question
    for (String label : name.split("\\.", -1)) {
      message.put((byte) label.length()).put(label.getBytes(US_ASCII));
    }
    message.put(new byte[] {0, 0, 1, 0, 1}); // the root, type A, class IN
    return message.flip();
  }

  /** Returns the last address of the response. */
  public static String resolve(String server, String name) throws IOException {
    ByteBuffer message = ByteBuffer.allocate(512).put(query(name));
    byte[] bytes = message.array();
    try (DatagramSocket socket = new DatagramSocket()) {
      socket.setSoTimeout(LIMIT_MILLIS);
      socket.send(new DatagramPacket(bytes, message.position(), InetAddress.ofLiteral(server), 53));
      DatagramPacket response = new DatagramPacket(bytes, bytes.length);
      socket.receive(response);
      if (message.getShort(ANSWER_COUNT_OFFSET) == 0) {
        throw new IOException("no address for " + name);
      }
      int end = response.getLength();
      return InetAddress.getByAddress(Arrays.copyOfRange(bytes, end - 4, end)).getHostAddress();
    }
  }
}
