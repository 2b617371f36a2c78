package io.meshd.dataplane.underlay;

import io.meshd.dataplane.IpAddress;
import io.meshd.dataplane.PathMeasurement;
import io.meshd.dataplane.PathMtu;
import io.meshd.dataplane.PathProbes;
import io.meshd.dataplane.PathQuality;
import io.meshd.dataplane.PathTiming;
import io.meshd.dataplane.RoundTrip;
import io.meshd.dataplane.Underlay;
import io.meshd.dataplane.switching.LoopCounters;
import io.meshd.dataplane.switching.TrafficCounter;
import io.meshd.dataplane.sys.Errno;
import io.meshd.dataplane.sys.Libc;
import io.meshd.dataplane.sys.socket.ErrorQueue;
import io.meshd.dataplane.sys.socket.Iovecs;
import io.meshd.dataplane.sys.socket.MessageHeaders;
import io.meshd.dataplane.underlay.SendingPorts.Port;
import io.meshd.dataplane.vxlan.OffloadCheck;
import io.meshd.dataplane.vxlan.PathQualityMeter;
import io.meshd.dataplane.vxlan.PathSearch;
import io.meshd.dataplane.vxlan.PathTable;
import io.meshd.dataplane.vxlan.ProbeSeries;
import io.meshd.dataplane.vxlan.TrafficMarks;
import io.meshd.dataplane.vxlan.VxlanOverhead;
import io.meshd.dataplane.wire.FrameView;
import io.meshd.dataplane.wire.OffloadProbe;
import io.meshd.dataplane.wire.PathProbe;
import io.meshd.dataplane.wire.VxlanHeader;
import java.lang.foreign.Arena;
import java.lang.foreign.MemorySegment;
import java.security.SecureRandom;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collection;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.function.Consumer;
import java.util.function.Supplier;
import java.util.random.RandomGenerator;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Measures MTU, round trip time and loss of the paths to other VTEPs with {@link PathProbe}s, and
 * answers their probes. {@link PathSearch} and {@link PathQualityMeter} say when to probe and with
 * which size. Probes leave from a socket of their own with DF set. Probes and answers go to VXLAN's
 * port, so that they pass wherever VXLAN does. An answer must have the nonce that only the probed
 * VTEP has seen. Only VTEPs of the tables are answered.
 *
 * <p>Each path's {@link OffloadProber} and {@link PortProber} share the timer and the lock. Batches
 * are checked once for each confirmation of the MTU, if the path has traffic. Thread-safe: the
 * first loop sends probes, and any loop may receive one.
 */
public final class PathProber {
  private static final Logger LOG = LoggerFactory.getLogger(PathProber.class);

  /** Interval in which the error queue is read while a probe waits for its answer. */
  private static final long WAITING_TICK = 100_000_000L;

  /** Most answers to each VTEP in one {@link #WAITING_TICK}; ten times a {@link ProbeSeries}. */
  private static final int MAX_ANSWERS = 200;

  /** Average pause between the quality probes to all VTEPs; one VTEP gets at most one a second. */
  private static final long QUALITY_PAUSE = 20_000_000L;

  private static final long MIN_QUALITY_PAUSE = 1_000_000_000L;

  /** The average pause while no probe is lost; it is longer, as a probe wakes two idle nodes. */
  private static final long CALM_PAUSE = 1_000_000_000L;

  private static final long MIN_CALM_PAUSE = 5_000_000_000L;
  private static final long MAX_CALM_PAUSE = 30_000_000_000L;

  /** Time after a call of {@link #watch} without the longer pause. */
  private static final long WATCH_TIME = 5_000_000_000L;

  /** Most probes of a path in one tick; the own interface has refused all but the last. */
  private static final int STEPS_PER_TICK = 8;

  /** A path has traffic for so long after a frame; more than the longest pause between ticks. */
  private static final long TRAFFIC_LASTS = 2_000_000_000L;

  private static final long NEVER = Duration.ofDays(2).toNanos();

  private final SendingPorts sources;
  private final Supplier<@Nullable TrafficMarks> kernelTraffic;
  private final boolean acceptsPadding;
  private final int port;
  private final Underlay link;
  private final OuterAddresses addresses;

  /** Length of the outer IP and UDP headers. */
  private final int headers;

