/**
 * What keeps traffic flowing. {@code peers} corrects the last known state by gossip. From the
 * result, {@code forwarding} programs the switch and the published ports of {@code ingress}, {@code
 * dns} serves names, and {@code floating} moves addresses.
 *
 * <p>Must not know {@code cluster}, {@code raft}, {@code tasks} or {@code http}: traffic never
 * waits for a manager, a task or the Docker Engine.
 */
@NullMarked
package io.meshd.daemon.network;

import org.jspecify.annotations.NullMarked;
