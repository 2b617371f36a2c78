package io.meshd.daemon.host.firewall;

import io.meshd.api.FindingCode;
import io.meshd.daemon.host.firewall.OwnedRules.Table;
import io.meshd.daemon.host.link.NodeBridges;
import io.meshd.daemon.host.linux.ErrorList;
import io.meshd.daemon.host.linux.NetworkNamespaces;
import io.meshd.daemon.host.linux.Sysctls;
import io.meshd.daemon.host.socket.ListeningPort;
import io.meshd.dataplane.sys.LegacyFilterTable;
import io.meshd.dataplane.sys.netlink.Link;
import io.meshd.dataplane.sys.netlink.NftTable;
import io.meshd.dataplane.sys.thread.ControlLoop;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Keeps meshd's rules in the host's firewall: {@link ForwardPolicy}, {@link ForwardFilter}, {@link
 * IngressFilter}, {@link VxlanGuard}, {@link ClusterPortLimit}, {@link Firewalld} and the tables of
 * {@link HostTables}.
 *
 * <p>Administrators, Docker and firewall reloads change the same chains. So a thread asks the
 * kernel every second whether any rule has changed, which starts no program. If one has, it lists
 * the rules and repairs the difference, in one transaction for each iptables program. The rules
 * stay when the daemon stops.
 */
public final class HostFirewall implements AutoCloseable {
  private static final Logger LOG = LoggerFactory.getLogger(HostFirewall.class);
  private static final long POLL_NANOS = TimeUnit.SECONDS.toNanos(1);

  /** A huge ruleset that keeps changing takes at most about a tenth of the thread's time. */
  private static final int PAUSE_FACTOR = 10;

  private static final long LONGEST_PAUSE_NANOS = TimeUnit.SECONDS.toNanos(10);

  private static final Duration QUIET = Duration.ofMillis(100);
  private static final int QUIET_ATTEMPTS = 20;

  /** Differs after a change of any rule. */
  private record Revision(int nftables, long legacy, long legacyIpv6) {}

  /** Keeps rules that name the Engine's bridges. */
  @FunctionalInterface
  public interface BridgeListener {
    void onBridges(Set<String> names) throws IOException;
  }

  private final @Nullable Path netns;
  private final HostTables tables;
  private final IpForwarding forwarding;
  private final ForwardPolicy policy;
  private final String program;
  private final ControlLoop watcher =
      new ControlLoop("firewall", "update the firewall rules", this::follow)
          .atEnd(() -> refresh(false));

  /** Null until the first {@link #filter}: the last daemon's sockets may still be listening. */
  private volatile @Nullable Set<ListeningPort> ports;

  /** The {@link #ports} of the last update. */
  private volatile @Nullable Set<ListeningPort> filtered;

  /** Whether DOCKER-USER denied anything at the last update, or may have. */
  private volatile boolean denying = true;

  /** As of the last update. */
  private volatile Ipv4OnlyPorts ipv4Only = Ipv4OnlyPorts.NONE;

  private volatile boolean needsBridgeFilter;

  private volatile ClusterPortLimit portLimit = ClusterPortLimit.NONE;

  /** The {@link #portLimit} in the kernel. */
  private volatile ClusterPortLimit limited = ClusterPortLimit.NONE;

  /** The device of the Engine's network docker_gwbridge. */
  private volatile String egressBridge = NodeBridges.DOCKER_GATEWAY;

  /** Read before the last update that succeeded; null after one that failed. */
  private volatile @Nullable Revision checked;

  // Guarded by this.
  private boolean active;
  private @Nullable VxlanGuard vxlanGuard;
  private final KnownBridges dockerBridges;
  private BridgeListener bridgeListener = _ -> {};

  /** {@code program}: the host's default iptables for IPv4. */
  HostFirewall(
      @Nullable Path netns,
      HostTables tables,
      IpForwarding forwarding,
      KnownBridges dockerBridges,
      String program) {
    this.dockerBridges = dockerBridges;
    this.netns = netns;
    this.tables = tables;
    this.forwarding = forwarding;
    this.policy = new ForwardPolicy(netns, tables, forwarding);
    this.program = program;
  }