  /** Packet size of a {@link PathQualityMeter}'s probe, which has no padding. */
  private final int qualityProbeSize;

  private final int portProbeSize;

  private final boolean sendsBatches;
  private final OffloadProber.Shared shared;
  private final PathTiming timing;
  private final Consumer<PathTable> changed;
  private final LoopCounters counters;
  private final FrameView segment = new FrameView();
  private final RandomGenerator random = new SplittableRandom(new SecureRandom().nextLong());
  private final MemorySegment datagram = Arena.ofAuto().allocate(PathSearch.MOST, 8);
  private final MemorySegment portProbe = Arena.ofAuto().allocate(PathProbe.PORT_PROBE_LENGTH, 8);
  private final Iovecs iovecs = new Iovecs(1);
  private final MessageHeaders message;
  private volatile Path[] paths = new Path[0];
  private volatile Runnable offloadsChanged = () -> {};

  /** Index of the path whose batches are checked first, so that all get their turn. */
  private int batchTurn;

  private volatile long watchedUntil = System.nanoTime();

  /** Sends an {@link OffloadProbe} by the eBPF fast path. */
  @FunctionalInterface
  public interface FastPath {
    /** Returns its bytes of data, or 0 if the fast path does not send to this VTEP now. */
    int probe(int vtep, int nonce);
  }

  /** The state of the path to one VTEP. */
  private static final class Path {
    final IpAddress address;

    /** Its key in the tables. */
    final int vtep;

    final PathSearch search;
    final PathQualityMeter meter;
    final OffloadProber checks;
    final PortProber ports;
    @Nullable ProbeSeries series;
    boolean acceptsPadding;

    /** Of the last MTU probe. The upper half never changes, and so identifies late answers. */
    long nonce;

    int nonceSize;
    int logged;

    int answers;
    long answersSince = System.nanoTime();

    /** When a frame was last seen on its way to the VTEP. */
    long trafficAt;

    // Read by other threads.
    volatile long answeredAt;
    volatile int mtu;
    volatile long confirmedAt;

    Path(
        IpAddress address,
        PathSearch search,
        PathQualityMeter meter,
        OffloadProber checks,
        PortProber ports,
        long nonce,
        long now) {
      this.ports = ports;
      trafficAt = now - NEVER;
      answeredAt = now - NEVER;
      this.nonce = nonce;
      this.checks = checks;
      this.address = address;
      vtep = address.vtepKey();
      this.search = search;
      this.meter = meter;
    }
  }

  /**
   * @param sources has at least the prober's port; the caller closes the sockets
   * @param port VXLAN's UDP port
   * @param acceptsPadding what this node announces to the others
   * @param sendsBatches false if they are turned off, and need no probes
   * @param changed called on a loop with a new table whenever a path's MTU or flags have changed
   */
  PathProber(
      SendingPorts sources,
      int port,
      Underlay link,
      OuterAddresses addresses,
      boolean acceptsPadding,
      boolean sendsBatches,
      PathTiming timing,
      Consumer<PathTable> changed,
      FastPath fastPath,
      Supplier<@Nullable TrafficMarks> kernelTraffic,
      LoopCounters counters) {
    this.sources = sources;
    this.kernelTraffic = kernelTraffic;
    this.acceptsPadding = acceptsPadding;
    this.port = port;
    this.link = link;
    this.addresses = addresses;
    headers = VxlanOverhead.outer(link.ipv6()) - VxlanHeader.LENGTH;
    qualityProbeSize = PathProbe.LENGTH + headers;
    portProbeSize = PathProbe.PORT_PROBE_LENGTH + headers;
    message = new MessageHeaders(1, link.ipv6());
    this.sendsBatches = sendsBatches;
    shared =
        new OffloadProber.Shared(
            (vtep, kind, size, nonce) ->
                send(sources.forProbes(vtep), vtep, kind, size, nonce, PathProbe.LENGTH),
            new BatchProbe(sources, port, addresses),
            link.ipv6(),
            fastPath,
            random,
            (vtep, now) -> readErrors(sources.forProbes(vtep), now),
            this::publish);
    this.timing = timing;
    this.changed = changed;
    this.counters = counters;
    PathProbe.writeFlags(datagram, 0, acceptsPadding);
  }

