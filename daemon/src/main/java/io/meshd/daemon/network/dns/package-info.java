/**
 * Names: a DNS server on every network's gateway address, and on the local bridge for names of the
 * outside. Compiles zones from the cluster's state; knows nothing of tasks' processes, of the data
 * plane or of HTTP.
 *
 * <p>The hot path reads and writes messages on the buffer itself; Netty's codec-dns gives only the
 * numbers of types and codes, and is the other end in the tests: it would make an object per record
 * and does not compress names.
 *
 * <p>A process task's {@code /etc/resolv.conf} names the gateway of its first overlay, where
 * NameListener has sockets in the node namespace. The source address identifies the client, and the
 * zones of the client's networks are searched: for a process first that of the network on which it
 * asks, for a container all in Docker's order. Responder answers from a Zone; NodeNames has
 * ZoneCompiler make the zones anew from each state. AAAA records and {@code ip6.arpa} names follow
 * from the IPv4 addresses.
 *
 * <p>A container, a task's or a user's, has the Engine's 127.0.0.11 there. ContainerResolver
 * answers at that address, and leaves other names to the Engine. The Engine passes them back to
 * 169.254.53.53, on every overlay, for tasks that have their own resolvers or only internal
 * networks, and for all tasks that 0.4 or earlier has created.
 *
 * <p>Other names go to Forwarder, which asks the node's resolvers from the host's namespace; a
 * resolver of {@code --dns} is asked from the task's (TaskUpstreams). As in Docker, a name of one
 * label that is not the swarm's is asked outside too. A name like {@code web.example} is as well,
 * also where a network is called {@code example}. On the network {@code ingress} there are no
 * names. A task that is only on internal networks learns outside names from its {@code --dns}
 * resolvers there, or not at all. A container that a user runs learns none unless the Engine says
 * that it is on another network too. Of an attached namespace it is not known whether it has a way
 * out elsewhere, so its questions are forwarded.
 */
@NullMarked
package io.meshd.daemon.network.dns;

import org.jspecify.annotations.NullMarked;
