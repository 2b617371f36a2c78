package io.meshd.dataplane;

/**
 * A flow to a virtual address, as the client's node tracks it.
 *
 * @param id distinguishes it from all other flows, past ones included
 * @param protocol 6 TCP, 17 UDP; plus 128 over IPv6, where addresses are the endpoints' IPv4 ones
 * @param sender the endpoint whose share of the table it uses: the client, or its router
 * @param state name of a {@code FlowState} in lower case, for example established or syn_sent
 * @param open false for a flow that has ended and is kept for late frames
 * @param answered whether the backend has accepted the connection, or replied to a datagram
 * @param ageMillis time since it got its backend; wraps after 49 days
 * @param idleSeconds time since its last frame
 */
public record VirtualFlow(
    long id,
    int vni,
    int protocol,
    Ipv4Address sender,
    Ipv4Address client,
    int clientPort,
    Ipv4Address vip,
    int port,
    Ipv4Address backend,
    String state,
    boolean open,
    boolean answered,
    long ageMillis,
    int idleSeconds) {}
