/**
 * Keeps the cluster to one {@link io.meshd.daemon.state.History}, after reverted disks, a restore
 * or a forced cluster. Knows nothing of how states are streamed, or of how a role changes.
 *
 * <ul>
 *   <li>Each leader begins a term ({@code TermKeeper}).
 *   <li>A manager with a quorum skips past the version of a node that comes from another history
 *       ({@code VersionSkips}). The node then adopts the state, unless it has left that history
 *       before ({@code HistoryChoice}).
 *   <li>Nodes look for managers that have a quorum and another history ({@code RivalSearch}). A
 *       {@code Rival} says which side gives way.
 * </ul>
 */
@NullMarked
package io.meshd.daemon.cluster.history;

import org.jspecify.annotations.NullMarked;
