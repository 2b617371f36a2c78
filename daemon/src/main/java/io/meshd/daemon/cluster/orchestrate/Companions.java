package io.meshd.daemon.cluster.orchestrate;

import io.meshd.daemon.state.ClusterState;
import io.meshd.daemon.state.CommandFormat;
import io.meshd.daemon.state.NodeRecord;
import io.meshd.daemon.state.ServiceRecord;
import io.meshd.daemon.state.SlotMove;
import io.meshd.daemon.state.VolumeHome;
import io.meshd.daemon.state.format.Command;
import io.meshd.daemon.state.volume.NodePins;
import io.meshd.daemon.state.volume.OwnSources;
import io.meshd.daemon.state.volume.SlotHold;
import io.meshd.daemon.state.volume.SlotSource;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Takes the idle slots of other services along when a held slot changes its node, if they use
 * nothing there but its volumes, and those that its move has copied. A backup job would otherwise
 * go on reading the old copy. A move without a copy takes nobody along. A slot that has written to
 * those volumes comes along only with a copy, or when the cluster's volume wait is over.
 */
final class Companions {
  private Companions() {}

  /** The commands for the companions of a slot whose home becomes {@code next}. */
  static List<Command> follow(
      ClusterState state, ServiceRecord service, long slot, VolumeHome next, String at) {
    VolumeHome old = service.homes().get(slot);
    if (old == null || old.nodeId().equals(next.nodeId()) || old.nodeId().isEmpty()) {
      return List.of();
    }
    NodeRecord from = old.node(state);
    SlotMove move = service.moves().get(slot);
    List<String> copied = move == null ? List.of() : move.volumes();
    Set<String> volumes =
        Stream.concat(
                copied.stream(),
                SlotHold.ownSources(state, service, slot, old).stream()
                    .filter(source -> source.kind().isNamedVolume())
                    .map(source -> source.nameOn(service, slot, from)))
            .collect(Collectors.toSet());
    NodeRecord to = next.node(state);
    // A job only uses the volumes of others, so its choice of a node says nothing about their data.
    boolean leads = !copied.isEmpty() || (service.jobStatus() == null && move == null);
    if (volumes.isEmpty() || to == null || !leads) {
      return List.of();
    }
    boolean waitIsOver = from == null || !from.up() || !from.runsContainers();
    List<Command> commands = new ArrayList<>();
    for (ServiceRecord other : new TreeMap<>(state.services()).values()) {
      new TreeMap<>(other.homes())
          .forEach(
              (number, home) -> {
                List<SlotSource> sources = SlotSource.of(other, number, home);
                if (other.id().equals(service.id())
                    || !home.nodeId().equals(old.nodeId())
                    || sources.isEmpty()
                    || !sources.stream()
                        .allMatch(source -> volumes.contains(source.nameOn(other, number, from)))
                    || !isIdle(state, other, number)) {
                  return;
                }
                OwnSources own = new OwnSources(other, number);
                VolumeHome moved = home.movedTo(to.id(), state.nodes());
                if (!copied.isEmpty()) {
                  moved = own.afterCopy(home, moved, copied, state);
                } else if (waitIsOver || sources.stream().noneMatch(SlotSource::hasData)) {
                  moved = own.accepting(moved);
                } else {
                  return;
                }
                boolean repins =
                    !copied.isEmpty() && NodePins.canRewrite(state, other, number, to.id());
                commands.add(
                    new Command.SetVolumeHomes(
                        at,
                        other.id(),
                        Map.of(number, moved.knownTo(CommandFormat.agreed(state))),
                        null,
                        repins ? true : null));
              });
    }
    return commands;
  }

  private static boolean isIdle(ClusterState state, ServiceRecord service, long slot) {
    return !service.moves().containsKey(slot)
        && state.tasks().values().stream()
            .noneMatch(
                task ->
                    task.serviceId().equals(service.id())
                        && task.slot() == slot
                        && task.reachable());
  }
}
