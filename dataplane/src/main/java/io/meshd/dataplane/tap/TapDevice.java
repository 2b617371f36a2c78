package io.meshd.dataplane.tap;

import static java.lang.foreign.ValueLayout.JAVA_INT;
import static java.lang.foreign.ValueLayout.JAVA_SHORT;

import io.meshd.dataplane.sys.Errno;
import io.meshd.dataplane.sys.Libc;
import io.meshd.dataplane.sys.Netns;
import io.meshd.dataplane.sys.netlink.LinkMessages;
import io.meshd.dataplane.sys.netlink.NetlinkSocket;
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
 * again, with its addresses and routes unchanged. After {@link #deleteOnClose} it ends with its
 * last descriptor instead.
 */
public final class TapDevice implements AutoCloseable {
  private static final int IFNAMSIZ = 16;
  private static final int IFREQ_SIZE = 40;
  private static final int IFF_TAP = 0x0002;
  private static final int IFF_MULTI_QUEUE = 0x0100;
  private static final int IFF_PERSIST = 0x0800;
  private static final int IFF_NO_PI = 0x1000;
  private static final int IFF_VNET_HDR = 0x4000;
  private static final long TUNSETIFF = 0x400454caL;
  private static final long TUNSETPERSIST = 0x400454cbL;
  private static final long TUNSETOWNER = 0x400454ccL;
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

  /**
   * The owner of a device with queues, a user ID that nobody has. Any process in its namespace may
   * add a queue to a device without an owner; with this one that takes CAP_NET_ADMIN.
   */
  private static final long NO_USER = 0xffff_fffeL;

  private final String name;
  private final int fd;
  private final boolean segmentsUdp;

  private TapDevice(String name, int fd, boolean segmentsUdp) {
    this.name = name;
    this.fd = fd;
    this.segmentsUdp = segmentsUdp;
  }

  /**
   * Creates the device in the namespace, or attaches to an existing one of either kind.
   *
   * @param multiQueue whether a new one can get more queues, which takes 200 KiB
   * @throws IOException if /dev/net/tun or the namespace is missing, or the device is in use
   */
  public static TapDevice open(Path netns, String name, boolean multiQueue) throws IOException {
    TapDevice device;
    try {
      device = attach(netns, name, multiQueue ? IFF_MULTI_QUEUE : 0);
    } catch (OtherKindException _) {
      device = attach(netns, name, multiQueue ? 0 : IFF_MULTI_QUEUE);
    }
    try {
      if (device.isMultiQueue()) {
        device.claim(netns);
      }
      Errno.check(Libc.ioctl(device.fd, TUNSETPERSIST, 1L), "cannot make " + name + " persistent");
      return device;
    } catch (IOException e) {
      device.close();
      throw e;
    }
  }

  /** The kernel lets several processes attach to a device with queues; this one wants it alone. */
  private void claim(Path netns) throws IOException {
    String what = "device " + name + " in " + netns;
    if (NetlinkSocket.call(netns, "cannot read " + what, s -> new LinkMessages(s).tapQueues(name))
        > 1) {
      throw new BusyException(what + " is in use by another process");
    }
    if (Libc.ioctl(fd, TUNSETOWNER, NO_USER) < 0) { // a user namespace does not have that ID
      Errno.check(Libc.ioctl(fd, TUNSETOWNER, 0L), "cannot set the owner of " + what);
    }
    new TrafficControl(netns).removeQdisc(name);
  }

  /**
   * Has a device with queues send without a qdisc. Otherwise the kernel makes 256 qdiscs, which
   * take 6 MiB, when the device comes up. It forgets this when the device changes its namespace.
   */
  public void removeQdisc() throws IOException {
    var _ =
        whereItIs(
            (netns, device) -> {
              new TrafficControl(netns).removeQdisc(device);
              return true;
            });
  }

  /** Has the result of a BPF program choose each frame's queue, modulo the number of queues. */
  public void steer(int program) throws IOException {
    try (Arena arena = Arena.ofConfined()) {
      Errno.check(
          Libc.ioctl(fd, TUNSETSTEERINGEBPF, arena.allocateFrom(JAVA_INT, program)),
          "cannot steer frames to the queues of " + name);
    }
  }

  /** Adds a queue, until the result is closed. */
  public TapDevice openQueue() throws IOException {
    return whereItIs(
        (netns, device) -> {
          TapDevice queue = attach(netns, device, IFF_MULTI_QUEUE);
          if (!isAt(netns, device)) {
            queue.close(); // it is a new device's
            throw new IOException("device " + device + " has just been moved or renamed");
          }
          return queue;
        });
  }

  @FunctionalInterface
  private interface AtPlace<T> {
    T run(Path netns, String device) throws IOException;
  }

  /** Runs an action with the device's present namespace and name, which others may have changed. */
  private <T> T whereItIs(AtPlace<T> action) throws IOException {
    int namespace = Errno.check(Libc.ioctl(fd, TUNGETDEVNETNS, 0L), "cannot find device " + name);
    try {
      return action.run(Path.of("/proc/self/fd/" + namespace), deviceOf(fd));
    } finally {
      Libc.close(namespace);
    }
  }

  private static TapDevice attach(Path netns, String name, int flags) throws IOException {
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

  /** The device is no TAP, or differs in whether it can have several queues. */
  private static final class OtherKindException extends IOException {
    private static final long serialVersionUID = 1L;

    OtherKindException(String message) {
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
        throw new OtherKindException(what + " already exists and is not a TAP device of meshd");
      }
      Errno.check(result, "cannot attach " + what);
      MemorySegment size = arena.allocateFrom(JAVA_INT, VirtioNetHeader.LENGTH);
      Errno.check(
          Libc.ioctl(fd, TUNSETVNETHDRSZ, size),
          "cannot set the virtio-net header size of " + what);
    }
    return setOffloads(fd, what);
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

  /** Whether the device can have several queues. */
  public boolean isMultiQueue() {
    return hasFlag(IFF_MULTI_QUEUE);
  }

  /** False after {@link #deleteOnClose}. */
  public boolean isPersistent() {
    return hasFlag(IFF_PERSIST);
  }

  private boolean hasFlag(int flag) {
    try (Arena arena = Arena.ofConfined()) {
      MemorySegment request = arena.allocate(IFREQ_SIZE, 8);
      return Libc.ioctl(fd, TUNGETIFF, request) >= 0
          && (request.get(JAVA_SHORT, IFNAMSIZ) & flag) != 0;
    }
  }

  /** Whether the device has this namespace and name now; others may have moved or renamed it. */
  public boolean isAt(Path netns, String device) {
    try {
      return whereItIs((now, named) -> Files.isSameFile(now, netns) && named.equals(device));
    } catch (IOException e) {
      return false;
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
