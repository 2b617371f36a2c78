package io.meshd.daemon.rest.image;

import io.meshd.api.Json;
import io.meshd.api.Services;
import io.meshd.api.TaskState;
import io.meshd.daemon.cluster.control.ClusterAccess;
import io.meshd.daemon.cluster.control.NodeCall;
import io.meshd.daemon.http.ApiException;
import io.meshd.daemon.http.Exchange;
import io.meshd.daemon.http.Routes;
import io.meshd.daemon.state.ClusterState;
import io.meshd.daemon.state.CommandFormat;
import io.meshd.daemon.state.ImageReferences;
import io.meshd.daemon.state.RegistryAuth;
import io.meshd.daemon.state.ServiceRecord;
import io.meshd.daemon.state.ServiceSpecs;
import io.meshd.daemon.state.TaskRecord;
import io.meshd.daemon.state.volume.LastImages;
import java.io.IOException;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * The call by which a node asks the leader whether it may remove an image. A worker's own state
 * names only the images of its tasks, and any node's may be outdated.
 */
public final class ImageNeeds {
  record Image(String id, List<String> names) {}

  private static final NodeCall<Image> CALL =
      NodeCall.of(Routes.Access.NODES, "images/needed", CommandFormat.LAST_IMAGES)
          .withJson(Image.class);

  /** A task in a crash loop runs too, but not this long without a change of its status. */
  private static final Duration STEADY = Duration.ofMinutes(1);

  private ImageNeeds() {}

  /** Adds the leader's end of the call. */
  public static void addTo(Routes routes, ClusterAccess cluster) {
    ClusterAccess.OnLeader handler =
        (call, leader) -> respond(call, leader.state(), Instant.parse(cluster.now()));
    routes.add(CALL.callers(), "GET", CALL.path(), call -> cluster.dispatch(call, handler));
  }

  /** Asks the leader. Every image counts as needed until all managers record removed services. */
  public static boolean ask(ClusterAccess cluster, String id, Set<String> names)
      throws IOException, InterruptedException {
    if (CommandFormat.agreed(cluster.control().state()) < CommandFormat.LAST_IMAGES) {
      throw new IOException("not all managers are upgraded, so none can tell which are needed");
    }
    try {
      byte[] response = CALL.askLeader(cluster, new Image(id, List.copyOf(names)));
      return Json.MAPPER.readTree(response).asBoolean(true);
    } catch (IOException e) {
      throw new IOException("no leader has said which images are needed", e);
    }
  }

  private static void respond(Exchange exchange, ClusterState state, Instant now) {
    Image image = CALL.request().apply(exchange);
    if (image == null || image.id == null || image.names == null || image.names.contains(null)) {
      throw new ApiException(400, "invalid request: expected an image's ID and names");
    }
    exchange.respond(200, isNeeded(state, image.id, image.names, now));
  }

  /**
   * Whether the image is that of a spec that runs or that a rollback can restore, of a task that
   * has not ended, or the last one of a removed service with data.
   */
  public static boolean isNeeded(ClusterState state, String id, List<String> names, Instant now) {
    Set<String> keys =
        Stream.concat(Stream.of(id), names.stream())
            .map(ImageReferences::key)
            .collect(Collectors.toSet());
    Stream<String> ofServices =
        state.services().values().stream()
            .flatMap(ServiceRecord::storedSpecs)
            .map(Services.ServiceSpec::taskTemplate)
            .flatMap(ImageReferences::of);
    Stream<String> ofTasks =
        state.tasks().values().stream()
            .filter(task -> !task.status().state().terminal())
            .flatMap(ImageReferences::of);
    // The Engine also takes the beginning of an ID.
    return Stream.concat(ofServices, ofTasks)
            .distinct()
            .anyMatch(
                reference ->
                    keys.contains(ImageReferences.key(reference))
                        || id.startsWith(reference)
                        || id.startsWith("sha256:" + reference))
        || LastImages.include(state, keys)
        || state.services().values().stream().anyMatch(one -> mayReturnTo(state, one, names, now));
  }

  /**
   * After several failed updates, no stored spec has the version that opens a service's data. The
   * update's status alone does not tell, because a stop or a scale clears it.
   */
  private static boolean mayReturnTo(
      ClusterState state, ServiceRecord service, List<String> names, Instant now) {
    String image = RegistryAuth.imageOf(service.spec().taskTemplate());
    return LastImages.writesToStorage(service)
        && names.stream().anyMatch(name -> ImageReferences.shareRepository(name, image))
        && (service.updatePaused()
            || state.tasks().values().stream().noneMatch(task -> works(service, task, now)));
  }

  private static boolean works(ServiceRecord service, TaskRecord task, Instant now) {
    boolean completed = service.isUpToDate(task) && task.status().shown() == TaskState.COMPLETE;
    return task.serviceId().equals(service.id())
        && ServiceSpecs.wantsTasks(service.spec())
        && (completed || runsSteadily(task, now));
  }

  private static boolean runsSteadily(TaskRecord task, Instant now) {
    return task.running()
        && task.status().runsWell()
        && Instant.parse(task.updatedAt()).plus(STEADY).isBefore(now);
  }
}
