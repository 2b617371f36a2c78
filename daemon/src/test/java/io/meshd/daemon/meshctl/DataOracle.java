package io.meshd.daemon.meshctl;

import io.meshd.api.Containers;
import io.meshd.api.Services;
import io.meshd.daemon.state.ClusterState;
import io.meshd.daemon.state.ServiceRecord;
import io.meshd.daemon.state.ServiceSpecs;
import io.meshd.daemon.state.TaskRecord;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Consumer;

/**
 * Checks one promise: a slot that starts finds the last write that it has made to each mounted
 * source as its own, unless a person has accepted that node's copy since. A write is a slot's own
 * if the slot is the only replica, has its number in the source, or has made such a write before.
 *
 * <p>It knows the specs, where tasks run, and a person's choices. It reads no stored hold, and
 * calls no rule of the product.
 */
final class DataOracle {
  /** A source on the disks, as the services of one kind use it. */
  private record Data(DiskKind kind, String source) {}

  private record Write(int number, String service, long slot, String host) {}

  private record Choice(Data data, String host) {}

  /** The copy that a service of that name has last written to. */
  private record Copy(Data data, String service, String host) {}

  private final ModelDisks disks;
  private final Consumer<String> log;
  private final Map<Data, Write> last = new HashMap<>();
  private final Set<Choice> choices = new HashSet<>();
  private final Set<String> started = new HashSet<>();

  /**
   * The copies of removed services that no successor has used. The same commands run two unrelated
   * services with one volume name on two nodes, so each name may return to its own copy, even if a
   * person has made the successor's from it by hand.
   */
  private final Set<Copy> unfollowed = new HashSet<>();

  /** The tasks whose node has told the managers that their source is a file. */
  final Set<String> withReportedFile = new HashSet<>();

  final List<String> violations = new ArrayList<>();

  DataOracle(ModelDisks disks, Consumer<String> log) {
    this.disks = disks;
    this.log = log;
  }

  /**
   * A person accepts what the host has for all sources of the slot.
   *
   * @return withdraws the choice, for a command that is refused
   */
  Runnable choose(DiskKind kind, long slot, String host) {
    List<Choice> added =
        kind.sources().stream()
            .map(source -> new Choice(new Data(kind, DiskKind.filled(source, slot)), host))
            .filter(choice -> !choices.contains(choice))
            .toList();
    choices.addAll(added);
    return () -> added.forEach(choices::remove);
  }

  /** A move's copy of an accepted source is accepted too. */
  void copied(String source, String from, String to) {
    for (DiskKind kind : DiskKind.ALL) {
      Data data = new Data(kind, source);
      if (choices.contains(new Choice(data, from))) {
        choices.add(new Choice(data, to));
      }
    }
  }

  /** Whether some slot would miss that copy. */
  boolean isNeeded(String source, String host) {
    return DiskKind.ALL.stream()
        .map(kind -> last.get(new Data(kind, source)))
        .anyMatch(write -> write != null && disks.contains(source, host, write.number));
  }

  /** Where that kind has last written to the source, or {@code otherwise}. */
  String lastHost(DiskKind kind, String source, String otherwise) {
    Write write = last.get(new Data(kind, source));
    return write == null ? otherwise : write.host;
  }

  /** Of a removed service, only the sources of its last spec must be found again. */
  void removed(ServiceRecord service) {
    DiskKind kind = DiskKind.of(service.name());
    last.entrySet()
        .removeIf(
            entry ->
                entry.getKey().kind.equals(kind)
                    && mounts(service, entry.getKey(), entry.getValue().slot).isEmpty());
  }

  private static List<Containers.Mount> mounts(ServiceRecord service, Data data, long slot) {
    return ServiceSpecs.mounts(service.spec().taskTemplate()).stream()
        .filter(mount -> name(mount, slot).equals(data.source))
        .toList();
  }

  private static String name(Containers.Mount mount, long slot) {
    return DiskKind.filled(String.valueOf(mount.source()), slot);
  }

  private static boolean isWritable(Containers.Mount mount) {
    return !Boolean.TRUE.equals(mount.readOnly());
  }

  /** Must see every state. Each task of a service writes as soon as it runs; a job only reads. */
  void observe(ClusterState state) {
    for (ServiceRecord service : state.services().values()) {
      for (Data data : List.copyOf(last.keySet())) {
        Write write = last.get(data);
        if (write != null && isFreed(service, data, write)) {
          last.remove(data);
          if (!write.service.equals(service.name())) {
            unfollowed.add(new Copy(data, write.service, write.host));
          }
        }
      }
    }
    for (TaskRecord task : state.tasks().values()) {
      ServiceRecord service = state.services().get(task.serviceId());
      if (service != null && task.status().started() && DiskKind.of(service.name()).local()) {
        observe(state, service, task);
      }
    }
  }

