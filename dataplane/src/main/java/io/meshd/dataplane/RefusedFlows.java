package io.meshd.dataplane;

/**
 * An endpoint's recent attempts to reach a port of a virtual IP, which no backend took.
 *
 * @param protocol as in {@link VirtualFlow}
 * @param idleSeconds time since the last attempt
 * @param perSecond average of the last 10 to 20 seconds
 */
public record RefusedFlows(
    int vni,
    int protocol,
    Ipv4Address sender,
    Ipv4Address vip,
    int port,
    int idleSeconds,
    double perSecond) {}
