package io.meshd.dataplane.loop;

import io.meshd.dataplane.BackendFlows;
import io.meshd.dataplane.Dataplane;
import io.meshd.dataplane.DataplaneConfig;
import io.meshd.dataplane.FastPathStatus;
import io.meshd.dataplane.FlowCarrier;
import io.meshd.dataplane.ForwardingSpec;
import io.meshd.dataplane.FrameFilter;
import io.meshd.dataplane.IpAddress;
import io.meshd.dataplane.Ipv4Address;
import io.meshd.dataplane.PathMeasurement;
import io.meshd.dataplane.PathMtu;
import io.meshd.dataplane.PathProbes;
import io.meshd.dataplane.Probe;
import io.meshd.dataplane.ProbeStep;
import io.meshd.dataplane.RefusedFlows;
import io.meshd.dataplane.ReplayMarks;
import io.meshd.dataplane.RoundTrip;
import io.meshd.dataplane.SeenFrame;
import io.meshd.dataplane.TapAttachment;
import io.meshd.dataplane.Underlay;
import io.meshd.dataplane.VirtualFlow;
import io.meshd.dataplane.flowcache.FlowCache;
import io.meshd.dataplane.lb.LoadBalancer;
import io.meshd.dataplane.offload.JitWarmup;
import io.meshd.dataplane.seal.ReplayWindowStore;
import io.meshd.dataplane.seal.SealTable;
import io.meshd.dataplane.switching.ForwardingTables;
import io.meshd.dataplane.switching.LoopCounters;
import io.meshd.dataplane.switching.PolicyState;
import io.meshd.dataplane.switching.TrafficCounter;
import io.meshd.dataplane.sys.OpenParts;
import io.meshd.dataplane.sys.thread.PeriodicCheck;
import io.meshd.dataplane.tap.QueueSteering;
import io.meshd.dataplane.tap.TapDevice;
import io.meshd.dataplane.underlay.PathProber;
import io.meshd.dataplane.underlay.UdpUnderlay;
import io.meshd.dataplane.vxlan.PathTable;
import io.netty.channel.IoEventLoop;
import io.netty.channel.MultiThreadIoEventLoopGroup;
import io.netty.channel.epoll.Epoll;
import io.netty.channel.epoll.EpollIoHandler;
import io.netty.util.concurrent.DefaultThreadFactory;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.Executor;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The data plane on event loops. Any thread may make changes, one at a time; a change compiles new
 * tables and waits until every loop uses them. {@link PortTaps} has the devices.
 */
public final class LoopDataplane implements Dataplane {
  private static final Logger LOG = LoggerFactory.getLogger(LoopDataplane.class);

  private final OpenParts opened;
  private final UdpUnderlay underlay;
  private final LoadBalancer balancer;
  private final ReplayWindowStore replayWindows;
  private final List<DataLoop> loops;
  private final PathProber prober;
  private final LoopTimer timer;
  private final PortExchange portExchange;

  private final LoopCapture capture;
  private final FlowCache flowCache;
  private final PolicyState policies;
  private final LoopCounters proberCounters = new LoopCounters();

  // Guarded by this.
  private final PortTaps taps;
  private final @Nullable LightLoop light;
  private final SealTable.Compiler sealTables;
  private ForwardingSpec spec = ForwardingSpec.EMPTY;

  /** All VTEPs that the spec sends to. */
  private Set<IpAddress> vteps = Set.of();

  private ForwardingTables tables = ForwardingTables.EMPTY;
  private SealTable seals = SealTable.EMPTY;
  private boolean warmedUp;
  private boolean applied;
  private boolean closed;
  private boolean reportsFlows;
  private boolean orphansRemoved;

