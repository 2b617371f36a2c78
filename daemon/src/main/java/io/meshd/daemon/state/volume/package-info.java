/**
 * Says which data of a service is on one node only, and what that means for its slots. {@link
 * io.meshd.daemon.state.volume.SlotHold} is the one decision on whether a slot may leave its node.
 * Reads states, and changes nothing.
 */
@NullMarked
package io.meshd.daemon.state.volume;

import org.jspecify.annotations.NullMarked;
