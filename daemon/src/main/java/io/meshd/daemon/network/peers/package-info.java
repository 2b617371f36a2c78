/**
 * What the nodes announce to each other by gossip: which nodes are alive, which endpoints they
 * have, and which of these answer. The state says what should be; gossip says what is, and {@link
 * io.meshd.daemon.network.peers.LiveState} combines both.
 *
 * <p>Each node follows the topics of its networks and publishes its own endpoints there: {@code
 * endpoint/ID} with address and MAC, and {@code backend/ID} while the endpoint takes new flows, or
 * only existing ones. DNS, virtual IPs, published ports and the switch see only the corrected
 * state:
 *
 * <ul>
 *   <li>An endpoint counts only where the state gave its node that address, or where it comes with
 *       an assignment that the managers have signed and that is newer than the state.
 *   <li>A task runs when its node says so. It ends when its node or the state says so first.
 *   <li>A task that does not run yet counts as the state has it. Its node announces it just before
 *       the command starts. If its first packet is faster than the state, the switch holds it.
 *   <li>Tasks of a dead node leave the tables, but are remembered in case it returns. For a node
 *       that never announced anything, the state counts; so it does for a dead one that the leader
 *       still hears.
 *   <li>Tasks of a node that restarts its daemon, or does not respond on the data path, are used
 *       only if their service has no others.
 * </ul>
 *
 * <p>Seeds and keys come with the state, so every new version renews both. Gossip begins only with
 * keys and the node's first endpoints, so that a restart does not withdraw them. The leader judges
 * nodes by gossip too, and by their calls: traffic avoids a node that gossip only suspects when it
 * has not called for three seconds.
 */
@NullMarked
package io.meshd.daemon.network.peers;

import org.jspecify.annotations.NullMarked;
