/**
 * Makes this node's tasks and endpoints match the state: their namespaces, interfaces and
 * processes. Reconciler does this in passes, whose steps its comment lists. It follows the
 * managers' state alone, never gossip, and proposes nothing.
 *
 * <p>A worker whose manager is gone keeps what it has, also after a restart, from its disk. A task
 * that ends while no leader has taken a report for five seconds runs again on its node by its
 * service's restart policy, with the same addresses (LocalRestart), so a leader that comes back has
 * nothing to replace.
 */
@NullMarked
package io.meshd.daemon.tasks.reconcile;

import org.jspecify.annotations.NullMarked;
