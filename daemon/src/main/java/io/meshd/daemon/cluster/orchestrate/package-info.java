/**
 * The leader's scheduling: creates tasks for services, assigns them to nodes, restarts and updates
 * them, and trims their history. Reads states and proposes commands, nothing else.
 *
 * <p>A task is up to date when it has its service's {@code specVersion}. A change to the task
 * template or a host-mode port makes a new version; placement, labels, published ports and
 * balancing do not. New constraints outdate only the tasks on nodes that they exclude. A rollback,
 * or an update to an earlier spec, restores its version, so tasks that have it stay. The first new
 * task of each slot shows whether an update works. Every manager reads from the log when that task
 * began to run (TaskStarts).
 */
@NullMarked
package io.meshd.daemon.cluster.orchestrate;

import org.jspecify.annotations.NullMarked;
