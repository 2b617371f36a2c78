package io.meshd.daemon.host.linux;

import com.fasterxml.jackson.annotation.JsonIgnoreProperties;
import com.fasterxml.jackson.annotation.JsonProperty;
import io.meshd.api.Json;
import io.meshd.daemon.host.disk.DurableFiles;
import io.meshd.dataplane.sys.NftTable;
import io.meshd.ipam.Cidr;
import io.meshd.ipam.Ipv4;
import io.meshd.ipam.Mac;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The node's two bridges, by which tasks reach the world outside the overlays.
 *
 * <ul>
 *   <li>{@value #LOCAL}: for tasks without a network; they reach each other.
 *   <li>{@value #GATEWAY}: for tasks on overlays; its ports are isolated, so no packet passes from
 *       task to task.
 * </ul>
 *
 * Packets of both are masqueraded behind the node. Between them, only connections to published
 * ports are forwarded. The subnets are chosen once and kept on disk: 172.17.0.0/16 and
 * 172.18.0.0/16 if they are free, or the last free ones beside a Docker Engine, which uses the
 * first. Where routes cover all private subnets, those by way of a router do not count: the
 * bridge's own route is more specific.
 */
public final class NodeBridges {
  public static final String LOCAL = "mesh_bridge";
  public static final String GATEWAY = "mesh_gwbridge";
  public static final int MTU = 1500;
  private static final Logger LOG = LoggerFactory.getLogger(NodeBridges.class);
  private static final String TABLE = "meshd";

  // Chains of iptables.
  private static final String DOCKER = "DOCKER-USER";
  private static final String FORWARD = "FORWARD";
  private static final String INPUT = "INPUT";

  /** Interfaces whose DNS queries NAT rules lead to the node's name server (dns.NodeNames). */
  private static final List<String> ASKING =
      List.of(LOCAL, GATEWAY, "docker0", "docker_gwbridge", "br-+");

  private final @Nullable Path hostNetns;
  private final Path file;
  private final HostTables tables;

  /** All filter rules of iptables, if those for the bridges were complete; else empty. */
  private String acceptingRules = "";

  /** The generation of nftables at the last check of all rules that succeeded. */
  private @Nullable Integer checkedGeneration;

  /** The bridges' subnets, such as 172.17.0.0/16. */
  @JsonIgnoreProperties(ignoreUnknown = true)
  public record Subnets(
      @JsonProperty("local") String local, @JsonProperty("gateway") String gateway) {}

  /**
   * @param hostNetns the bridges' namespace, null for the daemon's own
   * @param file where the subnets are kept
   */
  public NodeBridges(@Nullable Path hostNetns, Path file) {
    this.hostNetns = hostNetns;
    this.file = file;
    this.tables = new HostTables(hostNetns);
  }

  /** The host's tables, for other parts of the daemon that have some. */
  public HostTables tables() {
    return tables;
  }

  /** Makes bridges and rules, unless they exist; can be repeated. */
  public Subnets ensure() throws IOException {
    Subnets subnets = subnets();
    Sysctls.apply(hostNetns, Map.of("ipv4/ip_forward", "1"));
    makeBridges(subnets);
    tables.replace("inet", TABLE, rules(subnets));
    ensureAccepted();
    return subnets;
  }

  private void makeBridges(Subnets subnets) throws IOException {
    IpChanges changes = new IpChanges();
    bridge(changes, LOCAL, subnets.local());
    bridge(changes, GATEWAY, subnets.gateway());
    changes.apply(hostNetns);
  }

  /**
   * Makes the bridges again if somebody has deleted one.
   *
   * @return whether one was missing; the tasks then have to be connected to it again
   */
  public boolean restoreBridges() throws IOException {
    Set<String> present = new HashSet<>();
    Link.list(hostNetns).forEach(link -> present.add(link.name()));
    if (present.contains(LOCAL) && present.contains(GATEWAY)) {
      return false;
    }
    makeBridges(subnets());
    LOG.warn("a bridge of the tasks was deleted from outside, and is restored");
    return true;
  }

  /**
   * Repeats the firewall rules that are missing. Call it from time to time: a reload of the host's
   * firewall removes rules, and dockerd may start after this daemon. Starts no program while the
   * kernel says that no rule has changed.
   */
  public void restoreRules() throws IOException {
    Integer generation = NftTable.generation(hostNetns);
    boolean changed = !generation.equals(checkedGeneration);
    ErrorList errors = new ErrorList();
    if (changed) {
      errors.attempt(tables::restore);
    }
    if (changed || hasLegacyTables()) {
      errors.attempt(this::ensureAccepted);
    }
    errors.throwIfAny();
    checkedGeneration = generation;
  }

  /** Whether iptables-legacy may have rules here, whose changes nftables does not count. */
  private boolean hasLegacyTables() {
    Path names = Path.of("/proc/thread-self/net/ip_tables_names");
    try {
      return !NetworkNamespaces.call(hostNetns, () -> Files.readString(names)).isBlank();
    } catch (IOException e) {
      return !(e instanceof NoSuchFileException); // the file comes with the kernel's module
    }
  }

  /**
   * Adds rules that accept the bridges' packets to a firewall that drops by default. Rules for
   * forwarded packets belong in DOCKER-USER, the chain that Docker leaves to others, or in FORWARD
   * if there is no such chain, as with ufw alone. While nobody changes a rule, this starts one
   * program instead of one for each rule.
   */
  private void ensureAccepted() throws IOException {
    if (!ToolRun.installed("iptables")) {
      return;
    }
    String rules = allRules();
    if (!rules.isEmpty() && rules.equals(acceptingRules)) {
      return;
    }
    if (drops(INPUT, rules)) {
      changeQuestions("-I");
    }
    if (exists(DOCKER, rules)) {
      changeForwards(DOCKER, "-I");
    } else if (drops(FORWARD, rules)) {
      changeForwards(FORWARD, "-I");
    }
    // If rules have changed meanwhile, the next call checks each again: one may be missing by now.
    acceptingRules = allRules().equals(rules) ? rules : "";
  }

  /** Empty if one chain has rules of nft that iptables cannot show; it still shows the others. */
  private String allRules() throws IOException {
    return iptables(List.of("-S")).out();
  }

  /** {@code all}: of {@link #allRules}. If it is empty, the chain is listed by itself. */
  private boolean drops(String chain, String all) throws IOException {
    String rules = all.isEmpty() ? iptables(List.of("-S", chain)).out() : all;
    return rules.contains("-P " + chain + " DROP");
  }

  /** {@code all}: as {@link #drops} takes it. */
  private boolean exists(String chain, String all) throws IOException {
    return all.isEmpty()
        ? iptables(List.of("-S", chain)).exit() == 0
        : all.contains("-N " + chain + "\n");
  }

  /** Removes bridges, rules and the file with the subnets. Forwarding on the host stays on. */
  public void remove() throws LinuxException {
    ErrorList errors = new ErrorList();
    errors.attempt(() -> new IpChanges().delete(LOCAL).delete(GATEWAY).apply(hostNetns));
    errors.attempt(() -> tables.remove("inet", TABLE));
    if (ToolRun.installed("iptables")) {
      errors.attempt(() -> changeForwards(DOCKER, "-D"));
      errors.attempt(() -> changeForwards(FORWARD, "-D"));
      errors.attempt(() -> changeQuestions("-D"));
    }
    errors.attempt(() -> Files.deleteIfExists(file));
    errors.throwIfAny();
  }

  /** The bridge's own address: the first host address of its subnet. */
  public static String gatewayOf(String subnet) {
    return Ipv4.format(Cidr.parse(subnet).at(1));
  }

  /** An address of the subnet, with its prefix length: 172.17.0.2/16. */
  public static String withPrefix(String address, String subnet) {
    return address + subnet.substring(subnet.indexOf('/'));
  }

  private Subnets subnets() throws IOException {
    Subnets known = DurableFiles.read(file, Subnets.class);
    if (known != null) {
      return known;
    }
    Subnets chosen;
    try {
      chosen = choose(HostSubnets.routes(hostNetns));
    } catch (IOException _) {
      chosen = choose(HostSubnets.narrowRoutes(hostNetns));
    }
    DurableFiles.write(file, Json.bytes(chosen));
    return chosen;
  }

  private Subnets choose(List<String> routes) throws IOException {
    List<String> taken = new ArrayList<>(routes);
    // The Engine keeps the first subnets: its users expect containers there.
    boolean last = HostSubnets.hasDockerBridge(hostNetns);
    String local = last ? HostSubnets.lastFree(17, taken) : HostSubnets.firstFree(17, taken);
    taken.add(local);
    String gateway = last ? HostSubnets.lastFree(18, taken) : HostSubnets.firstFree(18, taken);
    return new Subnets(local, gateway);
  }

  private static void bridge(IpChanges changes, String name, String subnet) {
    String gateway = gatewayOf(subnet);
    changes
        .addBridge(name)
        // With a MAC of its own: otherwise a bridge takes one from its changing ports.
        .mac(name, Mac.of(Ipv4.parse(gateway)))
        .mtu(name, MTU)
        .withoutLinkLocal(name)
        .up(name)
        .address(name, withPrefix(gateway, subnet), AddressOption.BROADCAST);
  }

  private static String rules(Subnets subnets) {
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
      }
    """
        .formatted(subnets.local(), subnets.gateway(), LOCAL, GATEWAY);
  }

  private void changeForwards(String chain, String change) throws IOException {
    for (String bridge : List.of(LOCAL, GATEWAY)) {
      accept(chain, change, "-i " + bridge);
      accept(chain, change, "-o " + bridge + " -m conntrack --ctstate RELATED,ESTABLISHED,DNAT");
    }
  }

  /** Accepts only what NAT rules lead here from port 53: other such rules are the host's own. */
  private void changeQuestions(String change) throws IOException {
    for (String bridge : ASKING) {
      accept(INPUT, change, "-i " + bridge + " -m conntrack --ctstate DNAT --ctorigdstport 53");
    }
  }

  /** {@code change}: -I adds the rule if it is missing, -D deletes it if it exists. */
  private void accept(String chain, String change, String packets) throws IOException {
    List<String> rule = List.of((packets + " -j ACCEPT").split(" ", -1));
    boolean there = iptables(List.of("-C", chain), rule).exit() == 0;
    if (there == change.equals("-D")) {
      ToolRun run = iptables(List.of(change, chain), rule);
      if (run.exit() != 0) {
        throw new LinuxException(List.of("iptables: " + run.err().strip()));
      }
    }
  }

  private ToolRun iptables(List<String> verb, List<String> rule) throws IOException {
    List<String> arguments = new ArrayList<>(verb);
    arguments.addAll(rule);
    return iptables(arguments);
  }

  private ToolRun iptables(List<String> arguments) throws IOException {
    List<String> command = new ArrayList<>(NetworkNamespaces.enter(hostNetns));
    command.add(ToolRun.find("iptables"));
    command.add("-w");
    command.addAll(arguments);
    return ToolRun.run(command, "");
  }
}
