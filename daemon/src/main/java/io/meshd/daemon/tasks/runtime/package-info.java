/**
 * The interface of a task runtime, and what its implementations, {@code tasks.process} and {@code
 * tasks.container}, have in common. Must not know the cluster's state or frames.
 *
 * <p>RUNNING means ready: a task with published TCP ports is reported as running when it listens on
 * them, or after ten seconds at the latest.
 *
 * <p>A task is drained when an update, a rollback, a scale-down, a drained node or a constraint
 * ends it while another task of its service runs or starts; the only task of a service gets its
 * stop signal at once. A draining task gets no new flows, and its open ones continue. The node
 * waits until no TCP connection has come for a second (five seconds at most), then until the
 * connections to its listening ports have ended or its {@link io.meshd.api.settings.DrainTimeout}
 * is over. Then it sends the stop signal, the grace period begins, and open flows continue until
 * the task exits. Tasks of a removed service and tasks that listen nowhere are not drained. A
 * restarted daemon continues an unfinished drain or grace period.
 */
@NullMarked
package io.meshd.daemon.tasks.runtime;

import org.jspecify.annotations.NullMarked;
