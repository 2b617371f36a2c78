package io.meshd.testcluster.access;

import io.meshd.testcluster.access.Party.Replica;
import io.meshd.testcluster.access.StackPlan.Overlay;
import io.meshd.testcluster.access.StackPlan.Published;
import io.meshd.testcluster.access.StackPlan.Service;

/** A client's attempt to reach a service at one address and port. */
record Attempt(Party client, Service server, Via via, String address, int port, String protocol) {
  sealed interface Via {}

  /** {@code byResolver}: a DNS query to the client's name server, which asks the address. */
  record ViaNetwork(Overlay network, boolean byResolver) implements Via {}

  record ViaPort(Published port, String node) implements Via {}

  /** To a task's egress address, from the same node. */
  record ViaBridge() implements Via {}

  /** To a server outside the cluster. */
  record ViaEgress() implements Via {}

  boolean ipv6() {
    return address.contains(":");
  }

  boolean udp() {
    return protocol.equals("udp");
  }

  boolean byResolver() {
    return via instanceof ViaNetwork on && on.byResolver();
  }

  int targetPort() {
    return via instanceof ViaPort at ? at.port().target() : port;
  }

  @Override
  public String toString() {
    String from = client instanceof Replica task ? task.name() + "@" + task.node() : client.name();
    return "%s -> %s %s:%d/%s"
        .formatted(from, server.name(), ipv6() ? "[" + address + "]" : address, port, protocol);
  }
}
