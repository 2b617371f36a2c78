package io.meshd.daemon.network.forwarding;

import io.meshd.daemon.network.ingress.StandInAddress;
import io.meshd.daemon.state.ClusterState;
import io.meshd.daemon.state.IngressSource;
import io.meshd.daemon.state.NetworkRecord;
import io.meshd.daemon.state.NodeAddress;
import io.meshd.daemon.state.NodeRecord;
import java.util.List;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * The addresses outside a task's overlay from which nodes connect to it for published ports: each
 * node's address on the ingress network, and its stand-in. Pure.
 */
public final class NodeAliases {
  private final ClusterState state;
  private final @Nullable NetworkRecord ingress;

  public NodeAliases(ClusterState state) {
    this.state = state;
    ingress = IngressSource.network(state);
  }

  /** The node's address on the ingress network, or else its stand-in; null if it has neither. */
  @Nullable String source(NodeRecord node) {
    return Stream.concat(onIngress(node), standIn(node.number())).findFirst().orElse(null);
  }

  /** All that the node uses, or may still have connections from. */
  Stream<String> all(NodeRecord node) {
    return Stream.concat(onIngress(node), standIns(node));
  }

  static Stream<String> standIns(NodeRecord node) {
    return Stream.concat(standIn(node.number()), standIn(node.formerNumber()));
  }

  /** Every node's address on the ingress network, and the block of their stand-ins. */
  public List<String> hosts() {
    Stream<String> each = state.nodes().values().stream().flatMap(this::onIngress).sorted();
    return Stream.concat(each, Stream.of(StandInAddress.NODES_BLOCK)).toList();
  }

  private Stream<String> onIngress(NodeRecord node) {
    return Stream.ofNullable(ingress)
        .flatMap(
            network ->
                Stream.ofNullable(
                    state.nodeAddresses().get(NodeAddress.key(network.id(), node.id()))))
        .map(address -> address.attachment().address());
  }

  private static Stream<String> standIn(@Nullable Integer number) {
    return Stream.ofNullable(number).map(own -> StandInAddress.ofNode(own).getHostAddress());
  }
}
