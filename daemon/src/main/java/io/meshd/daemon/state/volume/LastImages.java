package io.meshd.daemon.state.volume;

import com.google.common.collect.SetMultimap;
import com.google.common.collect.Sets;
import io.meshd.api.settings.DisposableData;
import io.meshd.daemon.state.ClusterState;
import io.meshd.daemon.state.ImageReferences;
import io.meshd.daemon.state.NodeRecord;
import io.meshd.daemon.state.ServiceRecord;
import io.meshd.daemon.state.ServiceSpecs;
import io.meshd.daemon.state.TaskRecord;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Remembers the last images of removed services that have left data, which may open only with that
 * version. An entry is in the record of the node with the data, and counts while {@link
 * RemovedVolumes} remembers that data. It has three digests, which tell other nodes no name:
 *
 * <pre>
 *   SERVICE DATA IMAGE
 * </pre>
 *
 * <p>The state machine writes these entries, so they must not change without a new log format.
 */
public final class LastImages {
  /** Entries of each node. */
  private static final int LIMIT = 256;

  /** Earlier entries for the same data that a removal keeps if its spec has not proved to run. */
  private static final int KEPT = 6;

  /** The DATA of a service without homes, such as a global one. Nothing tells when that goes. */
  private static final String UNRECORDED = "-";

  private LastImages() {}

  /**
   * The nodes whose records change when the service is removed. If its spec has proved to run, its
   * entries replace those of an earlier service of that name for the same data. Otherwise the data
   * may need an older image, so those of its earlier specs and the newest earlier entries stay too.
   *
   * @param tasks those of the service
   * @param nodes with the entries of {@link RemovedVolumes} for this removal
   */
  public static List<NodeRecord> afterRemoval(
      ServiceRecord service, Collection<TaskRecord> tasks, Map<String, NodeRecord> nodes) {
    List<TaskRecord> running = tasks.stream().filter(TaskRecord::running).toList();
    boolean proved =
        !running.isEmpty()
            && running.stream().allMatch(service::isUpToDate)
            && (service.updateStatus() == null || service.updateStatus().completedAt() != null);
    List<String> images =
        Stream.concat(
                (proved ? Stream.of(service.spec()) : service.storedSpecs())
                    .flatMap(spec -> ImageReferences.of(spec.taskTemplate())),
                (proved ? running : tasks).stream().flatMap(ImageReferences::of))
            .map(reference -> RemovedVolumes.digest(ImageReferences.key(reference)))
            .distinct()
            .sorted()
            .toList();
    SetMultimap<String, String> data = RemovedVolumes.keysByNode(service, nodes);
    if (data.isEmpty() && writesToStorage(service)) {
      tasks.forEach(task -> data.put(task.nodeId(), UNRECORDED));
    }
    List<NodeRecord> changed = new ArrayList<>();
    for (String nodeId : data.keySet()) {
      NodeRecord node = nodes.get(nodeId);
      if (node == null || images.isEmpty()) {
        continue;
      }
      List<String> entries = new ArrayList<>(current(node).toList());
      for (String key : data.get(nodeId)) {
        String owner = RemovedVolumes.digest(service.name()) + " " + key + " ";
        List<String> earlier = entries.stream().filter(entry -> entry.startsWith(owner)).toList();
        entries.removeAll(earlier.subList(0, Math.max(0, earlier.size() - (proved ? 0 : KEPT))));
        images.forEach(image -> entries.remove(owner + image));
        images.forEach(image -> entries.add(owner + image));
      }
      NodeRecord.Edit edit = node.new Edit();
      edit.lastImages = entries.stream().skip(Math.max(0, entries.size() - LIMIT)).toList();
      changed.add(edit.build());
    }
    return changed;
  }

  /** Whether the service may have data that opens only with a certain image. */
  public static boolean writesToStorage(ServiceRecord service) {
    return !ServiceSpecs.job(service.spec())
        && !DisposableData.isSet(service.spec().labels())
        && ServiceSpecs.mounts(service.spec().taskTemplate()).stream()
            .filter(Objects::nonNull) // a corrupt service must stay removable
            .anyMatch(mount -> SlotSource.isStorage(mount) && SlotSource.isWritable(mount));
  }

  /** Whether one of these {@linkplain ImageReferences#key keys} is of such an image. */
  public static boolean include(ClusterState state, Set<String> keys) {
    Set<String> digests = keys.stream().map(RemovedVolumes::digest).collect(Collectors.toSet());
    return state.nodes().values().stream()
        .flatMap(LastImages::current)
        .anyMatch(entry -> digests.contains(entry.split(" ", 3)[2]));
  }

  private static Stream<String> current(NodeRecord node) {
    if (node.lastImages() == null) {
      return Stream.empty();
    }
    Set<String> data = Sets.union(RemovedVolumes.keysOn(node), Set.of(UNRECORDED));
    return node.lastImages().stream().filter(entry -> data.contains(entry.split(" ", 3)[1]));
  }
}
