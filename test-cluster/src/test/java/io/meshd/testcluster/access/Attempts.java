package io.meshd.testcluster.access;

import io.meshd.testcluster.access.Attempt.Via;
import io.meshd.testcluster.access.Attempt.ViaBridge;
import io.meshd.testcluster.access.Attempt.ViaNetwork;
import io.meshd.testcluster.access.Attempt.ViaPort;
import io.meshd.testcluster.access.Party.Replica;
import io.meshd.testcluster.access.StackPlan.Overlay;
import io.meshd.testcluster.access.StackPlan.Published;
import io.meshd.testcluster.access.StackPlan.Service;
import io.meshd.testcluster.harness.SharedCluster;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;

/** Lists every path from each task and outsider, including those that must not exist. */
final class Attempts {
  private final List<Attempt> all = new ArrayList<>();

  private Attempts() {}

  static List<Attempt> of(StackPlan plan, DeployedStack stack, List<Replica> tasks) {
    Attempts attempts = new Attempts();
    for (Service server : plan.services()) {
      Map<Overlay, String> vips = stack.virtualIps(server);
      stack.outsiders().forEach(client -> attempts.addPorts(client, server));
      for (Replica client : tasks) {
        attempts.addPorts(client, server);
        attempts.addNetworks(client, server, vips);
      }
    }
    tasks.forEach(client -> attempts.addTasks(client, tasks));
    tasks.forEach(attempts::addResolver);
    for (String address : Lan.SERVERS) {
      tasks.forEach(
          client ->
              attempts.add(
                  client, StackPlan.OUTSIDE, new Attempt.ViaEgress(), address, StackPlan.TARGETS));
    }
    attempts.all.removeIf(attempt -> isHairpinOfProcess(plan, attempt));
    return attempts.all;
  }

  /** That depends on whether the host has br_netfilter; see DOCKER. */
  private static boolean isHairpinOfProcess(StackPlan plan, Attempt attempt) {
    return attempt.client() instanceof Replica task
        && attempt.via() instanceof ViaPort at
        && at.port().hostMode()
        && at.node().equals(task.node())
        && plan.processes().containsAll(List.of(task.service(), attempt.server()));
  }

  private void addTasks(Replica client, List<Replica> tasks) {
    for (Replica server : tasks) {
      if (!server.equals(client)) {
        addNetworks(client, server.service(), server.addresses());
        if (server.node().equals(client.node())) {
          add(client, server.service(), new ViaBridge(), server.egress(), StackPlan.TARGETS);
        }
      }
    }
  }

  private void addResolver(Replica client) {
    Service resolver = client.service().resolver();
    if (resolver != null) {
      Via via = new ViaNetwork(resolver.networks().getFirst(), true);
      all.add(
          new Attempt(
              client,
              resolver,
              via,
              resolver.fixedAddress().orElseThrow(),
              StackPlan.DNS_PORT,
              "udp"));
    }
  }

  private void addNetworks(Replica client, Service server, Map<Overlay, String> addresses) {
    addresses.forEach(
        (network, address) -> {
          Via via = new ViaNetwork(network, false);
          add(client, server, via, address, StackPlan.TARGETS);
          if (network.ipv6()) {
            add(client, server, via, network.ipv6Of(address), StackPlan.TARGETS);
          }
        });
  }

  private void addPorts(Party client, Service server) {
    int family = client.name().contains(":") ? 1 : 0; // tasks have only IPv4 egress
    for (Published port : server.ports()) {
      List<Integer> number = List.of(port.number());
      for (String node : SharedCluster.NODES) {
        add(client, server, new ViaPort(port, node), Lan.addresses(node).get(family), number);
      }
      if (!port.floating().isEmpty()) {
        add(
            client,
            server,
            new ViaPort(port, server.holder()),
            port.floating().get(family),
            number);
      }
    }
  }

  private void add(Party client, Service server, Via via, String address, List<Integer> ports) {
    for (int port : ports) {
      for (String protocol : StackPlan.PROTOCOLS) {
        all.add(new Attempt(client, server, via, address, port, protocol));
      }
    }
  }
}
