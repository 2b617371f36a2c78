/**
 * Traces a packet's path through names, switches and published ports. Each answer comes from the
 * part that does the work, not from an imitation.
 *
 * <p>{@code meshctl trace} sends no packet. The leader looks up the endpoints in the state, and
 * asks each node on the path about its own part ({@code GET /mesh/v1/local/trace} on :2377). There
 * a name is a DNS message through the real Responder, and a packet is a real frame, an ARP request
 * before it, through a switch on the loops' own tables, with counters of its own and a balancer
 * that sees the real loads and changes none. For another node it becomes the VXLAN datagram itself,
 * sealed where the network is encrypted, which that node opens with its own keys. The reason at the
 * end is the counter that a real packet would have raised.
 *
 * <p>A trace does not see the underlay between the nodes, except for what a path is known to carry,
 * nor the tasks' own routes and firewalls, nor flows that are open already. Of the host's firewall
 * it reads only DOCKER-USER, for ingress ports.
 */
@NullMarked
package io.meshd.daemon.observe.trace;

import org.jspecify.annotations.NullMarked;
