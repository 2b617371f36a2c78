package io.meshd.daemon.network.ingress;

/**
 * Why a connection to a port with {@code client-address=preserve} does not keep its client's
 * address. Append only: scripts read the labels.
 */
enum Fallback {
  /** The client uses IPv6, and the task has no IPv6 address or does not listen there. */
  IPV6_CLIENT("ipv6_client"),
  /** The client is this node. */
  NODE_CLIENT("node_client"),
  /** The client has an address of an overlay, or of a bridge of the node. */
  CLUSTER_CLIENT("cluster_client"),
  /** All source ports of this node's slice are in use towards the backend. */
  SLICE_EXHAUSTED("slice_exhausted"),
  /** The node has no number yet, or one beyond the last slice. */
  NO_SLICE("no_slice"),
  /** The kernel is older than Linux 6.3, or forbids binding to the client's address. */
  UNSUPPORTED("unsupported");

  private final String label;

  Fallback(String label) {
    this.label = label;
  }

  String label() {
    return label;
  }
}
