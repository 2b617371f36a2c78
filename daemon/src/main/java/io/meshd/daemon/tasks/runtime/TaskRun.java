package io.meshd.daemon.tasks.runtime;

/**
 * One run of a task that was started more than once; the restart policy counts them.
 *
 * @param from when its command was started, or when that failed; RFC 3339, as {@code to}
 * @param to when it ended
 * @param end how it ended
 */
public record TaskRun(String from, String to, TaskStatus.Phase end) {}
