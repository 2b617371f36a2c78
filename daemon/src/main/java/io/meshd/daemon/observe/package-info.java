/**
 * Reports what the node and the cluster do: doctor, trace, metrics, health checks and the
 * dashboard. Reads the other parts; only {@code rest} and {@code node} use it.
 */
@NullMarked
package io.meshd.daemon.observe;

import org.jspecify.annotations.NullMarked;
