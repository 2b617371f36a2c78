/**
 * UDP between VTEPs: one socket to receive, a few to send, in batches that the kernel cuts and
 * joins. Knows no networks and no tables.
 *
 * <p>PathProber measures the MTU of the path to each VTEP; nobody configures it. A probe ({@code
 * wire.PathProbe}) is a datagram with DF to VXLAN's port but without VXLAN's I flag, so other VTEPs
 * drop it. {@code vxlan.PathSearch} chooses time and size by RFC 8899: 1200 bytes first, then 1500
 * and 9000, then common sizes, then the middle; every five minutes a larger size again. A router's
 * ICMP is a hint, and counts once a probe of that size is answered. If four probes of a size that
 * used to pass stay unanswered while smaller ones are answered, the path has a black hole. If none
 * is, the MTU stays.
 *
 * <p>A path can also lose the datagrams of some source ports, at a broken member of a bond or ECMP
 * group. PortProber finds them, and SendingPorts replaces them with spare ones for that VTEP.
 *
 * <p>All nodes of a cluster reach each other over IPv4, or all over IPv6, so that two nodes have
 * one path to probe. {@code control.UnderlayCheck} refuses a node that joins over the other family.
 * In the tables a VTEP is a 32-bit key: an IPv4 address itself, or a digest of an IPv6 address, so
 * that the forwarding code is the same for both. OuterAddresses maps keys to addresses and checks
 * all 128 bits of a sender. Two nodes with the same digest (one pair in 2^32) cannot be in one
 * cluster. Keys of encrypted networks are derived from whole addresses.
 */
@NullMarked
package io.meshd.dataplane.underlay;

import org.jspecify.annotations.NullMarked;
