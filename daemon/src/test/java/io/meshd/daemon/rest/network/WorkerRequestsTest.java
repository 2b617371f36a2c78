package io.meshd.daemon.rest.network;

import static java.util.Objects.requireNonNull;
import static org.junit.jupiter.api.Assertions.assertEquals;

import com.fasterxml.jackson.databind.node.ObjectNode;
import io.meshd.api.Json;
import io.meshd.api.Mesh;
import io.meshd.api.Nodes;
import io.meshd.api.Paths;
import io.meshd.api.Services;
import io.meshd.daemon.rest.ApiOnSocket;
import io.meshd.daemon.state.NetworkRecord;
import io.meshd.daemon.state.TestCluster;
import io.meshd.daemon.state.format.Command;
import java.io.IOException;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** What the leader does with the calls that are open to workers. The caller, n1, is demoted. */
final class WorkerRequestsTest extends ApiOnSocket {
  private static final String SWARM_ID = "s".repeat(25);

  @BeforeEach
  void demote() {
    setRole("n2", "manager");
    setRole("n1", "worker");
    network("net", "allow");
  }

  private void setRole(String node, String role) {
    long version = requireNonNull(machine.state().nodes().get(node)).version();
    machine.done(
        new Command.UpdateNodeSpec(
            TestCluster.AT, node, version, new Nodes.NodeSpec(null, Map.of(), role, "active")));
  }

  private void network(String name, String policy) {
    Map<String, String> options = Map.of(NetworkRecord.DEFAULT_POLICY, policy);
    machine.done(
        TestCluster.createNetwork(
            name + "-id", TestCluster.request(name, null, null, null, true, options)));
  }

  private void service(String name, String network, String policy) throws IOException {
    ObjectNode spec = Json.MAPPER.valueToTree(TestCluster.spec(name, 1, network));
    spec.putObject("EndpointSpec").set("Policy", Json.MAPPER.readTree(policy));
    machine.done(
        TestCluster.createService(
            name + "-id", Json.MAPPER.convertValue(spec, Services.ServiceSpec.class)));
  }

  private int post(String path, Map<String, ?> body) throws IOException {
    return call("POST", path, Json.MAPPER.writeValueAsString(body)).status();
  }

  /** Attaches an endpoint for the service, and detaches it if that worked. */
  private int attach(String network, String service) throws IOException {
    int status =
        post(
            Paths.ENDPOINTS,
            Map.of(
                "Network", network, "Service", service, "Name", "e", "Netns", "/proc/self/ns/net"));
    assertEquals(status == 201 ? 204 : 404, call("DELETE", Paths.ENDPOINTS + "/e", "").status());
    return status;
  }

  @Test
  void workerAttachesOnlyForServicesOutsideAnyPolicy() throws IOException {
    network("closed", "deny");
    for (String name : List.of("app", "job-1", "watched", "free")) {
      service(name, "net", "null");
    }
    service("inner", "closed", "null");
    service("db", "net", "{\"AllowFrom\":[\"app:80\",\"job-*\",\"*:53/udp\"]}");
    service("trial", "net", "{\"AllowFrom\":[\"watched\"],\"Mode\":\"audit\"}");

    for (String name : List.of("db", "app", "app-id", "app-i", "job-1", "trial", "watched")) {
      assertEquals(403, attach("net", name), name);
    }
    assertEquals(403, attach("closed", "inner"));
    assertEquals(201, attach("net", "free"));
    assertEquals(201, attach("closed", ""));
    setRole("n1", "manager");
    assertEquals(201, attach("net", "app"));
  }

