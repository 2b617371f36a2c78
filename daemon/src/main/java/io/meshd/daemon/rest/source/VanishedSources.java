package io.meshd.daemon.rest.source;

import io.meshd.api.Containers;
import io.meshd.api.Json;
import io.meshd.api.PlainText;
import io.meshd.api.Services;
import io.meshd.api.settings.DisposableData;
import io.meshd.daemon.cluster.control.ClusterAccess;
import io.meshd.daemon.cluster.control.ErrorText;
import io.meshd.daemon.cluster.control.NodeCall;
import io.meshd.daemon.cluster.control.NodeRequests;
import io.meshd.daemon.http.ApiException;
import io.meshd.daemon.http.Routes;
import io.meshd.daemon.state.ClusterState;
import io.meshd.daemon.state.CommandFormat;
import io.meshd.daemon.state.NodeRecord;
import io.meshd.daemon.state.Outcome;
import io.meshd.daemon.state.ServiceRecord;
import io.meshd.daemon.state.ServiceSpecs;
import io.meshd.daemon.state.TaskRecord;
import io.meshd.daemon.state.VolumeHome;
import io.meshd.daemon.state.format.Command;
import io.meshd.daemon.state.machine.StateMachine;
import io.meshd.daemon.state.template.TaskTemplates;
import io.meshd.daemon.state.volume.LocalVolumes;
import io.meshd.daemon.state.volume.SlotHold;
import io.meshd.daemon.state.volume.SlotSource;
import io.meshd.daemon.state.volume.VolumeWriters;
import io.meshd.daemon.tasks.container.ContainerSupervisor;
import io.meshd.daemon.tasks.container.SourceContents.Source;
import io.meshd.daemon.tasks.container.UsedSources;
import java.io.IOException;
import java.io.InputStream;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Refuses an update that would stop a running task for a successor that its node rejects, because a
 * source of its mounts has vanished. A node that cannot be asked does not block the update, since
 * its own check still protects the data.
 */
public final class VanishedSources {
  private static final Logger LOG = LoggerFactory.getLogger(VanishedSources.class);

  /** {@code mustExist}: whether a missing source is a loss even if the node has no record of it. */
  private record Check(@Nullable Source source, boolean mustExist) {}

  private static final NodeCall<Check> CALL =
      NodeCall.of(Routes.Access.MANAGERS, "used-sources/check", CommandFormat.HELD_FILES)
          .withJson(Check.class);

  /** The time for all responses. */
  private static final Duration LIMIT = Duration.ofSeconds(5);

  private static final int CONCURRENT_REQUESTS = 32;
  private static final int MAX_RESPONSE_BYTES = 1 << 16;

  private record Query(NodeRecord node, Source source, boolean mustExist) {}

  private VanishedSources() {}

  /** Registers the node's side. */
  public static void addTo(Routes routes, Supplier<ContainerSupervisor> containers) {
    CALL.serve(
        routes,
        (exchange, check) -> {
          Source source = check == null ? null : check.source;
          if (check == null || source == null) {
            throw new ApiException(400, "invalid request: expected a source");
          }
          String loss =
              check.mustExist && !containers.get().hasSource(source)
                  ? "%s no longer exists there: mount its disk, or restore it; to start without that data, create it empty"
                      .formatted(source.describe())
                  : containers.get().findLoss(source);
          exchange.respond(200, Map.of("loss", Objects.requireNonNullElse(loss, "")));
        });
  }

  /**
   * Checks an update or a rollback to that spec before it is proposed.
   *
   * @throws ApiException with the node's reason
   */
  public static void refuse(
      ClusterAccess cluster,
      ClusterState state,
      ServiceRecord service,
      Services.ServiceSpec spec,
      boolean rollback)
      throws InterruptedException {
    // The nodes do not know yet that this update gives the data up.
    boolean givesUp =
        DisposableData.isSet(spec.labels()) && !DisposableData.isSet(service.spec().labels());
    boolean onlyStops = !ServiceSpecs.global(spec) && ServiceSpecs.replicas(spec) == 0;
    List<Containers.Mount> mounts = ServiceSpecs.mounts(spec.taskTemplate());
    List<Containers.Mount> present = ServiceSpecs.mounts(service.spec().taskTemplate());
    if (givesUp || mounts.isEmpty() || (onlyStops && mounts.equals(present))) {
      return;
    }
    StateMachine trial = new StateMachine(state);
    long version = state.services().getOrDefault(service.id(), service).version();
    var _ =
        trial.apply(
            new Command.UpdateService(cluster.now(), service.id(), version, spec, null, null));
    ServiceRecord updated = trial.state().services().get(service.id());
    if (updated == null || updated.version() == version) {
      return;
    }
    for (long slot : LocalVolumes.slotsInUse(state, updated)) {
      requireFormerData(cluster, state, updated, slot, present, rollback);
    }
    List<Query> queries =
        state.tasks().values().stream()
            .filter(task -> task.serviceId().equals(service.id()))
            .filter(task -> !onlyStops && task.running() && !updated.isUpToDate(task))
            .flatMap(task -> queries(updated, task, state).stream())
            .distinct()
            .toList();
    Duration limit = cluster.nodes().extend(LIMIT, queries.stream().map(Query::node).toList());
    for (var answer :
        NodeRequests.ask(queries, CONCURRENT_REQUESTS, limit, one -> ask(cluster, one))) {
      String node = answer.target().node.hostname();
      String loss = answer.answer();
      if (loss == null) {
        LOG.info(
            "node {} cannot check the mounts of {}: {}", node, service.name(), answer.failure());
      } else if (!loss.isEmpty()) {
        throw ClusterAccess.refused(
            Outcome.Reason.FAILED_PRECONDITION,
            "service %s keeps running unchanged, because node %s would reject its new task: %s"
                .formatted(service.name(), node, PlainText.line(loss)));
      }
    }
  }