  private LoopDataplane(DataplaneConfig config, OpenParts opened) throws IOException {
    this.opened = opened;
    // First of all binds the port, so that only one daemon at a time uses the flow table.
    underlay =
        opened.add(
            UdpUnderlay.open(
                config.local(),
                config.vxlanPort(),
                config.keeper(),
                config.flowCache().isZero(),
                config.udpOffload()));
    Path flows = config.flowTable();
    replayWindows = opened.add(replayWindows(flows));
    balancer = opened.add(LoadBalancer.open(flows, config.flowCapacity(), System::nanoTime));
    PathTable paths = PathTable.unknown(underlay.link());
    flowCache = opened.add(FlowCache.open(config, paths));
    policies =
        new PolicyState(
            flows == null ? null : flows.resolveSibling(flows.getFileName() + ".policy"));
    opened.add(policies::unshare);
    QueueSteering steering = steering(config.loops());
    OpenParts usedByLoops = opened.add(new OpenParts()); // closed after their threads have stopped
    prober =
        underlay.prober(
            config.paths(), this::usePaths, flowCache::probe, flowCache::traffic, proberCounters);
    balancer.useRoundTrips(prober::roundTrip);
    DataLoop.Shared shared =
        new DataLoop.Shared(balancer, replayWindows, prober, paths, config.hold(), steering);
    loops = openLoops(config.loops(), shared, usedByLoops);
    underlay.openSparePorts();
    DataLoops all = new DataLoops(loops, steering);

    taps = new PortTaps(new KeptTaps(config.keeper()), all, flowCache, this, this::swapTables);
    usedByLoops.add(taps);
    timer = loops.getFirst().timer(shared, loops);
    capture = new LoopCapture(loops, this::names, policies);
    sealTables = new SealTable.Compiler(config.vtep());
    portExchange =
        new PortExchange(underlay, flowCache, loops.stream().map(DataLoop::receiving).toList());
    opened.add(portExchange::unshare);
    prober.onOffloadResult(
        () -> Thread.ofVirtual().name("meshd-peer-check").start(this::checkPeers));
    light = steering == null ? null : new LightLoop(steering, portExchange, this);
    if (light != null) {
      loops.getLast().onWindow(light::load);
      opened.add(taps::closeLightQueues);
      opened.add(light::close);
    }
    opened.add(PeriodicCheck.startLast(this::everySecond));
  }

  private List<DataLoop> openLoops(int mainLoops, DataLoop.Shared shared, OpenParts usedByLoops)
      throws IOException {
    int count = mainLoops + (shared.steering() == null ? 0 : 1);
    MultiThreadIoEventLoopGroup group =
        EventLoopGuard.newGroup(
            "forwarding",
            count,
            new DefaultThreadFactory("meshd-data", true),
            EpollIoHandler.newFactory());
    opened.add(() -> group.shutdownGracefully(0, 5, TimeUnit.SECONDS).syncUninterruptibly());

    List<DataLoop> all = new ArrayList<>();
    for (int i = 0; i < count; i++) {
      boolean isLight = i == mainLoops;
      IoEventLoop eventLoop = group.next();
      IdleLoops.letSleep(eventLoop);
      LoopCounters counters = new LoopCounters();
      var sender = isLight ? underlay.lightSender(counters) : underlay.sender(mainLoops, counters);
      var receiver = isLight ? underlay.lightReceiver() : underlay.receiver(i);
      all.add(new DataLoop(eventLoop, sender, receiver, shared, isLight, counters));
      usedByLoops.add(all.getLast()::close);
    }
    return List.copyOf(all);
  }

  private void usePaths(PathTable table) {
    loops.forEach(loop -> loop.use(table));
    flowCache.use(table);
  }

