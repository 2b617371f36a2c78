/**
 * Checks with real packets who can reach a service. {@code StackGenerator} draws a stack, {@code
 * ReferenceModel} says what each {@code Attempt} must give, and {@code RandomStacksTest} compares
 * that with the traffic, {@code service access} and {@code trace}. The model uses none of meshd's
 * code. {@code GuardsTest} tries each guard while meshd runs, restarts and is down.
 */
@NullMarked
package io.meshd.testcluster.access;

import org.jspecify.annotations.NullMarked;
