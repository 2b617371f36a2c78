package io.meshd.daemon.tasks.container;

/**
 * What keeps container tasks from filling the Engine's disk.
 *
 * @param limitsLogs whether new containers get a {@link LogLimit}
 */
public record DiskSavers(ImageCleanup images, boolean limitsLogs) {}