  /**
   * Opens the underlay's sockets in the network namespace of the calling thread and starts the
   * loops. The loops read nothing before the first {@link #apply}: until then frames wait in the
   * TAPs and sockets, also in those that {@link DataplaneConfig#keeper} holds from the process
   * before.
   *
   * @throws IOException with a message for users: address not on this node, port taken
   */
  public static LoopDataplane open(DataplaneConfig config) throws IOException {
    if (config.loops() < 1) {
      throw new IllegalArgumentException(
          "at least one data loop is required, not " + config.loops());
    }
    if (!Epoll.isAvailable()) {
      throw new IOException("epoll is not available", Epoll.unavailabilityCause());
    }
    OpenParts opened = new OpenParts();
    try {
      LoopDataplane dataplane = new LoopDataplane(config, opened);
      dataplane.loops.getFirst().executor().execute(dataplane.timer);
      dataplane.takeOverTaps();
      dataplane.flowCache.onIpsecChange(dataplane::checkPeers);
      return dataplane;
    } catch (IOException | RuntimeException e) {
      opened.close();
      throw e;
    }
  }

  private @Nullable QueueSteering steering(int mainLoops) {
    try {
      return opened.add(QueueSteering.open(mainLoops));
    } catch (IOException e) {
      LOG.debug(
          "requests share the data loops with bulk flows (needs CAP_BPF): {}", e.getMessage());
      return null;
    }
  }

  private synchronized void takeOverTaps() {
    taps.takeOverTaps();
    warmUp();
  }

  /** Opens the replay windows, in a file beside the flow table; the next process reads both. */
  private static ReplayWindowStore replayWindows(@Nullable Path flows) throws IOException {
    return flows == null
        ? ReplayWindowStore.anonymous()
        : ReplayWindowStore.map(flows.resolveSibling(flows.getFileName() + ".replay"));
  }

  @Override
  public synchronized boolean attachTap(TapAttachment asked) throws IOException {
    return taps.attach(asked, PortTaps.Kind.PLAIN, false);
  }

  @Override
  public synchronized boolean attachEndpoint(TapAttachment endpoint, boolean encrypted)
      throws IOException {
    return taps.attach(endpoint, PortTaps.Kind.ENDPOINT, encrypted);
  }

  @Override
  public synchronized boolean attachNodePort(TapAttachment port, boolean encrypted)
      throws IOException {
    return taps.attachNodePort(port, encrypted);
  }

  @Override
  public synchronized boolean followMove(String port) {
    return taps.followMove(port);
  }

  @Override
  public synchronized void detachTap(String port) {
    taps.detachTap(port);
  }

  /**
   * Starts the warm-up when frames can come: with the second TAP, or the first other node. A lone
   * node without tasks has only its own TAP.
   */
  private void warmUp() {
    if (!warmedUp && (taps.count() > 1 || !vteps.isEmpty())) {
      warmedUp = true;
      Thread.ofPlatform().daemon().name("meshd-jit-warmup").start(JitWarmup::run);
    }
  }

  private synchronized void everySecond() {
    if (closed) {
      return;
    }
    if (!orphansRemoved) {
      orphansRemoved = true;
      flowCache.removeOrphans();
    }
    if (light != null) {
      light.everySecond();
    }
    policies.tick();
    taps.forgetDeletedNamespaces();
    taps.openLightQueues();
    checkPeers();
    // Before the first tables the kernel goes on with those of the process before.
    if (applied && flowCache.isUsed() && flowCache.renew(vteps, received())) {
      swapTables();
      confirmPaths(); // the interface may have another MTU
    }
    if (applied) {
      long encrypted = counted(TrafficCounter.OPENED);
      portExchange.check(
          encrypted,
          counted(TrafficCounter.VXLAN_RX_DATAGRAMS) - encrypted + flowCache.receivedDatagrams());
    }
  }

  private long received() {
    return proberCounters.counted(TrafficCounter.PATH_ANSWERS)
        + counted(TrafficCounter.VXLAN_RX_DATAGRAMS);
  }

  private long counted(TrafficCounter counter) {
    return loops.stream().mapToLong(loop -> loop.counters().counted(counter)).sum();
  }

  /** Moves the traffic of peers to or from the fast path, as probes and IPsec policies demand. */
  private synchronized void checkPeers() {
    if (closed || !applied) {
      return;
    }
    if ((flowCache.isUsed() || underlay.isBeside())
        && flowCache.checkPeers(vteps, prober.offloadResults(System.nanoTime()))) {
      swapTables();
    }
    portExchange.yieldToIpsec();
  }