  /**
   * Checks the sources of a slot that returns to a former node, and those that it may have left on
   * one. The node has no record of them and would start the slot empty, so here a node that cannot
   * be asked does block the update.
   *
   * @param present the mounts before the update
   */
  private static void requireFormerData(
      ClusterAccess cluster,
      ClusterState state,
      ServiceRecord updated,
      long slot,
      List<Containers.Mount> present,
      boolean rollback)
      throws InterruptedException {
    VolumeHome home = updated.homes().get(slot);
    if (home == null) {
      return;
    }
    for (SlotSource source : SlotSource.of(updated, slot, home)) {
      String name = source.mount().source();
      boolean unsure =
          present.stream().noneMatch(mount -> Objects.equals(mount.source(), name))
              && source.mayBeLeftBehind(home, rollback);
      if (!(unsure || source.isLeftBehind(home)) || !UsedSources.covers(source.mount())) {
        continue;
      }
      NodeRecord node =
          SlotHold.of(
                  new VolumeWriters(state),
                  updated,
                  slot,
                  home,
                  List.of(),
                  Instant.parse(cluster.now()))
              .requiredNode(state);
      if (node == null) {
        continue;
      }
      String loss;
      try {
        loss = ask(cluster, new Query(node, Source.of(source.on(updated, slot, node)), true));
      } catch (IOException e) {
        loss = "that node cannot confirm that it still has the data: " + ErrorText.of(e);
      }
      if (!loss.isEmpty()) {
        String why =
            unsure
                ? "has data that may have stayed on %s, to which `meshctl service move` can take it back; it would start on"
                    .formatted(
                        home.oldCopies().keySet().stream()
                            .map(id -> home.hostnameOfCopy(state, id))
                            .collect(Collectors.joining(" or ")))
                : "would return to";
        throw ClusterAccess.refused(
            Outcome.Reason.FAILED_PRECONDITION,
            "service %1$s is unchanged, because %1$s.%2$d %3$s %4$s, but %5$s"
                .formatted(updated.name(), slot, why, node.hostname(), PlainText.line(loss)));
      }
    }
  }

  /**
   * Why the volume on that node is not the data that a slot has written to it; null if it is.
   *
   * @throws IOException if the node does not respond
   */
  public static @Nullable String lossOf(ClusterAccess cluster, NodeRecord node, String volume)
      throws IOException, InterruptedException {
    String loss = ask(cluster, new Query(node, new Source(volume, null, null), false));
    return loss.isEmpty() ? null : PlainText.line(loss);
  }

  /** One query for each source that the task's successor would mount on the same node. */
  private static List<Query> queries(ServiceRecord updated, TaskRecord task, ClusterState state) {
    NodeRecord node = state.nodes().get(task.nodeId());
    if (node == null
        || node.status() != NodeRecord.NodeState.READY
        || !node.knows(CommandFormat.HELD_FILES)) {
      return List.of();
    }
    return ServiceSpecs.mounts(updated.spec().taskTemplate()).stream()
        .filter(mount -> UsedSources.covers(mount) && !UsedSources.sharesMounts(mount))
        .map(
            mount ->
                new Query(
                    node, Source.of(TaskTemplates.fill(mount, updated, task.slot(), node)), false))
        .toList();
  }

  private static String ask(ClusterAccess cluster, Query query)
      throws IOException, InterruptedException {
    try (InputStream response =
        CALL.open(cluster.nodes(), query.node, new Check(query.source, query.mustExist), LIMIT)) {
      return Json.MAPPER.readTree(response.readNBytes(MAX_RESPONSE_BYTES)).path("loss").asText();
    }
  }
}
