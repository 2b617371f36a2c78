package io.meshd.testcluster.callers;

import static org.awaitility.Awaitility.await;

import io.meshd.testcluster.harness.Cluster;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;

/**
 * Sends requests to one listener with curl, as one caller.
 *
 * @param node where curl runs
 * @param user the options of setpriv(1); empty for root
 * @param options lines of curl's configuration
 */
record RouteClient(String node, String user, String url, String options) {
  private static final Pattern RESPONSE = Pattern.compile("(?s)(.*?)\n@status ([0-9]{3})\n");

  record Response(int status, String body) {}

  static RouteClient ofSocket(String node, String socket, String user) {
    return new RouteClient(node, user, "http://meshd", "unix-socket = " + socket);
  }

  /** A client outside the nodes. */
  static RouteClient ofPort(String url, String options) {
    return new RouteClient("client", "", url, options);
  }

  /** Repeats the requests without a response: a listener limits unauthenticated connections. */
  Map<RouteRow, Response> send(Cluster cluster, List<RouteRow> rows) {
    Map<RouteRow, Response> responses = new HashMap<>();
    List<RouteRow> open = new ArrayList<>(rows);
    Path file = cluster.state().resolve("requests");
    await(toString())
        .atMost(Duration.ofMinutes(3))
        .pollDelay(Duration.ZERO)
        .until(
            () -> {
              if (open.isEmpty()) {
                return open;
              }
              Files.writeString(
                  file, open.stream().map(this::request).collect(Collectors.joining("next\n")));
              String curl =
                  "setpriv %s curl -q -K - <'%s' | tr -cd '[:print:]\\n'".formatted(user, file);
              Matcher response = RESPONSE.matcher(cluster.sh(node, curl) + "\n");
              for (int i = 0; response.find(); i++) {
                int status = Integer.parseInt(response.group(2));
                if (status != 0) {
                  responses.put(open.get(i), new Response(status, response.group(1).strip()));
                }
              }
              open.removeAll(responses.keySet());
              return open;
            },
            List::isEmpty);
    return responses;
  }

  private String request(RouteRow row) {
    String method =
        switch (row.method()) {
          case "HEAD" -> "head";
          case "POST" -> "data = {}\nheader = Content-Type:application/json";
          default -> "request = " + row.method();
        };
    return """
        url = "%s%s"
        %s
        %s
        silent
        max-time = 90
        write-out = "\\n@status %%{http_code}\\n"
        """
        .formatted(url, row.target(), method, options);
  }
}
