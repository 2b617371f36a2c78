package io.meshd.daemon.rest.system;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ArrayNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.meshd.api.FixedText;
import io.meshd.api.Json;
import io.meshd.api.Swarm;
import io.meshd.daemon.cluster.control.SwarmControl;
import io.meshd.daemon.rest.container.LocalContainers;
import io.meshd.daemon.rest.swarm.SwarmSpec;
import io.meshd.daemon.state.ClusterRecord;
import io.meshd.daemon.state.ClusterState;
import io.meshd.daemon.state.NodeRecord;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/** Makes the response of {@code /info} from the Docker Engine's, with meshd's part over it. */
final class NodeInfo {
  private final SwarmControl control;
  private final HostFacts host;
  private final LocalContainers containers;

  NodeInfo(SwarmControl control, HostFacts host, LocalContainers containers) {
    this.control = control;
    this.host = host;
    this.containers = containers;
  }

  /**
   * @param engines the Engine's response, or an empty object
   * @param warnings are added to those of the Engine
   */
  ObjectNode mergedWith(JsonNode engines, List<String> warnings) {
    ObjectNode info = engines.deepCopy();
    ObjectNode own = Json.MAPPER.valueToTree(own(DockerVersion.of(engines, "ServerVersion")));
    info.setAll(own);
    ArrayNode allWarnings = info.putArray("Warnings");
    engines.path("Warnings").forEach(allWarnings::add); // null if the Engine has none
    control
        .warnings()
        .forEach(warning -> allWarnings.add(FixedText.OWN_WARNING.text("is " + warning)));
    warnings.forEach(allWarnings::add);
    long running =
        containers.list().stream().filter(task -> task.state().equals("running")).count();
    long all = containers.list().size();
    add(info, "Containers", all);
    add(info, "ContainersRunning", running);
    add(info, "ContainersStopped", all - running);
    return info;
  }

  private static void add(ObjectNode info, String field, long count) {
    info.put(field, info.path(field).asLong() + count);
  }

  private Swarm.SystemInfo own(String dockerVersion) {
    SwarmControl.LocalStatus status = control.localStatus();
    ClusterState state = control.state();
    boolean manager = status.manager() && status.localNodeState().equals("active");
    List<Swarm.RemoteManager> managers =
        status.managers().stream()
            .map(address -> new Swarm.RemoteManager(managerId(state, address), address))
            .toList();
    return new Swarm.SystemInfo(
        status.nodeId(),
        host.hostname(),
        dockerVersion,
        host.engineVersion(),
        host.operatingSystem(),
        "linux",
        host.architecture(),
        host.cpus(),
        host.memoryBytes(),
        host.kernelVersion(),
        new Swarm.SwarmInfo(
            status.nodeId(),
            status.nodeAddress(),
            status.localNodeState(),
            manager,
            status.error(),
            managers.isEmpty() ? null : managers,
            manager ? state.nodes().size() : null,
            manager
                ? (int) state.nodes().values().stream().filter(NodeRecord::manager).count()
                : null,
            manager ? cluster(state) : null));
  }

  /** The response of {@code GET /swarm} without its secrets. */
  private static @Nullable Map<String, Object> cluster(ClusterState state) {
    ClusterRecord record = state.cluster();
    if (record == null) {
      return null;
    }
    ObjectNode cluster = Json.MAPPER.valueToTree(SwarmSpec.inspected(record, state));
    cluster.remove("JoinTokens");
    return Json.MAPPER.convertValue(cluster, Json.OBJECT);
  }

  private static String managerId(ClusterState state, String address) {
    return state.nodes().values().stream()
        .filter(node -> node.controlAddress().equals(address))
        .map(NodeRecord::id)
        .findFirst()
        .orElse("");
  }
}
