package io.meshd.daemon.state.view;

import io.meshd.daemon.state.Attachment;
import io.meshd.daemon.state.ClusterState;
import io.meshd.daemon.state.EndpointRecord;
import io.meshd.daemon.state.NetworkRecord;
import io.meshd.daemon.state.PublishNetwork;
import io.meshd.daemon.state.ServiceRecord;
import io.meshd.daemon.state.ServiceSpecs;
import java.util.Comparator;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * A warning that a service's ingress ports cross the underlay in plaintext, although {@code
 * ingress} or one of its own networks is encrypted, or that they leave out an endpoint to avoid it.
 *
 * @param text follows the service's name
 */
public record PlaintextPorts(String text, String fix) {
  /**
   * Null if there is nothing to warn of, or the service has chosen its plaintext network itself.
   *
   * @param state a manager's
   */
  public static @Nullable PlaintextPorts of(ClusterState state, ServiceRecord service) {
    if (!ServiceSpecs.publishesIngress(service.ports())) {
      return null;
    }
    List<NetworkRecord> networks = PublishNetwork.taskNetworks(service.spec(), state.networks());
    NetworkRecord encrypted =
        networks.stream().filter(NetworkRecord::encrypted).findFirst().orElse(null);
    if (encrypted == null) {
      return null;
    }
    if (networks.getFirst().encrypted()) {
      return ofBackends(state, service, encrypted);
    }
    return PublishNetwork.setting(service.spec()) != null
        ? null
        : new PlaintextPorts(
            "its ingress ports use network %s, which is not encrypted, although its network %s is"
                .formatted(networks.getFirst().name(), encrypted.name()),
            "choose either with the label io.meshd.publish-network, or run `meshctl service update --publish-network %s %s`, which replaces the tasks"
                .formatted(encrypted.name(), service.name()));
  }

  private static @Nullable PlaintextPorts ofBackends(
      ClusterState state, ServiceRecord service, NetworkRecord encrypted) {
    String plaintext = " in plaintext, although network " + encrypted.name() + " is encrypted";
    long tasks =
        state.tasks().values().stream()
            .filter(task -> task.serviceId().equals(service.id()) && task.reachable())
            .flatMap(task -> task.attachments().stream().limit(1))
            .filter(at -> isPlaintext(state, at))
            .count();
    if (tasks > 0) {

      return new PlaintextPorts(
          "its ingress ports reach " + tasks + " of its tasks" + plaintext,
          "run `meshctl service update --force %s`".formatted(service.name()));
    }
    return state.endpoints().values().stream()
        .filter(endpoint -> service.id().equals(endpoint.serviceId()))
        .filter(endpoint -> isPlaintext(state, endpoint.attachment()))
        .min(Comparator.comparing(EndpointRecord::name))
        .map(
            endpoint ->
                new PlaintextPorts(
                    PublishNetwork.excludes(endpoint, state.networks())
                        ? "its ingress ports do not use endpoint %s, because the ingress network is encrypted and the endpoint's network is not"
                            .formatted(endpoint.name())
                        : "its ingress ports reach endpoint " + endpoint.name() + plaintext,
                    "attach the endpoint to an encrypted network of the service, and name that in io.meshd.publish-network"))
        .orElse(null);
  }

  private static boolean isPlaintext(ClusterState state, Attachment at) {
    NetworkRecord network = state.networks().get(at.networkId());
    return network != null && !network.encrypted();
  }
}
