package io.meshd.daemon.state.volume;

import io.meshd.api.ApiEnum;
import io.meshd.api.Containers;
import io.meshd.api.MountData;
import io.meshd.api.ServiceVolumes;
import io.meshd.api.SourceKind;
import io.meshd.api.settings.DisposableData;
import io.meshd.api.settings.SocketPaths;
import io.meshd.daemon.state.NodeRecord;
import io.meshd.daemon.state.ServiceRecord;
import io.meshd.daemon.state.ServiceSpecs;
import io.meshd.daemon.state.VolumeHome;
import io.meshd.daemon.state.template.TaskTemplates;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * A mount of a slot whose data is on one node.
 *
 * @param mount as in the spec, so it may have templates
 * @param own whether no other replica has the same source, or had when the slot wrote to it
 * @param writtenOn the ID of the node that has the slot's own data in it; null if none is recorded
 */
public record SlotSource(
    Containers.Mount mount, SourceKind kind, boolean own, @Nullable String writtenOn) {

  /**
   * The local sources of a slot, the read-only ones too. Of sources that replicas share, only a
   * plain volume counts: replicas that share a directory usually have shared storage. A service
   * with {@link DisposableData} has none.
   *
   * @param home has what the slot's node has reported; without one the spec decides
   */
  public static List<SlotSource> of(ServiceRecord service, long slot, @Nullable VolumeHome home) {
    if (DisposableData.isSet(service.spec().labels())) {
      return List.of();
    }
    return ServiceSpecs.mounts(service.spec().taskTemplate()).stream()
        .filter(SlotSource::isStorage)
        .map(
            mount -> {
              String node = home == null ? null : new OwnSources(service, slot).nodeOf(home, mount);
              boolean own =
                  node != null || (isOwn(service, mount) && !isOfOtherSlot(service, mount));
              return new SlotSource(mount, kind(mount, home), own, node);
            })
        .filter(one -> one.own ? canHold(one.mount, one.kind) : one.kind == SourceKind.VOLUME)
        .toList();
  }

  /** After a service has shrunk, the homes of its further replicas remain beside the owner's. */
  private static boolean isOfOtherSlot(ServiceRecord service, Containers.Mount mount) {
    return service.homes().size() > 1
        && !hasSlotInName(mount)
        && service.homes().values().stream()
            .anyMatch(home -> home.ownSources().containsKey(String.valueOf(mount.source())));
  }

  static boolean canHold(Containers.Mount mount, SourceKind kind) {
    return kind.isLocal() && (kind != SourceKind.FILE || isWritable(mount));
  }

  /** The slot's own sources that it may have written to at that home. */
  public static List<SlotSource> writtenAt(ServiceRecord service, long slot, VolumeHome home) {
    return of(service, slot, home).stream().filter(source -> source.isWrittenAt(home)).toList();
  }

  /** Goes by the spec until the leader has recorded the source, as in a record of 0.9. */
  boolean isWrittenAt(VolumeHome home) {
    return writtenOn != null
        ? writtenOn.equals(home.nodeId())
        : own && writable() && wasMounted(home);
  }

  /** Whether the slot's data in this source has stayed on another node than its home. */
  public boolean isLeftBehind(VolumeHome home) {
    return writtenOn != null && !writtenOn.equals(home.nodeId());
  }

  /**
   * Whether the slot has had this source and another node, but no record says where the data is.
   * Moves before log format 18 have left such sources.
   *
   * @param restored whether a rollback mounts the source, which the home may then have forgotten
   */
  public boolean mayBeLeftBehind(VolumeHome home, boolean restored) {
    return writtenOn == null
        && own
        && writable()
        && !home.oldCopies().isEmpty()
        && (restored || recorded(mount, home) != null);
  }

  /** Whether the slot writes to the source, or has done so as its own. */
  public boolean hasData() {
    return writable() || writtenOn != null;
  }

  /** Whether a service with these sources is a job, or only reads them. */
  static boolean areSecondary(ServiceRecord service, List<SlotSource> sources) {
    return ServiceSpecs.job(service.spec()) || sources.stream().noneMatch(SlotSource::hasData);
  }

  /** Whether the mount's source outlasts a task, wherever it is. */
  public static boolean isStorage(Containers.Mount mount) {
    return SourceKind.of(mount) != SourceKind.NO_DATA
        || ("volume".equalsIgnoreCase(mount.type()) && isNamed(mount));
  }

  private static boolean isNamed(Containers.Mount mount) {
    String source = mount.source();
    return source != null
        && !source.isEmpty()
        && !source.contains(".Task.ID")
        && !source.contains(".Task.Name");
  }

  /** Whether no other replica of the service has the same source. */
  public static boolean isOwn(ServiceRecord service, Containers.Mount mount) {
    return ServiceSpecs.replicas(service.spec()) <= 1 || hasSlotInName(mount);
  }

  static boolean hasSlotInName(Containers.Mount mount) {
    return String.valueOf(mount.source()).contains(".Task.Slot");
  }

  private static SourceKind kind(Containers.Mount mount, @Nullable VolumeHome home) {
    String word = recorded(mount, home);
    SourceKind reported = ApiEnum.find(SourceKind.values(), word);
    MountData earlier = ApiEnum.find(MountData.values(), word);
    if (reported != null || earlier == null) {
      return reported == null ? SourceKind.of(mount) : reported;
    }
    return switch (earlier) {
      case LOCAL -> SourceKind.VOLUME;
      case POSSIBLY_LOCAL -> SourceKind.DIRECTORY;
      // 0.8 said this of every plugin, whatever its scope.
      case NONE ->
          SocketPaths.isBind(mount) || !SourceKind.of(mount).isLocal()
              ? SourceKind.NO_DATA
              : SourceKind.PLUGIN;
    };
  }

  static @Nullable String recorded(Containers.Mount mount, @Nullable VolumeHome home) {
    return home == null || home.mounts() == null
        ? null
        : home.mounts().get(String.valueOf(mount.source()));
  }

  /** Whether the slot has had this source at that home, as far as the record can tell. */
  boolean wasMounted(VolumeHome home) {
    return home.mounts() == null || recorded(mount, home) != null || writtenOn != null;
  }

  /** False if only a node that cannot recognize shared storage has reported this source. */
  boolean isKnownToBeLocal(VolumeHome home) {
    return kind == SourceKind.VOLUME
        || ApiEnum.find(MountData.values(), recorded(mount, home)) == null;
  }

  public boolean writable() {
    return isWritable(mount);
  }

  static boolean isWritable(Containers.Mount mount) {
    return !Boolean.TRUE.equals(mount.readOnly());
  }

  /** Names the sources in a message, such as "local volume rows". */
  public static String describe(
      List<SlotSource> sources, ServiceRecord service, long slot, @Nullable NodeRecord node) {
    List<String> names =
        sources.stream().map(source -> source.nameOn(service, slot, node)).distinct().toList();
    return sources.stream().allMatch(source -> source.kind == SourceKind.FILE)
        ? ServiceVolumes.textOfFiles(names)
        : ServiceVolumes.text(names);
  }

  /** The mount as that slot has it on the node, with its templates filled in. */
  public Containers.Mount on(ServiceRecord service, long slot, @Nullable NodeRecord node) {
    return TaskTemplates.fill(mount, service, slot, node);
  }

  /** The name of the volume, or the path of the directory, for that slot on the node. */
  public String nameOn(ServiceRecord service, long slot, @Nullable NodeRecord node) {
    String source = String.valueOf(mount.source());
    return source.contains("{{") ? String.valueOf(on(service, slot, node).source()) : source;
  }
}
