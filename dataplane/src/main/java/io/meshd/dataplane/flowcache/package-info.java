/**
 * The kernel's part of the data plane, for nodes with {@code flow-cache: kernel}: BPF programs
 * carry the frames that can be forwarded by the switch's tables alone. The switch decides about all
 * others.
 *
 * <pre>
 *  endpoint's namespace | the host's
 *        eth0 ----------+-- veth -- {@link io.meshd.dataplane.flowcache.PortProgram} -- underlay
 *                       |     |                       |
 *                       |     |                      TAP -- the switch
 *                       |     +-- {@link io.meshd.dataplane.flowcache.TapProgram} ---+
 * </pre>
 *
 * <p>{@link io.meshd.dataplane.flowcache.UnderlayProgram} receives frames from other nodes. The
 * programs check the same sources as the switch, and drop nothing: a frame that is unknown or not
 * allowed goes to the switch, by the TAP or by the underlay's socket, so that every drop has its
 * reason and its counter.
 *
 * <p>The switch gets:
 *
 * <ul>
 *   <li>ARP, neighbour discovery, multicast, fragments, and packets with IP options
 *   <li>SYNs of flows through virtual IPs or with a protected end, and those whose MSS is too big
 *   <li>frames that are too big for their path
 *   <li>batches of datagrams (UDP_SEGMENT) that no network card has cut apart, as over a veth
 *   <li>all frames of encrypted networks, and of endpoints that route for subnets
 *   <li>frames that a policy may refuse, and the UDP flows and pings of protected clients
 *   <li>frames of the node's own port with the gateway's address, as DNS has, or with the node's
 *       IPv6 address
 *   <li>frames to and from nodes for which the fast path is unsafe ({@link
 *       io.meshd.dataplane.flowcache.PeerSafety})
 *   <li>all frames between nodes that reach each other over IPv6. Their datagrams need a UDP
 *       checksum, which {@code bpf_skb_adjust_room} does not have the kernel write into the
 *       segments of a batch
 * </ul>
 *
 * <p>The maps of the programs are compiled from the {@link io.meshd.dataplane.ForwardingSpec};
 * frames only record who opened their flow. When the spec changes, entries that are no longer
 * allowed are removed before the switch has its new tables, and new ones are added after that.
 *
 * <p>Flows through virtual IPs are copied from the switch's flow table as soon as a backend has
 * answered ({@link io.meshd.dataplane.flowcache.BalancedFlows}).
 *
 * <p>Published ports need no flows, whatever their source address ({@link
 * io.meshd.dataplane.flowcache.PreservedProgram}).
 *
 * <p>The devices' filters hold the programs, and the programs hold their maps. So the kernel goes
 * on while the daemon is replaced, killed or hangs. It stops 30 seconds after the daemon last
 * renewed the lease, because an address may belong to another endpoint by then.
 *
 * <p>The kernel joins the TCP segments in received datagrams before the programs see them, as for
 * its own VXLAN. It does so only where a VXLAN device of its own has the port ({@link
 * io.meshd.dataplane.flowcache.VxlanPort}).
 *
 * <p>Needs Linux 5.13 (GRO on veths) and CAP_BPF, CAP_NET_ADMIN. The programs are written with
 * {@link io.meshd.dataplane.sys.bpf.Assembler}, so that neither the build nor a node needs a
 * compiler.
 */
@NullMarked
package io.meshd.dataplane.flowcache;

import org.jspecify.annotations.NullMarked;
