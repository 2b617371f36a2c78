package io.meshd.daemon.state.volume;

import com.google.common.collect.ArrayListMultimap;
import com.google.common.collect.ListMultimap;
import com.google.common.collect.Maps;
import com.google.common.collect.MultimapBuilder;
import com.google.common.hash.Hashing;
import io.meshd.api.ApiEnum;
import io.meshd.api.Containers;
import io.meshd.api.MountData;
import io.meshd.api.SourceKind;
import io.meshd.api.settings.DisposableData;
import io.meshd.api.settings.SocketPaths;
import io.meshd.daemon.state.ClusterState;
import io.meshd.daemon.state.NodeRecord;
import io.meshd.daemon.state.ServiceRecord;
import io.meshd.daemon.state.ServiceSpecs;
import io.meshd.daemon.state.SlotMove;
import io.meshd.daemon.state.VolumeHome;
import io.meshd.daemon.state.template.TaskTemplates;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * Remembers on which nodes removed services have left their data, so that a new service finds it:
 * by the same name and source, or by the name of a volume. Each node's record has digests of its
 * newest ones, so they go with the node, and tell the other nodes no path.
 *
 * <p>The state machine writes these entries, so neither the digests nor the choice of sources may
 * change without a new log format.
 */
public final class RemovedVolumes {
  /** Entries of each node. A named volume takes two. */
  private static final int LIMIT = 512;

  private static final int LIMIT_OF_FORMAT_16 = 256;
  private static final int DIGEST_CHARS = 16;

  /**
   * Follows the digest of an old copy. It precedes the time at which the slot left that node
   * without its data, or nothing if it left deliberately.
   */
  private static final String LEFT = "@";

  private final ListMultimap<String, NodeRecord> nodesByKey = ArrayListMultimap.create();
  private final Map<String, Map<String, String>> leftByKey = new HashMap<>();
  private final ClusterState state;

  RemovedVolumes(ClusterState state) {
    this.state = state;
    for (NodeRecord node : state.nodes().values()) {
      for (String entry : of(node)) {
        String[] parts = entry.split(LEFT, 2);
        if (parts.length == 1) {
          nodesByKey.put(entry, node);
        } else {
          leftByKey.computeIfAbsent(parts[0], _ -> new TreeMap<>()).put(node.id(), parts[1]);
        }
      }
    }
  }

  /** The home that the slot had with one of its sources, or null. */
  @Nullable VolumeHome find(ServiceRecord service, long slot) {
    for (SlotSource source :
        nodesByKey.isEmpty() ? List.<SlotSource>of() : SlotSource.of(service, null)) {
      List<VolumeHome> homes = homes(slotKey(service, slot, source.mount()));
      if (!homes.isEmpty()) {
        return homes.getFirst();
      }
    }
    return null;
  }

  /** Where removed services have last written to that volume. */
  List<VolumeHome> homesOf(String volume) {
    return homes(volumeKey(volume));
  }

  private List<VolumeHome> homes(String key) {
    Map<String, String> left = new TreeMap<>(leftByKey.getOrDefault(key, Map.of()));
    Map<String, String> copies = new TreeMap<>(Maps.toMap(left.keySet(), state::hostname));
    left.values().removeIf(String::isEmpty);
    return nodesByKey.get(key).stream()
        .map(
            node ->
                new VolumeHome(
                    node.id(), left, null, null, node.hostname(), copies.isEmpty() ? null : copies))
        .toList();
  }

  /** Whether a removed service had taken that volume from the node to another. */
  boolean hasOldCopy(String volume, NodeRecord node) {
    String key = volumeKey(volume);
    // A node that has joined again has another ID, and may have become the home again since.
    return !nodesByKey.containsEntry(key, node)
        && leftByKey.getOrDefault(key, Map.of()).keySet().stream()
            .anyMatch(id -> state.hostname(id).equals(node.hostname()));
  }

