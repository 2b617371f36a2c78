package io.meshd.daemon.host.firewall;

import com.fasterxml.jackson.annotation.JsonIgnoreProperties;
import com.fasterxml.jackson.annotation.JsonProperty;
import io.meshd.api.Json;
import io.meshd.daemon.host.disk.DurableFiles;
import io.meshd.daemon.host.firewall.OwnedRules.Table;
import io.meshd.daemon.host.linux.ErrorList;
import io.meshd.daemon.host.socket.RefusedClient;
import io.meshd.dataplane.sys.netlink.NftTable;
import java.io.IOException;
import java.nio.file.Path;
import java.util.Collection;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Enforces allow-lists where the kernel, not meshd's proxy, leads clients to tasks, and stores the
 * node's lists for the next daemon. The table ({@link AllowListRules}) stays while meshd is down. A
 * node without lists has neither table nor file.
 *
 * <p>A flush of the firewall closes the ports of processes, because it removes their NAT rules too.
 * The Engine's proxy and iptables-legacy go on leading clients to containers, so the lists of these
 * ports are also in a {@link LockedTable}.
 */
public final class AllowListFilter implements AutoCloseable {
  /** Name of the counter of dropped packets. */
  public static final String DROPPED = "host_ports.dropped.not_allowed";

  private static final Logger LOG = LoggerFactory.getLogger(AllowListFilter.class);

  /** Before the host's filters. The locked copy comes next, and so has nothing to count. */
  private static final int PRIORITY = -2;

  private final @Nullable Path hostNetns;
  private final HostTables tables;
  private final Path file;

  /** The lists in the file; null if unknown. */
  private volatile @Nullable Lists saved;

  // Guarded by this.
  private final LockedTable locked;
  private Lists stored;
  private Set<String> bridges;

  /** The ports in the kernel's table; null if unknown. */
  private @Nullable Set<Port> installed;

  /** Counted by tables that have been replaced. */
  private long droppedBefore;

  /**
   * A published port of one task.
   *
   * @param hostIp the node's only address with this port; null for all
   * @param published the port of the node in host mode; 0 in ingress mode
   * @param container whether the Docker Engine connects the task
   */
  @JsonIgnoreProperties(ignoreUnknown = true)
  public record Port(
      @JsonProperty("Protocol") String protocol,
      @JsonProperty("HostIP") @Nullable String hostIp,
      @JsonProperty("Published") int published,
      @JsonProperty("Target") int target,
      @JsonProperty("Container") boolean container,
      @JsonProperty("Allow") List<String> allow) {}

  /**
   * The allow-lists of a node.
   *
   * @param version of the cluster's state that last changed them
   * @param tasks ports of the node's tasks, by task ID
   * @param ingress lists of ports in ingress mode, by port
   */
  @JsonIgnoreProperties(ignoreUnknown = true)
  public record Lists(
      @JsonProperty("Cluster") String cluster,
      @JsonProperty("Version") long version,
      @JsonProperty("Tasks") Map<String, List<Port>> tasks,
      @JsonProperty("Ingress") Map<String, List<String>> ingress) {
    static final Lists NONE = new Lists("", 0, Map.of(), Map.of());

    private boolean hasListsOf(Lists other) {
      return tasks.equals(other.tasks) && ingress.equals(other.ingress);
    }
  }

  /**
   * Installs the lists of the previous daemon, before any port is led to a task. They follow the
   * Engine's bridges that the firewall finds.
   */
  public static AllowListFilter beside(FilteredBridges node, @Nullable Path hostNetns, Path file) {
    AllowListFilter filter =
        new AllowListFilter(hostNetns, node.tables(), file, node.firewall().dockerBridges());
    node.firewall().reportBridgesTo(filter::cover);
    return filter;
  }

  AllowListFilter(@Nullable Path hostNetns, HostTables tables, Path file, Set<String> bridges) {
    this.bridges = bridges;
    this.hostNetns = hostNetns;
    this.tables = tables;
    this.file = file;
    locked = new LockedTable(hostNetns, Table.ALLOW_LOCKED);
    stored = Lists.NONE;
    try {
      Lists found = DurableFiles.read(file, Lists.class);
      saved = found == null ? Lists.NONE : found;
      if (found == null) {
        installed = hasTable() ? null : Set.of();
      } else {
        stored = found;
        install(found);
      }
    } catch (IOException e) {
      LOG.warn("cannot restore the allow-lists in {}, will retry: {}", file, e.getMessage());
    }
  }

  /** The lists that were last applied, also by an earlier daemon. */
  public synchronized Lists stored() {
    return stored;
  }

