package io.meshd.testcluster.matrix;

import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * One step of a sequence, written as {@code NAME} or {@code NAME:NODE}.
 *
 * @param name of a {@link Kind} in lower case, or of a row of {@link FailureTable}
 * @param node empty if the step has none
 */
record SequenceStep(String name, String node) {
  enum Kind {
    /** A row of the matrix. One with a diagnosis lasts until {@link #HEAL}. */
    FAULT,
    MANAGERS_KILLED,
    HEAL,
    /** meshd gets SIGTERM, and then the machine is switched off. */
    STOP,
    /** The same after {@code meshd --stop-tasks}, as under systemd. */
    SHUTDOWN,
    POWER_LOSS,
    /** All nodes lose power. The following steps decide the boot order. */
    BLACKOUT,
    BOOT,
    LEAVE,
    /** {@code node rm --force}, whatever the node is doing. */
    REMOVE,
    /** The node joins again, with its first role and its current address. */
    JOIN,
    PROMOTE,
    DRAIN,
    ACTIVATE,
    NEW_ADDRESS,
    OLD_ADDRESS,
    /** The node returns to a copy of its disk from before many changes. */
    REVERTED_DISK,
    /** All managers do. */
    REVERTED_MANAGERS,
    /** The other managers lose power, and the node forces a new cluster. */
    FORCED_CLUSTER,
    /** The same, but the others boot and elect a leader before their link to the node works. */
    FORCED_SPLIT,
    /** The only task of the service {@code solo} moves to the node. */
    PIN,
    /** No node suits the service {@code web}, which the remaining kinds change too. */
    NO_TASKS,
    SCALED_TO_ZERO,
    NO_SERVER,
    FULL_SUBNET,
    /** An update that stays between two tasks. */
    SLOW_UPDATE,
    /** An update whose tasks exit, so that it pauses. */
    FAILED_UPDATE,
    REPAIR;

    String word() {
      return name().toLowerCase(Locale.ROOT).replace('_', '-');
    }
  }

  /** The rows by name, without those for floating addresses, which repeat the others' faults. */
  static final Map<String, Row> FAULTS =
      FailureTable.rows()
          .filter(row -> row.floating == null)
          .collect(
              Collectors.toMap(row -> row.name, row -> row, (first, _) -> first, TreeMap::new));

  /** Parses steps that are separated by commas. */
  static List<SequenceStep> parse(String steps) {
    return Stream.of(steps.split(",", -1))
        .map(step -> step.strip().split(":", 2))
        .map(parts -> new SequenceStep(parts[0], parts.length == 1 ? "" : parts[1]))
        .toList();
  }

  Kind kind() {
    return FAULTS.containsKey(name)
        ? Kind.FAULT
        : Kind.valueOf(name.toUpperCase(Locale.ROOT).replace('-', '_'));
  }

  /** Returns the row of a {@link Kind#FAULT}. */
  Row row() {
    return Objects.requireNonNull(FAULTS.get(name), name);
  }

  @Override
  public String toString() {
    return node.isEmpty() ? name : name + ":" + node;
  }
}
