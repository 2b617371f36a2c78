package io.meshd.daemon.network.dns;

import java.time.Duration;

/**
 * A client that exceeded its limit for waiting upstream queries.
 *
 * @param client name of the task, container or endpoint; the address of a client on no network
 * @param refusedQueries number of its queries that were refused
 * @param sinceLast time since the last refusal
 */
public record LimitedClient(String client, long refusedQueries, Duration sinceLast) {}
