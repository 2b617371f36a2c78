package io.meshd.daemon.node;

import io.meshd.daemon.host.socket.PortConflict;
import io.meshd.daemon.http.ApiServer;
import io.meshd.daemon.http.Routes;
import io.meshd.dataplane.sys.thread.AlignedSleep;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.time.Duration;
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
  private static final Duration RETRY = Duration.ofSeconds(1);

  private final ApiServer.Settings settings;
  private final List<ApiServer> servers = new ArrayList<>();
  private final List<Thread> retries = new ArrayList<>();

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
      server.openPlain(address);
    } catch (IOException e) {
      String setting = "health-addr, metrics-addr or page-addr in meshd.yaml";
      LOG.error(
          "{}; retrying every second",
          PortConflict.explain(e, address.getPort(), setting, "tcp").getMessage());
      retries.add(Thread.ofVirtual().name("listen-retry").start(() -> retry(server, address)));
    }
  }

  private static void retry(ApiServer server, InetSocketAddress address) {
    try {
      while (true) {
        AlignedSleep.await(RETRY);
        try {
          LOG.info("now listening on {}", server.openPlain(address));
          return;
        } catch (IOException _) {
          // still in use
        }
      }
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt(); // closed
    }
  }

  @Override
  public synchronized void close() throws IOException {
    retries.forEach(Thread::interrupt);
    for (ApiServer server : servers) {
      server.close();
    }
  }
}