  /** Sets the VTEPs to probe; known ones keep their state. */
  public synchronized void use(Collection<IpAddress> vteps, long now) {
    Path[] old = paths;
    Path[] renewed =
        vteps.stream()
            .map(
                vtep -> {
                  Path path = find(old, vtep.vtepKey());
                  return path != null && path.address.equals(vtep) ? path : newPath(vtep, now);
                })
            .sorted(Comparator.comparingInt(path -> path.vtep))
            .toArray(Path[]::new);
    paths = renewed;
    for (Path path : old) {
      if (!path.equals(find(renewed, path.vtep))) {
        sources.forget(path.vtep);
        if (path.series != null) {
          path.series.end(PathQuality.UNKNOWN);
        }
      }
    }
    if (!Arrays.equals(old, renewed)) {
      publish();
      tick(now);
    } else {
      for (Path path : renewed) {
        path.checks.checkOffloads(
            path.mtu, now); // the fast path may now have an entry for this peer
      }
    }
  }

  private Path newPath(IpAddress vtep, long now) {
    PortProber ports = new PortProber(vtep, sources, this::sendPortProbe, random, now);
    return new Path(
        vtep,
        new PathSearch(timing, random, now),
        new PathQualityMeter(now, random.nextLong()),
        new OffloadProber(vtep, timing, ports, shared),
        ports,
        random.nextLong(),
        now);
  }

  private static @Nullable Path find(Path[] paths, int vtep) {
    int low = 0;
    int high = paths.length - 1;
    while (low <= high) {
      int middle = (low + high) >>> 1;
      if (paths[middle].vtep == vtep) {
        return paths[middle];
      }
      if (paths[middle].vtep < vtep) {
        low = middle + 1;
      } else {
        high = middle - 1;
      }
    }
    return null;
  }

  /** Sends the probes that are due; to be called again at the time that {@link #next} returns. */
  public synchronized void tick(long now) {
    Path[] all = paths;
    readTraffic(all, sources.traffic(), now);
    readTraffic(all, kernelTraffic.get(), now);
    for (Path path : all) {
      path.checks.inUse = now - path.trafficAt < TRAFFIC_LASTS;
      if (path.search.waits()) {
        readErrors(sources.forSizes(path.vtep), now);
      }
    }
    startBatchCheck(all, now);
    for (Path path : all) {
      long allowance = path.meter.roundTrip().allowance();
      path.search.allow(allowance);
      path.checks.batches.allow(allowance);
      path.ports.check.allow(allowance);
      advance(path, now);
      if (path.meter.isDue(now)) {
        probeQuality(path, all.length);
        // A new peer may not know this node yet.
        if (path.meter.isSilent(now - path.answeredAt < NEVER ? 1 : 2)) {
          path.ports.doubt(now);
        }
      }
      path.ports.advance(path.checks.inUse, now);
      avoidLostPorts(path, now);
      ProbeSeries series = path.series;
      if (series != null && !series.advance(now, nonce -> sendQualityProbe(path, nonce))) {
        path.series = null;
      }
      path.checks.checkBatches(path.mtu, now);
      path.checks.checkOffloads(path.mtu, now);
    }
  }

  private static void readTraffic(Path[] all, @Nullable TrafficMarks marks, long now) {
    if (marks == null) {
      return;
    }
    for (Path path : all) {
      path.trafficAt = marks.isMarked(path.vtep) ? now : path.trafficAt;
    }
    for (Path path : all) { // only now, because paths can share a mark
      if (path.trafficAt == now) {
        marks.clear(path.vtep);
      }
    }
  }

  private void avoidLostPorts(Path path, long now) {
    if (path.ports.applyVerdicts()) {
      path.search.hurry(now); // it may have paused, because its probes were lost
      offloadsChanged.run();
    }
  }

  /** Starts at most one batch check per tick, to limit their bandwidth in a large cluster. */
  private void startBatchCheck(Path[] all, long now) {
    for (int i = 0; i < all.length; i++) {
      int index = (batchTurn + i) % all.length;
      if (all[index].checks.mayStartBatchCheck()) {
        all[index].checks.startBatchCheck(now);
        batchTurn = index + 1;
        return;
      }
    }
  }

