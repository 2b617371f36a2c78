package io.meshd.dataplane;

/** Tells whether the kernel or meshd forwards an open flow ({@link DataplaneConfig#flowCache}). */
public enum FlowCarrier {
  KERNEL("by the eBPF fast path"),
  KERNEL_SOON(
      "by the eBPF fast path after the task's first reply, because the flow uses a virtual IP"),
  UNAVAILABLE(
      "by meshd, because the eBPF fast path is unavailable on the node (`meshctl doctor` says why)"),
  BYPASSED(
      "by meshd when they arrive from the other node, because they bypass its tc filter (see `meshctl doctor`)"),
  WATCHED("by meshd, because trace --live is running on the node"),
  DETACHED("by meshd, because its tc filter is missing on the interface with this node's address"),
  ENCRYPTED("by meshd, because the network is encrypted"),
  GATEWAY("by meshd, because one end of the flow is the network's gateway"),
  FOREIGN("by meshd, because one end of the flow has an address outside the network"),

  MAP_FULL("by meshd, because a map of the eBPF fast path is full"),
  IPSEC("by meshd, because an IPsec policy covers the traffic between nodes"),
  CORRUPT("by meshd, because packets of the eBPF fast path do not arrive intact at the other node"),
  LOSES_PORTS("by meshd, because the path to the other node loses some UDP source ports"),
  UNPROBED("by meshd, until a probe of the eBPF fast path has arrived intact at the other node"),
  ROUTER("by meshd, because one end of the flow routes for other subnets"),
  OLD_INTERFACE(
      "by meshd, because an interface on the node was created before flow-cache was enabled"),
  OTHER_ROUTE(
      "by meshd, because the route to the other node does not use the interface with this"
          + " node's address");

  private final String meaning;

  FlowCarrier(String meaning) {
    this.meaning = meaning;
  }

  /** Names the carrier, and why it is not the kernel, as part of a sentence for users. */
  public String meaning() {
    return meaning;
  }
}
