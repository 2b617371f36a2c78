/**
 * Checks requests, and changes nothing. The machine runs some of these checks, so a stricter one
 * needs a new log format: old entries must replay with their old results.
 */
@NullMarked
package io.meshd.daemon.state.check;

import org.jspecify.annotations.NullMarked;