  /** Counts a received segment of an {@link OffloadProbe}; false if its sender is unknown. */
  public synchronized boolean receivedSegment(int vtep, MemorySegment m, long frame, int length) {
    Path path = find(paths, vtep);
    if (path != null && segment.parse(m, frame, length) == FrameView.Verdict.OK) {
      path.checks.receivedSegment(segment);
    }
    return path != null;
  }

  /** How packets of the eBPF fast path arrive at each VTEP. */
  public synchronized Map<IpAddress, OffloadCheck.Result> offloadResults(long now) {
    Map<IpAddress, OffloadCheck.Result> results = new HashMap<>();
    for (Path path : paths) {
      results.put(path.address, path.checks.result(now));
    }
    return results;
  }

  /** Sets what a loop calls when an answer has changed the {@link #offloadResults}. */
  public void onOffloadResult(Runnable listener) {
    offloadsChanged = listener;
  }

  /** When {@link #tick} is due next, unless {@link #use} or {@link #hurry} is called before. */
  public synchronized long next(long now) {
    long soonest = now + MIN_QUALITY_PAUSE;
    for (Path path : paths) {
      boolean waits = path.search.waits() || path.checks.waits() || path.ports.check.waits();
      long due = path.series != null ? now : waits ? now + WAITING_TICK : path.search.next();
      soonest = earlier(soonest, earlier(due, path.meter.next()));
    }
    return soonest;
  }

  private static long earlier(long one, long other) {
    return one - other < 0 ? one : other;
  }

  private void probeQuality(Path path, int vteps) {
    long pause = Math.max(MIN_QUALITY_PAUSE, vteps * QUALITY_PAUSE);
    long calm = Math.clamp(vteps * CALM_PAUSE, MIN_CALM_PAUSE, MAX_CALM_PAUSE);
    long now = System.nanoTime();
    long longPause = now - watchedUntil < 0 ? pause : Math.max(pause, calm);
    path.meter.probe(now, pause, longPause, nonce -> sendQualityProbe(path, nonce));
  }

  private void sendQualityProbe(Path path, long nonce) {
    Port from = sources.forProbes(path.vtep);
    readErrors(from, System.nanoTime());
    send(from, path.vtep, PathProbe.QUESTION, qualityProbeSize, nonce, PathProbe.LENGTH);
  }

  private boolean sendPortProbe(int vtep, Port from, long nonce, int answerPort, boolean invites) {
    readErrors(from, System.nanoTime());
    PathProbe.write(portProbe, 0, PathProbe.QUESTION, portProbeSize, nonce);
    PathProbe.writeFlags(portProbe, 0, acceptsPadding);
    PathProbe.writePortProbe(portProbe, 0, answerPort, invites);
    return send(from, vtep, portProbe, PathProbe.PORT_PROBE_LENGTH) != -Errno.EAGAIN;
  }

  /**
   * Starts a {@link ProbeSeries} at the next {@link #tick}, or joins the one that runs.
   *
   * @return null for a VTEP that is not probed
   */
  public synchronized @Nullable PathMeasurement measure(IpAddress vtep, int batch) {
    Path path = find(paths, vtep.vtepKey());
    if (path == null) {
      return null;
    }
    if (path.series == null) {
      path.series = new ProbeSeries(batch, random.nextLong());
    }
    return path.series.measurement();
  }

  /** The round trip to the VTEP with this key. Takes no lock, and allocates nothing. */
  public RoundTrip roundTrip(int vtep) {
    Path path = find(paths, vtep);
    return path == null ? RoundTrip.NONE : path.meter.roundTrip();
  }

  /**
   * Returns the VTEPs whose last probes were lost, and probes all paths often for a while. Takes no
   * lock.
   */
  public Set<IpAddress> watch(long now, int probes) {
    watchedUntil = now + WATCH_TIME;
    return silent(probes);
  }

  /** Returns the VTEPs whose last probes were lost, and which no other port has reached either. */
  public Set<IpAddress> silent(int probes) {
    long since = System.nanoTime() - probes * MIN_QUALITY_PAUSE;
    return Arrays.stream(paths)
        .filter(path -> path.meter.isSilent(probes) && path.answeredAt - since <= 0)
        .map(path -> path.address)
        .collect(Collectors.toSet());
  }

  /** Probes now instead of at the next interval. */
  public synchronized void hurry(long now) {
    for (Path path : paths) {
      path.search.hurry(now);
      path.checks.offloads.hurry(now);
      path.ports.request(now);
      path.trafficAt = now;
    }
    tick(now);
  }

