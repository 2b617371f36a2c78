package io.meshd.daemon.node;

import io.meshd.daemon.host.socket.PortConflict;
import io.meshd.daemon.http.ApiServer;
import io.meshd.daemon.http.Routes;
import io.meshd.dataplane.sys.thread.Backoff;
import io.meshd.dataplane.sys.thread.ControlLoop;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The servers without TLS: health checks, metrics and the dashboard. The node works without them,
 * so one whose address cannot be bound, because another program has the port, is opened later.
 */
final class PlainServers implements AutoCloseable {
  private static final Logger LOG = LoggerFactory.getLogger(PlainServers.class);

  private final ApiServer.Settings settings;
  private final List<ApiServer> servers = new ArrayList<>();
  private final List<ControlLoop> retries = new ArrayList<>();

  PlainServers(ApiServer.Settings settings) {
    this.settings = settings;
  }

  /** Serves {@code content} on the address, if there is one, as soon as it is free. */
  synchronized void open(@Nullable InetSocketAddress address, Consumer<Routes> content) {
    if (address == null) {
      return;
    }
    ApiServer server = new ApiServer(settings);
    servers.add(server);
    content.accept(server.routes());
    try {
      var _ = listen(server, address);
    } catch (IOException e) {
      LOG.error("{}; retrying every second", e.getMessage());
      ControlLoop retry =
          new ControlLoop(
                  "listen-retry",
                  "listen on port " + address.getPort(),
                  () -> LOG.info("now listening on {}", listen(server, address)))
              .retryWith(Backoff.everySecond())
              .untilSuccess()
              .quiet();
      retries.add(retry);
      retry.start();
    }
  }

  private static InetSocketAddress listen(ApiServer server, InetSocketAddress address)
      throws IOException {
    try {
      return server.openPlain(address);
    } catch (IOException e) {
      String setting = "health-addr, metrics-addr or page-addr in meshd.yaml";
      throw PortConflict.explain(e, address.getPort(), setting, "tcp");
    }
  }

  @Override
  public synchronized void close() throws IOException {
    retries.forEach(ControlLoop::close);
    for (ApiServer server : servers) {
      server.close();
    }
  }
}
