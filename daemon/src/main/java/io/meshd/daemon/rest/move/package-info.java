/**
 * Moves a slot and its volumes to another node. The leader checks and records the move ({@link
 * io.meshd.daemon.rest.move.MoveRoutes}), and the target fetches each volume directly from the
 * source ({@link io.meshd.daemon.rest.move.VolumeRoutes}). Stopping and starting the task is the
 * orchestrator's part.
 */
@NullMarked
package io.meshd.daemon.rest.move;

import org.jspecify.annotations.NullMarked;
