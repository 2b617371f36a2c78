package io.meshd.daemon.observe.overview;

import org.jspecify.annotations.Nullable;

/**
 * The last reading of a node.
 *
 * @param reading null if there never was one
 * @param ageMillis its age
 * @param silent why there is no newer reading; null if this one is current
 */
record LastReading<R>(@Nullable R reading, long ageMillis, @Nullable String silent) {}
