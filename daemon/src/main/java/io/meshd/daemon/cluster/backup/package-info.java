/**
 * Backups: one manager's identity and the cluster's state in a file, from which a manager starts
 * again on an empty disk. Must not know the API or the Raft log.
 */
@NullMarked
package io.meshd.daemon.cluster.backup;

import org.jspecify.annotations.NullMarked;
