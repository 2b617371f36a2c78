package io.meshd.daemon.observe.dashboard;

import io.meshd.api.HostAndPort;
import io.meshd.api.Mesh;
import io.meshd.api.Paths;
import io.meshd.daemon.http.ApiException;
import io.meshd.daemon.http.Exchange;
import io.meshd.daemon.http.Handler;
import io.meshd.daemon.http.Routes;
import io.meshd.daemon.http.Routes.Access;
import java.io.IOException;
import java.io.InputStream;
import java.net.InetSocketAddress;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Supplier;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * Serves the dashboard's files, which contain no data of the cluster, and {@code GET /overview} for
 * its data. On loopback every user of this machine may read them; elsewhere the token is required.
 */
public final class DashboardRoutes {
  private static final Map<String, String> TYPES =
      Map.of(
          "html", "text/html; charset=utf-8",
          "css", "text/css; charset=utf-8",
          "js", "text/javascript; charset=utf-8",
          "svg", "image/svg+xml");

  private static final String INDEX = "index.html";

  private static final List<String> FILES =
      List.of(
          INDEX,
          "page.css",
          "icon.svg",
          "page.js",
          "dom.js",
          "focus.js",
          "glance.js",
          "layout.js",
          "lists.js",
          "map.js",
          "rates.js",
          "services.js",
          "ways.js",
          "words.js");

  /** Allows only the dashboard's own files and server, and no embedding in frames. */
  private static final Map<String, String> HEADERS =
      Map.of(
          "Content-Security-Policy",
          "default-src 'none'; script-src 'self'; style-src 'self'; img-src 'self'; connect-src"
              + " 'self'; base-uri 'none'; form-action 'none'; frame-ancestors 'none'",
          "X-Content-Type-Options",
          "nosniff",
          "Referrer-Policy",
          "no-referrer",
          "Cross-Origin-Resource-Policy",
          "same-origin",
          "Cache-Control",
          "no-store");

  /**
   * Host names by which a browser on this machine reaches the dashboard. Another name may belong to
   * an attacker, who points it at this address to read the dashboard with a script (DNS rebinding).
   */
  private static final Pattern OWN_HOST =
      Pattern.compile("(localhost|[0-9.]+|\\[[0-9a-fA-F:.]+])(:[0-9]+)?");

  private final InetSocketAddress address;
  private final @Nullable DashboardToken token;
  private final Handler overview;
  private final Map<String, byte[]> files = new HashMap<>();

  /**
   * @param address where the dashboard is served
   * @param tokenFile keeps the token; not used on loopback, where none is required
   */
  public DashboardRoutes(InetSocketAddress address, Path tokenFile, Handler overview)
      throws IOException {
    this.address = address;
    this.token = address.getAddress().isLoopbackAddress() ? null : DashboardToken.in(tokenFile);
    this.overview = overview;
    for (String name : FILES) {
      try (InputStream in = DashboardRoutes.class.getResourceAsStream(name)) {
        if (in == null) {
          throw new IOException("dashboard file " + name + " is missing from this installation");
        }
        files.put(name, in.readAllBytes());
      }
    }
  }

  /**
   * Tells users of the API where the dashboard is.
   *
   * @param own this node's address, for a dashboard on all addresses; empty while it has none
   */
  public void addToSocket(Routes routes, Supplier<String> own) {
    routes.add(
        Access.LOCAL,
        "GET",
        Paths.PAGE,
        exchange -> {
          if (token != null && exchange.peer().isRestricted()) {
            // Docker's socket has no such secret, and read-only proxies pass every GET.
            throw new ApiException(
                403,
                "permission denied: the dashboard's token is not served on the socket that tasks"
                    + " mount, or over TCP: run meshctl on the node");
          }
          boolean everywhere = address.getAddress().isAnyLocalAddress() && !own.get().isEmpty();
          String host = everywhere ? own.get() : address.getAddress().getHostAddress();
          exchange.respond(
              200,
              new Mesh.Page(
                  "http://" + HostAndPort.join(host, address.getPort()) + "/",
                  token == null ? null : token.text()));
        });
  }

  /** For a node that serves no dashboard. */
  public static void addNoneToSocket(Routes routes) {
    routes.add(
        Access.LOCAL,
        "GET",
        Paths.PAGE,
        exchange -> {
          throw new ApiException(
              404,
              "the dashboard is disabled on this node: set page-addr in"
                  + " /etc/meshd/meshd.yaml, for example \"page-addr: 127.0.0.1:7980\", and run"
                  + " `systemctl reload meshd`");
        });
  }

  /** Serves the dashboard on an unencrypted port. */
  public void addToPlain(Routes routes) {
    routes.add(Access.ANYONE, "GET", "/", exchange -> file(exchange, INDEX));
    for (String name : FILES) {
      routes.add(Access.ANYONE, "GET", "/" + name, exchange -> file(exchange, name));
    }
    routes.add(
        Access.ANYONE,
        "GET",
        "/overview",
        exchange -> {
          HEADERS.forEach(exchange::setHeader);
          authorize(exchange);
          overview.handle(exchange);
        });
  }

  private void file(Exchange exchange, String name) {
    HEADERS.forEach(exchange::setHeader);
    String type = TYPES.getOrDefault(name.substring(name.lastIndexOf('.') + 1), "text/plain");
    exchange.respondRaw(200, type, files.getOrDefault(name, new byte[0]));
  }

  private void authorize(Exchange exchange) {
    if (token != null) {
      if (!token.isIn(exchange.header("Authorization"))) {
        throw new ApiException(401, "The dashboard requires a valid token");
      }
      return;
    }
    String host = exchange.header("Host");
    if (host != null && !OWN_HOST.matcher(host).matches()) {
      throw new ApiException(
          403, "Without a token, the dashboard must be opened as localhost or by IP address");
    }
  }
}
