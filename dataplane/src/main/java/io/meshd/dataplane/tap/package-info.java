/**
 * TAP devices: opening and re-attaching them, the choice of a frame's queue, and the virtio header
 * before each frame. Knows no tables.
 */
@NullMarked
package io.meshd.dataplane.tap;

import org.jspecify.annotations.NullMarked;
