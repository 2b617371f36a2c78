package io.meshd.daemon.rest.volume;

import io.meshd.api.ClusterVolumes;
import io.meshd.api.ClusterVolumes.Status;
import io.meshd.daemon.rest.volume.EngineVolumes.User;
import io.meshd.daemon.rest.volume.EngineVolumes.Volume;
import io.meshd.daemon.rest.volume.VolumeClaim.Kind;
import io.meshd.daemon.state.ClusterState;
import io.meshd.daemon.state.NodeRecord;
import io.meshd.daemon.state.volume.RemovedVolumes;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** Decides what each volume is, from a manager's state and the lists of the nodes. */
final class VolumeInventory {
  /** {@code obstacle}: why not even {@code --force} removes the volume; null if it does. */
  record Entry(ClusterVolumes.Volume shown, @Nullable String obstacle) {}

  private record Verdict(Status status, String note) {}

  private final ClusterState state;
  private final Map<String, Map<String, Volume>> listed;
  private final Map<String, List<VolumeClaim>> claims;

  /** {@code listed}: by node ID and name. It lacks the nodes that could not be asked. */
  VolumeInventory(ClusterState state, Map<String, Map<String, Volume>> listed, Instant now) {
    this.state = state;
    this.listed = listed;
    claims =
        VolumeClaim.all(state, now).stream()
            .filter(claim -> !claim.source().startsWith("/"))
            .sorted(Comparator.comparing(VolumeClaim::kind))
            .collect(Collectors.groupingBy(VolumeClaim::source));
  }

  List<Entry> entries() {
    List<Entry> all = new ArrayList<>();
    for (NodeRecord node : state.nodes().values()) {
      Map<String, Volume> there = listed.getOrDefault(node.id(), Map.of());
      Set<String> names = new TreeSet<>(claims.keySet());
      there.keySet().stream().filter(name -> !EngineVolumes.isAnonymous(name)).forEach(names::add);
      for (String name : names) {
        List<VolumeClaim> here = claimsOf(name).filter(one -> one.isOn(node, state)).toList();
        Volume volume = there.get(name);
        if (volume != null) {
          all.add(found(node, volume, here));
        } else if (!here.isEmpty() && !listed.containsKey(node.id())) {
          all.add(notFound(node.id(), here, "the node has not confirmed it"));
        } else if (!here.isEmpty() && here.getFirst().kind() == Kind.HOLDS) {
          all.add(notFound(node.id(), here, "missing on the node"));
        }
      }
    }
    claims.values().stream()
        .flatMap(List::stream)
        .filter(claim -> claim.kind() == Kind.HOLDS)
        .filter(claim -> state.nodes().values().stream().noneMatch(one -> claim.isOn(one, state)))
        .collect(Collectors.groupingBy(claim -> List.of(claim.source(), claim.hostname())))
        .values()
        .forEach(
            held -> all.add(notFound(held.getFirst().nodeId(), held, "not a node of the swarm")));
    return all;
  }

  private Stream<VolumeClaim> claimsOf(String name) {
    return claims.getOrDefault(name, List.of()).stream();
  }

  private Entry notFound(String nodeId, List<VolumeClaim> here, String note) {
    VolumeClaim first = here.getFirst();
    Status status = verdict(nodeId, first.source(), here).status;
    return new Entry(
        new ClusterVolumes.Volume(
            first.source(), first.hostname(), nodeId, "", status.word(), services(here), note),
        note);
  }

  private Entry found(NodeRecord node, Volume volume, List<VolumeClaim> local) {
    // A volume of global scope is the same one on all nodes.
    List<VolumeClaim> here = volume.global() ? claimsOf(volume.name()).toList() : local;
    List<User> running = volume.users().stream().filter(User::running).toList();
    Verdict verdict = verdict(node.id(), volume.name(), here);
    if (verdict.status != Status.IN_USE && !running.isEmpty()) {
      verdict = new Verdict(Status.IN_USE, "container " + running.getFirst().name());
    }
    Set<String> services = new TreeSet<>(services(here));
    running.stream().flatMap(user -> Stream.ofNullable(user.service())).forEach(services::add);
    return new Entry(
        new ClusterVolumes.Volume(
            volume.name(),
            node.hostname(),
            node.id(),
            volume.driver(),
            verdict.status.word(),
            List.copyOf(services),
            verdict.note),
        obstacle(volume, here, running, verdict.status));
  }

  private Verdict verdict(String nodeId, String name, List<VolumeClaim> here) {
    if (here.isEmpty()) {
      boolean remembered = RemovedVolumes.isRemembered(state, nodeId, name);
      return new Verdict(remembered ? Status.SERVICE_REMOVED : Status.UNKNOWN, "");
    }
    VolumeClaim strongest = here.getFirst();
    return switch (strongest.kind()) {
      case HOLDS -> new Verdict(Status.IN_USE, "holds " + services(here, Kind.HOLDS));
      case TASK, MOUNTED -> new Verdict(Status.IN_USE, "");
      case LEFT -> new Verdict(Status.LEFT_BEHIND, "no checked copy has all that it contains");
      case SUPERSEDED -> afterMove(nodeId, strongest);
    };
  }

  private Verdict afterMove(String nodeId, VolumeClaim claim) {
    String target = state.hostname(claim.slotNode());
    Map<String, Volume> there = listed.get(claim.slotNode());
    if (there == null) {
      return new Verdict(Status.LEFT_BEHIND, "its copy on " + target + " cannot be confirmed");
    }
    Volume successor = there.get(claim.source());
    if (successor == null || !successor.copy()) {
      return new Verdict(Status.LEFT_BEHIND, "its copy is no longer on " + target);
    }
    return !claim.nodeId().equals(nodeId)
            || RemovedVolumes.isRemembered(state, nodeId, claim.source())
        ? new Verdict(Status.LEFT_BEHIND, "it may have been used since its copy to " + target)
        : new Verdict(Status.SUPERSEDED, "moved to " + target);
  }

  private @Nullable String obstacle(
      Volume volume, List<VolumeClaim> here, List<User> running, Status status) {
    if (!services(here, Kind.HOLDS).isEmpty()) {
      return "it holds service " + services(here, Kind.HOLDS);
    }
    if (!services(here, Kind.TASK).isEmpty()) {
      return "a task of service " + services(here, Kind.TASK) + " uses it";
    }
    if (!running.isEmpty()) {
      return "the running container " + running.getFirst().name() + " uses it";
    }
    // Only a move's copy shows that a plugin's storage is not shared between the nodes.
    List<VolumeClaim> inUse =
        claimsOf(volume.name()).filter(one -> one.kind().compareTo(Kind.TASK) <= 0).toList();
    return volume.driver().equals("local") || status == Status.SUPERSEDED || inUse.isEmpty()
        ? null
        : "service %s uses a volume of that name on %s, and the plugin %s may store both in one place"
            .formatted(inUse.getFirst().service(), inUse.getFirst().hostname(), volume.driver());
  }

  private static List<String> services(List<VolumeClaim> claims) {
    return claims.stream().map(VolumeClaim::service).distinct().sorted().toList();
  }

  private static String services(List<VolumeClaim> claims, Kind kind) {
    return String.join(", ", services(claims.stream().filter(one -> one.kind() == kind).toList()));
  }
}
