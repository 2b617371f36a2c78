package io.meshd.daemon.state;

import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The ancestry of a state. A version number does not identify a state: managers that return to
 * older disks, a restored manager and both sides of a forced cluster count on from the same number.
 * So each leader begins a {@link Term} with a unique ID, and a state is identified by its {@link
 * Position}: its term and its version.
 *
 * <pre>
 *   a ---- b ---- c      the history that a node followed
 *          '----- d      that of managers which returned to a snapshot from term b
 * </pre>
 *
 * <p>A node's versions only rise, also from one history to the next: the managers skip past the
 * node's version before it adopts theirs. So the rest of a node compares plain version numbers.
 *
 * @param terms the last {@value #KEPT}, the oldest first; none until all managers know {@link
 *     CommandFormat#TERMS}
 * @param version of the state
 */
public record History(List<Term> terms, long version) {
  /** Versions that a new history skips: more than another one can have used meanwhile. */
  public static final long GAP = 1_000_000_000;

  public static final int KEPT = 32;

  /**
   * The versions that one leader has made.
   *
   * @param after the last version of the term before
   * @param forcedAt RFC 3339 if a forced cluster or a restore began the term, else null
   */
  public record Term(String id, long after, @Nullable String forcedAt) {}

  /** {@code term}: empty if the state has none. */
  public record Position(String term, long version) {}

  /** The last change that a user asked for: its version, and its time as RFC 3339. */
  public record UserChange(long version, String at) {}

  public static History of(ClusterState state) {
    ClusterRecord cluster = state.cluster();
    List<Term> terms = cluster == null ? null : cluster.terms();
    return new History(terms == null ? List.of() : terms, state.version());
  }

  /** Whether the managers have skipped versions between the two. */
  public static boolean hasGap(long from, long to) {
    return to - from >= GAP / 2;
  }

  /** The position of the state itself. */
  public Position end() {
    return new Position(terms.isEmpty() ? "" : terms.getLast().id, version);
  }

  /** Whether this history is known to have passed through that position. */
  public boolean contains(Position position) {
    int index = indexOf(position.term);
    return index >= 0 && position.version <= endOf(index);
  }

  /** Also true where only the version can tell: without terms, or before those that are kept. */
  public boolean mayContain(Position position) {
    if (terms.isEmpty() || position.term.isEmpty()) {
      return position.version <= version;
    }
    return indexOf(position.term) < 0
        ? position.version <= terms.getFirst().after
        : contains(position);
  }

  /** Whether neither history can be an earlier part of the other. */
  public boolean hasPartedFrom(History other) {
    return !mayContain(other.end()) && !other.mayContain(end());
  }

  /** The last version that both histories share; 0 if they have no term in common. */
  public long sharedWith(History other) {
    for (int index = terms.size() - 1; index >= 0; index--) {
      int theirs = other.indexOf(terms.get(index).id);
      if (theirs >= 0) {
        return Math.min(endOf(index), other.endOf(theirs));
      }
    }
    return 0;
  }

  /** The time of the last forced cluster or restore after that version, or null. */
  public @Nullable String forcedAfter(long earlier) {
    for (Term term : terms.reversed()) {
      if (term.after >= earlier && term.forcedAt != null) {
        return term.forcedAt;
      }
    }
    return null;
  }

  private int indexOf(String id) {
    int index = terms.size() - 1;
    while (index >= 0 && !terms.get(index).id.equals(id)) {
      index--;
    }
    return index;
  }

  private long endOf(int index) {
    return index == terms.size() - 1 ? version : terms.get(index + 1).after;
  }
}
