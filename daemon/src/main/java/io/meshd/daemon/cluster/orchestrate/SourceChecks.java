package io.meshd.daemon.cluster.orchestrate;

import io.meshd.api.Containers;
import io.meshd.daemon.state.NodeRecord;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** Asks a node whether it has a slot's data, before a constraint sends the slot there. */
@FunctionalInterface
public interface SourceChecks {

  /** For a leader that cannot call other nodes. No node confirms anything. */
  SourceChecks NONE = (_, _) -> new Result(Verdict.UNKNOWN, "it cannot be asked");

  /** What a node has found. */
  enum Verdict {
    /** Every source exists, and is not empty. */
    PRESENT,
    MISSING,
    EMPTY,
    /** The node is too old, does not respond, or cannot read a source. */
    UNKNOWN
  }

  /** {@code detail}: the source that is missing or empty, or why the verdict is unknown. */
  record Result(Verdict verdict, String detail) {}

  /**
   * Returns the node's result if it is at most a few seconds old. Otherwise asks the node in the
   * background. Never blocks.
   *
   * @param mounts without templates
   * @return null until the node has responded for the first time, so call again soon
   */
  @Nullable Result of(NodeRecord node, List<Containers.Mount> mounts);
}
