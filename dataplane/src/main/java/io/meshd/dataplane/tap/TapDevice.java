package io.meshd.dataplane.tap;

import static java.lang.foreign.ValueLayout.JAVA_INT;
import static java.lang.foreign.ValueLayout.JAVA_SHORT;

import io.meshd.dataplane.sys.Errno;
import io.meshd.dataplane.sys.Libc;
import io.meshd.dataplane.sys.Netns;
import io.meshd.dataplane.sys.netlink.TrafficControl;
import java.io.IOException;
import java.lang.foreign.Arena;
import java.lang.foreign.MemorySegment;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;

/**
 * A persistent TAP with virtio headers (tun(4)). It offloads checksums and segmentation of TCP and,
 * since Linux 6.2, of UDP. Its descriptor is non-blocking.
 *
 * <p>A closed device stays in its namespace, without carrier. A later {@link #open} attaches to it
 * again, with its addresses and routes unchanged. A device from {@link #openMultiQueue} ends with
 * its last descriptor instead.
 */
public final class TapDevice implements AutoCloseable {
  private static final int IFNAMSIZ = 16;
  private static final int IFREQ_SIZE = 40;
  private static final int IFF_TAP = 0x0002;
  private static final int IFF_MULTI_QUEUE = 0x0100;
  private static final int IFF_NO_PI = 0x1000;
  private static final int IFF_VNET_HDR = 0x4000;
  private static final long TUNSETIFF = 0x400454caL;
  private static final long TUNSETPERSIST = 0x400454cbL;
  private static final long TUNSETOFFLOAD = 0x400454d0L;
  private static final long TUNGETIFF = 0x800454d2L;
  private static final long TUNSETSTEERINGEBPF = 0x800454e0L;
  private static final long TUNSETVNETHDRSZ = 0x400454d8L;

  /** Opens a descriptor of the device's namespace; since Linux 5.2. */
  private static final long TUNGETDEVNETNS = 0x54e3L;

  private static final long TUN_F_CSUM = 0x01;
  private static final long TUN_F_TSO4 = 0x02;
  private static final long TUN_F_TSO6 = 0x04;
  private static final long TUN_F_USO4 = 0x20;
  private static final long TUN_F_USO6 = 0x40;
  private static final long OFFLOADS = TUN_F_CSUM | TUN_F_TSO4 | TUN_F_TSO6;

  /** The kernel accepts only both together. */
  private static final long DATAGRAM_OFFLOADS = TUN_F_USO4 | TUN_F_USO6;

  private final String name;
  private final int fd;
  private final boolean segmentsUdp;

  private TapDevice(String name, int fd, boolean segmentsUdp) {
    this.name = name;
    this.fd = fd;
    this.segmentsUdp = segmentsUdp;
  }

  /**
   * Creates the device in the namespace, or attaches to an existing one.
   *
   * @throws IOException if /dev/net/tun or the namespace is missing, or the device is in use
   */
  public static TapDevice open(Path netns, String name) throws IOException {
    return open(netns, name, 0);
  }

  /**
   * Creates a device that can have several queues, with its first.
   *
   * @param steering BPF program whose result chooses a frame's queue
   */
  public static TapDevice openMultiQueue(Path netns, String name, int steering) throws IOException {
    TapDevice first = openQueue(netns, name);
    try (Arena arena = Arena.ofConfined()) {
      Errno.check(
          Libc.ioctl(first.fd, TUNSETSTEERINGEBPF, arena.allocateFrom(JAVA_INT, steering)),
          "cannot steer frames to the queues of " + name);
      // Otherwise the kernel makes 256 qdiscs, which take megabytes.
      new TrafficControl(netns).removeQdisc(name);
      return first;
    } catch (IOException e) {
      first.close();
      throw e;
    }
  }

  /** Adds a queue to a device of {@link #openMultiQueue}, until the result is closed. */
  public static TapDevice openQueue(Path netns, String name) throws IOException {
    return open(netns, name, IFF_MULTI_QUEUE);
  }

  private static TapDevice open(Path netns, String name, int flags) throws IOException {
    byte[] bytes = name.getBytes(StandardCharsets.US_ASCII);
    if (bytes.length == 0 || bytes.length >= IFNAMSIZ) {
      throw new IOException("a device name must be 1 to 15 bytes: " + name);
    }
    try {
      return Netns.call(netns, () -> openHere(name, flags, "device " + name + " in " + netns));
    } catch (IOException | RuntimeException e) {
      throw e;
    } catch (Exception e) {
      throw new IOException("cannot open device " + name + " in " + netns, e);
    }
  }

  /**
   * Takes over a device that another process opened, by a descriptor of it.
   *
   * @throws IOException if the device is gone; the descriptor is closed then
   */
  public static TapDevice of(int fd) throws IOException {
    try {
      return new TapDevice(
          deviceOf(fd), fd, setOffloads(fd, "a device inherited from the previous meshd"));
    } catch (IOException e) {
      Libc.close(fd);
      throw e;
    }
  }

  private static String deviceOf(int fd) throws IOException {
    try (Arena arena = Arena.ofConfined()) {
      MemorySegment request = arena.allocate(IFREQ_SIZE, 8);
      Errno.check(
          Libc.ioctl(fd, TUNGETIFF, request),
          "the device inherited from the previous meshd no longer exists");
      return request.getString(0, StandardCharsets.US_ASCII);
    }
  }

