package io.meshd.dataplane.flowcache;

import io.meshd.dataplane.Ipv4Address;
import io.meshd.dataplane.flowcache.EndpointTable.Entry;
import io.meshd.dataplane.flowcache.Fields.Endpoint;
import io.meshd.dataplane.sys.Errno;
import io.meshd.dataplane.sys.netlink.TrafficControl;
import io.meshd.dataplane.sys.socket.DeviceSocket;
import io.meshd.dataplane.tap.TapDevice;
import io.meshd.dataplane.tap.VirtioNetHeader;
import io.meshd.dataplane.wire.OffloadProbe;
import io.meshd.dataplane.wire.TcpHeader;
import java.io.IOException;
import java.lang.foreign.Arena;
import java.lang.foreign.MemorySegment;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.Map;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * Sends {@link OffloadProbe}s the way a task's frames go: they are written to a TAP that runs
 * {@link PortProgram}, and leave their segmentation and checksums to the underlay's device.
 * Thread-safe.
 */
final class ProbePort implements AutoCloseable {
  /** Matches the patterns that keep network managers off the other devices. */
  static final String DEVICE = "mfct0000000000";

  /** {@link OffloadProbe#VNI} as the programs read it. */
  static final int VNI_FIELD = Wire.order(OffloadProbe.VNI << Byte.SIZE);

  /** Data of the large frame: three jumbo segments, or about twenty ordinary ones. */
  private static final int LARGE = 28_000;

  /** Data of the small frame, which needs a checksum but no segmentation. */
  private static final int SMALL = 200;

  private final Path host;
  private final Programs programs;
  private final MemorySegment memory =
      Arena.ofAuto().allocate(VirtioNetHeader.LENGTH + OffloadProbe.HEADERS + LARGE, 8);
  private final int device;
  private @Nullable TapDevice tap;

  /** Whether a probe did not leave although it should have: the device may have been changed. */
  private volatile boolean failed;

  ProbePort(Path host, Programs programs, DeviceSocket devices) throws IOException {
    this.host = host;
    this.programs = programs;
    TapDevice opened = TapDevice.open(host, DEVICE, false);
    opened.deleteOnClose();
    tap = opened;
    try {
      device = Errno.check(devices.index(DEVICE), "no device " + DEVICE);
      programs.port(device, 0, OffloadProbe.VNI);
      setUp();
    } catch (IOException e) {
      opened.close();
      throw e;
    }
  }

  private void setUp() throws IOException {
    new TrafficControl(host).attach(device, programs.fromPort, "meshd_probe");
    VethPair.up(host, DEVICE);
  }

  /** Restores what others may have changed; false if the device is gone. */
  boolean repair() {
    try {
      if (failed) {
        failed = false;
        setUp();
      }
      return true;
    } catch (IOException e) {
      return false;
    }
  }

  /** The entries by which the program sends probes to these nodes. */
  Map<EndpointTable.Key, Entry> entries(Set<Integer> vteps, UnderlayRoutes routes) {
    Map<EndpointTable.Key, Entry> entries = new HashMap<>();
    entries.put(
        new EndpointTable.Key(OffloadProbe.VNI, OffloadProbe.SOURCE_MAC),
        Entry.plain(0, 0, device, OffloadProbe.SOURCE_IP, 0));
    for (int vtep : vteps) {
      int link = routes.onLink().contains(new Ipv4Address(vtep)) ? Endpoint.ON_LINK : 0;
      entries.put(
          new EndpointTable.Key(OffloadProbe.VNI, OffloadProbe.destinationMac(vtep)),
          Entry.plain(vtep, link, 0, 0, 0));
    }
    return entries;
  }

  /**
   * Sends a large and a small frame.
   *
   * @return their bytes of data, or 0 if the program did not send them
   */
  synchronized int send(int vtep, int nonce, int largestFrame) {
    int at = OffloadProbe.TCP_OFFSET;
    VirtioNetHeader.segments(
        memory,
        0,
        VirtioNetHeader.GSO_TCPV4,
        OffloadProbe.HEADERS,
        largestFrame - OffloadProbe.HEADERS,
        at,
        TcpHeader.CHECKSUM_OFFSET);
    boolean sent = write(vtep, nonce, 0, LARGE);
    VirtioNetHeader.checksum(memory, 0, at, TcpHeader.CHECKSUM_OFFSET);
    if (sent && write(vtep, nonce, LARGE, SMALL)) {
      return LARGE + SMALL;
    }
    failed = true;
    return 0;
  }

  private boolean write(int vtep, int nonce, int sequence, int bytes) {
    OffloadProbe.write(memory, VirtioNetHeader.LENGTH, vtep, nonce, sequence, bytes);
    return tap != null
        && tap.write(memory.address(), VirtioNetHeader.LENGTH + OffloadProbe.HEADERS + bytes) > 0
        && programs.shared.probeSent();
  }

  @Override
  public synchronized void close() {
    if (tap != null) {
      programs.forgetPort(device);
      tap.close();
      tap = null;
    }
  }
}
