/**
 * Judges whether services have the tasks that they should, for the doctor and the metrics alike.
 *
 * <p>It is a pure function of the state and the time, so it remembers nothing and gives the same
 * result on a new leader. Whether a port reaches these tasks is not its concern.
 */
@NullMarked
package io.meshd.daemon.observe.service;

import org.jspecify.annotations.NullMarked;
