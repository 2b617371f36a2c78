package io.meshd.daemon.rest.volume;

import com.fasterxml.jackson.core.type.TypeReference;
import io.meshd.api.ApiEnum;
import io.meshd.api.Containers;
import io.meshd.api.ServiceVolumes;
import io.meshd.api.SourceKind;
import io.meshd.daemon.cluster.control.ClusterAccess;
import io.meshd.daemon.cluster.control.NodeCall;
import io.meshd.daemon.cluster.control.NodeRequests;
import io.meshd.daemon.http.ApiException;
import io.meshd.daemon.http.Routes;
import io.meshd.daemon.state.ClusterState;
import io.meshd.daemon.state.CommandFormat;
import io.meshd.daemon.state.NodeRecord;
import io.meshd.daemon.state.ServiceRecord;
import io.meshd.daemon.state.ServiceSpecs;
import io.meshd.daemon.state.TaskRecord;
import io.meshd.daemon.state.template.TaskTemplates;
import io.meshd.daemon.tasks.reconcile.LocalSlots;
import io.meshd.daemon.tasks.runtime.HeldSlots;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.stream.Stream;

/**
 * Names the services that a node holds, before it leaves or is removed. A worker's state has no
 * slot's home, so it asks the managers. If none responds, it goes by its own tasks: a worker whose
 * swarm no longer exists must be able to leave.
 */
public final class HeldServices {
  private static final NodeCall<NodeCall.Nothing> CALL =
      NodeCall.of(Routes.Access.NODES, "holds", CommandFormat.VOLUME_CALLS);
  private static final Duration LIMIT = Duration.ofSeconds(3);
  private static final String STEP =
      "`meshctl service move --no-copy SERVICE NODE` starts one with whatever NODE has";

  private final ClusterAccess cluster;
  private final NodeCall.Document<NodeCall.Nothing, List<String>> managers;

  public HeldServices(ClusterAccess cluster) {
    this.cluster = cluster;
    managers =
        new NodeCall.Document<>(cluster, CALL, new TypeReference<>() {}, _ -> heldBy(self()));
  }

  public void addTo(Routes routes) {
    CALL.serve(routes, (call, _) -> call.respond(200, heldBy(cluster.requestingNode(call))));
  }

  private String self() {
    return cluster.control().localStatus().nodeId();
  }

  private List<String> heldBy(String nodeId) {
    ClusterState state = cluster.control().state();
    NodeRecord node = state.nodes().get(nodeId);
    if (node == null || !cluster.control().localStatus().manager()) {
      throw new ApiException(503, ClusterAccess.WORKER);
    }
    return of(state, node, cluster.clock().instant());
  }

  /** Goes by the ID only: a worker chooses its hostname, and must not learn others' mounts. */
  private static List<String> of(ClusterState state, NodeRecord node, Instant now) {
    Map<String, Set<String>> held = new TreeMap<>();
    for (VolumeClaim claim : VolumeClaim.all(state, now)) {
      if (claim.kind() == VolumeClaim.Kind.HOLDS && claim.nodeId().equals(node.id())) {
        held.computeIfAbsent(claim.service(), _ -> new TreeSet<>()).add(claim.source());
      }
    }
    return describe(held);
  }

  private static List<String> describe(Map<String, Set<String>> held) {
    return held.entrySet().stream()
        .map(
            one ->
                one.getValue().isEmpty()
                    ? one.getKey()
                    : one.getKey() + " (" + ServiceVolumes.text(List.copyOf(one.getValue())) + ")")
        .toList();
  }

  /** The warnings for {@code node rm}, by a manager's state from before the removal. */
  public static List<String> removalWarnings(ClusterState state, NodeRecord node, Instant now) {
    List<String> held = of(state, node, now);
    return held.isEmpty()
        ? held
        : List.of(
            "%s has the data of %s. Keep its disks: these services wait for that data. Once it is restored, or the machine has joined again, %s."
                .formatted(node.hostname(), String.join(", ", held), STEP));
  }

  /** Why this node needs {@code --force} to leave; empty if it holds no service. */
  public String leaveWarning() throws InterruptedException {
    ClusterState state = cluster.control().state();
    boolean manager = cluster.control().localStatus().manager();
    List<NodeRecord> asked =
        state.nodes().values().stream()
            .filter(node -> manager ? node.id().equals(self()) : node.manager() && !node.gone())
            .toList();
    List<List<String>> responses =
        NodeRequests.ask(
                asked,
                cluster.nodes().extend(LIMIT, asked),
                node -> managers.ask(node, NodeCall.Nothing.NOTHING))
            .stream()
            .flatMap(response -> Stream.ofNullable(response.answer()))
            .toList();
    return responses.isEmpty()
        ? leaveWarningByTasks(state, self())
        : leaveWarning("has", responses.stream().flatMap(List::stream).distinct().toList());
  }

  /** The same without a manager. After a restart, a node knows no mounts of its ended tasks. */
  public static String leaveWarningByTasks(ClusterState state, String nodeId) {
    NodeRecord node = state.nodes().get(nodeId);
    HeldSlots slots = new LocalSlots(nodeId, () -> state);
    Map<String, Set<String>> held = new TreeMap<>();
    for (TaskRecord task : state.tasks().values()) {
      ServiceRecord service = state.services().get(task.serviceId());
      List<String> kinds = Objects.requireNonNullElse(task.status().mountData(), List.of());
      List<Containers.Mount> mounts = ServiceSpecs.mounts(task.spec());
      for (int i = 0; service != null && task.nodeId().equals(nodeId) && i < kinds.size(); i++) {
        SourceKind kind = ApiEnum.find(SourceKind.values(), kinds.get(i));
        HeldSlots.Slot slot = new HeldSlots.Slot(service.id(), task.slot(), task.createdAt());
        if (kind != null && kind.isLocal() && slots.nameIfHere(slot) != null) {
          if (i >= mounts.size()) {
            held.putIfAbsent(service.name(), new TreeSet<>());
          } else if (!Boolean.TRUE.equals(mounts.get(i).readOnly())) {
            held.computeIfAbsent(service.name(), _ -> new TreeSet<>())
                .add(
                    String.valueOf(
                        TaskTemplates.fill(mounts.get(i), service, task.slot(), node).source()));
          }
        }
      }
    }
    return leaveWarning("cannot ask a manager, and may have", describe(held));
  }

  private static String leaveWarning(String verb, List<String> held) {
    return held.isEmpty()
        ? ""
        : "This node %s the data of %s. If it leaves, these services stop and wait for that data. Move them first with `meshctl service move SERVICE NODE` on a manager, or use `--force` to leave anyway."
            .formatted(verb, String.join(", ", held));
  }
}