  /** Adds the rules, and only then turns forwarding on. Call it before the bridges are created. */
  synchronized void install() throws IOException {
    forwarding.examine();
    active = true;
    ErrorList iptables = new ErrorList();
    update(iptables);
    attempt(iptables::throwIfAny); // the node works without; the watcher retries
    forwarding.enable();
  }

  /** Adds the guard's rules, and keeps them. Call it before any task starts. */
  public synchronized void guard(VxlanGuard guard) throws IOException {
    vxlanGuard = guard;
    ClusterPortLimit limit = portLimit;
    tables.ensure(Table.UNDERLAY, guard.rules(dockerBridges.names()) + limit.rules());
    limited = limit;
  }

  /** Sets the limit that the {@link #guard}'s table has a moment later. Does not block. */
  public void limit(ClusterPortLimit limit) {
    if (!limit.equals(portLimit)) {
      portLimit = limit;
      watcher.wake();
    }
  }

  /** The names of the Engine's bridges; before the first update, those of the previous daemon. */
  public synchronized Set<String> dockerBridges() {
    return dockerBridges.names();
  }

  /** Sets who gets the names of the Engine's bridges at each update. */
  public synchronized void reportBridgesTo(BridgeListener listener) {
    bridgeListener = listener;
  }

  /** Covers a bridge that the Engine has just created, without the watcher's delay. */
  public synchronized void coverNewBridges() {
    checked = null; // an Engine without iptables changes no rule
    attempt(() -> refresh(false));
  }

  /**
   * Covers the bridges that the Engine's API lists. Without iptables, its rules name none of them.
   */
  public synchronized void coverBridges(Set<String> listed) {
    dockerBridges.setListed(listed);
    if (!dockerBridges.names().containsAll(listed)) {
      coverNewBridges();
    }
  }

  /** Starts the thread that follows changes, until {@link #close}. */
  public HostFirewall watch() {
    watcher.start();
    return this;
  }

  private void follow() throws IOException, InterruptedException {
    boolean needed =
        !Objects.equals(ports, filtered) || !portLimit.equals(limited) || awaitChangeAndQuiet();
    long began = System.nanoTime();
    try {
      if (needed) {
        refresh(false);
      }
    } finally {
      long pause = PAUSE_FACTOR * (System.nanoTime() - began) - POLL_NANOS;
      watcher.repeatIn(Duration.ofNanos(Math.clamp(pause, POLL_NANOS, LONGEST_PAUSE_NANOS)));
    }
  }

  /**
   * If a rule has changed, waits until the changes pause: a script that deletes and creates chains
   * could fail if they reappeared in between.
   *
   * @return false if nothing has changed
   */
  private boolean awaitChangeAndQuiet() throws InterruptedException {
    try {
      Revision last = checked;
      for (int i = 0; i < QUIET_ATTEMPTS; i++) {
        Revision now = revision();
        if (now.equals(last)) {
          return i > 0;
        }
        last = now;
        Thread.sleep(QUIET);
      }
      return true;
    } catch (IOException _) {
      return true; // the refresh reports it
    }
  }

  private Revision revision() throws IOException {
    return new Revision(
        NftTable.generation(netns),
        LegacyFilterTable.checksum(netns, false),
        LegacyFilterTable.checksum(netns, true));
  }

  /**
   * Sets the ingress ports that DOCKER-USER applies to. If that chain denies anything, they are
   * filtered when this returns; otherwise a moment later.
   */
  public void filter(Set<ListeningPort> listening) {
    if (listening.equals(ports)) {
      return;
    }
    ports = Set.copyOf(listening);
    if (denying) {
      attempt(() -> refresh(false));
    } else {
      watcher.wake();
    }
  }

