/**
 * The failure matrix: one node is sick, while a service changes and clients use every node. {@code
 * FailureTable} has the rows, and {@code CellRun} and {@code FloatingRun} the steps of a cell.
 * {@code RandomFailuresTest} combines the same faults with the life of nodes and services. Both see
 * only what users see.
 */
@NullMarked
package io.meshd.testcluster.matrix;

import org.jspecify.annotations.NullMarked;