  private void advance(Path path, long now) {
    for (int i = 0; i < STEPS_PER_TICK; i++) {
      int size = path.search.due(now);
      if (size == 0) {
        break;
      }
      if (size != path.nonceSize) {
        path.nonce ^= Integer.toUnsignedLong(random.nextInt());
        path.nonceSize = size;
      }
      probe(path, size, now);
    }
    int known = path.search.recheck(now);
    if (known != 0) {
      Port from = sources.forSizes(path.vtep);
      readErrors(from, now);
      send(from, path.vtep, PathProbe.QUESTION, known, path.nonce, known - headers);
    }
    int mtu = path.search.known();
    if (sendsBatches
        && path.checks.peerChecks
        && mtu > 0
        && path.confirmedAt != path.search.confirmedAt()) {
      path.checks.batchesDue = true;
    }
    path.confirmedAt = path.search.confirmedAt();
    if (mtu != path.mtu) {
      path.mtu = mtu;
      publish();
    }
    if (mtu != path.logged && path.search.isSettled()) {
      log(path, mtu);
    }
  }

  private void log(Path path, int mtu) {
    IpAddress vtep = path.address;
    if (path.logged != 0) {
      LOG.info("path MTU to {} changed from {} to {}", vtep, path.logged, mtu);
    } else if (mtu < Math.min(link.mtu(), PathSearch.MOST)) {
      LOG.info(
          "path MTU to {} is {}, below the local interface's MTU of {}", vtep, mtu, link.mtu());
    }
    path.logged = mtu;
  }

  private void probe(Path path, int size, long now) {
    Port from = sources.forSizes(path.vtep);
    // A pending error of an earlier datagram would be returned by this send.
    readErrors(from, now);
    if (path.search.size() != size || !path.search.waits()) {
      return;
    }
    int result = send(from, path.vtep, PathProbe.QUESTION, size, path.nonce, size - headers);
    if (result > 0) {
      counters.count(TrafficCounter.PATH_PROBES, 1);
    } else if (result == -Errno.EMSGSIZE) {
      readErrors(from, now);
      if (path.search.size() == size && path.search.waits()) {
        path.search.tooBig(0, now);
      }
    }
  }

  /** Reads errors about earlier datagrams: a router's or the interface's MTU. */
  private void readErrors(Port socket, long now) {
    ErrorQueue errors = socket.errors();
    while (errors != null && errors.next()) {
      Path path = errors.isTooBig() ? find(paths, destination(errors)) : null;
      if (path != null) {
        path.search.tooBig(errors.mtu(), now);
      }
    }
  }

  /** The key of the VTEP that the datagram in error was sent to. */
  private int destination(ErrorQueue errors) {
    return link.ipv6()
        ? addresses.key(errors.destinationHigh(), errors.destinationLow())
        : errors.destination();
  }

  private int send(Port from, int vtep, int kind, int size, long nonce, int length) {
    PathProbe.write(datagram, 0, kind, size, nonce);
    return send(from, vtep, datagram, length);
  }

  private int send(Port from, int vtep, MemorySegment bytes, int length) {
    iovecs.set(0, bytes.address(), length);
    addresses.destination(message, 0, vtep, port);
    message.segmentSize(0, 0);
    message.data(0, iovecs.address(0), 1);
    return Libc.sendmmsg(from.fd(), message.address(0), 1, 0);
  }

