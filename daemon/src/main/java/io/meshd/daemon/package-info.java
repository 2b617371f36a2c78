/**
 * Starts meshd and connects its parts. Knows every other package; no other package knows this one.
 * Each object owns those below it:
 *
 * <pre>
 * Meshd                  the process: its start and end
 *   NodeShutdown         instead of the daemon: stops the tasks when the machine shuts down
 *   MeshdNode            the API's servers and routes
 *     NodeMembership     joins and leaves clusters, changes the node's role
 *       AddressWait      the node in a cluster while the machine lacks its address
 *       ActiveNode       the node while it is in a cluster
 *         Forwarding     the data plane, opened first
 *         ClusterMember  the role: manager, worker or locked manager (package membership)
 *         NodeComponents tasks, published ports, names, gossip, reconciler
 * </pre>
 */
@NullMarked
package io.meshd.daemon;

import org.jspecify.annotations.NullMarked;
