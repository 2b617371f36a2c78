package io.meshd.dataplane.flowcache;

import io.meshd.dataplane.DataplaneConfig;
import io.meshd.dataplane.FastPathStatus;
import io.meshd.dataplane.FlowCarrier;
import io.meshd.dataplane.ForwardingSpec;
import io.meshd.dataplane.IpAddress;
import io.meshd.dataplane.Ipv4Address;
import io.meshd.dataplane.TapAttachment;
import io.meshd.dataplane.flowcache.Hooks.Hook;
import io.meshd.dataplane.flowcache.SharedState.Counter;
import io.meshd.dataplane.lb.LoadBalancer;
import io.meshd.dataplane.switching.PolicyState;
import io.meshd.dataplane.switching.TrafficCounter;
import io.meshd.dataplane.sys.DeviceSocket;
import io.meshd.dataplane.sys.Errno;
import io.meshd.dataplane.sys.Libc;
import io.meshd.dataplane.sys.NetlinkWatch;
import io.meshd.dataplane.sys.TrafficControl;
import io.meshd.dataplane.vxlan.OffloadCheck;
import io.meshd.dataplane.vxlan.PathTable;
import io.meshd.dataplane.wire.OffloadProbe;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.atomic.AtomicInteger;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Has the kernel forward frames by itself, without waking the daemon ({@code flow-cache: kernel}).
 * Makes a veth for each port, attaches the BPF programs, and keeps their maps equal to the switch's
 * tables. The package's comment explains the design.
 *
 * <p>The programs are loaded with the first port that needs them. Callers hold the data plane's
 * lock, except for {@link #use}, {@link #probe}, {@link #addTo}, {@link #watch}, {@link #unwatch}
 * and what the loops call.
 */
public final class FlowCache implements AutoCloseable {
  private static final Logger LOG = LoggerFactory.getLogger(FlowCache.class);

  private static final String UNDERLAY_FILTER = "meshd_underlay";
  private static final String TAP_FILTER = "meshd_tap";
  private static final String PORT_FILTER = "meshd_port";

  /** Its index is the same in every network namespace. */
  private static final int LOOPBACK = 1;

  /** Seconds after which the routes to other nodes and the filters are checked again. */
  private static final int ROUTES_EVERY = 5;

  /** How long new ports get no veth after a refusal, whose cause may pass. */
  private static final long REFUSED_NANOS = Duration.ofMinutes(5).toNanos();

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
  private final int flowCapacity;

  /** Ports with a veth, by name. */
  private final Map<String, Devices> ports = new HashMap<>();

  /** Those of them whose devices were given this process's programs. */
  private final Set<String> attached = new HashSet<>();

  private volatile @Nullable Programs programs;
  private volatile PathTable paths;
  private UnderlayRoutes routes = UnderlayRoutes.NONE;
  private UnderlayRoutes nextRoutes = UnderlayRoutes.NONE;
  private ForwardingSpec spec = ForwardingSpec.EMPTY;
  private Map<EndpointTable.Key, EndpointTable.Entry> next = Map.of();
  private @Nullable VxlanPort vxlanPort;

  /** Causes of refusals that the log has. */
  private final Set<String> reported = new HashSet<>();

  /** When a new port was last refused a veth; null after one that was not. */
  private @Nullable Long refusedSince;

  /** The reason for that. */
  private @Nullable String refusal;

  private final BypassDetector bypass = new BypassDetector();
  private final AtomicInteger watchers = new AtomicInteger();
  private int seconds;
  private @Nullable NetlinkWatch ipsecWatch;

  /** Indexes of a port's devices on the host's side. */
  private record Devices(int veth, int tap) {}

  private FlowCache(DataplaneConfig config, PathTable paths, int namespace) throws IOException {
    this.paths = paths;
    lease = config.flowCache();
    wanted = !lease.isZero();
    local = config.local();
    port = config.vxlanPort();
    flowCapacity = wanted ? config.flowCapacity() : 1;
    this.namespace = namespace;
    host = Path.of("/proc/self/fd/" + namespace);
    devices = DeviceSocket.open();
    trafficControl = new TrafficControl(host);
    hooks = new Hooks(host);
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

  /** Whether the TAP is on the host's side, beside a veth. */
  public static boolean isBesideVeth(String tap) {
    return VethPair.isTap(tap);
  }

  /** Whether the port's veth is still there, if it has one. */
  public boolean isWhole(String name) {
    return !ports.containsKey(name) || devices.index(pair(name).vethName()) > 0;
  }

  /**
   * Makes the veth of a port, unless it has one.
   *
   * @return the TAP that belongs beside the veth, to be opened and then given to {@link #connect};
   *     null if the endpoint has a TAP itself, or is to get one
   * @throws IOException with a message for users
   */
  public @Nullable TapAttachment prepare(TapAttachment asked) throws IOException {
    VethPair pair = pair(asked.port());
    int veth = devices.index(pair.vethName());
    if (!wanted && veth < 0) {
      return null;
    }
    VethPair.Found found = VethPair.find(asked, veth);
    switch (found) {
      case THIS_VETH -> {
        load();
        VethPair.keepNeighbours(asked);
      }
      case OTHER_DEVICE -> {
        return null;
      }
      case NOTHING -> {
        if (!mayMake()) {
          return null;
        }
        pair.make(asked, devices);
      }
    }
    return new TapAttachment(asked.port(), host, pair.tapName());
  }

  private VethPair pair(String name) {
    return new VethPair(name, host);
  }

  private Programs load() throws IOException {
    Programs loaded = programs;
    if (loaded == null) {
      loaded = new Programs(flowCapacity);
      programs = loaded;
      loaded.use(paths);
    }
    return loaded;
  }

  /** Whether a new port gets a veth. Says once why not, if that is against the setting. */
  public boolean mayMake() {
    if (!wanted || (refusedSince != null && System.nanoTime() - refusedSince < REFUSED_NANOS)) {
      return false;
    }
    try {
      if (!(local instanceof Ipv4Address)) {
        throw new IOException("an IPv6 underlay is not supported");
      }
      if (UnderlayRoutes.find(host, local, Set.of()).device() == 0) {
        throw new IOException("no Ethernet interface has the address " + local);
      }
      Programs loaded = load();
      if (ports.isEmpty()) {
        // A kernel may have BPF but no filters of tc. Its loopback interface shows it.
        trafficControl.attach(LOOPBACK, loaded.fromUnderlay, UNDERLAY_FILTER);
        trafficControl.detach(LOOPBACK, UNDERLAY_FILTER);
      }
      refusedSince = null;
      refusal = null;
      return true;
    } catch (IOException e) {
      refusedSince = System.nanoTime();
      refusal = String.valueOf(e.getMessage());
      if (reported.add(refusal)) {
        LOG.warn(
            "flow-cache: the eBPF fast path is unavailable for new interfaces, so meshd"
                + " forwards their traffic: {}; retrying every 5 minutes",
            e.getMessage());
      }
      return false;
    }
  }

  /**
   * Joins the veth and the TAP of a port at the next {@link #learn}. Until then, a port of an
   * earlier daemon keeps that one's programs.
   *
   * @param name the port's
   * @return whether the port is new, or has new devices
   */
  public boolean connect(String name) throws IOException {
    VethPair pair = pair(name);
    load();
    Devices both =
        new Devices(
            Errno.check(devices.index(pair.vethName()), "no device " + pair.vethName()),
            Errno.check(devices.index(pair.tapName()), "no device " + pair.tapName()));
    if (both.equals(ports.get(name))) {
      return false;
    }
    pair.up();
    disconnect(name); // old devices would stay in the programs' map
    ports.put(name, both);
    return true;
  }

  /** Takes a port from the kernel; the next tables do not have it. */
  public void disconnect(String name) {
    Devices gone = ports.remove(name);
    attached.remove(name);
    Programs loaded = programs;
    if (gone != null && loaded != null) {
      loaded.forgetPort(gone.veth);
      loaded.forgetPort(gone.tap);
    }
  }

  /** Removes the devices of a port on the host's side, if it has any, and so the veth. */
  public void remove(String name) {
    disconnect(name);
    try {
      VethPair pair = pair(name);
      boolean there = devices.index(pair.vethName()) > 0 || devices.index(pair.tapName()) > 0;
      if (there) {
        pair.delete();
      }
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
    if (refusedSince != null && !ports.containsKey(port)) {
      return FlowCarrier.UNAVAILABLE;
    }
    FlowCarrier carrier =
        CarrierCheck.check(
            spec, next, port, ports.containsKey(port), other, safety, bypass.isBypassed());
    return carrier == FlowCarrier.KERNEL && watchers.get() > 0 ? FlowCarrier.WATCHED : carrier;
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
    return programs != null && !ports.isEmpty();
  }

  /** Whether the kernel delivers frames from other nodes. */
  public boolean takesDatagrams() {
    return isUsed()
        && next.entrySet().stream()
            .anyMatch(
                each -> each.getValue().vtep() != 0 && each.getKey().vni() != OffloadProbe.VNI);
  }

  /**
   * Leads datagrams for the switch to a socket with another port than VXLAN's, which the kernel can
   * then have.
   *
   * @throws IOException if that is not possible here, with a message for users
   */
  public void leadTo(int socketPort) throws IOException {
    vxlanPort = new VxlanPort(host, local.toString(), port, socketPort);
    socketPort(socketPort);
  }

  /** Has the kernel take VXLAN's port if it is free; to be called until then. */
  public void takePort() {
    VxlanPort led = vxlanPort;
    if (led != null) {
      try {
        led.take();
      } catch (IOException e) {
        LOG.debug("flow-cache: {}; will retry", e.getMessage());
      }
    }
  }

  /** Has the kernel give up VXLAN's port, so that a socket can have it. */
  public void releasePort() throws IOException {
    if (vxlanPort != null) {
      vxlanPort.release();
    }
  }

  /** Ends {@link #leadTo}. */
  public void leadBack() {
    socketPort(0);
    if (vxlanPort != null) {
      vxlanPort.close();
      vxlanPort = null;
    }
  }

  /** While {@link #leadTo} holds: shares its datagrams with the sockets on these loopback ports. */
  public void leadAlsoTo(List<Integer> loopbackPorts) {
    Programs loaded = programs;
    if (loaded != null) {
      loaded.shared.otherSockets(loopbackPorts);
    }
  }

  private void socketPort(int number) {
    Programs loaded = programs;
    if (loaded != null) {
      loaded.shared.socketPort(number);
    }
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
    Programs loaded = programs;
    if (loaded == null || ports.isEmpty()) {
      return;
    }
    nextRoutes = findRoutes(vteps);
    loaded.grants.forgetOthers(wanted ? spec : ForwardingSpec.EMPTY);
    if (wanted) {
      var _ = safety.use(results);
      var _ = safety.readPolicies(vteps);
      next = EndpointTable.compile(spec, this::veth, nextRoutes, loaded.grants);
      next = safety.restrict(next, nextRoutes, loaded, devices);
    }
    loaded.endpoints.forgetOthers(next);
    loaded.generations.forgetOthers(spec);
  }

  /** Has the kernel use the last spec; to be called when the switch does. */
  public void learn() {
    Programs loaded = programs;
    if (loaded == null) {
      return;
    }
    loaded.grants.learn();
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
    ports.forEach((name, both) -> learn(loaded, name, both, vnis.getOrDefault(name, 0)));
  }

  private void learn(Programs loaded, String name, Devices both, int vni) {
    try {
      loaded.port(both.veth, both.tap, vni);
      if (!attached.contains(name)) {
        loaded.port(both.tap, both.veth, 0);
        attached.add(name); // after a failure, Hooks retries and reports
        trafficControl.attach(both.tap, loaded.fromTap, TAP_FILTER);
        trafficControl.attach(both.veth, loaded.fromPort, PORT_FILTER);
      }
    } catch (IOException e) {
      LOG.warn("flow-cache: cannot attach the eBPF programs to port {}: {}", name, e.getMessage());
    }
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

  private int veth(String name) {
    Devices both = ports.get(name);
    return both == null ? 0 : both.veth;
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
    Programs loaded = programs;
    if (to.device() == before || loaded == null) {
      return;
    }
    if (before != 0) {
      trafficControl.detach(before, UNDERLAY_FILTER);
    }
    if (to.device() != 0) {
      loaded.shared.underlay(to.device(), ((Ipv4Address) local).bits(), port);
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
    Programs loaded = programs;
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
    return watchers.get() == 0 ? safety.probe(vtep, nonce, paths) : 0;
  }

  /** Reads the filters and devices from the kernel. */
  public FastPathStatus status() throws IOException {
    return new FastPathStatus(
        routes.device() == 0 ? null : routes.name(),
        hooks.faults(wantedHooks()),
        safety.corrupt(),
        safety.underIpsec(),
        bypass.isBypassed(),
        refusal);
  }

  private List<Hook> wantedHooks() {
    List<Hook> all = new ArrayList<>();
    Programs loaded = programs;
    if (loaded == null) {
      return all;
    }
    if (routes.device() != 0 && devices.index(routes.name()) == routes.device()) {
      all.add(new Hook(null, routes.name(), routes.device(), loaded.fromUnderlay, UNDERLAY_FILTER));
    }
    for (String name : attached) {
      Devices both = ports.get(name);
      if (both != null && isWhole(name)) {
        VethPair pair = pair(name);
        all.add(new Hook(name, pair.tapName(), both.tap, loaded.fromTap, TAP_FILTER));
        all.add(new Hook(name, pair.vethName(), both.veth, loaded.fromPort, PORT_FILTER));
      }
    }
    return all;
  }

  private void renew() {
    Programs loaded = programs;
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

  /** Sets the path MTUs. Larger frames go through the userspace switch. */
  public void use(PathTable table) {
    paths = table;
    Programs loaded = programs;
    if (loaded != null) {
      loaded.use(table);
    }
  }

  /** Shares the state of policies with the programs, once there are {@link #flows}. */
  public void share(PolicyState policies) {
    Programs loaded = programs;
    if (loaded != null) {
      policies.shareWith(loaded.shared.directions(), loaded.shared::serverPort);
    }
  }

  /** Returns the receiver of the balancer's flows, or null while no port has a veth. */
  public LoadBalancer.@Nullable FlowCopies flows() {
    Programs loaded = programs;
    return loaded == null || ports.isEmpty() ? null : loaded.flows;
  }

  /** Adds what the kernel has forwarded to the counters of the loops. */
  public void addTo(Map<String, Long> totals) {
    Programs loaded = programs;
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
    if (vxlanPort != null) {
      vxlanPort.close(); // the programs go on giving datagrams to the socket, which is kept
      vxlanPort = null;
    }
    safety.close();
    Programs loaded = programs;
    programs = null;
    if (loaded != null) {
      loaded.close();
    }
    devices.close();
    Libc.close(namespace);
  }
}
