package io.meshd.daemon.observe.traffic;

import io.meshd.api.Overviews;
import io.meshd.api.Traffic;
import io.meshd.daemon.host.socket.RefusedClient;
import io.meshd.daemon.network.ingress.Ingress;
import io.meshd.daemon.state.ClusterState;
import io.meshd.daemon.tasks.egress.TaskEgress;
import io.meshd.dataplane.Dataplane;
import java.io.IOException;
import java.util.List;
import java.util.Map;
import java.util.function.Supplier;

/** Answers questions about this node's traffic, on the caller's thread. */
public final class NodeTraffic {
  private final String nodeId;
  private final Dataplane dataplane;
  private final Ingress ingress;
  private final RecentDrops drops;
  private final Supplier<ClusterState> state;

  /** {@code hostPorts}: the clients that allow-lists in the kernel have refused, by task ID. */
  public NodeTraffic(
      String nodeId,
      Dataplane dataplane,
      Ingress ingress,
      Supplier<Map<String, List<RefusedClient>>> hostPorts,
      TaskEgress egress,
      Supplier<ClusterState> state) {
    this.nodeId = nodeId;
    this.dataplane = dataplane;
    this.ingress = ingress;
    this.state = state;
    drops = new RecentDrops(dataplane, ingress, hostPorts, egress);
  }

  /** The clients that policies and allow-lists have denied, unordered. */
  public List<Traffic.Drop> denials() {
    return drops.read(new EndpointNames(nodeId, state)).values().stream()
        .filter(Traffic::isDenial)
        .toList();
  }

  public List<Overviews.Link> links(List<Traffic.Drop> denials) {
    return new ServiceLinks(new EndpointNames(nodeId, state), dataplane).with(denials);
  }

  /** Returns when everything is written; an endless answer ends by an interrupt. */
  public void write(Traffic.Question question, LineWriter lines)
      throws IOException, InterruptedException {
    EndpointNames names = new EndpointNames(nodeId, state);
    switch (question) {
      case Traffic.Flows asked -> new FlowLines(names, dataplane, ingress, asked, lines).write();
      case Traffic.Drops asked -> new DropLines(names, drops, lines).write(asked.follow());
      case Traffic.Packets asked -> new PacketLines(names, dataplane, lines).write(asked);
    }
  }
}
