package io.meshd.testcluster.access;

import io.meshd.testcluster.access.StackPlan.Overlay;
import io.meshd.testcluster.access.StackPlan.Published;
import io.meshd.testcluster.access.StackPlan.Service;
import io.meshd.testcluster.access.StackRules.Item;
import io.meshd.testcluster.harness.SharedCluster;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;

/** Writes the file for {@code docker stack deploy}. */
final class StackFile {
  private StackFile() {}

  static String of(StackPlan plan, StackRules rules) {
    StringBuilder file = new StringBuilder("version: '3.8'\nnetworks:\n");
    plan.networks().forEach(network -> file.append(network(network).indent(2)));
    file.append("services:\n");
    plan.services()
        .forEach(
            service ->
                file.append(service(service, plan.processes().contains(service), rules).indent(2)));
    return file.toString();
  }

  private static String network(Overlay network) {
    return """
        %s:
          ipam: {config: [{subnet: %s}%s]}
          driver_opts: {%s}
          labels: {%s}
        """
        .formatted(
            network.name(),
            network.subnet(),
            network.ipv6() ? ", {subnet: 'fd00:%d::/64'}".formatted(network.number()) : "",
            network.encrypted() ? "encrypted: ''" : "",
            network.defaultPolicy().equals("allow")
                ? ""
                : "io.meshd.default-policy: " + network.defaultPolicy());
  }

  private static String service(Service service, boolean process, StackRules rules) {
    return """
        %s:
          image: %s
          user: %s
          command: sleep 1000000
          stop_grace_period: 0s
          networks: %s
          dns: [%s]
          ports: %s
          deploy:
            replicas: %d
            endpoint_mode: %s
            placement: {max_replicas_per_node: 1, constraints: %s}
            labels: %s
        """
        .formatted(
            service.name(),
            process ? "process" : "busybox",
            process ? "nobody" : "''",
            service.networks().stream().map(Overlay::name).toList(),
            Optional.ofNullable(service.resolver()).flatMap(Service::fixedAddress).orElse(""),
            service.ports().stream().flatMap(StackFile::ports).toList(),
            service.nodes().size(),
            service.dnsrr() ? "dnsrr" : "vip",
            SharedCluster.NODES.stream()
                .filter(node -> !service.nodes().contains(node))
                .map(node -> "node.hostname!=" + node)
                .toList(),
            labels(service, rules).stream().map(label -> "'io.meshd." + label + "'").toList());
  }

  private static Stream<String> ports(Published port) {
    String mode = port.hostMode() ? "host" : "ingress";
    return StackPlan.PROTOCOLS.stream()
        .map(
            protocol ->
                "{published: %d, target: %d, protocol: %s, mode: %s}"
                    .formatted(port.number(), port.target(), protocol, mode));
  }

  private static List<String> labels(Service service, StackRules rules) {
    List<String> labels = new ArrayList<>();
    List<Item> items = rules.allowFrom().get(service);
    if (items != null) {
      labels.add("allow-from=" + list(items.stream().map(Item::text).toList()));
    }
    List<Item> destinations = rules.allowTo().get(service);
    if (destinations != null) {
      labels.add("allow-to=" + list(destinations.stream().map(Item::text).toList()));
    }
    if (rules.audited().contains(service)) {
      labels.add("policy-mode=audit");
    }
    if (service.vip() != null) {
      labels.add("vip=" + service.vip());
    }
    if (!service.slotAddresses().isEmpty()) {
      labels.add("slot-addresses=" + list(service.slotAddresses()));
    }
    if (service.dnsrr() && !service.ports().stream().allMatch(Published::hostMode)) {
      labels.add("publish-with-dnsrr=true");
    }
    if (service.publishNetwork() != null) {
      labels.add("publish-network=" + service.publishNetwork().name());
    }
    for (Published port : service.ports()) {
      String prefix = "port." + port.number();
      List<String> allowed = rules.allowLists().get(port);
      if (allowed != null) {
        labels.add(prefix + ".allow=" + list(allowed));
      }
      if (port.preserves()) {
        labels.add(prefix + ".client-address=" + port.clientAddress());
      }
      if (!port.floating().isEmpty()) {
        labels.add(prefix + ".floating-ip=" + list(port.floating()));
        labels.add("floating-constraints=node.hostname==" + service.holder());
      }
    }
    return labels.stream().distinct().toList();
  }

  private static String list(List<String> items) {
    return items.isEmpty() ? "none" : String.join(", ", items);
  }
}
