/**
 * Event loops on Netty's epoll. They forward frames from TAPs to the underlay ({@link
 * io.meshd.dataplane.loop.FramesOut}) and back ({@link io.meshd.dataplane.loop.FramesIn}).
 *
 * <p>A loop processes each frame to completion: it reads a batch, lets the switch decide, delivers
 * or encapsulates, and flushes. It never waits and allocates nothing per frame, except a copy of
 * one that it holds (EarlyDatagrams, MovingFlows). SchedulingPolicy says when and where it runs. A
 * BPF program on the TAPs and the underlay's socket reports which CPU its frames come from.
 *
 * <p>Every loop has a socket on VXLAN's port and a queue of each node port. The main loops share
 * the flows by their hashes, and the other TAPs by device. Where BPF is permitted, one more loop
 * takes the {@link io.meshd.dataplane.LightTraffic} of all TAPs, as much as LightShare allows. Only
 * unfragmented TCP and ICMP change between it and the main loops. Every other flow keeps to one
 * loop in each direction, so it keeps its order, and tables of fragments need no lock.
 *
 * <p>These change too little to be worth their code: a nice value or a shorter slice in place of
 * SCHED_RR, a shorter queue at the TAP, sending after each large frame. With one loop for all TAPs,
 * instead of one for each processor, a stream is a quarter slower and no round trip is shorter.
 */
@NullMarked
package io.meshd.dataplane.loop;

import org.jspecify.annotations.NullMarked;
