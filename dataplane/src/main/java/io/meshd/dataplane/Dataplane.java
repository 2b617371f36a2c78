package io.meshd.dataplane;

import io.meshd.dataplane.sys.AesGcm;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.Executor;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/** The data plane of a node. Thread-safe; calls return when the loops have taken the change. */
public interface Dataplane extends AutoCloseable {

  /**
   * What this machine lacks to carry encrypted networks, as a message for users; null if nothing.
   * If something is missing, frames of encrypted networks are dropped and all others are forwarded.
   */
  static @Nullable String missingForEncryption() {
    return AesGcm.missing();
  }

  /**
   * Creates the TAP (vnet_hdr, TSO, persistent), or opens it again if it exists; idempotent. A new
   * device is down and has no address; an old one stays as it is.
   *
   * @return whether this call opened the device, which then may be new, also after an earlier call:
   *     somebody may have deleted the first one
   * @throws IOException with a message for users: no /dev/net/tun, namespace gone, device busy
   */
  boolean attachTap(TapAttachment tap) throws IOException;

  /**
   * Does the same for the device of an endpoint in another namespace. With {@link
   * DataplaneConfig#flowCache} a new device is a veth, whose frames the kernel carries where it
   * can. A device that exists stays what it is.
   *
   * @param encrypted whether its network is. All its frames then go to the switch, so it gets a
   *     TAP: a veth would only add a hop.
   */
  boolean attachEndpoint(TapAttachment endpoint, boolean encrypted) throws IOException;

  /** For an unencrypted network, or a device that exists. */
  default boolean attachEndpoint(TapAttachment endpoint) throws IOException {
    return attachEndpoint(endpoint, false);
  }

  /**
   * Does the same for the node's own device on a network, which all loops read. A device of another
   * kind than the settings ask for, or that nobody kept open, is replaced and loses its addresses.
   */
  boolean attachNodePort(TapAttachment port, boolean encrypted) throws IOException;

  /**
   * Restores what the kernel forgets when another program moves a new TAP out of the namespace in
   * which it was attached.
   *
   * @return false if that is not done yet, and this is to be called again
   */
  boolean followMove(String port);

  /** Stops reading the port's TAP and removes the device. */
  void detachTap(String port);

  /** How many ports have lost their device or its namespace, because others deleted them. */
  long lostPorts();

  /**
   * How long the kernel carries the frames of open flows without this process; zero if it carries
   * none.
   */
  Duration kernelLease();

  /** Replaces the forwarding tables. Frames to a port without a TAP are dropped and counted. */
  void apply(ForwardingSpec spec);

  /** What must survive a reboot for the replay protection of encrypted networks. */
  ReplayMarks replayMarks();

  /**
   * Counters by name: those of {@code DropReason}, of traffic and of the load balancer, and {@code
   * path.mtu.ADDRESS}, {@code path.gso_broken.ADDRESS} and {@code path.lost_ports.ADDRESS} for each
   * of {@link #paths}. All grow monotonically from the start, except {@code flows.active}, {@code
   * flows.room} and those of the paths. A protected group has {@code
   * policy.denied.NETWORK.GROUP.PROTECTEDBY} and {@code policy.audited.NETWORK.GROUP.PROTECTEDBY}
   * from the first such frame on, for as long as it is protected.
   */
  Map<String, Long> counters();

  /** The backends of all virtual IPs in the tables. */
  List<BackendFlows> backends();

  /** The MTU and quality of the path to each VTEP in the tables. */
  List<PathMtu> paths();

  /** The other results for the path to a VTEP; null if that is not in the tables. */
  @Nullable PathProbes pathProbes(IpAddress vtep);

  /**
   * Returns the VTEPs that have left so many probes in a row unanswered. While this is called every
   * few seconds, each gets a probe per second; with more than 50 VTEPs, fewer.
   */
  Set<IpAddress> watchPaths(int probes);

  /** The measured round trip to a VTEP, for time limits. Waits for nothing. */
  RoundTrip roundTrip(IpAddress vtep);

  /**
   * Measures the round trip time and loss of a path now, which takes one to several seconds.
   *
   * @param batch probes in each tenth of a second, at most 100
   * @return null for a VTEP that is not in the tables
   */
  @Nullable PathMeasurement measurePath(IpAddress vtep, int batch);

  /**
   * Returns the same as {@link #watchPaths} without more probes, so that a failure shows up to 30 s
   * later.
   */
  Set<IpAddress> silentPaths(int probes);

  /**
   * Probes every path now: whether it still carries its MTU, and whether it carries more. A path
   * that carries its MTU is {@link PathMtu#confirmed} after a round trip. A smaller MTU shows after
   * 2 s at the earliest. A path that answers nothing keeps its MTU. Its source ports and batches
   * are checked too, even if it is idle.
   */
  void confirmPaths();

  /** The underlay's interface, as it was when the data plane was opened. */
  Underlay underlay();

  /**
   * Traces a packet from a port of this node through the switch, without sending it.
   *
   * @param port name of the port in {@link #attachTap}
   */
  ProbeStep tryFromPort(String port, Probe probe) throws IOException;

  /**
   * Traces a datagram from another node through the switch, without delivering it.
   *
   * @param vtep the other node's underlay address
   * @param datagram from the trace on that node
   */
  ProbeStep tryFromUnderlay(IpAddress vtep, byte[] datagram) throws IOException;

  /**
   * Tells whether the kernel or meshd carries an open flow between a port of this node and another
   * address on its network.
   *
   * @param other address of an endpoint; for a flow through a virtual IP, its backend's
   * @return null on a node without {@link DataplaneConfig#flowCache}, which carries all itself
   */
  @Nullable FlowCarrier carrier(String port, Ipv4Address other);

  /** The same for a flow with a client's address, at the task's port or the node's. */
  @Nullable FlowCarrier carrier(String port, ProbeStep.PreservedFlow flow);

  /** Reads the fast path's tc filters and devices from the kernel; changes nothing. */
  FastPathStatus fastPath() throws IOException;

  /** The ports of unencrypted networks that have a TAP in place of a veth. */
  Set<String> portsWithoutFastPath();

  /** Visits the flows to virtual IPs, also those that ended lately, while they may change. */
  void flows(Consumer<VirtualFlow> visitor);

  /** The last few hundred clients and ports of virtual IPs whose flows no backend took. */
  List<RefusedFlows> refusals();

  /**
   * The frames dropped last: up to 16 for each reason and loop, at most 16 a second. {@link
   * SeenFrame#count} says how many there were.
   */
  List<SeenFrame> drops();

  /** Records frames that match the filter until the watch is closed. */
  Watch watch(FrameFilter filter);

  /** Records forwarded and dropped frames that match a {@link FrameFilter}. */
  interface Watch extends AutoCloseable {
    /** Frames recorded since the last call, by time. Each loop keeps 256 and only counts others. */
    List<SeenFrame> poll();

    @Override
    void close();
  }

  /**
   * The main loops, and then the light loop if there is one. A task given to one runs between two
   * frames, on the loop's thread.
   */
  List<Executor> loops();

  /** What each of the {@link #loops} has read so far. */
  List<LoopLoad> loopLoads();

  /** The frames that one loop has read from TAPs, and the datagrams from the underlay. */
  record LoopLoad(long fromPorts, long fromUnderlay) {}

  /** Stops the loops and closes their descriptors. TAPs are persistent and stay. */
  @Override
  void close();
}
