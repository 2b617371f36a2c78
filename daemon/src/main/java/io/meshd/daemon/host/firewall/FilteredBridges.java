package io.meshd.daemon.host.firewall;

import io.meshd.api.Json;
import io.meshd.daemon.host.disk.DurableFiles;
import io.meshd.daemon.host.firewall.OwnedRules.Table;
import io.meshd.daemon.host.link.NodeBridges;
import io.meshd.daemon.host.link.NodeBridges.Subnets;
import io.meshd.daemon.host.linux.ErrorList;
import io.meshd.daemon.host.linux.LinuxException;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Objects;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * The {@link NodeBridges} with their firewall rules, which are added before the bridges and removed
 * after them. Packets of both bridges are masqueraded behind the node. From other interfaces, only
 * replies and connections to published ports are forwarded to them.
 */
public final class FilteredBridges {
  private static final Path DOCKER_CONFIG = Path.of("/etc/docker/daemon.json");

  /** Names that are safe in the rules of nftables and iptables. */
  private static final Pattern DEVICE = Pattern.compile("\\w[\\w.-]{0,14}");

  private final NodeBridges devices;
  private final HostTables tables;
  private final HostFirewall firewall;
  private volatile @Nullable Subnets ensured;

  /** Exists while containers are isolated, so that the next daemon's first rules keep them so. */
  private final Path isolationFile;

  private volatile boolean isolated;
  private volatile boolean savedIsolation;

  /** Has the name of docker_gwbridge's device for the next daemon, if it ever was unusual. */
  private final Path egressFile;

  private volatile String egressBridge = NodeBridges.DOCKER_GATEWAY;
  private volatile String savedEgressBridge = NodeBridges.DOCKER_GATEWAY;

  /** With the default forwarding policy, whose record is kept beside {@code file}. */
  public FilteredBridges(@Nullable Path hostNetns, Path file) {
    this(
        hostNetns,
        file,
        new IpForwarding(hostNetns, file.resolveSibling("ip-forward"), false),
        file.resolveSibling("docker-bridges"),
        Iptables.DEFAULT);
  }

  /**
   * @param origin records who turned forwarding on, in a directory that a reboot empties
   * @param dockerBridges records the names of the Engine's bridges, in such a directory too
   * @param noDrop the setting {@code ip-forward-no-drop}
   */
  public FilteredBridges(
      @Nullable Path hostNetns, Path file, Path origin, Path dockerBridges, boolean noDrop) {
    this(
        hostNetns,
        file,
        new IpForwarding(
            hostNetns, origin, noDrop || IpForwarding.dockerDoesNotDrop(DOCKER_CONFIG)),
        dockerBridges,
        Iptables.DEFAULT);
  }

  /**
   * @param hostNetns the bridges' namespace, null for the daemon's own
   * @param file where the subnets are kept
   * @param iptables the host's default program for IPv4
   */
  FilteredBridges(
      @Nullable Path hostNetns,
      Path file,
      IpForwarding forwarding,
      Path dockerBridges,
      String iptables) {
    this.devices = new NodeBridges(hostNetns, file);
    this.isolationFile = file.resolveSibling("isolate-containers");
    this.egressFile = file.resolveSibling("egress-bridge");
    this.tables = new HostTables(hostNetns);
    this.firewall =
        new HostFirewall(
            hostNetns, tables, forwarding, new KnownBridges(hostNetns, dockerBridges), iptables);
  }

  public HostFirewall firewall() {
    return firewall;
  }

  /** The host's tables, for other parts of the daemon that have some. */
  public HostTables tables() {
    return tables;
  }

  public NodeBridges devices() {
    return devices;
  }

  /** Makes bridges and rules, unless they exist; can be repeated. */
  public Subnets ensure() throws IOException {
    Subnets subnets = devices.subnets();
    ensured = subnets;
    isolated = Files.exists(isolationFile);
    savedIsolation = isolated;
    String stored = DurableFiles.readOrSetAside(egressFile, String.class);
    if (stored != null && DEVICE.matcher(stored).matches()) {
      savedEgressBridge = stored;
    }
    install(isolated, savedEgressBridge);
    firewall.install();
    devices.ensure(subnets);
    return subnets;
  }