  /**
   * A person frees a slot from a file by mounting that read-only. A new service under another name
   * follows a volume only as far as its constraints allow, and may follow another writer. If
   * several nodes have that volume, it has no node yet, and follows only while it is a single
   * writer.
   */
  private boolean isFreed(ServiceRecord service, Data data, Write write) {
    if (!service.name().startsWith(data.kind.name())) {
      return false;
    }
    Services.Placement placement = service.spec().taskTemplate().placement();
    List<String> constraints = placement == null ? null : placement.constraints();
    boolean singleWriter =
        ServiceSpecs.replicas(service.spec()) <= 1
            && mounts(service, data, 1).stream().anyMatch(DataOracle::isWritable);
    boolean follows =
        (constraints == null || constraints.isEmpty())
            && !isWrittenElsewhere(data.source, write.host)
            && (singleWriter || !disks.isOnSeveralHosts(data.source));
    return isReadOnlyFile(service, data) || (!write.service.equals(service.name()) && !follows);
  }

  private boolean isWrittenElsewhere(String source, String host) {
    return last.entrySet().stream()
        .anyMatch(one -> one.getKey().source.equals(source) && !one.getValue().host.equals(host));
  }

  private static boolean isReadOnlyFile(ServiceRecord service, Data data) {
    List<Containers.Mount> mounts = mounts(service, data, 1);
    return data.kind.equals(DiskKind.FILE)
        && !mounts.isEmpty()
        && mounts.stream().noneMatch(DataOracle::isWritable);
  }

  private void observe(ClusterState state, ServiceRecord service, TaskRecord task) {
    DiskKind kind = DiskKind.of(service.name());
    String host = state.hostname(task.nodeId());
    String slot = service.name() + "." + task.slot();
    boolean starts = started.add(task.id());
    boolean job = task.jobIteration() != null;
    List<Containers.Mount> mounts = ServiceSpecs.mounts(task.spec());
    if (starts) {
      List<String> names =
          mounts.stream()
              .map(one -> name(one, task.slot()) + (isWritable(one) ? "" : ":ro"))
              .toList();
      log.accept("  %s starts on %s with %s".formatted(slot, host, names));
    }
    for (Containers.Mount mount : mounts) {
      Data data = new Data(kind, name(mount, task.slot()));
      Write before = last.get(data);
      if (!starts && before != null) {
        continue;
      }
      boolean own =
          !data.source.equals(mount.source())
              || (before != null && before.slot == task.slot())
              || isOnlyReplica(state, service, task);
      if (starts) {
        disks.create(data.source, host);
      }
      if (before != null
          && (job ? isInUse(state, data) : own)
          && (isWritable(mount) || !kind.equals(DiskKind.FILE))
          && !disks.contains(data.source, host, before.number)
          && !choices.contains(new Choice(data, host))
          && !unfollowed.contains(new Copy(data, service.name(), host))) {
        violations.add(
            "%s starts on %s without what slot %d wrote to %s on %s"
                .formatted(slot, host, before.slot, data.source, before.host));
      }
      boolean counts =
          !kind.equals(DiskKind.FILE)
              || (withReportedFile.contains(task.id()) && !isReadOnlyFile(service, data));
      if (own && !job && counts && isWritable(mount) && (starts || task.wanted())) {
        last.put(
            data, new Write(disks.write(data.source, host), service.name(), task.slot(), host));
        choices.removeIf(choice -> choice.data.equals(data));
        unfollowed.removeIf(
            copy ->
                copy.data.equals(data)
                    && (copy.host.equals(host) || copy.service.equals(service.name())));
      }
    }
  }

  private static boolean isOnlyReplica(ClusterState state, ServiceRecord service, TaskRecord task) {
    return ServiceSpecs.replicas(service.spec()) == 1
        && state.tasks().values().stream()
            .filter(other -> other.serviceId().equals(service.id()) && other.wanted())
            .allMatch(other -> other.slot() == task.slot());
  }

  /** A job follows a volume only while a service mounts it. */
  private static boolean isInUse(ClusterState state, Data data) {
    return state.services().values().stream()
        .filter(service -> service.name().startsWith(data.kind.name()))
        .anyMatch(service -> !mounts(service, data, 1).isEmpty());
  }
}
