/**
 * Floating addresses: one node has the address on its link and announces it, and another takes it
 * when that node fails. Needs no manager. Knows no listeners: every node binds the published ports
 * on the address in advance (package ingress).
 *
 * <p>The link decides whether the address is free: a node takes it only if nobody responds to ARP
 * or neighbor solicitations for it, or if the holder hands it over. That notices a power loss
 * faster than gossip, and the address stays where it is while the holder's daemon is replaced. It
 * also keeps nodes from taking another machine's address. Gossip orders the candidates and carries
 * the request to take over. {@code Election} and {@code Participant} have the rules. A holder that
 * is cut off from the cluster finds a successor on the link ({@code Candidates}).
 *
 * <p>The holder renews the address every second, with a lifetime of four seconds, so the kernel
 * removes it when the daemon is killed or hangs. Before a restart the lifetime is 30 seconds.
 *
 * <p>A node holds an address only while {@code PortFilter} closes the ports that must not respond
 * there.
 *
 * <p>TCP connections do not move with the address. So before a planned move the holder drops SYNs
 * ({@code SynFilter}) and lets its connections finish; clients repeat the SYN to the new holder.
 */
@NullMarked
package io.meshd.daemon.network.floating;

import org.jspecify.annotations.NullMarked;
