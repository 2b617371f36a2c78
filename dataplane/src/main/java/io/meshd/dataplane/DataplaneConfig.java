package io.meshd.dataplane;

import io.meshd.dataplane.sys.DescriptorKeeper;
import java.nio.file.Path;
import java.time.Duration;
import org.jspecify.annotations.Nullable;

/**
 * How a {@link Dataplane} is opened.
 *
 * @param vtep underlay address by which the other nodes know this one
 * @param local where it receives, and the outer source of what it sends: the same address, unless
 *     it is translated between the nodes (NAT)
 * @param vxlanPort UDP port, 4789 by default (RFC 7348)
 * @param loops number of main loops, at least 1. They share the underlay and the node's ports by
 *     flow, and the other TAPs by device. One more takes {@link LightTraffic} if BPF is permitted.
 * @param flowTable file that keeps the balanced flows over a restart; the replay state of encrypted
 *     networks is beside it, with the suffix {@code .replay}. Null: both end with this data plane.
 * @param flowCapacity number of flows, rounded up to a power of two; each takes 72 bytes once used
 * @param paths how often the paths to other VTEPs are probed
 * @param keeper holds the underlay's socket and the TAPs over a restart
 * @param flowCache how long the kernel carries frames of endpoints by itself while this process
 *     does not run; zero if it is to carry none at all
 * @param hold how long a frame from another node waits for tables that know its sender
 * @param udpOffload whether the kernel segments (UDP_SEGMENT) and coalesces (UDP_GRO) datagrams
 */
public record DataplaneConfig(
    IpAddress vtep,
    IpAddress local,
    int vxlanPort,
    int loops,
    @Nullable Path flowTable,
    int flowCapacity,
    PathTiming paths,
    DescriptorKeeper keeper,
    Duration flowCache,
    Duration hold,
    boolean udpOffload) {

  /** VXLAN is sent from the highest free UDP ports, down to this one. */
  public static final int LOWEST_SOURCE_PORT = 65_000;

  /** Flow capacity of a node by default. */
  public static final int DEFAULT_FLOWS = 1 << 20;

  /** The default of {@link #flowCache}. After that time, another endpoint may have an address. */
  public static final Duration FLOW_CACHE_LEASE = Duration.ofSeconds(30);

  /** The default of {@link #hold}. Linux holds a packet equally long while it waits for ARP. */
  public static final Duration HOLD = Duration.ofSeconds(3);
}
