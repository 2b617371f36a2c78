/**
 * The state machine, which only managers run: applies a command to a draft of the next state, or
 * refuses it.
 */
@NullMarked
package io.meshd.daemon.state.machine;

import org.jspecify.annotations.NullMarked;
