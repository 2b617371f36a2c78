package io.meshd.daemon.network.peers;

import io.meshd.gossip.wire.Bytes;

/**
 * An endpoint that exists on its node: it has an interface, and the node forwards for it.
 *
 * @param address IPv4, dotted
 * @param mac 02:42:...
 * @param answers whether it is a backend
 * @param since when it began to answer, by its node's clock, milliseconds since 1970; 0 if it does
 *     not answer
 * @param assignment the managers' signed statement that the node was given this endpoint; empty
 *     until the node has it, and from version 0.3
 */
public record Presence(String address, String mac, Answers answers, long since, Bytes assignment) {
  /** A presence without an assignment. */
  public Presence(String address, String mac, Answers answers, long since) {
    this(address, mac, answers, since, Bytes.EMPTY);
  }

  /** Which connections may be sent to an endpoint as a backend of its service. */
  public enum Answers {
    /** None: it is not ready yet, or has ended. */
    NOTHING,
    /** New and existing connections. */
    NEW_FLOWS,
    /** Only existing connections. */
    OLD_FLOWS
  }
}
