/**
 * What is stored and sent: commands, snapshots and deltas, with their encoding and their size. All
 * of it is released, and {@code GoldenFormatTest} pins it.
 */
@NullMarked
package io.meshd.daemon.state.format;

import org.jspecify.annotations.NullMarked;
