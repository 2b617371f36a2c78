package io.meshd.testcluster.secrets;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.meshd.testcluster.harness.Cluster;
import io.meshd.testcluster.harness.NodeApi;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;

/** Calls GET routes for every object of the cluster, and collects the responses with headers. */
final class Responses {
  private static final String STREAM = "/mesh/v1/agent/watch";

  /** Follows each response in curl's output. */
  private static final String END = "==end-of-response==";

  private final Cluster cluster;

  /** The values of a route's parameter, by {@link Route#collection}. */
  private final Map<String, List<String>> parameters = new HashMap<>();

  Responses(Cluster cluster) {
    this.cluster = cluster;
    NodeApi manager = new NodeApi(cluster.state(), "n1");
    for (String collection : List.of("services", "tasks", "secrets", "configs", "nodes")) {
      parameters.put(collection, ids(manager, "/" + collection, "ID"));
    }
    parameters.put("networks", ids(manager, "/networks", "Id"));
    NodeApi worker = new NodeApi(cluster.state(), "n2");
    parameters.put("containers", ids(worker, "/containers/json?all=1", "Id"));
    parameters.put("distribution", List.of(MarkedServices.PRIVATE_IMAGE + "/json"));
    parameters.put("exec", List.of("none")); // no route lists them
    parameters.put("", List.of(""));
  }

  private static List<String> ids(NodeApi api, String path, String field) {
    return api.get(path).valueStream().map(object -> object.path(field).asText()).toList();
  }

  /**
   * Returns the responses by the routes' patterns.
   *
   * @param options of curl, for the connection
   * @param server the beginning of each URL
   */
  Map<String, String> get(String node, String options, String server, List<Route> routes) {
    // Each route takes the parameters that it knows: they select everything, and end its stream.
    String query =
        "?all=1&stdout=1&stderr=1&details=1&src=process-n1&dst=process-n2&port=80&seconds=1"
            + "&since=1&until="
            + (Instant.now().getEpochSecond() + 1);
    String curl = "curl -sSig -m 300 " + options;
    Map<String, String> responses = new TreeMap<>();
    List<String> patterns = new ArrayList<>();
    StringBuilder urls = new StringBuilder();
    for (Route route : routes) {
      if (route.pattern().equals(STREAM)) {
        responses.put(STREAM, cluster.sh(node, curl + " -N " + server + STREAM + " | grep -m1 {"));
        continue;
      }
      List<String> values = parameters.get(route.collection());
      if (values == null) {
        throw new AssertionError("list the objects of " + route.pattern() + " in Responses");
      }
      for (String value : values) {
        patterns.add(route.pattern());
        urls.append(" '").append(server).append(route.path(value)).append(query).append("'");
      }
    }
    String[] parts = cluster.sh(node, curl + " -w " + END + urls).split(END, -1);
    assertEquals(patterns.size() + 1, parts.length);
    for (int i = 0; i < patterns.size(); i++) {
      responses.merge(patterns.get(i), parts[i], String::concat);
    }
    return responses;
  }
}
