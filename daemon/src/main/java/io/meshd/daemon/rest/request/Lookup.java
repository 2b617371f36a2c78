package io.meshd.daemon.rest.request;

import io.meshd.api.TaskState;
import io.meshd.daemon.http.ApiException;
import io.meshd.daemon.state.ClusterState;
import io.meshd.daemon.state.NetworkRecord;
import io.meshd.daemon.state.NodeRecord;
import io.meshd.daemon.state.PayloadKind;
import io.meshd.daemon.state.PayloadRecord;
import io.meshd.daemon.state.ServiceRecord;
import io.meshd.daemon.state.TaskRecord;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/** Finds objects as Docker does: by ID, else by name, else by a prefix that only one ID has. */
public final class Lookup {
  private Lookup() {}

  public static NetworkRecord network(ClusterState state, String reference) {
    return find("network", state.networks(), NetworkRecord::name, reference);
  }

  public static ServiceRecord service(ClusterState state, String reference) {
    return find("service", state.services(), ServiceRecord::name, reference);
  }

  public static NodeRecord node(ClusterState state, String reference) {
    return find("node", state.nodes(), NodeRecord::hostname, reference);
  }

  public static TaskRecord task(ClusterState state, String reference) {
    return find("task", state.tasks(), TaskRecord::name, reference);
  }

  /**
   * Finds a running task by its service, {@code SERVICE.SLOT}, {@code SERVICE.NODE}, name or ID.
   */
  public static TaskRecord runningTask(ClusterState state, String reference) {
    List<TaskRecord> named =
        state.tasks().values().stream()
            .filter(task -> !task.oneOff() || task.name().equals(reference))
            .filter(
                task ->
                    task.serviceName().equals(reference)
                        || task.shortName(state.nodes()).equals(reference)
                        || task.name().equals(reference)
                        || task.name().equals(reference + "." + task.id()))
            .toList();
    String service = reference.split("\\.", 2)[0];
    if (named.isEmpty()
        && state.services().values().stream().noneMatch(one -> one.name().equals(service))) {
      named = List.of(task(state, reference));
    }
    // A container that is not healthy yet is the one that an operator wants to look into.
    String advice =
        named.isEmpty()
            ? "a task is SERVICE.SLOT, or SERVICE.NODE in a global service"
            : "`meshctl service ps %s` says why".formatted(named.getFirst().serviceName());
    return named.stream()
        .filter(task -> task.status().started() || task.status().shown() == TaskState.STARTING)
        .min(
            Comparator.comparing((TaskRecord task) -> !isUp(state.nodes().get(task.nodeId())))
                .thenComparing(task -> !task.running())
                .thenComparing(TaskRecord::name))
        .orElseThrow(() -> new ApiException(409, reference + " has no running task; " + advice));
  }

  private static boolean isUp(@Nullable NodeRecord node) {
    return node != null && node.up();
  }

  public static PayloadRecord payload(ClusterState state, PayloadKind kind, String reference) {
    PayloadRecord byId = state.payloads().records().get(reference);
    return byId != null && byId.kind() == kind && byId.complete()
        ? byId
        : find(kind.noun(), state.payloads().of(kind), PayloadRecord::name, reference);
  }

  /**
   * @param noun for the message
   * @throws ApiException 404 {@code service x not found}, 400 {@code service x is ambiguous}
   */
  public static <T> T find(
      String noun, Map<String, T> byId, Function<T, String> name, String reference) {
    T exact = byId.get(reference);
    if (exact != null) {
      return exact;
    }
    List<T> matches =
        byId.values().stream().filter(value -> name.apply(value).equals(reference)).toList();
    if (matches.isEmpty() && !reference.isEmpty()) {
      matches =
          byId.entrySet().stream()
              .filter(entry -> entry.getKey().startsWith(reference))
              .map(Map.Entry::getValue)
              .toList();
    }
    return switch (matches.size()) {
      case 0 -> throw new ApiException(404, "%s %s not found".formatted(noun, reference));
      case 1 -> matches.getFirst();
      default ->
          throw new ApiException(
              400,
              "%s %s is ambiguous (%d matches found)".formatted(noun, reference, matches.size()));
    };
  }
}