  /**
   * Handles a received datagram that {@link PathProbe#is} a probe or an answer.
   *
   * @param vtep key of the sender
   * @param length of the datagram
   * @return false if it is stray: unknown VTEP, corrupt, over the limit, or never asked for
   */
  public synchronized boolean received(int vtep, MemorySegment m, long at, int length, long now) {
    Path path = find(paths, vtep);
    boolean ofPort = PathProbe.isPortProbe(m, at, length);
    if (path == null) {
      return ofPort; // they come in bursts, and the sender's other probes are counted
    }
    int size = PathProbe.size(m, at);
    long nonce = PathProbe.nonce(m, at);
    int kind = PathProbe.kind(m, at);
    if (kind == PathProbe.OFFLOAD_QUESTION && mayAnswer(path, now)) {
      path.checks.receivedQuestion(nonce, now);
      return true;
    }
    if (kind == PathProbe.OFFLOAD_ANSWER) {
      path.checks.receivedAnswer(nonce, size, path.mtu, now, offloadsChanged);
      return true;
    }
    if (kind == PathProbe.QUESTION) {
      if (length + headers != size || !mayAnswer(path, now)) {
        return false;
      }
      readFlags(path, m, at, length); // a peer that restarts with other settings probes immediately
      counters.count(TrafficCounter.PATH_ANSWERS, 1);
      Port from =
          ofPort
              ? sources.get(PathProbe.answerPort(m, at) % sources.count())
              : sources.forProbes(vtep);
      readErrors(from, now);
      send(from, vtep, PathProbe.ANSWER, size, nonce, PathProbe.LENGTH + 1);
      if (ofPort && PathProbe.invites(m, at)) {
        path.ports.invited(now);
      }
      return true;
    }
    if (size == portProbeSize && kind == PathProbe.ANSWER) {
      if (!path.ports.answered(nonce)) {
        return false;
      }
      path.answeredAt = now;
      avoidLostPorts(path, now);
      return true;
    }
    if (size == qualityProbeSize && kind == PathProbe.ANSWER) {
      if (path.meter.answered(nonce, now)) {
        path.answeredAt = now;
      }
      long sample = path.series == null ? 0 : path.series.answered(nonce, now);
      if (sample > 0) {
        path.meter.observed(sample, now);
      }
      path.checks.peerChecks = length > PathProbe.LENGTH;
      return true;
    }
    if (kind != PathProbe.ANSWER || nonce >>> Integer.SIZE != path.nonce >>> Integer.SIZE) {
      return false;
    }
    path.answeredAt = now;
    if (nonce != path.nonce || size != path.nonceSize || size != path.search.size()) {
      // A recheck, or late, as when a busy peer answers a probe and its repetitions together.
      path.search.rechecked(size, now);
      advance(path, now);
      return true;
    }
    path.checks.peerChecks = length > PathProbe.LENGTH;
    readFlags(path, m, at, length);
    path.search.answered(now);
    path.nonceSize = 0;
    advance(path, now);
    return true;
  }

  private void readFlags(Path path, MemorySegment m, long at, int length) {
    if (length > PathProbe.LENGTH && PathProbe.acceptsPadding(m, at) != path.acceptsPadding) {
      path.acceptsPadding = !path.acceptsPadding;
      publish();
    }
  }

  private static boolean mayAnswer(Path path, long now) {
    if (now - path.answersSince >= WAITING_TICK) {
      path.answersSince = now;
      path.answers = 0;
    }
    return ++path.answers <= MAX_ANSWERS;
  }

  private void publish() {
    Path[] all = paths;
    int[] vteps = new int[all.length];
    int[] mtus = new int[all.length];
    boolean[] acceptsPadding = new boolean[all.length];
    for (int i = 0; i < all.length; i++) {
      vteps[i] = all[i].vtep;
      mtus[i] = all[i].mtu;
      acceptsPadding[i] = all[i].acceptsPadding;
    }
    int[] losingBatches =
        Arrays.stream(all)
            .filter(path -> path.checks.losesBatches)
            .mapToInt(path -> path.vtep)
            .toArray();
    changed.accept(new PathTable(vteps, mtus, acceptsPadding, losingBatches, link));
  }

  /** Returns null for a VTEP that is not probed. */
  public synchronized @Nullable PathProbes probes(IpAddress vtep, long now) {
    Path path = find(paths, vtep.vtepKey());
    return path == null
        ? null
        : new PathProbes(
            Duration.ofNanos(Math.max(0, now - path.answeredAt)),
            path.ports.lost(),
            sources.count(),
            Duration.ofNanos(Math.max(0, now - path.ports.check.checkedAt())),
            path.checks.checksBatches());
  }

  /** MTU and quality of all paths; on any thread. */
  public List<PathMtu> paths(long now) {
    List<PathMtu> known = new ArrayList<>();
    for (Path path : paths) {
      int mtu = path.mtu;
      known.add(
          new PathMtu(
              path.address,
              mtu,
              mtu == 0 ? null : Duration.ofNanos(Math.max(0, now - path.confirmedAt)),
              path.meter.quality(),
              path.checks.losesBatches));
    }
    return known;
  }
}
