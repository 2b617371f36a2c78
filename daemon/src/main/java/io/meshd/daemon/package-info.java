/**
 * Starts meshd and connects its parts. Knows every other package; no other package knows this one.
 * Each object owns those below it:
 *
 * <pre>
 * Meshd                  the process: its start and end
 *   NodeShutdown         instead of the daemon: stops the tasks when the machine shuts down
 *   Node            the API's servers and routes
 *     LocalSwarm         the membership as the API sees it
 *     NodeMembership     whether the node is in a cluster
 *       ClusterEntry     init, join and restore
 *       RoleChanges      promotion, demotion and unlock
 *       AddressWait      the node in a cluster while the machine lacks its address
 *       NodeForwarding   switch, published ports, DNS and gossip: opened first, closed last
 *       ActiveNode       the rest of the node while it is in a cluster
 *         ClusterRole  the role: manager, worker or locked manager (package membership)
 *         NodeTasks the tasks' runtimes, their reconciler, the network plugin
 *         NodeInspection what doctor, trace and the metrics read
 * </pre>
 */
@NullMarked
package io.meshd.daemon;

import org.jspecify.annotations.NullMarked;
