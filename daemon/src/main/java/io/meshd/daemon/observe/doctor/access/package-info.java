/** Finds access rules that have no effect, or that can be bypassed. */
@NullMarked
package io.meshd.daemon.observe.doctor.access;

import org.jspecify.annotations.NullMarked;
