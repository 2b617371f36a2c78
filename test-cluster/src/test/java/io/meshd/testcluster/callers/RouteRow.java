package io.meshd.testcluster.callers;

import static java.util.Objects.requireNonNull;

import java.io.IOException;
import java.io.InputStream;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;

/**
 * A row of {@code callers.txt}.
 *
 * @param server the heading that it is under
 * @param route method and pattern
 * @param callers those that may call it
 * @param request method and target that reach the route
 */
public record RouteRow(String server, String route, List<String> callers, String request) {
  public static List<RouteRow> all() throws IOException {
    List<RouteRow> rows = new ArrayList<>();
    String server = "";
    try (InputStream in = requireNonNull(RouteRow.class.getResourceAsStream("/callers.txt"))) {
      for (String line : new String(in.readAllBytes(), StandardCharsets.UTF_8).split("\n", -1)) {
        if (line.startsWith("[")) {
          server = line.substring(1, line.length() - 1);
        } else if (!line.isEmpty() && !line.startsWith("#")) {
          String[] cells = line.split(" +\\| ", -1);
          // The placeholder must not be the prefix of an ID, or a request removes that object.
          String request = cells.length > 2 ? cells[2] : cells[0].replaceAll("\\{.*?}", "x-x");
          rows.add(new RouteRow(server, cells[0], List.of(cells[1].split(" ", -1)), request));
        }
      }
    }
    return rows;
  }

  /** This row with an ID in place of the word ENDPOINT. */
  RouteRow withEndpoint(String id) {
    return new RouteRow(server, route, callers, request.replace("ENDPOINT", id));
  }

  boolean leaves() {
    return route.endsWith("/leave");
  }

  String method() {
    return request.substring(0, request.indexOf(' '));
  }

  String target() {
    return request.substring(request.indexOf(' ') + 1);
  }
}
