package io.meshd.dataplane;

import java.util.List;

/**
 * How this node's endpoints use one backend of a virtual IP.
 *
 * @param id ID in the {@link ForwardingSpec}; a backend on two networks is listed twice
 * @param open flows that are open now
 * @param begun flows opened since the data plane started
 * @param failed connections that the backend refused or did not answer
 * @param ejected whether new flows avoid at least one of its ports for a while
 * @param failingPorts such as 80/tcp: those on which all flows over IPv4 have failed for some
 *     seconds
 */
public record BackendFlows(
    String id, int open, long begun, long failed, boolean ejected, List<String> failingPorts) {}
