package io.meshd.daemon.state;

import io.meshd.api.Json;
import io.meshd.api.Services.EndpointSpec;
import io.meshd.api.Services.NetworkAttachmentConfig;
import io.meshd.api.Services.ServiceSpec;
import java.util.List;
import java.util.Map;
import java.util.function.IntFunction;
import java.util.stream.IntStream;

/** Specs with long lists, for the tests of what they cost a node. */
public final class LargeSpecs {
  private LargeSpecs() {}

  public static <T> List<T> times(int count, IntFunction<T> item) {
    return IntStream.range(0, count).mapToObj(item).toList();
  }

  /** Creates the networks net0, net1, ..., with room for many tasks. */
  public static void createNetworks(TestCluster cluster, int count) {
    for (int i = 0; i < count; i++) {
      String subnet = "10." + (100 + i) + ".0.0/16";
      cluster.done(
          TestCluster.createNetwork(
              "id" + i, TestCluster.request("net" + i, subnet, null, null, true, Map.of())));
    }
  }

  /**
   * A service on the first networks, with aliases on each.
   *
   * @param endpoint the JSON of its endpoint spec
   */
  public static ServiceSpec spec(
      String name, int replicas, int networks, int aliases, Map<String, ?> endpoint) {
    List<NetworkAttachmentConfig> attachments =
        times(
            networks,
            i -> new NetworkAttachmentConfig("net" + i, times(aliases, n -> "alias" + n), null));
    return new ServiceSpec(
        name,
        null,
        TestCluster.task(List.of("sleep", "1"), null, null, attachments),
        TestCluster.spec(name, replicas).mode(),
        null,
        null,
        null,
        Json.MAPPER.convertValue(endpoint, EndpointSpec.class));
  }

  /** The JSON of ports from {@code first} on, each with one more field. */
  public static List<Map<String, Object>> ports(int first, int count, String field, Object value) {
    return times(
        count, i -> Map.of("TargetPort", first + i, "PublishedPort", first + i, field, value));
  }
}
