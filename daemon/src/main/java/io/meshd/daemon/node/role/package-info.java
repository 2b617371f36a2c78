/**
 * The roles of a node in a cluster: manager, worker and locked manager, where each gets the state
 * from, and how a node learns that its role changes. Must not know frames, published ports, how
 * tasks run, or Docker's API.
 */
@NullMarked
package io.meshd.daemon.node.role;

import org.jspecify.annotations.NullMarked;
