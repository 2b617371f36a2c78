package io.meshd.daemon.rest.volume;

import com.fasterxml.jackson.core.type.TypeReference;
import io.meshd.api.ApiEnum;
import io.meshd.api.ClusterVolumes;
import io.meshd.api.ClusterVolumes.Status;
import io.meshd.api.Paths;
import io.meshd.daemon.cluster.command.AuditLog;
import io.meshd.daemon.cluster.command.Change;
import io.meshd.daemon.cluster.command.Proposer;
import io.meshd.daemon.cluster.control.ClusterAccess;
import io.meshd.daemon.cluster.control.NodeCall;
import io.meshd.daemon.cluster.control.NodeReader;
import io.meshd.daemon.cluster.control.NodeRequests;
import io.meshd.daemon.http.ApiException;
import io.meshd.daemon.http.Exchange;
import io.meshd.daemon.http.Routes;
import io.meshd.daemon.http.Routes.Access;
import io.meshd.daemon.rest.request.Filters;
import io.meshd.daemon.rest.request.Lookup;
import io.meshd.daemon.rest.volume.EngineVolumes.Listed;
import io.meshd.daemon.rest.volume.VolumeInventory.Entry;
import io.meshd.daemon.state.ClusterState;
import io.meshd.daemon.state.CommandFormat;
import io.meshd.daemon.state.NodeRecord;
import io.meshd.daemon.tasks.engine.Engine;
import java.io.IOException;
import java.util.Comparator;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Collectors;

/**
 * {@code /mesh/v1/volumes}. Any manager lists the volumes, also without a quorum. Only the leader
 * removes one, because that needs the newest state.
 */
public final class ClusterVolumeRoutes {
  private static final Set<String> FILTERS = Set.of("name", "node", "service", "status", "driver");
  private static final NodeCall<NodeCall.Nothing> LIST =
      NodeCall.of(Access.MANAGERS, "volumes/list", CommandFormat.VOLUME_CALLS);
  private static final NodeCall<String> REMOVE =
      NodeCall.of(Access.MANAGERS, "volumes/remove", CommandFormat.VOLUME_CALLS)
          .withJson(String.class);

  /** {@code gaps}: why a node's list is missing or incomplete, by the node's ID. */
  private record Survey(List<Entry> entries, Map<String, String> gaps) {}

  private final ClusterAccess cluster;
  private final NodeCall.Document<NodeCall.Nothing, Listed> lists;
  private final NodeCall.Document<String, String> removals;

  public ClusterVolumeRoutes(ClusterAccess cluster, Engine engine) {
    this.cluster = cluster;
    EngineVolumes own = new EngineVolumes(engine);
    lists = new NodeCall.Document<>(cluster, LIST, new TypeReference<>() {}, _ -> own.list());
    removals = new NodeCall.Document<>(cluster, REMOVE, new TypeReference<>() {}, own::remove);
  }

  public void addTo(Routes routes) {
    routes.add(Access.LOCAL, "GET", Paths.VOLUMES, this::list);
    routes.add(Access.LOCAL_AND_NODES, "DELETE", Paths.VOLUMES + "/{name}", this::removeOnLeader);
    lists.addTo(routes);
    removals.addTo(routes);
  }

  private void list(Exchange exchange) throws InterruptedException {
    cluster.requireManager(exchange, ClusterAccess.WORKER);
    Filters filters = Filters.of(exchange, FILTERS);
    Set<String> statuses = filters.words("status", ApiEnum.words(Status.values()));
    Survey survey = survey();
    ClusterState state = cluster.control().state();
    exchange.respond(
        200,
        new ClusterVolumes(
            survey.entries.stream()
                .map(Entry::shown)
                .filter(one -> statuses.isEmpty() || statuses.contains(one.status()))
                .filter(one -> filters.found("name", one.name()))
                .filter(one -> isSelected(filters, one.node(), one.nodeId()))
                .filter(one -> filters.any("service", one.services()::contains))
                .filter(one -> filters.any("driver", one.driver()::equals))
                .toList(),
            survey.gaps.entrySet().stream()
                .filter(gap -> isSelected(filters, state.hostname(gap.getKey()), gap.getKey()))
                .map(Map.Entry::getValue)
                .toList()));
  }

  private static boolean isSelected(Filters filters, String hostname, String id) {
    return filters.any("node", node -> node.equals(hostname) || node.equals(id));
  }

