package io.meshd.daemon.network.ingress;

import io.meshd.daemon.host.socket.RefusedClient;
import java.net.InetAddress;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.SequencedMap;

/** The clients that one port's allow-list has refused last. Thread-safe. */
final class RefusedClients {
  private record Attempts(long count, long unixMillis) {}

  private final SequencedMap<InetAddress, Attempts> clients = new LinkedHashMap<>();

  synchronized void add(InetAddress client) {
    Attempts before = clients.get(client);
    long count = before == null ? 1 : before.count + 1;
    clients.putLast(client, new Attempts(count, System.currentTimeMillis()));
    if (clients.size() > RefusedClient.KEPT) {
      clients.pollFirstEntry();
    }
  }

  synchronized List<RefusedClient> list(IngressPort port) {
    String protocol = port.protocol().label();
    List<RefusedClient> all = new ArrayList<>();
    clients.forEach(
        (client, made) ->
            all.add(
                new RefusedClient(
                    client, protocol, port.publishedPort(), made.count, made.unixMillis)));
    return all;
  }
}