  @Test
  void workerNeitherListsNorChangesOtherNodesEndpoints() throws IOException {
    String at = TestCluster.AT;
    machine.done(new Command.AttachEndpoint(at, "own", "n1", "net", null, null, "/ns", null));
    machine.done(new Command.AttachEndpoint(at, "other", "n3", "net", null, null, "/ns", null));
    machine.done(new Command.AttachContainer(at, "box", "n3", "net", null));
    var before = machine.state().endpoints();

    assertEquals(List.of("own"), values(get(Paths.ENDPOINTS), "ID"));
    assertEquals(403, call("DELETE", Paths.ENDPOINTS + "/other", "").status());
    assertEquals(403, call("DELETE", Paths.CONTAINER_ENDPOINTS + "/box", "").status());
    var names =
        new Mesh.ContainerNames(
            List.of(new Mesh.ContainerName("box", "a".repeat(64), "db", List.of())));
    String body = Json.MAPPER.writeValueAsString(names);
    assertEquals(204, call("POST", Paths.CONTAINER_ENDPOINTS + "/names", body).status());
    assertEquals(before, machine.state().endpoints());

    setRole("n1", "manager");
    assertEquals(3, get(Paths.ENDPOINTS).size());
    assertEquals(204, call("DELETE", Paths.ENDPOINTS + "/other", "").status());
  }

  private int adopt(String id, String name, String subnet) throws IOException {
    var network = new Mesh.AdoptedNetwork(id, name, subnet, null, Map.of());
    return call("POST", Paths.SWARM_NETWORKS, Json.MAPPER.writeValueAsString(network)).status();
  }

  private int follow(String id, String name) throws IOException {
    var services =
        new Mesh.AdoptedServices(
            List.of(new Mesh.AdoptedService(id, name, "10.50.0.2", List.of(), List.of())));
    String path = Paths.SWARM_NETWORKS + "/" + SWARM_ID + "/services";
    return call("POST", path, Json.MAPPER.writeValueAsString(services)).status();
  }

  @Test
  void reportsOfDockerSwarmHaveOnlyItsKindOfNames() throws IOException {
    String subnet = "10.50.0.0/24";
    for (String name : List.of("", "a b", "a\nb", "example.com", "x".repeat(64))) {
      assertEquals(400, adopt(SWARM_ID, name, subnet), name);
    }
    assertEquals(403, adopt(SWARM_ID, "host", subnet));
    assertEquals(400, adopt(SWARM_ID, "swnet", "127.0.0.0/8"));
    // The ID takes the place of a name that is taken.
    assertEquals(400, adopt("net", "net", subnet));
    network("n".repeat(25), "allow");
    assertEquals(409, adopt("n".repeat(25), "net", subnet));

    assertEquals(200, adopt(SWARM_ID, "net", subnet));
    assertEquals(200, adopt(SWARM_ID, "net", subnet));
    assertEquals(400, follow(SWARM_ID, "a\nb"));
    assertEquals(400, follow("a\nb", "web"));
    assertEquals(204, follow(SWARM_ID, "web"));
  }

  @Test
  void networkThatWasAdoptedEarlierIsNotChecked() throws IOException {
    machine.done(
        new Command.AdoptNetwork(
            TestCluster.AT, "old", "short", "a.b", "10.50.0.0/24", null, Map.of()));

    assertEquals(200, adopt("short", "a.b", "10.50.0.0/24"));
  }

  @Test
  void workerRestoresEndpointOnlyUnderUnusedId() throws IOException {
    String other = "o".repeat(25);
    String own = "w".repeat(25);
    machine.done(new Command.AttachContainer(TestCluster.AT, other, "n3", "net", null));

    assertEquals(400, post(Paths.CONTAINER_ENDPOINTS, Map.of("Network", "net", "ID", other)));
    assertEquals(400, post(Paths.CONTAINER_ENDPOINTS, Map.of("Network", "net", "ID", "db")));
    assertEquals(201, post(Paths.CONTAINER_ENDPOINTS, Map.of("Network", "net", "ID", own)));
    assertEquals(200, post(Paths.CONTAINER_ENDPOINTS, Map.of("Network", "net", "ID", own)));
    assertEquals(List.of(own), values(get(Paths.ENDPOINTS), "ID"));
  }
}
