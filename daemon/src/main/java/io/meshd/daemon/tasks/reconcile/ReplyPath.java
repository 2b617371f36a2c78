package io.meshd.daemon.tasks.reconcile;

import io.meshd.daemon.host.firewall.ReplyMarks;
import io.meshd.daemon.host.link.ReplyRoutes;
import io.meshd.daemon.host.link.TaskRouting;
import io.meshd.daemon.host.socket.RemoteAddresses;
import io.meshd.daemon.network.forwarding.UninformedNodes;
import io.meshd.dataplane.sys.netlink.IpPrefix;
import io.meshd.dataplane.sys.netlink.Link;
import io.meshd.dataplane.sys.netlink.NetlinkSocket;
import io.meshd.dataplane.sys.netlink.NetlinkWatch;
import io.meshd.dataplane.sys.thread.Backoff;
import io.meshd.ipam.Cidr;
import io.meshd.ipam.Ipv4;
import java.io.IOException;
import java.net.Inet4Address;
import java.net.InetAddress;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The {@link ReplyRoutes} and {@link ReplyMarks} of one namespace. {@link #update} compares both
 * with the kernel and corrects them, so the same step installs, converts, repairs and removes them.
 * If the task can change them itself, the kernel's notifications make an update due. Not
 * thread-safe.
 */
final class ReplyPath implements AutoCloseable {
  private static final Logger LOG = LoggerFactory.getLogger(ReplyPath.class);

  /** The netlink groups of IPv4 and IPv6 routes and rules (linux/rtnetlink.h). */
  private static final int[] ROUTING = {7, 8, 11, 19};

  private static final int NFTABLES = 7;

  // These keep a task with many changes, or many routes, from taking the reconciler's time.
  private static final long LEAST_PAUSE_NANOS = TimeUnit.MILLISECONDS.toNanos(100);
  private static final int PAUSE_PER_UPDATE = 5;

  private final Runnable onChange;
  private final LongSupplier nanos;
  private final Map<Integer, NetlinkWatch> watches = new HashMap<>();
  private final AtomicBoolean changed = new AtomicBoolean();
  private final Backoff retries = Backoff.slow();

  /** The UDP ports to which nodes connect, including nodes that have not learned of a change. */
  private final Set<Integer> nodePorts = new HashSet<>();

  /** The input of the last update; null before the first, and after a failure. */
  private @Nullable Input last;

  /** The input of the last update, even if that failed. */
  private @Nullable Input attempted;

  /** Whether the namespace is known to have nothing of meshd's. */
  private boolean clean;

  private @Nullable ReplyMarks marks;
  private List<Long> handles = List.of();
  private long nodesWantedNanos;
  private long nodePortsWantedNanos;
  private long pausedUntilNanos;

  /** {@code inode}: of the namespace. A container's path has its PID, which may be reused. */
  private record Input(
      Path netns, long inode, ReplyRoutes routes, List<String> nodes, List<String> resolvers) {}

  /** {@code onChange}: called on any thread when {@link #refresh} has something to repair. */
  ReplyPath(boolean newNamespace, Runnable onChange, LongSupplier nanos) {
    clean = newNamespace;
    this.onChange = onChange;
    this.nanos = nanos;
    nodesWantedNanos = nanos.getAsLong();
  }

  /** Whether an update has something to look at. Takes no system call. */
  boolean isDue(ReplyRoutes routes, boolean repair) {
    return !(clean && routes.isEmpty()) && (repair || last == null || !routes.equals(last.routes));
  }

  /** Keeps the routes to the nodes for a while longer, although no port may ask for them. */
  void expectNodes() {
    nodesWantedNanos = nanos.getAsLong();
    nodePortsWantedNanos = nodesWantedNanos;
  }

  /**
   * Repeats the last update if it failed, the nodes differ, or the task has changed its networking.
   *
   * @return false if a repair has to wait for the end of a pause
   */
  boolean refresh(List<String> nodes) throws IOException {
    Input input = attempted;
    if (input == null || (clean && input.routes.isEmpty())) {
      return true;
    }
    boolean paused = nanos.getAsLong() - pausedUntilNanos < 0;
    if (nodes.equals(input.nodes) && (paused || !changed.get())) {
      return !changed.get();
    }
    if (inode(input.netns) == input.inode) {
      ReplyRoutes routes = input.routes;
      ReplyRoutes next = routes.nodes().isEmpty() ? routes : routes.withNodes(nodes);
      update(
          new Input(input.netns, input.inode, next, nodes, input.resolvers),
          /* mayExpire= */ false);
    }
    return true;
  }

  /** Returns 0 for a namespace that is gone. */
  private static long inode(Path netns) {
    try {
      return (long) Files.getAttribute(netns, "unix:ino");
    } catch (IOException _) {
      return 0;
    }
  }

  /** Whether a change of the task still waits for an update. */
  boolean hasChanged() {
    return changed.get();
  }

  /**
   * @param nodes all nodes' addresses, for the connections that outlast their port
   * @param resolvers the task's DNS servers
   */
  void update(Path netns, ReplyRoutes routes, List<String> nodes, List<String> resolvers)
      throws IOException {
    update(new Input(netns, inode(netns), routes, nodes, resolvers), /* mayExpire= */ true);
  }

  /** {@code mayExpire}: whether to remove routes to the nodes that nothing needs any more. */
  private void update(Input input, boolean mayExpire) throws IOException {
    changed.set(false);
    attempted = input;
    try {
      correct(input, mayExpire);
      last = input;
      retries.reset();
    } catch (IOException e) {
      // The update is repeated after a back-off, which further changes must not shorten.
      changed.set(true);
      last = null;
      pausedUntilNanos = nanos.getAsLong() + retries.next().toNanos();
      onChange.run();
      throw e;
    }
  }

  private void correct(Input input, boolean mayExpire) throws IOException {
    Path netns = input.netns;
    ReplyRoutes routes = input.routes;
    ReplyRoutes before = last == null ? null : last.routes;
    if (!routes.isEmpty()) {
      watch(netns, routes, NetlinkSocket.ROUTE, ROUTING);
    }
    long began = nanos.getAsLong();
    TaskRouting now = TaskRouting.read(netns, routes.ipv4().address());
    if (!routes.managesNetwork() && now.servesAnotherInterface()) {
      if (!routes.isEmpty() && !routes.equals(before)) {
        LOG.warn(
            "{} gets no preserved client addresses: another endpoint in {} already does",
            routes.ipv4().address(),
            netns);
      }
      clean = routes.isEmpty();
      return;
    }
    if (before != null && !before.nodes().isEmpty()) {
      nodesWantedNanos = began;
    }
    boolean outlasts =
        routes.nodes().isEmpty()
            && now.routesToNodes()
            && (!mayExpire
                || began - nodesWantedNanos < UninformedNodes.NOTICE_NANOS
                || isConnected(netns, routes, input.nodes));
    if (before != null && !routes.nodePorts().containsAll(before.nodePorts())) {
      nodePortsWantedNanos = began;
    } else if (mayExpire && began - nodePortsWantedNanos >= UninformedNodes.NOTICE_NANOS) {
      nodePorts.clear();
    }
    nodePorts.addAll(routes.nodePorts());
    ReplyRoutes needed =
        (outlasts ? routes.withNodes(input.nodes) : routes).withNodePorts(Set.copyOf(nodePorts));
    List<String> byRule = needed.nodesByRule(now, input.resolvers);
    boolean inherited = before == null && !clean;
    clean = false;
    // Marks first: converted routes need them, and they do nothing without their rules.
    updateMarks(netns, needed, now, !byRule.isEmpty(), inherited);
    if (marks != null && now.hasOldRules()) {
      marks.rememberTrackedClients(netns);
    }
    needed.apply(netns, now, byRule);
    if (inherited && routes.managesNetwork()) {
      ReplyMarks.removeOldTable(netns);
    }
    long ended = nanos.getAsLong();
    pausedUntilNanos = ended + LEAST_PAUSE_NANOS + PAUSE_PER_UPDATE * (ended - began);
    clean = needed.isEmpty();
    if (clean) {
      close();
    }
  }

  private void updateMarks(
      Path netns, ReplyRoutes routes, TaskRouting now, boolean nodesByRule, boolean inherited)
      throws IOException {
    boolean translated = routes.mayUseNat() && (nodesByRule || !routes.clientPorts().isEmpty());
    Link link = now.overlay();
    // The marks do not depend on the nodes, so a joining node starts no program.
    ReplyMarks next =
        link == null
            ? null
            : new ReplyMarks(
                routes.withNodes(List.of()), link.index(), translated, now.egressAddress());
    if (next == null || next.isEmpty()) {
      if (marks != null || (inherited && !ReplyMarks.handles(netns).isEmpty())) {
        ReplyMarks.remove(netns);
      }
      marks = null;
      return;
    }
    watch(netns, routes, NetlinkSocket.NETFILTER, NFTABLES);
    if (!next.equals(marks) || !ReplyMarks.handles(netns).equals(handles)) {
      next.apply(netns);
      marks = next;
      handles = ReplyMarks.handles(netns);
    }
  }

  /** Whether a node still has a connection to the task. If that is unknown, the routes stay. */
  private static boolean isConnected(Path netns, ReplyRoutes routes, List<String> nodes) {
    try {
      Set<InetAddress> peers = RemoteAddresses.ofSockets(netns);
      if (routes.mayUseNat()) {
        peers.addAll(RemoteAddresses.ofTranslated(netns));
      }
      List<Cidr> blocks = nodes.stream().map(IpPrefix::parse).map(TaskRouting::cidr).toList();
      return peers.stream()
          .filter(Inet4Address.class::isInstance)
          .map(peer -> Ipv4.parse(peer.getHostAddress()))
          .anyMatch(peer -> blocks.stream().anyMatch(block -> block.contains(peer)));
    } catch (IOException e) {
      LOG.debug("keeping the routes to the nodes: {}", e.getMessage());
      return true;
    }
  }

  private void watch(Path netns, ReplyRoutes routes, int family, int... groups) throws IOException {
    if (routes.managesNetwork() && !watches.containsKey(family)) {
      Runnable listener =
          () -> {
            if (!changed.getAndSet(true)) {
              onChange.run();
            }
          };
      watches.put(family, NetlinkWatch.start(netns, family, listener, groups));
    }
  }

  /** Ends the watches, which keep the namespace alive. Leaves everything else in place. */
  @Override
  public void close() {
    watches.values().forEach(NetlinkWatch::close);
    watches.clear();
    changed.set(false);
  }
}
