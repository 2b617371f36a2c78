package io.meshd.testcluster.matrix;

import io.meshd.testcluster.matrix.MatrixCluster.Equipment;
import io.meshd.testcluster.matrix.SequenceStep.Kind;
import java.util.Comparator;
import java.util.EnumSet;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.stream.Stream;

/**
 * What the steps so far have done to a cluster: which steps are possible, whether there must be a
 * quorum, and whether all is sound. It never looks at the cluster.
 */
final class SequenceModel {
  private static final Set<Kind> WITHOUT_NODE =
      EnumSet.of(Kind.MANAGERS_KILLED, Kind.HEAL, Kind.BLACKOUT, Kind.REVERTED_MANAGERS);

  /** Faults that would also hit a node that boots meanwhile. */
  private static final String EXCLUSIVE = "locked|clock-.*|managers-killed";

  private static final String MANAGER_KEEPS_VOTING = "4789-.*|log-blocked|engine-hung";

  private final List<String> nodes;
  private final List<String> firstManagers;
  private final Set<String> managers;
  private final Set<String> off = new HashSet<>();
  private final Set<String> renumbered = new HashSet<>();
  private final Set<String> drained = new HashSet<>();
  private final Set<String> sick = new HashSet<>();

  /** Nodes that have left, and that the managers still list. */
  private final Set<String> left = new HashSet<>();

  private final Set<String> removed = new HashSet<>();

  /** Nodes that have missed changes, which a cluster that they force would lose. */
  private List<String> behind = List.of();

  private String fault = "";
  private String pinned = "n1";
  private Kind web = Kind.REPAIR;
  private Equipment equipment = Equipment.PLAIN;

  SequenceModel(int nodes, int managers) {
    this.nodes = MatrixCluster.NODES.subList(0, nodes);
    firstManagers = this.nodes.subList(0, managers);
    this.managers = new HashSet<>(firstManagers);
  }

  List<SequenceStep> possibleSteps() {
    Stream<String> kinds = Stream.of(Kind.values()).filter(k -> k != Kind.FAULT).map(Kind::word);
    return Stream.concat(kinds, SequenceStep.FAULTS.keySet().stream())
        .flatMap(
            name ->
                Stream.concat(Stream.of(""), nodes.stream()).map(n -> new SequenceStep(name, n)))
        .filter(step -> step.node().isEmpty() != needsNode(step.kind()) && isPossible(step))
        .toList();
  }

  private static boolean needsNode(Kind kind) {
    return !WITHOUT_NODE.contains(kind) && !SequenceServices.changesWeb(kind);
  }

  private boolean isPossible(SequenceStep step) {
    String node = step.node();
    boolean calm = fault.isEmpty();
    boolean canReboot = !fault.matches(EXCLUSIVE) && !sick.contains(node);
    boolean canChangeNodes = calm && hasQuorum();
    return switch (step.kind()) {
      case FAULT -> calm && isUsable(node) && suits(step.row(), node);
      case HEAL -> !calm;
      case STOP, SHUTDOWN, POWER_LOSS -> canReboot && isMember(node) && isOn(node);
      case BLACKOUT -> calm && off.size() < nodes.size();
      case BOOT -> canReboot && !isOn(node);
      case LEAVE -> canChangeNodes && isUsable(node) && canSpare(node);
      case REMOVE -> canChangeNodes && !removed.contains(node) && canSpare(node);
      case JOIN -> canChangeNodes && isOn(node) && !isUsable(node);
      case PROMOTE -> canChangeNodes && isUsable(node) && wasManager(node) && !isManager(node);
      case DRAIN -> hasQuorum() && isMember(node) && !isDrained(node);
      case ACTIVATE -> hasQuorum() && isUsable(node) && isDrained(node);
      case NEW_ADDRESS -> calm && isUsable(node);
      case OLD_ADDRESS -> calm && isOn(node) && renumbered.contains(node);
      case MANAGERS_KILLED, REVERTED_MANAGERS -> nodesAreSound();
      case REVERTED_DISK -> nodesAreSound() && isMember(node);
      case FORCED_CLUSTER -> calm && isUsable(node) && isManager(node) && !behind.contains(node);
      case FORCED_SPLIT -> nodesAreSound() && isManager(node) && managers.size() == 3;
      case PIN -> hasQuorum() && isUsable(node) && !isDrained(node) && !node.equals(pinned);
      case NO_TASKS, SCALED_TO_ZERO, NO_SERVER, FULL_SUBNET, SLOW_UPDATE, FAILED_UPDATE ->
          hasQuorum() && web == Kind.REPAIR;
      case REPAIR -> hasQuorum() && web != Kind.REPAIR;
    };
  }

  private boolean suits(Row row, String node) {
    if (row.equipment != Equipment.PLAIN
        && equipment != Equipment.PLAIN
        && row.equipment != equipment) {
      return false;
    } else if (row.name.matches("locked|corrupt-raft-log")) {
      return nodesAreSound() && isManager(node) && managers.size() == 3;
    } else if (row.name.matches("corrupt-.*|.*-link")) {
      return !isManager(node);
    }
    return !(row.linkToLeader || row.name.matches(EXCLUSIVE)) || nodesAreSound();
  }

