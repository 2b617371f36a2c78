package io.meshd.cli;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.meshd.api.Json;
import io.meshd.api.Mesh;
import io.meshd.api.Paths;
import java.io.IOException;
import java.util.List;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** {@code network disconnect} removes the endpoint that the user named, and no other. */
final class NetworkDisconnectTest {
  /** The name db is also the prefix of an endpoint's ID and of a network's ID. */
  private static final List<Mesh.Endpoint> ENDPOINTS =
      List.of(
          endpoint("e1", "db", "db77", "front"),
          endpoint("db2", "vm", "db77", "front"),
          endpoint("f1", "cache", "db77", "front"),
          endpoint("f2", "e", "db77", "front"),
          endpoint("e4", "probe", "n2", "db"));

  @ParameterizedTest
  @CsvSource({
    "front, db, e1",
    "db7, db2, db2",
    "db, probe, e4",
    "d, vm, ''",
    "db, e, ''",
    "db, vm, ''",
    "front, f, ''",
    "db, '', ''",
    "'', probe, ''"
  })
  void removesOnlyTheNamedEndpoint(String network, String endpoint, String removed)
      throws IOException {
    try (RecordedDaemon daemon = new RecordedDaemon()) {
      daemon.answer("GET " + Paths.ENDPOINTS, 200, Json.text(ENDPOINTS));
      daemon.answer("GET /networks/d", 200, "{\"Name\":\"d\"}");
      ENDPOINTS.forEach(e -> daemon.answer("DELETE " + Paths.ENDPOINTS + "/" + e.id(), 204, ""));
      Run run = Run.of(daemon.host(), "network", "disconnect", network, endpoint);
      assertEquals(
          removed.isEmpty() ? List.of() : List.of(Paths.ENDPOINTS + "/" + removed),
          daemon.requests().stream()
              .filter(request -> request.method().equals("DELETE"))
              .map(RecordedDaemon.Request::target)
              .toList());
      assertEquals(removed.isEmpty(), !run.err().isEmpty(), run.err());
    }
  }

  private static Mesh.Endpoint endpoint(String id, String name, String networkId, String network) {
    return new Mesh.Endpoint(
        id, name, networkId, network, null, "n", "n1", "/run/netns/a", "eth0", "", "", null);
  }
}
