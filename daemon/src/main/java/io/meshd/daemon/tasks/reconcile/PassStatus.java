package io.meshd.daemon.tasks.reconcile;

/**
 * Statistics of a node's reconcile passes.
 *
 * @param passes number of passes so far
 * @param failures passes that left something to be done
 * @param seconds total time of all passes
 * @param version of the state that is in place; 0 before the first pass
 */
public record PassStatus(long passes, long failures, double seconds, long version) {}