  /** Whether the other managers have a quorum without this node. */
  private boolean canSpare(String node) {
    List<String> others = managers().stream().filter(manager -> !manager.equals(node)).toList();
    return 2 * others.stream().filter(this::votes).count() > others.size();
  }

  void apply(SequenceStep step) {
    boolean hasItsNode =
        needsNode(step.kind()) ? nodes.contains(step.node()) : step.node().isEmpty();
    if (!hasItsNode || !isPossible(step)) {
      throw new IllegalArgumentException(step + " is not one of " + possibleSteps());
    }
    String node = step.node();
    switch (step.kind()) {
      case FAULT -> {
        equipment = equipment == Equipment.PLAIN ? step.row().equipment : equipment;
        if (step.row().diagnosis != null) {
          fault = step.name();
          sick.add(node);
        }
      }
      case MANAGERS_KILLED -> {
        fault = step.name();
        sick.addAll(managers);
      }
      case HEAL -> {
        fault = "";
        sick.clear();
      }
      case STOP, SHUTDOWN, POWER_LOSS -> off.add(node);
      case BLACKOUT -> off.addAll(nodes);
      case BOOT -> off.remove(node);
      case LEAVE -> {
        managers.remove(node);
        left.add(node);
      }
      case REMOVE -> {
        Stream.of(managers, left).forEach(set -> set.remove(node));
        removed.add(node);
      }
      case JOIN -> {
        Stream.of(managers, left, removed, renumbered, drained).forEach(set -> set.remove(node));
        if (wasManager(node)) {
          managers.add(node);
        }
      }
      case PROMOTE -> managers.add(node);
      case DRAIN -> drained.add(node);
      case ACTIVATE -> drained.remove(node);
      case NEW_ADDRESS -> renumbered.add(node);
      case OLD_ADDRESS -> renumbered.remove(node);
      case REVERTED_DISK, REVERTED_MANAGERS -> {}
      case FORCED_CLUSTER -> {
        off.addAll(managersExcept(node));
        managers.retainAll(Set.of(node));
      }
      case FORCED_SPLIT -> managers.retainAll(Set.of(node));
      case PIN -> pinned = node;
      case NO_TASKS, SCALED_TO_ZERO, NO_SERVER, FULL_SUBNET, SLOW_UPDATE, FAILED_UPDATE, REPAIR ->
          web = step.kind();
    }
    if (hasQuorum()) {
      behind = nodes.stream().filter(other -> !isUsable(other)).toList();
    }
  }

  /** Returns the possible steps that undo an earlier one. They lead to a sound cluster. */
  List<SequenceStep> repairs() {
    Set<Kind> repairs =
        EnumSet.of(
            Kind.HEAL,
            Kind.BOOT,
            Kind.JOIN,
            Kind.PROMOTE,
            Kind.ACTIVATE,
            Kind.OLD_ADDRESS,
            Kind.REPAIR);
    return possibleSteps().stream().filter(step -> repairs.contains(step.kind())).toList();
  }

  /** Whether there must be a quorum. With a sick manager there may be one nevertheless. */
  boolean hasQuorum() {
    return canSpare("");
  }

  private boolean votes(String manager) {
    return isReachable(manager) && (!sick.contains(manager) || fault.matches(MANAGER_KEEPS_VOTING));
  }

  /** Whether doctor has no reason to warn. */
  boolean isSound() {
    return nodesAreSound()
        && isMember(pinned)
        && !isDrained(pinned)
        && EnumSet.of(Kind.REPAIR, Kind.SCALED_TO_ZERO, Kind.SLOW_UPDATE).contains(web);
  }

  boolean nodesAreSound() {
    return fault.isEmpty() && nodes.stream().allMatch(n -> removed.contains(n) || isUsable(n));
  }

  /** Whether nothing is wrong with the node itself. */
  boolean isUsable(String node) {
    return isReachable(node) && !sick.contains(node);
  }

  /** Whether the node is a member that runs at its advertised address. */
  boolean isReachable(String node) {
    return isMember(node) && isOn(node) && !renumbered.contains(node);
  }

  boolean isMember(String node) {
    return !left.contains(node) && !removed.contains(node);
  }

  boolean isRemoved(String node) {
    return removed.contains(node);
  }

  boolean isOn(String node) {
    return !off.contains(node);
  }

  boolean isDrained(String node) {
    return drained.contains(node);
  }

  boolean isManager(String node) {
    return managers.contains(node);
  }

  boolean wasManager(String node) {
    return firstManagers.contains(node);
  }

  List<String> managers() {
    return managersExcept("");
  }

  List<String> managersExcept(String node) {
    return nodes.stream().filter(other -> isManager(other) && !other.equals(node)).toList();
  }

  /** Returns the healthiest manager, other than this node. */
  String managerExcept(String node) {
    return managersExcept(node).stream()
        .max(
            Comparator.comparing(this::isUsable)
                .thenComparing(this::votes)
                .thenComparing(this::isOn))
        .orElseThrow();
  }

  String manager() {
    return managerExcept("");
  }

  /** Returns the node of the service solo. */
  String pinned() {
    return pinned;
  }

  /** Returns the last step that changed the service web; {@link Kind#REPAIR} if it is intact. */
  Kind web() {
    return web;
  }

  /** Returns what the steps so far need. */
  Equipment equipment() {
    return equipment;
  }
}
