/**
 * Proposes commands to the Raft log, waits for their outcome, and writes the audit log. Knows state
 * and raft; of HTTP only the request that a change came with.
 */
@NullMarked
package io.meshd.daemon.cluster.command;

import org.jspecify.annotations.NullMarked;
