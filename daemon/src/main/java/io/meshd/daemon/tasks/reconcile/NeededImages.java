package io.meshd.daemon.tasks.reconcile;

import io.meshd.api.Services;
import io.meshd.api.settings.ComposeLabels;
import io.meshd.daemon.state.ClusterState;
import io.meshd.daemon.state.RecordMap;
import io.meshd.daemon.state.ServiceRecord;
import io.meshd.daemon.state.StateListener;
import io.meshd.daemon.state.volume.LastImages;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Consumer;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Finds the images that the Compose projects of this node need, for a new task or a rollback.
 *
 * <p>An image that is missing from the result may be deleted. So there is no result before a
 * manager has confirmed the state, nor from a worker's, which names no images.
 */
public final class NeededImages implements StateListener {
  private final String nodeId;
  private final Consumer<Set<String>> sink;

  /** By service ID. An empty list stands for an outline. */
  private final Map<String, List<String>> images = new HashMap<>();

  private Map<String, ServiceRecord> known = Map.of();
  private volatile ClusterState last = ClusterState.empty();
  private long version = -1;
  private long firstCurrent = Long.MAX_VALUE;
  private boolean changed = true;

  /** {@code sink}: gets the references by ID or digest, and must not block. */
  public NeededImages(String nodeId, Consumer<Set<String>> sink) {
    this.nodeId = nodeId;
    this.sink = sink;
  }

  @Override
  public synchronized void onState(ClusterState state) {
    RecordMap.changes(known, state.services(), (id, _, service) -> follow(id, service));
    known = state.services();
    last = state;
    version = state.version();
    report();
  }

  /** Whether the image with that ID is one of the {@link LastImages}. */
  public boolean isLast(String imageId) {
    return LastImages.include(last, Set.of(imageId));
  }

  /** Notes that a manager confirms this version of the state. */
  public synchronized void onCurrent(long current) {
    firstCurrent = Math.min(firstCurrent, current);
    report();
  }

  private void follow(String id, @Nullable ServiceRecord service) {
    List<String> named = service == null ? List.of() : images(service);
    if (service != null && (named.isEmpty() || isOfThisNode(service.spec()))) {
      changed |= !named.equals(images.put(id, named));
    } else {
      changed |= images.remove(id) != null;
    }
  }

  private static List<String> images(ServiceRecord service) {
    return service
        .storedSpecs()
        .flatMap(spec -> Stream.ofNullable(spec.taskTemplate().containerSpec().image()))
        .toList();
  }

  private boolean isOfThisNode(Services.ServiceSpec spec) {
    Map<String, String> labels = spec.labels();
    return labels != null && nodeId.equals(labels.get(ComposeLabels.NODE));
  }

  private void report() {
    if (changed && version >= firstCurrent) {
      changed = false;
      if (images.values().stream().noneMatch(List::isEmpty)) {
        sink.accept(
            images.values().stream()
                .flatMap(List::stream)
                .filter(image -> image.startsWith("sha256:") || image.contains("@"))
                .collect(Collectors.toSet()));
      }
    }
  }
}
