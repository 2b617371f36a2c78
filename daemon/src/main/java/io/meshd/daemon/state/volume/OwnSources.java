package io.meshd.daemon.state.volume;

import com.google.common.io.Files;
import io.meshd.api.ApiEnum;
import io.meshd.api.Containers;
import io.meshd.api.MountData;
import io.meshd.api.SourceKind;
import io.meshd.daemon.state.ClusterState;
import io.meshd.daemon.state.NodeRecord;
import io.meshd.daemon.state.ServiceRecord;
import io.meshd.daemon.state.ServiceSpecs;
import io.meshd.daemon.state.SlotMove;
import io.meshd.daemon.state.VolumeHome;
import io.meshd.daemon.state.template.TaskTemplates;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.BiPredicate;
import org.jspecify.annotations.Nullable;

/**
 * Keeps and reads {@link VolumeHome#own}: the local sources that a slot has written to as its own,
 * and the node that has each. An entry outlasts every change of the service's spec.
 */
public record OwnSources(ServiceRecord service, long slot) {
  /** Above this size, the record forgets the sources that neither stored spec mounts. */
  private static final int MAX_SOURCES = 64;

  /** The ID of the node with the slot's data in that source; null if the slot has none there. */
  @Nullable String nodeOf(VolumeHome home, Containers.Mount mount) {
    String exact = home.ownSources().get(String.valueOf(mount.source()));
    return exact != null
        ? exact
        : home.ownSources().entrySet().stream()
            .filter(entry -> reaches(mount, entry.getKey()))
            .map(Map.Entry::getValue)
            .reduce((one, other) -> one.equals(home.nodeId()) ? one : other)
            .orElse(null);
  }

  /** Whether the mount has that source in another spelling, or a directory above or below it. */
  private boolean reaches(Containers.Mount mount, String source) {
    String mounted = filled(String.valueOf(mount.source()), null);
    String stored = filled(source, null);
    if (!mounted.startsWith("/") || !stored.startsWith("/")) {
      return mounted.equals(stored);
    }
    String one = asDirectory(mounted);
    String other = asDirectory(stored);
    return one.startsWith(other) || other.startsWith(one);
  }

  private static String asDirectory(String path) {
    return Files.simplifyPath(path).replaceFirst("/?$", "/");
  }

  /** A source of the slot as it is on that node, with its templates filled in. */
  public String filled(String source, @Nullable NodeRecord node) {
    Containers.Mount mount =
        new Containers.Mount(null, source, null, null, null, null, null, null, null);
    return source.contains("{{")
        ? String.valueOf(TaskTemplates.fill(mount, service, slot, node).source())
        : source;
  }

  /**
   * The home with the sources that the service's spec writes to, as far as the node has reported
   * them as local. A source that has turned out to hold nothing loses its entry.
   *
   * @param alone whether the slot is the service's only replica
   */
  public VolumeHome afterWrites(VolumeHome home, boolean alone) {
    Map<String, String> own = new TreeMap<>(home.ownSources());
    for (Containers.Mount mount : ServiceSpecs.mounts(service.spec().taskTemplate())) {
      String source = String.valueOf(mount.source());
      String word = SlotSource.recorded(mount, home);
      SourceKind kind =
          MountData.LOCAL.matches(word)
              ? SourceKind.VOLUME
              : ApiEnum.find(SourceKind.values(), word);
      if (home.mounts() == null) {
        // The slot has come to data that was there before it, as after its service's removal.
        kind = SlotSource.isStorage(mount) ? SourceKind.of(mount) : null;
      }
      if (kind != null && !SlotSource.canHold(mount, kind)) {
        own.remove(source, home.nodeId());
      } else if (kind != null
          && SlotSource.isWritable(mount)
          && (alone || SlotSource.hasSlotInName(mount))) {
        own.putIfAbsent(source, home.nodeId());
      }
    }
    if (own.size() > MAX_SOURCES) {
      List<OwnSources> stored =
          service.storedSpecs().map(spec -> new OwnSources(service.with(spec), slot)).toList();
      own.keySet().removeIf(source -> stored.stream().noneMatch(one -> one.isMounted(source)));
    }
    return home.withOwn(own);
  }

  /**
   * The home after a move has ended. A copy takes its volumes along. Without one, a person has
   * accepted what the target has for the mounted sources, and on the slot's own node for all.
   */
  public VolumeHome afterMove(VolumeHome before, SlotMove move, ClusterState state) {
    VolumeHome after = before.after(move, state.nodes());
    if (move.phase() != SlotMove.Phase.DONE) {
      return after;
    }
    if (!move.volumes().isEmpty()) {
      return afterCopy(before, after, move.volumes(), state);
    }
    return before.nodeId().equals(move.to()) ? taking(after, (_, _) -> true) : accepting(after);
  }

  /** The home of a slot whose volumes have been copied from {@code before} to {@code moved}. */
  public VolumeHome afterCopy(
      VolumeHome before, VolumeHome moved, List<String> volumes, ClusterState state) {
    return taking(
        moved.superseding(before, volumes),
        (source, node) ->
            node.equals(before.nodeId()) && volumes.contains(filled(source, before.node(state))));
  }

  /** The slot's own volumes that checked moves have copied to that home. */
  List<String> moved(VolumeHome home) {
    Map<String, List<String>> superseded = home.superseded();
    return superseded == null
        ? List.of()
        : home.ownSources().keySet().stream()
            .map(source -> filled(source, null))
            .filter(name -> superseded.values().stream().anyMatch(there -> there.contains(name)))
            .toList();
  }

  /** The home of a slot that goes on with whatever its new node has in the mounted sources. */
  public VolumeHome accepting(VolumeHome moved) {
    return taking(moved, (source, _) -> isMounted(source));
  }

  private boolean isMounted(String source) {
    return ServiceSpecs.mounts(service.spec().taskTemplate()).stream()
        .anyMatch(mount -> reaches(mount, source));
  }

  private static VolumeHome taking(VolumeHome home, BiPredicate<String, String> sourceAndNode) {
    Map<String, String> own = new TreeMap<>(home.ownSources());
    own.replaceAll((source, node) -> sourceAndNode.test(source, node) ? home.nodeId() : node);
    return home.withOwn(own);
  }
}
