package io.meshd.testcluster.secrets;

import io.meshd.testcluster.callers.RouteRow;
import java.io.IOException;
import java.util.List;

/** A route of the API socket or of port 2377, with those who may call it. */
record Route(String method, String pattern, List<String> callers) {
  /** Those of {@code callers.txt}, which {@code CallersTest} keeps complete. */
  static List<Route> all() throws IOException {
    return RouteRow.all().stream()
        .filter(row -> row.server().equals("api") && row.route().contains(" /"))
        .map(
            row ->
                new Route(
                    row.route().split(" ", 2)[0], row.route().split(" ", 2)[1], row.callers()))
        .toList();
  }

  boolean isOnSocket() {
    return callers.contains("root");
  }

  boolean isOnControlPort() {
    return callers.contains("manager");
  }

  /** The segment before the first parameter, such as "services"; empty without parameters. */
  String collection() {
    return pattern.contains("{") ? pattern.replaceFirst(".*?([^/]*)/\\{.*", "$1") : "";
  }

  String path(String parameter) {
    return pattern.replaceAll("\\{[^}]*}", parameter);
  }
}