  /**
   * Puts these lists into the kernel, without touching the disk.
   *
   * @throws IOException if the kernel may lack a list
   */
  public synchronized void enforce(Lists lists) throws IOException {
    if (installed != null && lists.hasListsOf(stored)) {
      return;
    }
    stored = lists;
    try {
      install(lists);
    } catch (IOException e) {
      installed = null;
      throw new IOException(
          "cannot apply the allow-lists of published ports: " + e.getMessage(), e);
    }
  }

  /** Sets the Engine's bridges, on which the target ports of containers are checked. */
  private synchronized void cover(Set<String> names) throws IOException {
    if (!names.equals(bridges)) {
      bridges = names;
      if (installed != null && !installed.isEmpty()) {
        installed = null;
      }
    }
    if (installed == null && !stored.tasks().isEmpty()) {
      enforce(stored);
    }
  }

  /** Writes the enforced lists for the next daemon, if they have changed. One thread at a time. */
  public void save() throws IOException {
    Lists lists = stored();
    if (lists.equals(saved)) {
      return;
    }
    try {
      if (lists.hasListsOf(Lists.NONE)) {
        DurableFiles.delete(file);
      } else {
        DurableFiles.write(file, Json.bytes(lists));
      }
    } catch (IOException e) {
      throw new IOException(
          "cannot store the allow-lists of published ports: " + e.getMessage(), e);
    }
    saved = lists;
  }

  /** Whether the task has no lists, or has them in the kernel and on disk. */
  public synchronized boolean protects(String taskId) {
    List<Port> ports = stored.tasks().get(taskId);
    Lists onDisk = saved;
    return ports == null
        || (installed != null && onDisk != null && ports.equals(onDisk.tasks().get(taskId)));
  }

  /** Enforces and stores these lists. */
  void apply(Lists lists) throws IOException {
    ErrorList errors = new ErrorList();
    errors.attempt(() -> enforce(lists));
    errors.attempt(this::save);
    errors.throwIfAny();
  }

  /** The previous daemon may have been killed before it wrote the file. */
  private boolean hasTable() {
    try {
      var _ = NftTable.packets(hostNetns, Table.ALLOW.label(), AllowListRules.COUNTER);
      return true;
    } catch (IOException _) {
      return false;
    }
  }

  private void install(Lists lists) throws IOException {
    Set<Port> ports = new HashSet<>();
    lists.tasks().values().stream().flatMap(Collection::stream).forEach(ports::add);
    if (ports.equals(installed)) {
      return;
    }
    long dropped = dropped();
    if (ports.isEmpty()) {
      tables.remove(Table.ALLOW);
    } else {
      tables.replace(Table.ALLOW, AllowListRules.of(hostNetns, ports, bridges, PRIORITY));
    }
    droppedBefore = dropped;
    List<Port> exposed = ports.stream().filter(p -> p.container() && p.published() != 0).toList();
    locked.replace(
        exposed.isEmpty() ? "" : AllowListRules.of(hostNetns, exposed, bridges, PRIORITY + 1));
    installed = ports;
  }

  /** Makes the locked table again if its process was killed. Call it from time to time. */
  public synchronized void restore() {
    locked.restore();
  }

  /** Removes the locked table, as the end of the daemon would. The other one stays. */
  @Override
  public synchronized void close() {
    locked.replace("");
  }

  /** Packets of unlisted clients that the kernel has dropped. */
  public synchronized long dropped() {
    if (installed != null && installed.isEmpty()) {
      return droppedBefore;
    }
    try {
      return droppedBefore
          + NftTable.packets(hostNetns, Table.ALLOW.label(), AllowListRules.COUNTER);
    } catch (IOException _) {
      return droppedBefore; // no table yet, or a firewall reload has just removed it
    }
  }

  /** The clients that the kernel has refused lately, by the ID of a task with their port. */
  public Map<String, List<RefusedClient>> refused() {
    Map<String, String> owners = new HashMap<>();
    for (Map.Entry<String, List<Port>> task : stored().tasks().entrySet()) {
      for (Port port : task.getValue()) {
        owners.put(port.protocol() + port.published(), task.getKey());
        if (port.container()) {
          owners.putIfAbsent(port.protocol() + port.target(), task.getKey());
        }
      }
    }
    if (owners.isEmpty()) {
      return Map.of();
    }
    try {
      return RefusedSets.read(hostNetns, Table.ALLOW.label()).stream()
          .collect(
              Collectors.groupingBy(one -> owners.getOrDefault(one.protocol() + one.port(), "")));
    } catch (IOException _) {
      return Map.of(); // as for the counter
    }
  }

  public void remove() throws IOException {
    apply(Lists.NONE);
  }
}
