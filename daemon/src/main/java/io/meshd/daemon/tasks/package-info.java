/**
 * What runs on this node. {@code reconcile} makes the tasks match the state, through the runtimes
 * {@code process} and {@code container}. {@code engine} is the client of the Docker Engine, and
 * {@code plugin} its network driver.
 *
 * <p>Must not know {@code cluster} or {@code raft}: tasks keep running, and restart, without a
 * manager.
 */
@NullMarked
package io.meshd.daemon.tasks;

import org.jspecify.annotations.NullMarked;
