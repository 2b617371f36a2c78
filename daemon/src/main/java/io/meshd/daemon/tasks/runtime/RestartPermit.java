package io.meshd.daemon.tasks.runtime;

import org.jspecify.annotations.Nullable;

/**
 * What the cluster's state says to a task that keeps its container.
 *
 * @param mayStart whether a current state wants the task to run here, and forwarding is ready
 * @param mustStop whether a current state wants the container stopped, but kept
 * @param requestedRun the {@link io.meshd.api.TaskExits#runId} that a deploy asks to start, or null
 * @param whole the task's specification, if a reboot has left only its outline; else null
 */
public record RestartPermit(
    boolean mayStart,
    boolean mustStop,
    @Nullable String requestedRun,
    @Nullable DesiredTask whole) {}
