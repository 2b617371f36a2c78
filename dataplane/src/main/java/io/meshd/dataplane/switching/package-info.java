/**
 * Decides where a frame goes, or why it is dropped, from immutable tables. Knows no system calls
 * and no sockets; ports are numbers that the loops assign.
 *
 * <p>Nothing is learned from traffic. ARP and IPv6 neighbour discovery are answered from the
 * tables. A broadcast goes to the local ports of its network and to the VTEPs of its other nodes.
 * The network {@code ingress} carries only flows between a node and a task.
 *
 * <p>A policy is enforced where a frame is delivered (PolicyFilter). It adds the only state that
 * comes from traffic: what each protected endpoint has sent (OutboundFlows).
 *
 * <p>IPv6: an endpoint may send from its own address and from the link-local address of its MAC. A
 * neighbour solicitation is answered with the target's MAC, also if it is a duplicate address
 * detection for an address that is in use. Router discovery and MLD end here and are counted: an
 * overlay has no router, and multicast goes to all endpoints, as in IPv4. To find ports, at most
 * eight extension headers are skipped.
 *
 * <p>A frame with a client's address as source ({@code client-address=preserve}) passes if its MAC
 * is a node's, its source port is in that node's slice, and its target is published
 * (PreservedFlows). Since slices differ, no two nodes reach a task from the same address and port,
 * and no flow has to be remembered. Replies go to the overlay's gateway; the switch sends them to
 * the node whose slice has their destination port. Checksums do not change. By default a port
 * connects from the node's address on {@code ingress}, an alias that identifies the node by itself.
 */
@NullMarked
package io.meshd.dataplane.switching;

import org.jspecify.annotations.NullMarked;
