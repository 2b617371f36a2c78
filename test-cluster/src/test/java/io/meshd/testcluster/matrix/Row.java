package io.meshd.testcluster.matrix;

import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Set;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** A row of the matrix: a fault, the roles that get it, and what must be observed. */
final class Row {
  enum Role {
    LEADER,
    FOLLOWER,
    WORKER,
    /** A worker with {@code flow-cache: kernel}. */
    EBPF_WORKER
  }

  /**
   * Effects that a fault has by its nature.
   *
   * @param seconds for how long after the fault has begun
   */
  record Excuse(String why, int seconds, Set<Effect> effects) {
    Excuse {
      if (effects.contains(Effect.HEALTHY_TRAFFIC_FAILS)) {
        throw new IllegalArgumentException("healthy nodes must not be affected: " + why);
      }
    }

    static Excuse untilHealed(String why, Effect... effects) {
      return atFirst(Integer.MAX_VALUE, why, effects);
    }

    static Excuse atFirst(int seconds, String why, Effect... effects) {
      return new Excuse(why, seconds, Set.of(effects));
    }
  }

  record Cell(Row row, Role role) {
    @Override
    public String toString() {
      return row.name + "/" + role.name().toLowerCase(Locale.ROOT).replace('_', '-');
    }
  }

  final String name;
  final NodeFault fault;
  final int seconds;
  private final List<Role> roles;
  private final List<Excuse> excuses = new ArrayList<>();
  @Nullable Diagnosis diagnosis;
  MatrixCluster.Equipment equipment = MatrixCluster.Equipment.PLAIN;

  /** Whether the fault is on the link to the leader, whose two ends then are both involved. */
  boolean linkToLeader;

  boolean getsNewRules;
  FloatingRun.@Nullable Outcome floating;

  /**
   * @param seconds how long the fault lasts; with a diagnosis, also until the service has changed
   *     and doctor has responded
   */
  Row(String name, NodeFault fault, int seconds, Role... roles) {
    this.name = name;
    this.fault = fault;
    this.seconds = seconds;
    this.roles = List.of(roles);
  }

  Row doctor(Diagnosis expected) {
    diagnosis = expected;
    return this;
  }

  Row except(Excuse... natural) {
    excuses.addAll(List.of(natural));
    return this;
  }

  Row needs(MatrixCluster.Equipment needed) {
    equipment = needed;
    return this;
  }

  Row onLinkToLeader() {
    linkToLeader = true;
    return this;
  }

  /** The sick node must enforce a rule that is added during the fault. */
  Row getsNewRules() {
    getsNewRules = true;
    return this;
  }

  /** The row is about a floating address, which the sick node holds. */
  Row floatingAddress(FloatingRun.Outcome expected) {
    floating = expected;
    return this;
  }

  boolean accepts(Effect effect, double second) {
    return excuses.stream().anyMatch(e -> e.effects().contains(effect) && second <= e.seconds());
  }

  Stream<Cell> cells() {
    return roles.stream().map(role -> new Cell(this, role));
  }
}