  @Override
  public synchronized long lostPorts() {
    return taps.lostPorts();
  }

  @Override
  public synchronized Duration kernelLease() {
    return flowCache.isUsed() ? flowCache.lease() : Duration.ZERO;
  }

  @Override
  public synchronized void apply(ForwardingSpec spec) {
    this.spec = spec;
    vteps = vtepsOf(spec);
    if (closed) {
      return;
    }
    boolean first = !applied;
    applied = true;
    swapTables();
    balancer.use(tables::has);
    if (first) {
      portExchange.begin();
      taps.startReading();
    }
  }

  private void swapTables() {
    warmUp();
    underlay.add(vteps);
    if (applied) {
      flowCache.forgetOthers(spec, vteps, prober.offloadResults(System.nanoTime()));
    }
    tables = tables.next(spec, taps::slotOf, balancer, policies);
    seals = sealTables.compile(spec);
    @Nullable TapDevice[] devices = taps.devicesBySlot();
    onAllLoops(loop -> loop.useForPorts(tables, seals, devices));
    onAllLoops(loop -> loop.use(tables, seals));
    replayWindows.keepOnly(seals);
    if (applied) {
      policies.keepOnly(tables);
      moveFlowsToKernel();
    }
    Set<IpAddress> probed = vteps;
    loops.getFirst().executor().execute(() -> timer.use(probed));
  }

  @Override
  public ReplayMarks replayMarks() {
    return replayWindows;
  }

  private void onAllLoops(Function<DataLoop, Future<?>> task) {
    loops.stream().map(task).toList().forEach(DrainingHandle::await);
  }

  /** Not before the first {@link #apply}: until then the kernel uses the last process's tables. */
  private void moveFlowsToKernel() {
    LoadBalancer.FlowCopies flows = flowCache.flows();
    if (flows != null) {
      if (!reportsFlows) {
        reportsFlows = true;
        flowCache.share(policies);
        balancer.report(flows);
        onAllLoops(DataLoop::finishFrame);
        balancer.reportRemovals();
      }
      flowCache.learn();
    }
    portExchange.chooseCoalescing();
  }

  private static Set<IpAddress> vtepsOf(ForwardingSpec spec) {
    Set<IpAddress> all = new HashSet<>();
    for (ForwardingSpec.Network network : spec.networks()) {
      all.addAll(network.vteps());
      network.remotes().forEach(remote -> all.add(remote.vtep()));
    }
    return Set.copyOf(all);
  }

  @Override
  public List<BackendFlows> backends() {
    return balancer.backends();
  }

  @Override
  public List<PathMtu> paths() {
    return prober.paths(System.nanoTime());
  }

  @Override
  public @Nullable PathProbes pathProbes(IpAddress vtep) {
    return prober.probes(vtep, System.nanoTime());
  }

  @Override
  public Set<IpAddress> watchPaths(int probes) {
    return prober.watch(System.nanoTime(), probes);
  }

  @Override
  public Set<IpAddress> silentPaths(int probes) {
    return prober.silent(probes);
  }

  @Override
  public RoundTrip roundTrip(IpAddress vtep) {
    return prober.roundTrip(vtep.vtepKey());
  }

  @Override
  public @Nullable PathMeasurement measurePath(IpAddress vtep, int batch) {
    PathMeasurement measurement = prober.measure(vtep, batch);
    loops.getFirst().executor().execute(timer::tickPaths);
    return measurement;
  }

  @Override
  public void confirmPaths() {
    loops.getFirst().executor().execute(timer::probeNow);
  }

  @Override
  public Underlay underlay() {
    return underlay.link();
  }

  @Override
  public synchronized ProbeStep tryFromPort(String port, Probe probe) throws IOException {
    return trial().fromPort(port, taps.slotOf(port), probe);
  }

