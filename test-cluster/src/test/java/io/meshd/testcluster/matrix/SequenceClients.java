package io.meshd.testcluster.matrix;

import static io.meshd.testcluster.matrix.ClientSocket.getOnce;
import static io.meshd.testcluster.matrix.SequenceServices.PAGE;

import io.meshd.dataplane.sys.Netns;
import io.meshd.testcluster.harness.NameLookup;
import io.meshd.testcluster.matrix.ClientLoop.Request;
import io.meshd.testcluster.matrix.ClientLoop.Sample;
import io.meshd.testcluster.matrix.SequenceServices.Published;
import java.io.IOException;
import java.nio.file.Path;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;

/** Clients of each published service on each node, which run for a whole sequence. */
final class SequenceClients implements AutoCloseable {
  enum Route {
    HEALTHZ,
    PORT,
    VIP,
    DNS
  }

  record Client(String node, Published service, Route route) {
    @Override
    public String toString() {
      return node + " " + service.service() + " " + route;
    }
  }

  /** The requests of one client, or their absence. */
  record Results(long succeeded, long failed, String lastError) {
    @Override
    public String toString() {
      return "%d ok, %d failed%s"
          .formatted(succeeded, failed, failed == 0 ? "" : " (" + lastError + ")");
    }
  }

  private final Map<Client, ClientLoop> loops = new LinkedHashMap<>();

  SequenceClients(MatrixCluster nodes) {
    var meaning = new ClientLoop.Meaning(Effect.OWN_CLIENTS_WAIT, Effect.OWN_CLIENTS_FAIL);
    Path outside = nodes.cluster().inside("client", "/proc/1/ns/net");
    for (String node : nodes.names()) {
      for (Published service : Published.values()) {
        for (Route route : Route.values()) {
          Client client = new Client(node, service, route);
          ClientLoop loop = new ClientLoop(client.toString(), meaning);
          loops.put(client, loop);
          loop.start(outside, false, () -> send(nodes, client));
        }
      }
    }
  }

  private static void send(MatrixCluster nodes, Client client) throws IOException {
    String address = nodes.address(client.node());
    String name = client.service().service();
    String virtualIp = SequenceServices.virtualIp(client.service());
    switch (client.route()) {
      case HEALTHZ -> getOnce(address, MatrixCluster.HEALTH_PORT, "/healthz/" + name);
      case PORT -> getOnce(address, client.service().port, PAGE);
      case VIP -> onOverlay(nodes, client.node(), () -> getOnce(virtualIp, 80, PAGE));
      case DNS -> onOverlay(nodes, client.node(), () -> resolve(name, virtualIp));
    }
  }

  private static void resolve(String name, String expected) throws IOException {
    String address = NameLookup.resolve(MatrixServices.RESOLVER, name);
    if (!address.equals(expected)) {
      throw new IOException(name + " resolves to " + address);
    }
  }

  /** Enters the namespace for one request only, because a reboot replaces it. */
  static void onOverlay(MatrixCluster nodes, String node, Request request) throws IOException {
    sendFrom(nodes.cluster().inside(node, MatrixServices.CLIENT_NAMESPACE), request);
  }

  static void sendFrom(Path namespace, Request request) throws IOException {
    var _ =
        Netns.callIo(
            namespace,
            () -> {
              request.send();
              return true;
            });
  }

  /** Returns the results of the requests that began after this {@link System#nanoTime}. */
  Map<Client, Results> since(long began) {
    Map<Client, Results> results = new LinkedHashMap<>();
    loops.forEach(
        (client, loop) -> {
          List<Sample> all = loop.since(began).stream().filter(s -> s.began() - began > 0).toList();
          List<Sample> failed = all.stream().filter(sample -> sample.effect() != null).toList();
          String error = failed.isEmpty() ? "" : failed.getLast().error();
          results.put(client, new Results(all.size() - failed.size(), failed.size(), error));
        });
    return results;
  }

  @Override
  public void close() {
    loops.values().forEach(ClientLoop::stop);
  }
}