  /** Another process has the device open. */
  public static final class BusyException extends IOException {
    private static final long serialVersionUID = 1L;

    BusyException(String message) {
      super(message);
    }
  }

  private static TapDevice openHere(String name, int flags, String what) throws IOException {
    int fd =
        Errno.check(
            Libc.open("/dev/net/tun", Libc.O_RDWR | Libc.O_NONBLOCK | Libc.O_CLOEXEC),
            "cannot open /dev/net/tun");
    try {
      boolean segmentsUdp = setUp(fd, name, flags, what);
      return new TapDevice(name, fd, segmentsUdp);
    } catch (IOException e) {
      Libc.close(fd);
      throw e;
    }
  }

  /**
   * @return whether the kernel segments UDP
   */
  private static boolean setUp(int fd, String name, int flags, String what) throws IOException {
    try (Arena arena = Arena.ofConfined()) {
      MemorySegment request = arena.allocate(IFREQ_SIZE, 8);
      request.setString(0, name, StandardCharsets.US_ASCII);
      request.set(JAVA_SHORT, IFNAMSIZ, (short) (IFF_TAP | IFF_NO_PI | IFF_VNET_HDR | flags));
      int result = Libc.ioctl(fd, TUNSETIFF, request);
      if (result == -Errno.EBUSY) {
        throw new BusyException(what + " is in use by another process");
      }
      if (result == -Errno.EINVAL) {
        throw new IOException(what + " already exists and is not a TAP device of meshd");
      }
      Errno.check(result, "cannot attach " + what);
      MemorySegment size = arena.allocateFrom(JAVA_INT, VirtioNetHeader.LENGTH);
      Errno.check(
          Libc.ioctl(fd, TUNSETVNETHDRSZ, size),
          "cannot set the virtio-net header size of " + what);
    }
    boolean segmentsUdp = setOffloads(fd, what);
    if (flags != IFF_MULTI_QUEUE) {
      Errno.check(Libc.ioctl(fd, TUNSETPERSIST, 1L), "cannot make " + what + " persistent");
    }
    return segmentsUdp;
  }

  private static boolean setOffloads(int fd, String what) throws IOException {
    boolean segmentsUdp = Libc.ioctl(fd, TUNSETOFFLOAD, OFFLOADS | DATAGRAM_OFFLOADS) >= 0;
    if (!segmentsUdp) {
      Errno.check(Libc.ioctl(fd, TUNSETOFFLOAD, OFFLOADS), "cannot set offloads of " + what);
    }
    return segmentsUdp;
  }

  public String name() {
    return name;
  }

  /** Whether the device accepts coalesced UDP datagrams, which the kernel segments (GSO). */
  public boolean segmentsUdp() {
    return segmentsUdp;
  }

  /** The descriptor, for epoll; {@link #close} closes it. */
  public int fd() {
    return fd;
  }

  /** False if the device was deleted, for example with its namespace. */
  public boolean exists() {
    try (Arena arena = Arena.ofConfined()) {
      return Libc.ioctl(fd, TUNGETIFF, arena.allocate(IFREQ_SIZE, 8)) >= 0;
    }
  }

  /** Whether the device is from {@link #openMultiQueue}. */
  public boolean isMultiQueue() {
    try (Arena arena = Arena.ofConfined()) {
      MemorySegment request = arena.allocate(IFREQ_SIZE, 8);
      return Libc.ioctl(fd, TUNGETIFF, request) >= 0
          && (request.get(JAVA_SHORT, IFNAMSIZ) & IFF_MULTI_QUEUE) != 0;
    }
  }

  /** Whether the device has this namespace and name now; others may have moved or renamed it. */
  public boolean isAt(Path netns, String device) {
    int namespace = Libc.ioctl(fd, TUNGETDEVNETNS, 0L);
    if (namespace < 0) {
      return false;
    }
    try {
      return Files.isSameFile(Path.of("/proc/self/fd/" + namespace), netns)
          && deviceOf(fd).equals(device);
    } catch (IOException e) {
      return false;
    } finally {
      Libc.close(namespace);
    }
  }

  /**
   * Reads one frame with its {@link VirtioNetHeader} before it.
   *
   * @return bytes, or {@code -errno}: EAGAIN if no frame is waiting, EINVAL if the kernel dropped a
   *     frame that its header cannot describe, EBADFD if the device is gone
   */
  public long read(long address, int length) {
    return Libc.read(fd, address, length);
  }

  /**
   * Writes one frame with its header before it.
   *
   * @return bytes, or {@code -errno}: EIO if the device is down, EBADFD if it is gone
   */
  public long write(long address, int length) {
    return Libc.write(fd, address, length);
  }

  /** Writes one frame with its header from several places in memory, as {@link #write}. */
  public long writev(long iovecs, int count) {
    return Libc.writev(fd, iovecs, count);
  }

  /** Has the kernel delete the device when it is closed. */
  public void deleteOnClose() {
    Libc.ioctl(fd, TUNSETPERSIST, 0L);
  }

  @Override
  public void close() {
    Libc.close(fd);
  }
}
