/**
 * Published ports: listeners in the host namespace, upstream connections over the overlay from the
 * node namespace, balancing between them. Knows neither state nor frames.
 *
 * <p>TCP: a ProxyLoop accepts a client, BackendPicker picks a ready task, and the loop opens a
 * connection to the task's overlay address from the node namespace and relays bytes both ways.
 * Every loop accepts from the one listening socket. Bytes that the client has already sent go out
 * with the connect; a stream that fills whole buffers is spliced. Without a ready task the port
 * stays bound but does not listen, so the kernel refuses; for the first seconds without one,
 * clients wait for the next ({@code PortContext}). ProxyHeader tells the task the client's address
 * where the port asks for it. The loops are never realtime (SchedulingPolicy): such ones find fewer
 * events at once and answer a fifth fewer requests. So that they get processor time beside busy
 * tasks, the daemon has a larger share of it (Scheduling.enlargeSessionShare, CPUWeight= of the
 * service).
 *
 * <p>UDP: one UdpServer for each port, with a session for each client and asked address, and a
 * connected socket for each session. Without a ready task the socket is bound to an interface that
 * cannot exist: it keeps its port, hears nothing, and the kernel answers port unreachable. The next
 * daemon takes over the socket and the datagrams that wait in it.
 *
 * <p>A port is bound on all addresses at once. Where another program has it on a single address,
 * such as a name server on 127.0.0.53, the others are bound one by one (PortAddresses).
 *
 * <p>The connection to a task is bound to the node's address on the ingress network
 * (Backend.source), although it travels on the task's overlay, so that clients do not pass for
 * members of that overlay. {@code host.link.ReplyRoutes} sends the replies back.
 *
 * <p>With {@code client-address=preserve} the connection to the task is bound to the client's own
 * address ({@code sys.socket.TransparentBind}, IP_TRANSPARENT) and takes its source port from the
 * node's PortSlice, which follows from the node's number in the state. Replies go to the overlay's
 * gateway ({@code host.link.ReplyRoutes}), and the switch brings them to the node that owns the
 * port. The routes go some seconds after the port, so that resets still arrive. Where the address
 * cannot be preserved, SourcePlan chooses another, counted for each port and reason (Preservation).
 *
 * <p>Open connections and UDP sessions pass to the next daemon too: see Handover.
 *
 * <p>A port's AllowList is checked before a backend is chosen, so an unlisted client costs no
 * connection to a task. No kernel rule is involved: while meshd is down, nobody gets through.
 *
 * <p>Ports in host mode have no proxy: {@code host.firewall.HostPortRules} leads them to the task
 * by destination NAT. Where {@code net.bridge.bridge-nf-call-iptables} is 1, a task cannot reach
 * another overlay task of its own node through a host-mode port of that node.
 */
@NullMarked
package io.meshd.daemon.network.ingress;

import org.jspecify.annotations.NullMarked;