  /** The nodes whose records change when the service is removed by an entry of that format. */
  public static List<NodeRecord> afterRemoval(
      ServiceRecord service, Map<String, NodeRecord> nodes, boolean byVolumeToo) {
    Map<String, VolumeHome> bySlot = new LinkedHashMap<>();
    ListMultimap<String, VolumeHome> byVolume =
        MultimapBuilder.linkedHashKeys().arrayListValues().build();
    new TreeMap<>(service.homes())
        .descendingMap()
        .forEach(
            (slot, stored) -> {
              SlotMove move = service.moves().get(slot);
              VolumeHome home = move == null ? stored : stored.after(move, nodes);
              for (Containers.Mount mount : remembered(service, home, byVolumeToo)) {
                bySlot.put(slotKey(service, slot, mount), home);
                if (byVolumeToo && isWrittenVolume(mount, home)) {
                  NodeRecord node = nodes.get(home.nodeId());
                  String name = TaskTemplates.fill(mount, service, slot, node).source();
                  byVolume.put(volumeKey(String.valueOf(name)), home);
                }
              }
            });
    List<NodeRecord> changed = new ArrayList<>();
    for (NodeRecord node : bySlot.isEmpty() ? List.<NodeRecord>of() : nodes.values()) {
      List<String> entries = new ArrayList<>(of(node));
      entries.removeIf(entry -> bySlot.containsKey(entry.split(LEFT, 2)[0]));
      bySlot.forEach((key, home) -> entry(key, List.of(home), node).ifPresent(entries::add));
      // Another service may have a volume of that name elsewhere, so other nodes keep their entry.
      for (String key : byVolume.keySet()) {
        entry(key, byVolume.get(key), node)
            .ifPresent(
                entry -> {
                  entries.removeIf(old -> old.startsWith(key));
                  entries.add(entry);
                });
      }
      if (!entries.equals(of(node))) {
        int surplus = entries.size() - (byVolumeToo ? LIMIT : LIMIT_OF_FORMAT_16);
        NodeRecord.Edit edit = node.new Edit();
        edit.removedVolumes = List.copyOf(entries.subList(Math.max(0, surplus), entries.size()));
        changed.add(edit.build());
      }
    }
    return changed;
  }

  private static Optional<String> entry(String key, List<VolumeHome> homes, NodeRecord node) {
    if (homes.stream().anyMatch(home -> home.nodeId().equals(node.id()))) {
      return Optional.of(key);
    }
    return homes.stream()
        .filter(home -> home.hasOldCopyOn(node))
        .findFirst()
        .map(home -> key + LEFT + home.left().getOrDefault(node.id(), ""));
  }

  /** Goes by the stored words, because the lists of {@link SourceKind} grow with new versions. */
  private static List<Containers.Mount> remembered(
      ServiceRecord service, VolumeHome home, boolean sourceKinds) {
    return ServiceSpecs.mounts(service.spec().taskTemplate()).stream()
        .filter(mount -> !DisposableData.isSet(service.spec().labels()))
        .filter(SlotSource::isStorage)
        .filter(mount -> !SocketPaths.isBind(mount) || SlotSource.isOwn(service, mount))
        .filter(
            mount -> {
              String word = SlotSource.recorded(mount, home);
              SourceKind kind = ApiEnum.find(SourceKind.values(), word);
              MountData data =
                  kind != null
                      ? kind.asMountData()
                      : Objects.requireNonNullElse(
                          ApiEnum.find(MountData.values(), word), MountData.of(mount));
              boolean mayBePlugin = sourceKinds && kind == null && !SocketPaths.isBind(mount);
              return data == MountData.LOCAL
                  || ((data == MountData.POSSIBLY_LOCAL || mayBePlugin)
                      && SlotSource.isOwn(service, mount));
            })
        .toList();
  }

  private static boolean isWrittenVolume(Containers.Mount mount, VolumeHome home) {
    String word = SlotSource.recorded(mount, home);
    return !Boolean.TRUE.equals(mount.readOnly())
        && !SocketPaths.isBind(mount)
        && (word != null || home.mounts() == null)
        && !SourceKind.DIRECTORY.matches(word)
        && !MountData.POSSIBLY_LOCAL.matches(word);
  }

  private static List<String> of(NodeRecord node) {
    return Objects.requireNonNullElse(node.removedVolumes(), List.of());
  }

  private static String slotKey(ServiceRecord service, long slot, Containers.Mount mount) {
    return digest(service.name() + " " + slot + " " + mount.source());
  }

  private static String volumeKey(String name) {
    return digest(" " + name);
  }

  private static String digest(String text) {
    return Hashing.sha256()
        .hashString(text, StandardCharsets.UTF_8)
        .toString()
        .substring(0, DIGEST_CHARS);
  }
}
