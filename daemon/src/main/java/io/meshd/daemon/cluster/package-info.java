/**
 * How the nodes agree: commands for the Raft log, the leader's scheduling, and the calls between
 * nodes on :2377.
 *
 * <p>Must not know {@code network} or {@code tasks}: managers decide by the state and by the nodes'
 * reports.
 */
@NullMarked
package io.meshd.daemon.cluster;

import org.jspecify.annotations.NullMarked;