  /** Those of the ingress ports that DOCKER-USER closes, or may close, to a client. */
  public Map<ListeningPort, DockerUserDenial> denials(InetAddress client, List<ListeningPort> asked)
      throws IOException {
    if (asked.isEmpty() || (!denying && revision().equals(checked))) {
      return Map.of();
    }
    var found =
        new LinkedHashMap<>(DockerUserDenial.find(read(program, netns), client, asked, Map.of()));
    DockerUserDenial.ofIpv6(ipv4Only, client, asked, netns)
        .forEach((port, denial) -> found.merge(port, denial, DockerUserDenial::surer));
    return found;
  }

  /** Like {@link #denials}, for host-mode ports with the address and port of their tasks. */
  public Map<ListeningPort, DockerUserDenial> hostModeDenials(
      InetAddress client, Map<ListeningPort, InetSocketAddress> asked) throws IOException {
    return asked.isEmpty()
        ? Map.of()
        : DockerUserDenial.find(read(program, netns), client, asked.keySet(), asked);
  }

  /** Leaves a failure to the watcher, which retries and reports it. */
  private void attempt(ErrorList.Step step) {
    try {
      step.run();
    } catch (IOException | RuntimeException e) {
      LOG.debug("cannot update the firewall rules: {}", e.toString());
      watcher.wake();
    }
  }

  /**
   * Repairs the rules if something has changed.
   *
   * @param thorough also lists the rules of iptables-legacy if their checksum is the same
   */
  synchronized void refresh(boolean thorough) throws IOException {
    if (!active) {
      return;
    }
    Revision now = revision();
    Set<ListeningPort> wanted = ports;
    if (now.equals(checked)
        && (wanted == null || wanted.equals(filtered))
        && portLimit.equals(limited)
        && !(thorough && now.legacy + now.legacyIpv6 > 0)) {
      return;
    }
    checked = null;
    ErrorList errors = new ErrorList();
    errors.attempt(() -> update(errors));
    errors.attempt(tables::restore);
    errors.throwIfAny();
    checked = now;
  }

  /**
   * Collects the errors of iptables in {@code errors}.
   *
   * @throws IOException if forwarded packets may be unfiltered
   */
  private void update(ErrorList errors) throws IOException {
    List<FilterTable> all = read(program, netns);
    EngineBridges engine = EngineBridges.read(netns, all);
    boolean byIptables = false;
    for (FilterTable table : all) {
      boolean hasPolicy = table.iptables().standard() && !table.iptables().ipv6();
      byIptables |= hasPolicy && table.dropsByPolicy(FilterTable.FORWARD);
      try {
        table.create(DockerUserChain.NAME);
        if (!table.iptables().ipv6()) {
          boolean ownPolicy = hasPolicy && policy.apply(table);
          ForwardFilter.apply(table, ownPolicy);
          engine.exempt(table, ownPolicy);
        }
        table.commit(); // by itself: it must not fail with a copy of the administrator's rules
        byIptables |= hasPolicy;
      } catch (IOException e) {
        errors.add(e);
      }
    }
    policy.finish(byIptables, engine);
    errors.attempt(() -> Ipv6EgressFilter.apply(netns, all, egressBridge, forwarding.noDrop()));
    errors.attempt(() -> filterIngress(all, errors));
    errors.attempt(() -> guardDockerBridges(all, engine, errors));
    errors.attempt(() -> Firewalld.admitBridges(netns, all));
  }

  private void guardDockerBridges(List<FilterTable> all, EngineBridges engine, ErrorList errors)
      throws IOException {
    dockerBridges.learn(all, engine);
    errors.attempt(() -> bridgeListener.onBridges(dockerBridges.names()));
    errors.attempt(dockerBridges::save);
    if (vxlanGuard != null) {
      guard(vxlanGuard);
    }
  }