  private Survey survey() throws InterruptedException {
    List<NodeRecord> nodes =
        cluster.control().state().nodes().values().stream()
            .sorted(Comparator.comparing(NodeRecord::hostname))
            .toList();
    Map<String, Map<String, EngineVolumes.Volume>> listed = new HashMap<>();
    Map<String, String> gaps = new LinkedHashMap<>();
    for (NodeRequests.Answer<NodeRecord, Listed> answer :
        NodeRequests.ask(nodes, cluster.nodes().extend(NodeReader.LIMIT, nodes), this::listOf)) {
      NodeRecord node = answer.target();
      Listed list = answer.answer();
      if (list != null) {
        Map<String, EngineVolumes.Volume> byName = new HashMap<>();
        list.volumes().forEach(volume -> byName.put(volume.name(), volume));
        listed.put(node.id(), byName);
      }
      if (list == null || !list.warnings().isEmpty()) {
        String why = list == null ? answer.failure() : String.join("; ", list.warnings());
        gaps.put(node.id(), "cannot list all volumes of %s: %s".formatted(node.hostname(), why));
      }
    }
    // The state is read last, because a node may have taken seconds to respond.
    cluster.control().catchUp();
    ClusterState state = cluster.control().state();
    return new Survey(
        new VolumeInventory(state, listed, cluster.clock().instant()).entries(), gaps);
  }

  private Listed listOf(NodeRecord node) throws IOException, InterruptedException {
    if (node.gone()) {
      throw new IOException("the node is down, or has left");
    }
    return lists.ask(node, NodeCall.Nothing.NOTHING);
  }

  /** An older leader has no such route, so this manager explains the refusal. */
  private void removeOnLeader(Exchange exchange) throws Exception {
    cluster.requireManager(exchange, ClusterAccess.WORKER);
    ClusterState state = cluster.control().state();
    if (CommandFormat.agreed(state) < CommandFormat.VOLUME_CALLS) {
      throw ClusterAccess.error(CommandFormat.tooNew(CommandFormat.VOLUME_CALLS, state), false);
    }
    cluster.dispatch(exchange, this::remove);
  }

  private void remove(Exchange exchange, Proposer proposer) throws InterruptedException {
    String name = exchange.param("name");
    String chosen = exchange.query("node");
    Entry entry =
        chosen == null ? only(name, survey()) : on(Lookup.node(proposer.state(), chosen), name);
    ClusterVolumes.Volume volume = entry.shown();
    String refusal = "cannot remove volume %s on %s: ".formatted(name, volume.node());
    if (entry.obstacle() != null) {
      throw new ApiException(409, refusal + entry.obstacle());
    }
    if (!Status.SUPERSEDED.matches(volume.status()) && !exchange.flag("force")) {
      throw new ApiException(
          409,
          "%sit may be the only copy of its data (%s); --force removes it for good"
              .formatted(refusal, volume.note().isEmpty() ? volume.status() : volume.note()));
    }
    NodeRecord node = Lookup.node(proposer.state(), volume.nodeId());
    try {
      var _ = removals.ask(node, name, EngineVolumes.REMOVAL_LIMIT);
    } catch (ApiException e) {
      throw new ApiException(e.status(), refusal + e.text());
    } catch (IOException e) {
      int status = e.getCause() instanceof ApiException response ? response.status() : 503;
      throw new ApiException(status, refusal + e.getMessage());
    }
    Change change = new Change("remove", "volume", name, node.id());
    AuditLog.accepted(cluster.requester(exchange), change, proposer.state().version());
    exchange.respond(204, null);
  }

  private Entry on(NodeRecord node, String name) throws InterruptedException {
    Survey survey = survey();
    String gap = survey.gaps.get(node.id());
    return survey.entries.stream()
        .filter(one -> one.shown().name().equals(name) && one.shown().nodeId().equals(node.id()))
        .filter(one -> gap == null || !one.shown().driver().isEmpty())
        .findAny()
        .orElseThrow(
            () ->
                gap != null
                    ? new ApiException(503, gap)
                    : new ApiException(
                        404, "volume %s not found on %s".formatted(name, node.hostname())));
  }

  private static Entry only(String name, Survey survey) {
    List<Entry> named =
        survey.entries.stream().filter(entry -> entry.shown().name().equals(name)).toList();
    if (named.size() > 1) {
      String nodes =
          named.stream()
              .map(entry -> entry.shown().node() + " (" + entry.shown().status() + ")")
              .sorted()
              .collect(Collectors.joining(", "));
      throw new ApiException(
          400, "several nodes have a volume %s: %s; choose one with --node".formatted(name, nodes));
    }
    if (!survey.gaps.isEmpty()) {
      throw new ApiException(
          503,
          "%s; name the node of volume %s with --node"
              .formatted(String.join("; ", survey.gaps.values()), name));
    }
    if (named.isEmpty()) {
      throw new ApiException(404, "volume " + name + " not found");
    }
    return named.getFirst();
  }
}
