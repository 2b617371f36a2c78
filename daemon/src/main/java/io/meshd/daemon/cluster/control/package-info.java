/**
 * The calls between nodes on :2377: their client, heartbeats and node liveness, reports to the
 * leader, forwarded API calls. Knows state and security, no tasks and no frames.
 */
@NullMarked
package io.meshd.daemon.cluster.control;

import org.jspecify.annotations.NullMarked;
