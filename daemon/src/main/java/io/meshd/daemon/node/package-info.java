/**
 * Starts, connects and stops the parts of a node. Uses every other package; none uses this one.
 * Begin with {@link io.meshd.daemon.node.Node}.
 *
 * <pre>
 * Node                 starts these four in this order
 *   NodeForwarding     switch, published ports, DNS, floating addresses and gossip
 *   CurrentRole        manager, worker or locked manager (package role)
 *   NodeTasks          the tasks' runtimes, their reconciler, the network plugin
 *   NodeApi            listeners and routes; NodeInspection reads the other three for it
 * LocalSwarm           passes the API's calls that change the node to these:
 *   ClusterEntry       init, join and restore
 *   RoleChanges        promotion, demotion and unlock
 *   ClusterExit        leave
 * </pre>
 */
@NullMarked
package io.meshd.daemon.node;

import org.jspecify.annotations.NullMarked;
