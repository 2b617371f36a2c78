/**
 * Enforces {@code io.meshd.allow-to} by nftables rules in each task's own network namespace. There
 * they need no daemon, and a reload of the host's firewall does not reach them. The task cannot
 * change or bypass them, because {@code state.check.EgressCheck} and the runtimes deny it the
 * capabilities. Must not know the Engine or frames.
 */
@NullMarked
package io.meshd.daemon.tasks.egress;

import org.jspecify.annotations.NullMarked;
