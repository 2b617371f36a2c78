/**
 * Compares what tasks see on meshd and on Docker Swarm, on hosts that their owners have configured.
 * {@link io.meshd.testcluster.hosts.HostProfile} and {@link io.meshd.testcluster.hosts.ProbeStack}
 * have the settings, and {@code lib/probe} is the program in the tasks.
 */
@NullMarked
package io.meshd.testcluster.hosts;

import org.jspecify.annotations.NullMarked;
