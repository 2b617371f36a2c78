package io.meshd.daemon.state;

/** A node's own address on a network: the source of its ingress connections to tasks. */
public record NodeAddress(String nodeId, Attachment attachment) {

  /** This address' key in {@link ClusterState#nodeAddresses}. */
  public String key() {
    return key(attachment.networkId(), nodeId);
  }

  /** Key in {@link ClusterState#nodeAddresses}. */
  public static String key(String networkId, String nodeId) {
    return networkId + "/" + nodeId;
  }
}
