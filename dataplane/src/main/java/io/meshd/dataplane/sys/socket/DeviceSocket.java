package io.meshd.dataplane.sys.socket;

import static java.lang.foreign.ValueLayout.JAVA_INT;
import static java.lang.foreign.ValueLayout.JAVA_LONG;

import io.meshd.dataplane.sys.Errno;
import io.meshd.dataplane.sys.Libc;
import java.io.IOException;
import java.lang.foreign.Arena;
import java.lang.foreign.MemorySegment;
import java.nio.charset.StandardCharsets;

/**
 * A socket for requests about devices (netdevice(7), linux/ethtool.h). It belongs to the network
 * namespace of the thread that opened it, and any thread may use it.
 */
public final class DeviceSocket implements AutoCloseable {
  private static final long SIOCGIFINDEX = 0x8933;
  private static final long SIOCETHTOOL = 0x8946;
  private static final int GET_TSO = 0x1e;
  private static final int SET_TSO = 0x1f;
  private static final int SET_GRO = 0x2c;
  private static final int IFNAMSIZ = 16;
  private static final int IFREQ_SIZE = 40;

  private final int socket;

  private DeviceSocket(int socket) {
    this.socket = socket;
  }

  public static DeviceSocket open() throws IOException {
    int socket = Libc.socket(Libc.AF_INET, Libc.SOCK_DGRAM | Libc.SOCK_CLOEXEC, 0);
    return new DeviceSocket(Errno.check(socket, "cannot open a socket"));
  }

  /** The device's index, or {@code -errno}: ENODEV if there is none. */
  public int index(String device) {
    try (Arena arena = Arena.ofConfined()) {
      MemorySegment request = request(arena, device);
      int result = Libc.ioctl(socket, SIOCGIFINDEX, request);
      return result < 0 ? result : request.get(JAVA_INT, IFNAMSIZ);
    }
  }

  /** Whether the device has TCP segmentation offload (TSO). */
  public boolean hasSegmentation(String device) throws IOException {
    return ethtool(device, GET_TSO, 0, "read") != 0;
  }

  /** Sets whether the device takes TCP segments that are to be cut (TSO). */
  public void segmentation(String device, boolean on) throws IOException {
    feature(device, SET_TSO, on);
  }

  /** Sets whether segments of a flow are joined where the device receives them (GRO). */
  public void joining(String device, boolean on) throws IOException {
    feature(device, SET_GRO, on);
  }

  private void feature(String device, int command, boolean on) throws IOException {
    var _ = ethtool(device, command, on ? 1 : 0, "change");
  }

  /** Makes a request with a struct ethtool_value, and returns its data. */
  private int ethtool(String device, int command, int data, String verb) throws IOException {
    try (Arena arena = Arena.ofConfined()) {
      MemorySegment request = request(arena, device);
      MemorySegment value = arena.allocateFrom(JAVA_INT, command, data);
      request.set(JAVA_LONG, IFNAMSIZ, value.address());
      Errno.check(
          Libc.ioctl(socket, SIOCETHTOOL, request),
          "cannot " + verb + " the offloads of " + device);
      return value.getAtIndex(JAVA_INT, 1);
    }
  }

  private static MemorySegment request(Arena arena, String device) {
    MemorySegment request = arena.allocate(IFREQ_SIZE, 8);
    request.setString(0, device, StandardCharsets.US_ASCII);
    return request;
  }

  @Override
  public void close() {
    Libc.close(socket);
  }
}
