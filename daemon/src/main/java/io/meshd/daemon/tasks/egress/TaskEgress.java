package io.meshd.daemon.tasks.egress;

import io.meshd.daemon.host.link.NodeBridges;
import io.meshd.daemon.host.linux.ErrorList;
import io.meshd.daemon.host.linux.NetworkNamespaces;
import io.meshd.daemon.state.ClusterState;
import io.meshd.daemon.state.EgressPolicy;
import io.meshd.daemon.state.TaskRecord;
import io.meshd.daemon.tasks.runtime.DesiredTask;
import io.meshd.daemon.tasks.runtime.TaskRuntime;
import io.meshd.daemon.tasks.runtime.TaskStatus;
import io.meshd.dataplane.sys.netlink.NftTable;
import java.io.IOException;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Keeps an {@link EgressTable} in each of this node's tasks with restricted egress. A process gets
 * it before its launch, and a container whenever the Engine joins it to an overlay. The table goes
 * with the namespace. Thread-safe.
 */
public final class TaskEgress {
  private static final Logger LOG = LoggerFactory.getLogger(TaskEgress.class);

  /** {@code handles}: those of the rules, which differ once somebody has changed them. */
  private record Installed(String service, Path netns, EgressTable table, List<Long> handles) {}

  private record Counter(String taskId, String verdict) {}

  private final TaskRuntime tasks;
  private final NodeBridges.Subnets bridges;

  // By task ID.
  private final Map<String, Installed> installed = new ConcurrentHashMap<>();
  private volatile Map<String, Path> sandboxes = Map.of();

  // Guarded by totals, so that the metrics never wait for nft.
  private final Map<Counter, Long> counted = new HashMap<>();
  private final Map<String, Long> totals = new HashMap<>();

  public TaskEgress(TaskRuntime tasks, NodeBridges.Subnets bridges) {
    this.tasks = tasks;
    this.bridges = bridges;
  }

  /** Takes the containers' namespaces by task ID. A path by PID could come to mean another one. */
  public void setSandboxes(Map<String, Path> all) {
    sandboxes = Map.copyOf(all);
  }

  /**
   * Installs the rules of a container that is about to start, if it needs any.
   *
   * @param taskId null for an endpoint that a user has made, perhaps in a task's container
   * @return whether the container has rules
   */
  public boolean join(@Nullable String taskId, Path sandbox, ClusterState state)
      throws IOException {
    if (taskId == null) {
      return installed.values().stream().anyMatch(one -> one.netns.equals(sandbox));
    }
    DesiredTask task = tasks.task(taskId);
    TaskRecord record = state.tasks().get(taskId);
    if ((task == null || !task.hasRestrictedEgress())
        && (record == null || !record.spec().hasRestrictedEgress())) {
      return false;
    }
    if (task == null || record == null) {
      throw new IOException("this node does not know the allow-to list of task " + taskId);
    }
    if (!NetworkNamespaces.isBound(sandbox)) {
      throw new IOException(EgressPolicy.LABEL + " needs Docker Engine 28 or later on this node");
    }
    install(task, sandbox, table(task, record, state), state.version(), true);
    return true;
  }

  /**
   * Makes the rules of all tasks match the state. A new task is rejected if that fails.
   *
   * @param repair whether to look if somebody has changed the rules of running tasks
   */
  public void update(ClusterState state, boolean repair) throws IOException {
    ErrorList problems = new ErrorList();
    installed.keySet().removeIf(id -> phase(id).terminal());
    for (String id : tasks.ids()) {
      DesiredTask task = tasks.task(id);
      if (task != null && task.hasRestrictedEgress() && !phase(id).terminal()) {
        problems.attempt(() -> update(task, state, repair));
      }
    }
    problems.throwIfAny();
  }

  private void update(DesiredTask task, ClusterState state, boolean repair) throws IOException {
    TaskRecord record = state.tasks().get(task.id());
    Path netns = task.container() == null ? tasks.netns(task.id()) : sandboxes.get(task.id());
    // A task that restarts without a leader has a new namespace at the same path.
    boolean fresh =
        task.container() == null && phase(task.id()).compareTo(TaskStatus.Phase.STARTING) < 0;
    if (fresh) {
      installed.computeIfPresent(task.id(), (_, known) -> isIntact(known) ? known : null);
    }
    if (record == null || netns == null) {
      return;
    }
    try {
      install(task, netns, table(task, record, state), state.version(), repair);
    } catch (IOException e) {
      if (fresh) {
        tasks.reject(task.id(), e);
      } else if (NetworkNamespaces.isBound(netns)) {
        throw e;
      }
    }
  }

