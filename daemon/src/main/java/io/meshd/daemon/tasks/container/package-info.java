/**
 * Runs tasks as containers of the node's Docker Engine. Must not know the cluster's state: it is
 * given the specification of each task.
 *
 * <p>ContainerSupervisor implements {@code runtime.TaskRuntime} for containers, as {@code
 * process.TaskSupervisor} does for processes. ContainerTask takes one task through its states on a
 * virtual thread: it pulls the image, makes the networks and the container, and starts it. Then it
 * asks the Engine for the container's state after every event. While there are none, it looks every
 * ten seconds whether the process is alive, and asks the Engine once a minute. A task is running
 * when its health check succeeds, or without one when it listens on its published ports. Containers
 * outlive the daemon and are found again by their IDs.
 *
 * <p>The task of a Compose project's plain service outlives its process, and starts the same
 * container again. The Engine's restart policy is always {@code no}: after a boot it would start a
 * container without its secrets, whose task may have been replaced.
 *
 * <p>For a task's networks the Engine has networks with {@code --subnet} and {@code -o
 * mesh.for=tasks}, which accept other containers only if the cluster's network is attachable. When
 * the Engine starts a container, meshd's network plugin makes its interfaces. The container's
 * endpoint names the task ({@code DriverOpts: mesh.task}), so the plugin gives it the address that
 * the cluster gave the task. Its port in the switch is the task's, so virtual IPs, published ports
 * and drains work as for processes.
 *
 * <p>OrphanContainers removes containers (label {@code io.meshd.task}, and a task's name) and
 * networks of tasks that this node does not know. Ended containers stay for their logs, as long as
 * the task is in its service's history. While there is no leader, a task that ends runs again under
 * its ID; the containers of its last runs stay too, under other names. Only nodes that report an
 * Engine get such tasks.
 */
@NullMarked
package io.meshd.daemon.tasks.container;

import org.jspecify.annotations.NullMarked;