  @Override
  public synchronized ProbeStep tryFromUnderlay(IpAddress vtep, byte[] datagram)
      throws IOException {
    return trial().fromUnderlay(vtep, datagram);
  }

  @Override
  public synchronized @Nullable FlowCarrier carrier(String port, Ipv4Address other) {
    return flowCache.carrier(port, other);
  }

  @Override
  public synchronized @Nullable FlowCarrier carrier(String port, ProbeStep.PreservedFlow flow) {
    return flowCache.carrier(port, flow);
  }

  @Override
  public synchronized FastPathStatus fastPath() throws IOException {
    return flowCache.status();
  }

  @Override
  public synchronized Set<String> portsWithoutFastPath() {
    return spec.networks().stream()
        .filter(network -> !network.encrypted())
        .flatMap(network -> network.ports().stream())
        .map(ForwardingSpec.LocalPort::port)
        .filter(
            port -> taps.slotOf(port) != ForwardingTables.NO_SLOT && !flowCache.ports().has(port))
        .collect(Collectors.toSet());
  }

  private FrameDryRun trial() {
    Map<Integer, String> ports = taps.portsOfSlots();
    return new FrameDryRun(spec, tables, seals, slot -> ports.getOrDefault(slot, ""));
  }

  @Override
  public void flows(Consumer<VirtualFlow> visitor) {
    balancer.each(visitor);
  }

  @Override
  public List<RefusedFlows> refusals() {
    return balancer.refusals();
  }

  @Override
  public List<SeenFrame> drops() {
    return capture.drops();
  }

  @Override
  public Watch watch(FrameFilter filter) {
    // A capture cannot see frames on the eBPF fast path, so the fast path is off meanwhile.
    flowCache.watch();
    Watch watch = capture.watch(filter);
    return new Watch() {
      private final AtomicBoolean open = new AtomicBoolean(true);

      @Override
      public List<SeenFrame> poll() {
        return watch.poll();
      }

      @Override
      public void close() {
        watch.close();
        if (open.getAndSet(false)) {
          flowCache.unwatch();
        }
      }
    };
  }

  private synchronized LoopCapture.Names names() {
    Map<Integer, IpAddress> byKey = new HashMap<>();
    vteps.forEach(vtep -> byKey.put(vtep.vtepKey(), vtep));
    return new LoopCapture.Names(taps.portsOfSlots()::get, key -> vtep(key, byKey));
  }

  /** Finds a VTEP by its key. An IPv4 key is the address itself, also outside the tables. */
  private @Nullable IpAddress vtep(int key, Map<Integer, IpAddress> known) {
    return key == 0 || underlay().ipv6()
        ? known.get(key)
        : known.getOrDefault(key, new Ipv4Address(key));
  }

  @Override
  public List<Executor> loops() {
    return loops.stream().map(DataLoop::executor).toList();
  }

  @Override
  public List<LoopLoad> loopLoads() {
    return loops.stream()
        .map(DataLoop::counters)
        .map(
            each ->
                new LoopLoad(
                    each.counted(TrafficCounter.TAP_RX_FRAMES),
                    each.counted(TrafficCounter.VXLAN_RX_DATAGRAMS)))
        .toList();
  }

  @Override
  public Map<String, Long> counters() {
    Map<String, Long> totals = new TreeMap<>();
    loops.forEach(loop -> loop.counters().addTo(totals));
    proberCounters.addTo(totals);
    flowCache.addTo(totals);
    balancer.addTo(totals);
    policies.addTo(totals);
    for (PathMtu path : paths()) {
      totals.put("path.mtu." + path.vtep(), (long) path.mtu());
      totals.put("path.gso_broken." + path.vtep(), path.losesBatches() ? 1L : 0L);
      PathProbes probes = pathProbes(path.vtep());
      totals.put("path.lost_ports." + path.vtep(), probes == null ? 0L : probes.lostPorts().size());
    }
    return totals;
  }

  @Override
  public synchronized void close() {
    closed = true;
    opened.close();
  }
}