  /** False for a process that needs rules, unless {@link #update} has just seen them in place. */
  public boolean mayStart(String taskId) {
    DesiredTask task = tasks.task(taskId);
    return task != null
        && (!task.hasRestrictedEgress()
            || task.container() != null
            || installed.containsKey(taskId));
  }

  private TaskStatus.Phase phase(String taskId) {
    TaskStatus status = tasks.status(taskId);
    return status == null ? TaskStatus.Phase.SHUTDOWN : status.phase();
  }

  private EgressTable table(DesiredTask task, TaskRecord record, ClusterState state)
      throws IOException {
    EgressPolicy policy = EgressPolicy.of(record, state);
    if (task.names().nameservers().isEmpty()) { // without an overlay, meshd's DNS is on the bridge
      String bridge = task.networks().isEmpty() ? bridges.local() : bridges.gateway();
      policy = policy.withResolvers(List.of(NodeBridges.gatewayOf(bridge)));
    }
    boolean usesPublic = policy.rules().stream().anyMatch(rule -> rule.block() == null);
    Set<String> onLink = usesPublic ? LinkPrefixes.read(LinkPrefixes.OF_NODE) : Set.of();
    return new EgressTable(policy, EgressPolicy.notPublic(state), onLink, task.datagramPorts());
  }

  private synchronized void install(
      DesiredTask task, Path netns, EgressTable table, long version, boolean verify)
      throws IOException {
    Installed known = installed.get(task.id());
    if (known != null
        && known.netns.equals(netns)
        && known.table.equals(table)
        && (!verify || isIntact(known))) {
      return;
    }
    try {
      // After a restart, the first states can be older than the one that the rules are from.
      if (handles(netns).isEmpty()
          || NftTable.packets(netns, EgressTable.NAME, EgressTable.VERSION) <= version) {
        table.script(version).apply(netns);
        installed.put(task.id(), new Installed(task.serviceName(), netns, table, handles(netns)));
      }
    } catch (IOException e) {
      throw new IOException(
          "cannot apply allow-to to task %s: %s".formatted(task.name(), e.getMessage()), e);
    }
  }

  private static boolean isIntact(Installed known) {
    try {
      return handles(known.netns).equals(known.handles);
    } catch (IOException _) {
      return false;
    }
  }

  private static List<Long> handles(Path netns) throws IOException {
    return NftTable.ruleHandles(netns, "inet", EgressTable.NAME);
  }

  /** The destinations of the last minutes that no rule allows, by task ID. */
  public Map<String, List<EgressDenials.Destination>> denials() {
    Map<String, List<EgressDenials.Destination>> all = new HashMap<>();
    installed.forEach(
        (id, task) -> {
          try {
            all.put(id, EgressDenials.read(task.netns));
          } catch (IOException e) {
            LOG.debug("task {} has probably just ended: {}", id, e.getMessage());
          }
        });
    return all;
  }

  /**
   * {@code egress.VERDICT.SERVICE}, in packets; they only rise while the service has tasks here.
   */
  public Map<String, Long> counters() {
    synchronized (totals) {
      Set<String> names = new HashSet<>();
      installed.forEach(
          (id, task) -> {
            for (String verdict : EgressDenials.VERDICTS) {
              String name = "egress." + verdict + "." + task.service;
              names.add(name);
              totals.merge(name, increase(new Counter(id, verdict), task.netns), Long::sum);
            }
          });
      totals.keySet().retainAll(names);
      counted.keySet().removeIf(counter -> !installed.containsKey(counter.taskId));
      return Map.copyOf(totals);
    }
  }

  private long increase(Counter counter, Path netns) {
    try {
      long now = NftTable.packets(netns, EgressTable.NAME, counter.verdict);
      Long before = counted.put(counter, now);
      return before == null || before > now ? now : now - before;
    } catch (IOException _) {
      return 0; // the task has just ended
    }
  }
}
