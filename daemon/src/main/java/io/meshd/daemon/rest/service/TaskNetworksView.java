package io.meshd.daemon.rest.service;

import com.google.common.collect.Maps;
import io.meshd.api.Networks;
import io.meshd.api.Services;
import io.meshd.api.Tasks;
import io.meshd.daemon.rest.network.NetworkView;
import io.meshd.daemon.state.Attachment;
import io.meshd.daemon.state.ClusterState;
import io.meshd.daemon.state.NetworkRecord;
import io.meshd.daemon.state.NodeLocalNetwork;
import io.meshd.daemon.state.ServiceSpecs;
import io.meshd.daemon.state.TaskRecord;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/** Converts a task's networks to the API's {@code NetworksAttachments}. */
final class TaskNetworksView {
  private TaskNetworksView() {}

  /** Null for none. */
  static @Nullable List<Tasks.NetworkAttachment> of(TaskRecord task, ClusterState state) {
    List<Tasks.NetworkAttachment> views = new ArrayList<>();
    for (Attachment attachment : task.attachments()) {
      NetworkRecord network = state.networks().get(attachment.networkId());
      if (network != null) {
        views.add(
            new Tasks.NetworkAttachment(
                overlay(network),
                List.of(network.withPrefix(attachment.address())),
                network.ipv6WithPrefix(attachment.address())));
      }
    }
    for (var config :
        Objects.requireNonNullElse(
            task.spec().networks(), List.<Services.NetworkAttachmentConfig>of())) {
      String target = config.target();
      NodeLocalNetwork network = state.nodeLocalNetworks().get(target);
      if (network != null) {
        views.add(nodeLocal(NetworkView.listed(network), network.version()));
      } else if (target.equals(ServiceSpecs.HOST) || target.equals(ServiceSpecs.BRIDGE)) {
        views.add(nodeLocal(NetworkView.ofServices(target), 0));
      }
    }
    return views.isEmpty() ? null : views;
  }

  private static Tasks.AttachedNetwork overlay(NetworkRecord network) {
    Map<String, String> options = NetworkView.options(network);
    Map<String, String> requested = Maps.filterKeys(options, network.options()::containsKey);
    Map<String, Object> spec = spec(NetworkView.listed(network), requested);
    return new Tasks.AttachedNetwork(
        network.id(),
        new Services.Version(network.version()),
        network.createdAt(),
        network.createdAt(),
        spec,
        new Tasks.NetworkDriver("overlay", options),
        new Tasks.IpamOptions(
            Map.of("Name", "default"),
            NetworkView.subnets(network).stream().map(Tasks.AttachedSubnet::of).toList()));
  }

  /** Without addresses, as in Swarm: only the node's Engine knows them. */
  private static Tasks.NetworkAttachment nodeLocal(Networks.Network network, long version) {
    return new Tasks.NetworkAttachment(
        new Tasks.AttachedNetwork(
            network.id(),
            new Services.Version(version),
            network.created(),
            network.created(),
            spec(network, network.options()),
            new Tasks.NetworkDriver(network.driver(), Map.of()),
            new Tasks.IpamOptions(Map.of(), List.of())),
        List.of(),
        null);
  }

  private static Map<String, Object> spec(Networks.Network network, Map<String, String> options) {
    Map<String, Object> spec = new LinkedHashMap<>();
    spec.put("Name", network.name());
    spec.put("Labels", network.labels());
    spec.put(
        "DriverConfiguration",
        options.isEmpty()
            ? Map.of("Name", network.driver())
            : new Tasks.NetworkDriver(network.driver(), options));
    spec.put("IPv6Enabled", network.enableIpv6());
    spec.put("Internal", network.internal());
    spec.put("Attachable", network.attachable());
    spec.put("Ingress", network.ingress());
    spec.values().removeIf(Boolean.FALSE::equals);
    if (!network.configFrom().containsValue("")) {
      spec.put("ConfigFrom", network.configFrom());
    }
    spec.put(
        "IPAMOptions",
        Map.of(
            "Driver",
            Map.of("Name", Objects.requireNonNullElse(network.ipam().driver(), "default"))));
    spec.put("Scope", "swarm");
    return spec;
  }
}