  private void filterIngress(List<FilterTable> all, ErrorList errors) throws IOException {
    Set<ListeningPort> wanted = ports;
    Set<Boolean> denyingFamilies = new HashSet<>();
    List<DockerUserChain> chains = new ArrayList<>();
    for (FilterTable table : all) {
      DockerUserChain user;
      try {
        user = new DockerUserChain(table);
      } catch (IllegalArgumentException e) {
        throw new IOException(
            "cannot parse DOCKER-USER of " + table.iptables().program() + ": " + e, e);
      }
      chains.add(user);
      if (user.denies()) {
        denyingFamilies.add(table.iptables().ipv6());
      }
      if (wanted != null) {
        IngressFilter.apply(table, user, wanted);
        errors.attempt(table::commit);
      }
    }
    denying = !denyingFamilies.isEmpty();
    if (wanted != null) {
      Ipv4OnlyPorts closed = Ipv4OnlyPorts.of(chains, wanted);
      tables.ensure(Table.INGRESS, IngressFilter.guard(wanted, denyingFamilies, closed));
      ipv4Only = closed;
    }
    filtered = wanted;
  }

  /** The filter tables of the default backend, and those of the other that have DOCKER-USER. */
  static List<FilterTable> read(String program, @Nullable Path netns) throws IOException {
    List<FilterTable> all = new ArrayList<>();
    for (Iptables iptables : Iptables.installed(program, netns)) {
      FilterTable table = FilterTable.read(iptables);
      if (table != null && (iptables.standard() || table.has(DockerUserChain.NAME))) {
        all.add(table);
      }
    }
    return all;
  }

  /** Sets whether meshd's rules must see the frames between containers on docker_gwbridge. */
  void expectBridgeFilter(boolean needed) {
    needsBridgeFilter = needed;
  }

  /** The device of the Engine's network docker_gwbridge. */
  public String egressBridge() {
    return egressBridge;
  }

  /** Sets the device of docker_gwbridge, for the next update. */
  void setEgressBridge(String device) {
    egressBridge = device;
  }

  private boolean lacksBridgeFilter() throws IOException {
    Path settings = Sysctls.NET.resolve("bridge");
    return Link.list(netns).stream().anyMatch(one -> one.name().equals(egressBridge))
        && NetworkNamespaces.call(
            netns,
            () ->
                Sysctls.number(settings.resolve("bridge-nf-call-iptables"), 0) == 0
                    || Sysctls.number(settings.resolve("bridge-nf-call-ip6tables"), 0) == 0);
  }

  /** Examines the host's rules as they are now. */
  public synchronized List<FirewallFinding> review() throws IOException {
    List<FilterTable> all = read(program, netns);
    List<FirewallFinding> findings = new ArrayList<>(policy.review(all));
    findings.addAll(EngineBridges.read(netns, all).review(all));
    Set<ListeningPort> listening = ports;
    if (listening != null) {
      findings.addAll(DockerUserReview.examine(all, netns, listening));
    }
    if (needsBridgeFilter && lacksBridgeFilter()) {
      findings.add(
          new FirewallFinding(
              FindingCode.BRIDGE_UNFILTERED,
              true,
              "containers on this node can bypass allow-from over docker_gwbridge, because the"
                  + " kernel does not filter bridged packets",
              "run `modprobe br_netfilter`, and set net.bridge.bridge-nf-call-iptables and"
                  + " bridge-nf-call-ip6tables to 1"));
    }
    return findings;
  }

  /** Removes meshd's rules. Forwarding stays on, and so does what drops forwarded packets. */
  synchronized void remove() throws IOException {
    active = false;
    checked = null;
    ErrorList errors = new ErrorList();
    errors.attempt(() -> tables.remove(Table.INGRESS));
    errors.attempt(() -> tables.remove(Table.UNDERLAY));
    for (FilterTable table : read(program, netns)) {
      errors.attempt(
          () -> {
            IngressFilter.remove(table);
            ForwardFilter.remove(table);
            table.commit();
          });
    }
    errors.throwIfAny();
  }

  /** Stops the thread, after a last update for ports that have just closed. */
  @Override
  public void close() {
    watcher.finish();
  }
}
