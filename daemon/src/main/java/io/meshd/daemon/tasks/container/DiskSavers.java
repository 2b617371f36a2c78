package io.meshd.daemon.tasks.container;

import java.util.function.BooleanSupplier;

/**
 * What keeps container tasks from filling the Engine's disk, and from being lost to a full one.
 *
 * @param limitsLogs whether new containers get a {@link LogLimit}
 * @param diskFull whether a disk of meshd or of the Engine is full; it must not block
 */
public record DiskSavers(ImageCleanup images, boolean limitsLogs, BooleanSupplier diskFull) {}
