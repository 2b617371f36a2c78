package io.meshd.daemon.rest.move;

import io.meshd.daemon.state.ClusterState;
import io.meshd.daemon.state.NodeRecord;
import io.meshd.daemon.state.VolumeHome;
import io.meshd.daemon.state.volume.LocalVolumes;
import io.meshd.daemon.state.volume.SlotSource;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.stream.Collectors;

/** Finds the other slots that a move without a copy concerns, because they share a source. */
record SharingSlots(MovedSlot slot) {

  /** The slots on the same node that share data with this one, or with one of those. */
  List<MovedSlot> find() {
    ClusterState state = slot.state();
    VolumeHome home = slot.home();
    if (home == null) {
      return List.of();
    }
    List<MovedSlot> others =
        state.services().values().stream()
            .filter(LocalVolumes::areTracked)
            .flatMap(
                service ->
                    service.homes().entrySet().stream()
                        .filter(one -> one.getValue().key(state).equals(home.key(state)))
                        .map(one -> new MovedSlot(state, service, one.getKey())))
            .filter(other -> !other.name().equals(slot.name()))
            .sorted(Comparator.comparing(MovedSlot::name))
            .collect(Collectors.toCollection(ArrayList::new));
    List<MovedSlot> found = new ArrayList<>(List.of(slot));
    for (int i = 0; i < found.size(); i++) {
      MovedSlot known = found.get(i);
      List<MovedSlot> sharing = others.stream().filter(other -> share(known, other)).toList();
      found.addAll(sharing);
      others.removeIf(other -> share(known, other));
    }
    return found.subList(1, found.size());
  }

  private static boolean share(MovedSlot one, MovedSlot other) {
    for (SlotSource source : one.sources()) {
      String name = source.nameOn(one.service(), one.number(), null);
      if (other.sources().stream()
          .filter(its -> its.hasData() || source.hasData())
          .anyMatch(its -> its.nameOn(other.service(), other.number(), null).equals(name))) {
        return true;
      }
    }
    return false;
  }

  /** Tells the user what becomes of those slots. */
  String describe(List<MovedSlot> sharers, NodeRecord target, boolean taken) {
    String names = sharers.stream().map(MovedSlot::name).collect(Collectors.joining(", "));
    return taken
        ? "Also moved to %s, because they share a source with it: %s"
            .formatted(target.hostname(), names)
        : "These slots share a source with it on %s, and were not moved: %s. To take one along, run `meshctl service move --no-copy SLOT %s`; --all takes them all"
            .formatted(slot.hostname(slot.homeId()), names, target.hostname());
  }
}
