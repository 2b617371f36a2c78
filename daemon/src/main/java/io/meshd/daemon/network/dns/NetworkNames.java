package io.meshd.daemon.network.dns;

import java.util.Map;

/**
 * The clients that may ask at one gateway, and what each of them sees.
 *
 * @param gateway dotted IPv4, where the server listens
 * @param clients by IPv4 address in big-endian order, as in {@link java.net.Inet4Address#hashCode}
 */
public record NetworkNames(String gateway, Map<Integer, DnsClient> clients) {}
