package io.meshd.daemon.state.volume;

import com.google.common.collect.ArrayListMultimap;
import com.google.common.collect.ListMultimap;
import com.google.common.collect.MultimapBuilder;
import com.google.common.collect.SetMultimap;
import com.google.common.collect.TreeMultimap;
import com.google.common.hash.Hashing;
import io.meshd.api.ApiEnum;
import io.meshd.api.Containers;
import io.meshd.api.MountData;
import io.meshd.api.Services;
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
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Remembers on which nodes removed services have left their data, so that a new service finds it:
 * by the same name and source, or by the name of a volume. Each node's record has digests of its
 * newest ones, which tell the other nodes no path. A manager's record takes over those of a removed
 * node, because that machine may join again.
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

  /** Precedes the ID and the hostname of a node other than the one whose record has the entry. */
  private static final String OF_NODE = "#";

  /** {@code left}: see {@link #LEFT}; null for the node with the current data. */
  private record Entry(String key, @Nullable String left, String nodeId, String hostname) {
    static Entry parse(String text, NodeRecord keeper) {
      String[] owner = text.split(OF_NODE, 3);
      String[] parts = owner[0].split(LEFT, 2);
      String left = parts.length == 1 ? null : parts[1];
      return owner.length == 3
          ? new Entry(parts[0], left, owner[1], owner[2])
          : new Entry(parts[0], left, keeper.id(), keeper.hostname());
    }

    boolean isOn(String id) {
      return left == null && nodeId.equals(id);
    }

    String text(NodeRecord keeper) {
      return key
          + (left == null ? "" : LEFT + left)
          + (nodeId.equals(keeper.id()) ? "" : OF_NODE + nodeId + OF_NODE + hostname);
    }
  }

  private final ListMultimap<String, Entry> byKey = ArrayListMultimap.create();

  RemovedVolumes(ClusterState state) {
    state.nodes().values().forEach(node -> of(node).forEach(one -> byKey.put(one.key, one)));
  }

  /**
   * The home that the slot had with the first of its known sources, or null. A further one on
   * another node counts as left behind.
   */
  @Nullable VolumeHome find(ServiceRecord service, long slot) {
    VolumeHome found = null;
    Map<String, String> elsewhere = new TreeMap<>();
    for (SlotSource source :
        byKey.isEmpty() ? List.<SlotSource>of() : SlotSource.of(service, slot, null)) {
      String gone = goneKey(source.nameOn(service, slot, null));
      List<VolumeHome> homes =
          homes(slotKey(service, slot, source.mount())).stream()
              .filter(home -> byKey.get(gone).stream().noneMatch(one -> one.isOn(home.nodeId())))
              .toList();
      if (homes.isEmpty()) {
        continue;
      }
      String nodeId = homes.getFirst().nodeId();
      if (found == null) {
        found = homes.getFirst();
      } else if (source.own() && source.writable() && !nodeId.equals(found.nodeId())) {
        elsewhere.put(String.valueOf(source.mount().source()), nodeId);
      }
    }
    return found == null ? null : found.withOwn(elsewhere);
  }

  /** Whether a removed service has last written to that volume on that node. */
  public static boolean isRemembered(ClusterState state, String nodeId, String volume) {
    NodeRecord node = state.nodes().get(nodeId);
    String key = volumeKey(volume);
    return node != null
        && of(node).stream().anyMatch(one -> one.key.equals(key) && one.isOn(nodeId));
  }

  /**
   * The node after somebody has removed those volumes from it. The entries of slots cannot be found
   * by a volume's name, so the volume's own entry gives way to one that cancels them.
   */
  public static NodeRecord without(NodeRecord node, List<String> volumes) {
    List<Entry> entries = new ArrayList<>(of(node));
    for (String volume : volumes) {
      String key = volumeKey(volume);
      if (entries.removeIf(one -> one.key.equals(key) && one.isOn(node.id()))) {
        entries.add(new Entry(goneKey(volume), null, node.id(), node.hostname()));
      }
    }
    return entries.isEmpty() ? node : with(node, entries, LIMIT);
  }

  /** Where removed services have last written to that volume. */
  List<VolumeHome> homesOf(String volume) {
    return homes(volumeKey(volume));
  }

  private List<VolumeHome> homes(String key) {
    Map<String, String> left = new TreeMap<>();
    Map<String, String> copies = new TreeMap<>();
    for (Entry entry : byKey.get(key)) {
      if (entry.left != null) {
        copies.put(entry.nodeId, entry.hostname);
        left.put(entry.nodeId, entry.left);
      }
    }
    left.values().removeIf(String::isEmpty);
    return byKey.get(key).stream()
        .filter(entry -> entry.left == null)
        .map(
            entry ->
                new VolumeHome(
                    entry.nodeId,
                    left,
                    null,
                    null,
                    entry.hostname,
                    copies.isEmpty() ? null : copies,
                    null,
                    null))
        .toList();
  }

  /** Whether a removed service had taken that volume from the node, under any of its IDs. */
  boolean hasOldCopy(String volume, NodeRecord node) {
    List<Entry> there =
        byKey.get(volumeKey(volume)).stream()
            .filter(
                entry -> entry.nodeId.equals(node.id()) || entry.hostname.equals(node.hostname()))
            .toList();
    return !there.isEmpty() && there.stream().allMatch(entry -> entry.left != null);
  }

  /** The manager that takes over the entries of a removed node; empty if nothing changes. */
  public static Optional<NodeRecord> afterRemoval(
      NodeRecord removed, Map<String, NodeRecord> remaining) {
    return keeper(remaining)
        .filter(_ -> !of(removed).isEmpty())
        .map(
            node ->
                with(node, Stream.concat(of(removed).stream(), of(node).stream()).toList(), LIMIT));
  }

  private static Optional<NodeRecord> keeper(Map<String, NodeRecord> nodes) {
    return nodes.values().stream()
        .filter(NodeRecord::manager)
        .min(Comparator.comparing(NodeRecord::id));
  }

  /** The nodes whose records change when the service is removed by an entry of that format. */
  public static List<NodeRecord> afterRemoval(
      ServiceRecord service, Map<String, NodeRecord> nodes, boolean byVolumeToo) {
    Map<String, VolumeHome> bySlot = new LinkedHashMap<>();
    ListMultimap<String, VolumeHome> byVolume =
        MultimapBuilder.linkedHashKeys().arrayListValues().build();
    ListMultimap<String, String> revived = ArrayListMultimap.create();
    new TreeMap<>(service.homes())
        .descendingMap()
        .forEach(
            (slot, stored) ->
                homesOfMounts(service, slot, stored, nodes, byVolumeToo)
                    .forEach(
                        (mount, home) -> {
                          String name = sourceName(mount, service, slot, nodes.get(home.nodeId()));
                          bySlot.put(
                              slotKey(service, successor(service, slot, mount), mount), home);
                          if (byVolumeToo && isWrittenVolume(mount, home)) {
                            byVolume.put(volumeKey(name), home);
                            revived.put(goneKey(name), home.nodeId());
                          }
                        }));
    String keeper = byVolumeToo ? keeper(nodes).map(NodeRecord::id).orElse("") : "";
    List<NodeRecord> changed = new ArrayList<>();
    for (NodeRecord node : bySlot.isEmpty() ? List.<NodeRecord>of() : nodes.values()) {
      Predicate<Entry> isHere =
          entry -> node.id().equals(nodes.containsKey(entry.nodeId) ? entry.nodeId : keeper);
      List<Entry> entries = new ArrayList<>(of(node));
      entries.removeIf(
          entry -> bySlot.containsKey(entry.key) || revived.containsEntry(entry.key, entry.nodeId));
      bySlot.forEach(
          (key, home) -> entries(key, List.of(home), nodes).filter(isHere).forEach(entries::add));
      // Another service may have a volume of that name elsewhere, so other nodes keep their entry.
      for (String key : byVolume.keySet()) {
        List<Entry> added = entries(key, byVolume.get(key), nodes).toList();
        entries.removeIf(
            old ->
                old.key.equals(key)
                    && added.stream()
                        .anyMatch(
                            one ->
                                one.nodeId.equals(old.nodeId)
                                    || one.hostname.equals(old.hostname)));
        added.stream().filter(isHere).forEach(entries::add);
      }
      if (!entries.equals(of(node))) {
        changed.add(with(node, entries, byVolumeToo ? LIMIT : LIMIT_OF_FORMAT_16));
      }
    }
    return changed;
  }

  /** By node ID, a key for each source in which the removed service leaves data there. */
  static SetMultimap<String, String> keysByNode(
      ServiceRecord service, Map<String, NodeRecord> nodes) {
    SetMultimap<String, String> keys = TreeMultimap.create();
    service
        .homes()
        .forEach(
            (slot, stored) ->
                homesOfMounts(service, slot, stored, nodes, true)
                    .forEach(
                        (mount, home) -> {
                          NodeRecord node = nodes.get(home.nodeId());
                          if (isWrittenVolume(mount, home)) {
                            keys.put(
                                home.nodeId(), volumeKey(sourceName(mount, service, slot, node)));
                          } else if (SlotSource.isWritable(mount) || isRecorded(mount, home)) {
                            keys.put(
                                home.nodeId(),
                                slotKey(service, successor(service, slot, mount), mount));
                          }
                        }));
    return keys;
  }

  /** The keys of the data that removed services have left on the node. */
  static Set<String> keysOn(NodeRecord node) {
    return of(node).stream()
        .filter(one -> one.isOn(node.id()))
        .map(Entry::key)
        .collect(Collectors.toSet());
  }

  private static String sourceName(
      Containers.Mount mount, ServiceRecord service, long slot, @Nullable NodeRecord node) {
    return String.valueOf(TaskTemplates.fill(mount, service, slot, node).source());
  }

  /**
   * The slot of a new service that returns to this slot's data in the mount. A single replica may
   * have any number, but a new one has the first, so the source's owner trades places with that.
   */
  private static long successor(ServiceRecord service, long slot, Containers.Mount mount) {
    long first = LocalVolumes.firstSlot(service);
    long owner =
        service.homes().entrySet().stream()
            .filter(home -> !SlotSource.hasSlotInName(mount) && isRecorded(mount, home.getValue()))
            .mapToLong(Map.Entry::getKey)
            .min()
            .orElse(first);
    return slot == owner ? first : slot == first ? owner : slot;
  }

  /** Where the slot has the data of each mount, also of those that only earlier specs had. */
  private static Map<Containers.Mount, VolumeHome> homesOfMounts(
      ServiceRecord service,
      long slot,
      VolumeHome stored,
      Map<String, NodeRecord> nodes,
      boolean sourceKinds) {
    Map<Containers.Mount, VolumeHome> homes = new LinkedHashMap<>();
    for (Containers.Mount mount : earlierMounts(service, stored)) {
      String id = stored.ownSources().get(String.valueOf(mount.source()));
      if (id != null && !isMounted(service, mount)) {
        homes.put(mount, ownHome(stored, mount, id));
      }
    }
    SlotMove move = service.moves().get(slot);
    VolumeHome home = move == null ? stored : stored.after(move, nodes);
    for (Containers.Mount mount : remembered(service, home, sourceKinds)) {
      String id = stored.ownSources().getOrDefault(String.valueOf(mount.source()), stored.nodeId());
      boolean stayed =
          !id.equals(stored.nodeId()) && (move == null || move.phase() != SlotMove.Phase.DONE);
      homes.put(mount, stayed ? ownHome(stored, mount, id) : home);
    }
    return homes;
  }

  /** All of the slot's own volumes, but only the previous spec's paths, which may change often. */
  private static List<Containers.Mount> earlierMounts(ServiceRecord service, VolumeHome stored) {
    if (DisposableData.isSet(service.spec().labels())) {
      return List.of();
    }
    Services.ServiceSpec previous = service.previousSpec();
    return Stream.concat(
            new TreeMap<>(stored.ownSources())
                .keySet().stream()
                    .filter(source -> !source.startsWith("/"))
                    .map(
                        name ->
                            new Containers.Mount(
                                "volume", name, null, null, null, null, null, null)),
            Stream.ofNullable(previous)
                .flatMap(spec -> ServiceSpecs.mounts(spec.taskTemplate()).stream())
                .filter(SocketPaths::isBind))
        .toList();
  }

  private static boolean isMounted(ServiceRecord service, Containers.Mount mount) {
    return ServiceSpecs.mounts(service.spec().taskTemplate()).stream()
        .anyMatch(other -> Objects.equals(other.source(), mount.source()));
  }

  private static VolumeHome ownHome(VolumeHome stored, Containers.Mount mount, String nodeId) {
    String hostname =
        nodeId.equals(stored.nodeId()) ? stored.hostname() : stored.oldCopies().get(nodeId);
    Map<String, String> own = Map.of(String.valueOf(mount.source()), nodeId);
    return new VolumeHome(nodeId, Map.of(), null, null, hostname, stored.oldCopies(), own, null)
        .withoutCopyOn(nodeId);
  }

  private static boolean isOwn(ServiceRecord service, Containers.Mount mount, VolumeHome home) {
    return SlotSource.isOwn(service, mount) || isRecorded(mount, home);
  }

  private static boolean isRecorded(Containers.Mount mount, VolumeHome home) {
    return home.ownSources().containsKey(String.valueOf(mount.source()));
  }

  /** One entry for each node that is among those homes, or has an old copy of one. */
  private static Stream<Entry> entries(
      String key, List<VolumeHome> homes, Map<String, NodeRecord> nodes) {
    Map<String, Entry> byNode = new TreeMap<>();
    for (VolumeHome home : homes) {
      home.oldCopies()
          .forEach(
              (id, name) ->
                  byNode.putIfAbsent(
                      id,
                      new Entry(
                          key,
                          home.left().getOrDefault(id, ""),
                          id,
                          VolumeHome.hostname(nodes, id, name))));
      String id = home.nodeId();
      byNode.put(id, new Entry(key, null, id, VolumeHome.hostname(nodes, id, home.hostname())));
    }
    return byNode.values().stream();
  }

  /** The node with the newest of these entries. */
  private static NodeRecord with(NodeRecord node, List<Entry> entries, int limit) {
    NodeRecord.Edit edit = node.new Edit();
    edit.removedVolumes =
        entries.stream()
            .skip(Math.max(0, entries.size() - limit))
            .map(entry -> entry.text(node))
            .toList();
    return edit.build();
  }

  /** Goes by the stored words, because the lists of {@link SourceKind} grow with new versions. */
  private static List<Containers.Mount> remembered(
      ServiceRecord service, VolumeHome home, boolean sourceKinds) {
    return ServiceSpecs.mounts(service.spec().taskTemplate()).stream()
        .filter(mount -> !DisposableData.isSet(service.spec().labels()))
        .filter(SlotSource::isStorage)
        .filter(mount -> !SocketPaths.isBind(mount) || isOwn(service, mount, home))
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
                      && isOwn(service, mount, home));
            })
        .toList();
  }

  private static boolean isWrittenVolume(Containers.Mount mount, VolumeHome home) {
    String word = SlotSource.recorded(mount, home);
    return (SlotSource.isWritable(mount) || isRecorded(mount, home))
        && !SocketPaths.isBind(mount)
        && (word != null || home.mounts() == null)
        && !SourceKind.DIRECTORY.matches(word)
        && !MountData.POSSIBLY_LOCAL.matches(word);
  }

  private static List<Entry> of(NodeRecord node) {
    return Stream.ofNullable(node.removedVolumes())
        .flatMap(List::stream)
        .map(text -> Entry.parse(text, node))
        .toList();
  }

  private static String slotKey(ServiceRecord service, long slot, Containers.Mount mount) {
    return digest(service.name() + " " + slot + " " + mount.source());
  }

  private static String volumeKey(String name) {
    return digest(" " + name);
  }

  private static String goneKey(String name) {
    return digest("  " + name);
  }

  static String digest(String text) {
    return Hashing.sha256()
        .hashString(text, StandardCharsets.UTF_8)
        .toString()
        .substring(0, DIGEST_CHARS);
  }
}
