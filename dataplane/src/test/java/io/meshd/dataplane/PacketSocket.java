package io.meshd.dataplane;

import static java.lang.foreign.ValueLayout.JAVA_INT;
import static java.lang.foreign.ValueLayout.JAVA_SHORT;

import io.meshd.dataplane.sys.Errno;
import io.meshd.dataplane.sys.Libc;
import io.meshd.dataplane.sys.Netns;
import io.meshd.dataplane.sys.socket.DeviceSocket;
import io.meshd.dataplane.tap.VirtioNetHeader;
import java.io.IOException;
import java.lang.foreign.Arena;
import java.lang.foreign.MemorySegment;

/** Sends frames from a device as they are (packet(7)), with any request for offloads. */
final class PacketSocket implements AutoCloseable {
  private static final int AF_PACKET = 17;
  private static final int SOCK_RAW = 3;
  private static final int SOL_PACKET = 263;
  private static final int PACKET_VNET_HDR = 15;
  private static final int ADDRESS_LENGTH = 20;

  /** The header without its last field. */
  private static final int HEADER_LENGTH = VirtioNetHeader.LENGTH - 2;

  private final int fd;

  private PacketSocket(int fd) {
    this.fd = fd;
  }

  static PacketSocket open(String namespace, String device) throws Exception {
    return Netns.call(
        TestNamespaces.path(namespace),
        () -> {
          int fd = Errno.check(Libc.socket(AF_PACKET, SOCK_RAW, 0), "cannot make a socket");
          PacketSocket socket = new PacketSocket(fd);
          try (Arena arena = Arena.ofConfined();
              DeviceSocket devices = DeviceSocket.open()) {
            MemorySegment address = arena.allocate(ADDRESS_LENGTH, 4);
            address.set(JAVA_SHORT, 0, (short) AF_PACKET);
            address.set(JAVA_INT, 4, devices.index(device));
            Errno.check(Libc.bind(fd, address, ADDRESS_LENGTH), "cannot bind");
            Errno.check(Libc.setsockopt(fd, SOL_PACKET, PACKET_VNET_HDR, 1), "no header");
          }
          return socket;
        });
  }

  /** Writes the offload header in front of a frame, with {@link VirtioNetHeader}. */
  interface Request {
    void write(MemorySegment header, long at);
  }

  void send(byte[] frame, Request request) throws IOException {
    try (Arena arena = Arena.ofConfined()) {
      MemorySegment bytes = arena.allocate(VirtioNetHeader.LENGTH + frame.length, 8);
      request.write(bytes, 0);
      MemorySegment.copy(MemorySegment.ofArray(frame), 0, bytes, HEADER_LENGTH, frame.length);
      long sent = Libc.send(fd, bytes.address(), (long) HEADER_LENGTH + frame.length, 0);
      if (sent < 0) {
        throw Errno.failure(sent, "cannot send a frame");
      }
    }
  }

  @Override
  public void close() {
    Libc.close(fd);
  }
}
