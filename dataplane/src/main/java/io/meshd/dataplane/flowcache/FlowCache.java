package io.meshd.dataplane.flowcache;

import io.meshd.dataplane.DataplaneConfig;
import io.meshd.dataplane.FastPathStatus;
import io.meshd.dataplane.FlowCarrier;
import io.meshd.dataplane.ForwardingSpec;
import io.meshd.dataplane.IpAddress;
import io.meshd.dataplane.Ipv4Address;
import io.meshd.dataplane.ProbeStep;
import io.meshd.dataplane.flowcache.Hooks.Hook;
import io.meshd.dataplane.flowcache.SharedState.Counter;
import io.meshd.dataplane.lb.LoadBalancer;
import io.meshd.dataplane.switching.PolicyState;
import io.meshd.dataplane.switching.TrafficCounter;
import io.meshd.dataplane.sys.Errno;
import io.meshd.dataplane.sys.Libc;
import io.meshd.dataplane.sys.netlink.NetlinkWatch;
import io.meshd.dataplane.sys.netlink.TrafficControl;
import io.meshd.dataplane.sys.socket.DeviceSocket;
import io.meshd.dataplane.vxlan.OffloadCheck;
import io.meshd.dataplane.vxlan.PathTable;
import io.meshd.dataplane.vxlan.TrafficMarks;
import io.meshd.dataplane.wire.OffloadProbe;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.atomic.AtomicInteger;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Has the kernel forward frames by itself, without waking the daemon ({@code flow-cache: kernel}).
 * Keeps the maps of the BPF programs equal to the switch's tables and the underlay's routes. The
 * package's comment explains the design.
 *
 * <p>Callers hold the data plane's lock, except for {@link #use}, {@link #probe}, {@link #traffic},
 * {@link #addTo}, {@link #watch}, {@link #unwatch} and what the loops call.
 *
 * <p>Limit: A virtual link such as a veth can deliver a large write unsegmented from a node without
 * the fast path. The receiver forwards it in userspace, so the flow's next small packet can
 * overtake it in the kernel. While the receiver's meshd restarts only small packets pass, after
 * which a connection that uses BBR can be slow for 20 s. Workaround: Use the same {@code
 * flow-cache} on all nodes.
 */
public final class FlowCache implements AutoCloseable {
  private static final Logger LOG = LoggerFactory.getLogger(FlowCache.class);

  static final String UNDERLAY_FILTER = "meshd_underlay";

  /** Seconds after which the routes to other nodes and the filters are checked again. */
  private static final int ROUTES_EVERY = 5;

  private final boolean wanted;
  private final Duration lease;
  private final IpAddress local;
  private final int port;
  private final int namespace;
  private final Path host;
  private final DeviceSocket devices;
  private final TrafficControl trafficControl;
  private final Hooks hooks;
  private final PeerSafety safety;
  private final ProgramLoader loader;
  private final VethPorts ports;
  private final PortRedirect redirect;

  private UnderlayRoutes routes = UnderlayRoutes.NONE;
  private UnderlayRoutes nextRoutes = UnderlayRoutes.NONE;
  private ForwardingSpec spec = ForwardingSpec.EMPTY;
  private Map<EndpointTable.Key, EndpointTable.Entry> next = Map.of();

  private final BypassDetector bypass = new BypassDetector();
  private final AtomicInteger watchers = new AtomicInteger();
  private int seconds;
  private @Nullable NetlinkWatch ipsecWatch;

  private FlowCache(DataplaneConfig config, PathTable paths, int namespace) throws IOException {
    lease = config.flowCache();
    wanted = !lease.isZero();
    local = config.local();
    port = config.vxlanPort();
    this.namespace = namespace;
    host = Path.of("/proc/self/fd/" + namespace);
    devices = DeviceSocket.open();
    trafficControl = new TrafficControl(host);
    hooks = new Hooks(host);
    loader = new ProgramLoader(config, host, paths);
    ports = new VethPorts(wanted, host, devices, loader);
    redirect = new PortRedirect(host, local, port, loader);
    Path flows = wanted ? config.flowTable() : null;
    Path peers = flows == null ? null : flows.resolveSibling(flows.getFileName() + ".peers");
    safety = new PeerSafety(host, local, port, new IntactPeers(peers));
  }

  /**
   * Opens the cache in the network namespace of the calling thread, which is the underlay's. If
   * {@link DataplaneConfig#flowCache} is zero, new ports get no veth, and those that have one keep
   * it, but the kernel forwards nothing.
   *
   * @param paths the path MTUs, until {@link #use}
   */
  public static FlowCache open(DataplaneConfig config, PathTable paths) throws IOException {
    int namespace = Libc.open("/proc/thread-self/ns/net", Libc.O_RDONLY | Libc.O_CLOEXEC);
    Errno.check(namespace, "cannot open the network namespace");
    try {
      return new FlowCache(config, paths, namespace);
    } catch (IOException e) {
      Libc.close(namespace);
      throw e;
    }
  }

  public VethPorts ports() {
    return ports;
  }

  public PortRedirect redirect() {
    return redirect;
  }

  /** Sets the path MTUs. Larger frames go through the userspace switch. */
  public void use(PathTable table) {
    loader.use(table);
  }

  /** Removes the devices of a port on the host's side, if it has any, and so the veth. */
  public void remove(String name) {
    try {
      boolean there = ports.delete(name);
      if (ports.isEmpty()) {
        safety.close();
        moveUnderlay(UnderlayRoutes.NONE);
      }
      if (there && ports.isEmpty()) {
        removeOrphans(); // the underlay may still have an earlier daemon's program
      }
    } catch (IOException e) {
      LOG.warn("{}", e.getMessage());
    }
  }

  /**
   * Tells whether the kernel or meshd forwards an open flow between a port and another address.
   *
   * @return null if the fast path is disabled
   */
  public @Nullable FlowCarrier carrier(String port, Ipv4Address other) {
    if (!wanted) {
      return null;
    }
    if (loader.refusal() != null && !ports.has(port)) {
      return FlowCarrier.UNAVAILABLE;
    }
    FlowCarrier carrier =
        CarrierCheck.check(spec, next, port, ports.has(port), other, safety, bypass.isBypassed());
    return carrier == FlowCarrier.KERNEL && watchers.get() > 0 ? FlowCarrier.WATCHED : carrier;
  }

  /** The same for a flow with a client's address. */
  public @Nullable FlowCarrier carrier(String port, ProbeStep.PreservedFlow flow) {
    Programs loaded = loader.programs();
    return wanted
        ? CarrierCheck.check(
            spec, port, flow, loaded == null ? null : loaded.preserved, to -> carrier(port, to))
        : null;
  }

  /** The underlay's network namespace, while this is open. */
  public Path namespace() {
    return host;
  }

  /** How long the kernel keeps forwarding without this process; zero if it forwards nothing. */
  public Duration lease() {
    return lease;
  }

  /** Whether any port has a veth. */
  public boolean isUsed() {
    return loader.programs() != null && !ports.isEmpty();
  }

  /** Whether the kernel delivers frames from other nodes. */
  public boolean takesDatagrams() {
    return isUsed()
        && next.entrySet().stream()
            .anyMatch(
                each -> each.getValue().vtep() != 0 && each.getKey().vni() != OffloadProbe.VNI);
  }

  /**
   * Has the kernel forget what a new spec does not allow; to be called before the switch uses it.
   *
   * @param vteps all VTEPs of the spec
   * @param results of {@link #probe}
   */
  public void forgetOthers(
      ForwardingSpec spec, Set<IpAddress> vteps, Map<IpAddress, OffloadCheck.Result> results) {
    this.spec = spec;
    Programs loaded = loader.programs();
    if (loaded == null || ports.isEmpty()) {
      return;
    }
    nextRoutes = findRoutes(vteps);
    loaded.grants.forgetOthers(wanted ? spec : ForwardingSpec.EMPTY);
    loaded.preserved.forgetOthers(wanted ? spec : ForwardingSpec.EMPTY);
    if (wanted) {
      var _ = safety.use(results);
      var _ = safety.readPolicies(vteps);
      next = EndpointTable.compile(spec, ports::veth, nextRoutes, loaded.grants);
      next = safety.restrict(next, nextRoutes, loaded, devices);
    }
    loaded.endpoints.forgetOthers(next);
    loaded.generations.forgetOthers(spec);
  }

  /** Has the kernel use the last spec; to be called when the switch does. */
  public void learn() {
    Programs loaded = loader.programs();
    if (loaded == null) {
      return;
    }
    loaded.grants.learn();
    loaded.preserved.learn();
    loaded.endpoints.learn(next);
    loaded.generations.learn();
    Map<String, Integer> vnis = new HashMap<>();
    for (ForwardingSpec.Network network : spec.networks()) {
      if (wanted && EndpointTable.mayUseKernel(network)) {
        network.ports().forEach(local -> vnis.put(local.port(), network.vni()));
        if (network.nodePort() != null) {
          vnis.put(network.nodePort().port(), network.vni());
        }
      }
    }
    renew();
    try {
      moveUnderlay(nextRoutes); // before the ports, whose programs send by it
    } catch (IOException e) {
      LOG.warn("{}", e.getMessage());
    }
    ports.learn(loaded, vnis);
  }

  /**
   * Removes what an earlier daemon has left for ports that have ended without one: TAPs without
   * their veths, and the underlay's program if there is no veth at all.
   */
  public void removeOrphans() {
    try {
      if (!VethPair.removeOrphans(host) && ports.isEmpty()) {
        int device = UnderlayRoutes.find(host, local, Set.of()).device();
        if (device != 0) {
          trafficControl.detach(device, UNDERLAY_FILTER);
        }
      }
    } catch (IOException e) {
      LOG.debug("flow-cache: cannot clean up devices: {}", e.getMessage());
    }
  }

  private UnderlayRoutes findRoutes(Set<IpAddress> vteps) {
    try {
      return UnderlayRoutes.find(host, local, vteps);
    } catch (IOException e) {
      LOG.warn("flow-cache: cannot look up the routes to other nodes: {}", e.getMessage());
      return UnderlayRoutes.NONE;
    }
  }

  /** Attaches the underlay's program to the interface that has this node's address. */
  private void moveUnderlay(UnderlayRoutes to) throws IOException {
    int before = routes.device();
    routes = to;
    Programs loaded = loader.programs();
    if (to.device() == before || loaded == null) {
      return;
    }
    if (before != 0) {
      trafficControl.detach(before, UNDERLAY_FILTER);
    }
    if (to.device() != 0) {
      loaded.shared.underlay(to.device(), to.ethernet(), ((Ipv4Address) local).bits(), port);
      trafficControl.attach(to.device(), loaded.fromUnderlay, UNDERLAY_FILTER);
    }
  }

  /**
   * Renews the lease, and repairs filters; to be called every second. Without the lease, all frames
   * go by the switch.
   *
   * @param received a number that grows when the switch receives datagrams
   * @return whether the routes have changed, so that the tables must be compiled again
   */
  public boolean renew(Set<IpAddress> vteps, long received) {
    renew();
    Programs loaded = loader.programs();
    boolean seesAll = takesDatagrams() && routes.reachable().containsAll(vteps);
    bypass.round(loaded == null || loaded.shared.datagramSeen() || !seesAll, received);
    // An interface that was made anew has lost the program, and has another index.
    boolean gone = routes.device() != 0 && devices.index(routes.name()) != routes.device();
    if (!gone && ++seconds % ROUTES_EVERY != 0) {
      return false;
    }
    try {
      hooks.repair(wantedHooks());
    } catch (IOException e) {
      LOG.warn("flow-cache: {}", e.getMessage());
    }
    return !findRoutes(vteps).equals(routes);
  }

  /**
   * Takes the results of {@link #probe}, and reads the IPsec policies.
   *
   * @return whether the tables must be compiled again
   */
  public boolean checkPeers(Set<IpAddress> vteps, Map<IpAddress, OffloadCheck.Result> results) {
    return wanted && ((isUsed() && safety.use(results)) || safety.readPolicies(vteps));
  }

  /** Sets what is called, on another thread, when the IPsec policies change. */
  public void onIpsecChange(Runnable listener) {
    try {
      ipsecWatch = wanted ? IpsecPolicies.watch(host, listener) : null;
    } catch (IOException e) {
      LOG.info("flow-cache: new IPsec policies are noticed only once a second: {}", e.getMessage());
    }
  }

  /** Whether an IPsec policy covers VXLAN between nodes. */
  public boolean underIpsec() {
    return safety.underIpsec();
  }

  /**
   * Sends an {@link OffloadProbe}.
   *
   * @return its bytes of data, or 0 if the kernel does not send to this VTEP now
   */
  public int probe(int vtep, int nonce) {
    return watchers.get() == 0 ? safety.probe(vtep, nonce, loader.paths()) : 0;
  }

  /** The VTEPs to which the kernel has sent frames; null while no programs are loaded. */
  public @Nullable TrafficMarks traffic() {
    Programs loaded = loader.programs();
    return loaded == null ? null : loaded.shared.traffic();
  }

  /** Reads the filters and devices from the kernel. */
  public FastPathStatus status() throws IOException {
    return new FastPathStatus(
        routes.device() == 0 ? null : routes.name(),
        hooks.faults(wantedHooks()),
        safety.corrupt(),
        safety.underIpsec(),
        bypass.isBypassed(),
        unavailable());
  }

  /** The node's address may have moved or returned since the last port was made. */
  private @Nullable String unavailable() throws IOException {
    if (wanted) {
      loader.checkInterface();
    }
    return loader.refusal();
  }

  private List<Hook> wantedHooks() {
    List<Hook> all = new ArrayList<>();
    Programs loaded = loader.programs();
    if (loaded == null) {
      return all;
    }
    if (routes.device() != 0 && devices.index(routes.name()) == routes.device()) {
      all.add(new Hook(null, routes.name(), routes.device(), loaded.fromUnderlay, UNDERLAY_FILTER));
    }
    all.addAll(ports.hooks(loaded));
    return all;
  }

  private void renew() {
    Programs loaded = loader.programs();
    if (loaded != null) {
      loaded.shared.lease(watchers.get() == 0 ? lease : Duration.ZERO);
    }
  }

  /** Has all frames go by the switch until {@link #unwatch}, so that it can show them. */
  public void watch() {
    watchers.incrementAndGet();
    renew();
  }

  public void unwatch() {
    watchers.decrementAndGet();
    renew();
  }

  /** Shares the state of policies with the programs, once there are {@link #flows}. */
  public void share(PolicyState policies) {
    Programs loaded = loader.programs();
    if (loaded != null) {
      policies.shareWith(loaded.shared.directions(), loaded.shared::serverPort);
    }
  }

  /** Returns the receiver of the balancer's flows, or null while no port has a veth. */
  public LoadBalancer.@Nullable FlowCopies flows() {
    Programs loaded = loader.programs();
    return loaded == null || ports.isEmpty() ? null : loaded.flows;
  }

  /** The number of datagrams from other nodes that the kernel has delivered. */
  public long receivedDatagrams() {
    Programs loaded = loader.programs();
    return loaded == null ? 0 : loaded.shared.count(Counter.DATAGRAMS_IN);
  }

  /** Adds what the kernel has forwarded to the counters of the loops. */
  public void addTo(Map<String, Long> totals) {
    Programs loaded = loader.programs();
    if (loaded == null) {
      return;
    }
    add(totals, TrafficCounter.TAP_RX_FRAMES, loaded, Counter.FRAMES_FROM_PORTS);
    add(totals, TrafficCounter.TAP_RX_BYTES, loaded, Counter.BYTES_FROM_PORTS);
    add(totals, TrafficCounter.TAP_TX_FRAMES, loaded, Counter.FRAMES_TO_PORTS);
    add(totals, TrafficCounter.TAP_TX_BYTES, loaded, Counter.BYTES_TO_PORTS);
    add(totals, TrafficCounter.VXLAN_RX_DATAGRAMS, loaded, Counter.DATAGRAMS_IN);
    add(totals, TrafficCounter.VXLAN_RX_BATCHES, loaded, Counter.BATCHES_IN);
    add(totals, TrafficCounter.VXLAN_TX_DATAGRAMS, loaded, Counter.DATAGRAMS_OUT);
    add(totals, TrafficCounter.VXLAN_TX_BATCHES, loaded, Counter.BATCHES_OUT);
    add(totals, TrafficCounter.PRESERVED_REQUESTS, loaded, Counter.PRESERVED_REQUESTS);
    add(totals, TrafficCounter.PRESERVED_REPLIES, loaded, Counter.PRESERVED_REPLIES);
  }

  private static void add(
      Map<String, Long> totals, TrafficCounter as, Programs from, Counter counter) {
    totals.merge(as.label(), from.shared.count(counter), Long::sum);
  }

  /** Frees this process's part. The kernel goes on until the lease ends or a daemon takes over. */
  @Override
  public void close() {
    if (ipsecWatch != null) {
      ipsecWatch.close();
    }
    redirect.close();
    safety.close();
    loader.close();
    devices.close();
    Libc.close(namespace);
  }
}
