package io.meshd.api;

/**
 * The oldest meshd that may run in one cluster with this one: the previous release, which is the
 * last line of {@code test-cluster/releases}.
 *
 * <p>An older node cannot join. One that is already a member stays with its tasks, but gets no new
 * ones, and the log keeps the previous release's format. While a manager is older, the leader
 * schedules nothing, and services and networks cannot be created or updated. So no other code needs
 * to allow for such nodes.
 */
public final class VersionFloor {
  public static final String RELEASE = "0.9";

  /** The log format of {@link #RELEASE}, by which nodes are compared. */
  public static final int FORMAT = 17;

  private VersionFloor() {}
}
