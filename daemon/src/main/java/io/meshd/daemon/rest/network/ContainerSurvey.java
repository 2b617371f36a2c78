package io.meshd.daemon.rest.network;

import com.fasterxml.jackson.core.type.TypeReference;
import io.meshd.api.PlainText;
import io.meshd.daemon.cluster.control.ClusterAccess;
import io.meshd.daemon.cluster.control.NodeCall;
import io.meshd.daemon.cluster.control.NodeReader;
import io.meshd.daemon.cluster.control.NodeRequests;
import io.meshd.daemon.http.ApiException;
import io.meshd.daemon.http.Routes;
import io.meshd.daemon.http.Routes.Access;
import io.meshd.daemon.state.ClusterState;
import io.meshd.daemon.state.NodeLocalNetwork;
import io.meshd.daemon.state.Outcome;
import java.io.IOException;
import java.util.List;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Asks every node whether a user's container runs on a {@link NodeLocalNetwork}, because the state
 * has no record of those. A node that is down or does not respond is skipped.
 */
final class ContainerSurvey {
  private static final Logger LOG = LoggerFactory.getLogger(ContainerSurvey.class);

  private static final NodeCall<String> CALL =
      NodeCall.of(Access.MANAGERS, "networks/{id}/containers")
          .with((path, id) -> path.replace("{id}", id), exchange -> exchange.param("id"));
  private static final int MAX_NAME = 255;

  private final NodeCall.Document<String, List<String>> nodes;
  private final NodeLocalNetworks local;

  ContainerSurvey(ClusterAccess cluster, NodeLocalNetworks local) {
    nodes = new NodeCall.Document<>(cluster, CALL, new TypeReference<>() {}, this::containersOn);
    this.local = local;
  }

  void addTo(Routes routes) {
    nodes.addTo(routes);
  }

  private List<String> containersOn(String id) throws IOException {
    NodeLocalNetwork network = nodes.cluster().control().state().nodeLocalNetworks().get(id);
    return network == null ? List.of() : local.usersContainers(network);
  }

  /** The error for the removal of a network that a user's container runs on; null if none does. */
  @Nullable ApiException refusal(NodeLocalNetwork network, ClusterState state)
      throws IOException, InterruptedException {
    if (!local.usersContainers(network).isEmpty()) {
      return new ApiException(
          403,
          "error while removing network: network %s id %s has active endpoints"
              .formatted(network.name(), network.id()));
    }
    for (var answer :
        NodeRequests.ask(
            PortSurvey.ready(state), NodeReader.LIMIT, node -> nodes.ask(node, network.id()))) {
      String node = answer.target().hostname();
      List<String> containers = answer.answer();
      if (containers == null) {
        LOG.warn(
            "node {} cannot check whether containers use network {}: {}",
            node,
            network.name(),
            answer.failure());
      } else if (!containers.isEmpty()) {
        String name = PlainText.line(String.valueOf(containers.getFirst()), MAX_NAME);
        return ClusterAccess.refused(
            Outcome.Reason.FAILED_PRECONDITION,
            "network %s is in use by container %s on node %s".formatted(network.id(), name, node));
      }
    }
    return null;
  }
}
