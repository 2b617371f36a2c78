/**
 * The runtime for tasks that are processes in their own namespaces, with their logs and {@code
 * exec}. Must not know the cluster's state or frames.
 *
 * <p>Processes run in their own sessions and control groups and are found again by pid and start
 * time, so they outlive the daemon. A task's mount namespace is a slave of the node's: the node's
 * mounts reach the task, the task's mounts never reach the node.
 */
@NullMarked
package io.meshd.daemon.tasks.process;

import org.jspecify.annotations.NullMarked;