  /**
   * Sets whether containers' egress addresses on docker_gwbridge take only replies and connections
   * to published ports, as those on {@value NodeBridges#GATEWAY} always do. A policy must not
   * depend on the Engine's own rules, which an administrator can turn off and which may leave out
   * IPv6.
   */
  public synchronized void isolateContainers(boolean wanted) throws IOException {
    if (wanted != isolated) {
      install(wanted, egressBridge);
    }
  }

  /** Moves the rules for docker_gwbridge to its device, whose name a user can choose. */
  public void followEgressBridge(String device) throws IOException {
    if (!DEVICE.matcher(device).matches()) {
      throw new IOException(
          "cannot isolate the containers on docker_gwbridge: recreate it with -o"
              + " com.docker.network.bridge.name=docker_gwbridge");
    }
    if (!device.equals(egressBridge)) {
      synchronized (this) {
        install(isolated, device);
      }
      firewall.coverNewBridges();
    }
    if (!device.equals(savedEgressBridge)) {
      DurableFiles.write(egressFile, Json.bytes(device));
      savedEgressBridge = device;
    }
  }

  private synchronized void install(boolean isolate, String device) throws IOException {
    Subnets subnets = Objects.requireNonNull(ensured, "the bridges were never made");
    tables.replace(Table.BRIDGES, rules(subnets, isolate, device));
    firewall.expectBridgeFilter(isolate);
    firewall.setEgressBridge(device);
    isolated = isolate;
    egressBridge = device;
  }

  /** Stores the last {@link #isolateContainers} for the next daemon. */
  public void saveIsolation() throws IOException {
    boolean wanted = isolated;
    if (wanted == savedIsolation) {
      return;
    }
    if (wanted) {
      DurableFiles.write(isolationFile, new byte[0]);
    } else {
      Files.deleteIfExists(isolationFile);
    }
    savedIsolation = wanted;
  }

  /**
   * Repairs the firewall rules. Call it from time to time: {@link HostFirewall#watch} misses a
   * change in iptables-legacy that undoes its last repair immediately.
   */
  public void restoreRules() throws IOException {
    firewall.refresh(true);
  }

  /** Removes bridges, rules and their files. Forwarding on the host stays on. */
  public void remove() throws LinuxException {
    ErrorList errors = new ErrorList();
    errors.attempt(devices::remove);
    errors.attempt(() -> tables.remove(Table.BRIDGES));
    errors.attempt(firewall::remove);
    errors.attempt(() -> Files.deleteIfExists(isolationFile));
    errors.attempt(() -> Files.deleteIfExists(egressFile));
    errors.throwIfAny();
  }

  private static String rules(Subnets subnets, boolean isolated, String egressBridge) {
    // The Engine may replace a bridge of the user by its own at any time.
    String egress =
        Stream.of(NodeBridges.DOCKER_GATEWAY, egressBridge)
            .distinct()
            .map(name -> "; oifname \"" + name + "\" jump inbound")
            .collect(Collectors.joining());
    return """
      chain postrouting {
        type nat hook postrouting priority srcnat; policy accept;
        ip saddr %1$s oifname != "%3$s" masquerade
        ip saddr %2$s oifname != "%4$s" masquerade
      }
      chain forward {
        type filter hook forward priority filter; policy accept;
        ct status dnat accept
        iifname "%4$s" oifname { "%3$s", "%4$s" } drop
        iifname "%3$s" oifname "%4$s" drop
        iifname != { "%3$s", "%4$s" } oifname { "%3$s", "%4$s" } jump inbound%5$s
      }
      chain inbound {
        ct state established,related accept
        drop
      }
      chain loopback {
        type filter hook prerouting priority raw; policy accept;
        iifname { "%3$s", "%4$s" } ip daddr 127.0.0.0/8 drop
        iifname { "%3$s", "%4$s" } ip saddr 127.0.0.0/8 drop
      }
    """
        .formatted(
            subnets.local(),
            subnets.gateway(),
            NodeBridges.LOCAL,
            NodeBridges.GATEWAY,
            isolated ? egress : "");
  }
}
