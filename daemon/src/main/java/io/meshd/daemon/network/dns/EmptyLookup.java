package io.meshd.daemon.network.dns;

/**
 * A client's latest query for the name of a service that had no address, for lack of tasks.
 *
 * @param client name of the task, container or endpoint
 * @param name in lower case
 * @param nanos by {@link System#nanoTime}
 */
public record EmptyLookup(String client, String name, long nanos) {}
