/**
 * The network plugin {@code meshd} of the node's Docker Engine: networks and addresses by Docker's
 * protocol (libnetwork, docs/remote.md and docs/ipam.md), on a unix socket where the Engine looks
 * for plugins. The cluster assigns the addresses, and the reconciler makes the TAPs. Must not know
 * frames.
 *
 * <p>{@code docker network create -d meshd --ipam-driver meshd -o mesh.network=mynet mynet} makes a
 * network of the Engine that represents the cluster's {@code mynet}. OverlayLookup finds the
 * cluster's network by {@code --subnet}, by {@code --ipam-opt mesh.network=X}, by {@code -o
 * mesh.network=X}, or by its own name. Docker requests a pool before it sends the last two, so it
 * gets a placeholder of class E.
 *
 * <p>When a container starts:
 *
 * <ol>
 *   <li>{@code RequestAddress}: IpamDriver has the leader make an endpoint, or finds the address
 *       that the cluster gave the task. Docker does not say what the address is for, so it is held
 *       for a minute at most.
 *   <li>{@code CreateEndpoint}: NetworkDriver writes the address's owner to disk ({@code
 *       docker-networks.json}) and waits until this node's tables have it.
 *   <li>{@code Join}: {@code reconcile.ContainerTaps} makes the TAP. Docker moves it into the
 *       container, while the data plane keeps its descriptor. The answer has no gateway, so the
 *       container's default route is Docker's own bridge; on an {@code --internal} network it has
 *       none.
 *   <li>{@code EndpointOperInfo}: HostsFiles corrects the container's /etc/hosts, if need be.
 *   <li>EngineWatch gets an event of the start, and ContainerNames tells the cluster the
 *       container's name and aliases.
 * </ol>
 *
 * <p>Containers ask Docker's own name server, 127.0.0.11, and Join has {@code dns.NodeNames} answer
 * there first. For some tasks Docker forwards other names to 169.254.53.53, their {@code --dns}:
 * the switch answers for that address on every overlay. Earlier versions needed it in the Engine's
 * {@code dns} setting, so Docker's bridges and the host still have external DNS there.
 *
 * <p>Docker announces an endpoint once, so both sides compare after an absence. A restarted meshd
 * finds its TAPs in the containers by their MACs. OrphanEndpoints compares with the Engine's
 * endpoints whenever the Engine comes back and every 30 seconds, and removes those that no
 * container has. While dockerd is away nothing is removed, because its containers may run.
 * dockerd's own start waits for the plugin, so meshd starts first. If meshd does not run or the
 * cluster has no leader when dockerd starts or restarts a container, MissedStarts starts the
 * container later. WaitingContainers does the same for containers whose network did not exist yet,
 * and TaskSidecars for those that join a namespace of a task. LeaveCleanup takes containers off the
 * networks when the node leaves.
 */
@NullMarked
package io.meshd.daemon.tasks.plugin;

import org.jspecify.annotations.NullMarked;
