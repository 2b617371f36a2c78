package io.meshd.daemon.rest.network;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.fasterxml.jackson.databind.JsonNode;
import io.meshd.api.Json;
import io.meshd.daemon.http.RawHttpClient;
import io.meshd.daemon.rest.ApiOnSocket;
import io.meshd.daemon.state.ClusterState;
import io.meshd.daemon.state.NodeRecord;
import io.meshd.daemon.state.ServiceRecord;
import io.meshd.daemon.state.TestCluster;
import io.meshd.daemon.state.format.StateCodec;
import io.meshd.daemon.state.format.StateDelta;
import io.meshd.daemon.state.machine.RestoredState;
import io.meshd.daemon.state.machine.StateMachine;
import io.meshd.daemon.state.view.NodeSecrets;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;

/** The cluster's part of macvlan, ipvlan and bridge networks of the scope swarm. */
final class NodeLocalNetworksTest extends ApiOnSocket {
  private static final String LAN =
      """
      {"Name":"lan","Driver":"macvlan","Scope":"swarm","ConfigFrom":{"Network":"cfg"},"Labels":{"a":"b"}}""";
  private static final String ON_LAN =
      """
      {"Name":"web","TaskTemplate":{"ContainerSpec":{"Image":"busybox"},
      "Networks":[{"Target":"lan"},{"Target":"ov1"}]}}""";

  /** The containers that n2 reports. n3 does not respond. */
  private volatile String onSecondNode = "[]";

  @Override
  protected InputStream fromNode(NodeRecord node, String path, Duration limit) throws IOException {
    return node.id().equals("n2") && path.startsWith("/mesh/v1/local/networks/")
        ? new ByteArrayInputStream(onSecondNode.getBytes(UTF_8))
        : super.fromNode(node, path, limit);
  }

  private String createLan() throws IOException {
    machine.engines();
    RawHttpClient.Answer created = call("POST", "/networks/create", LAN);
    assertEquals(201, created.status(), created.text());
    return created.json().path("Id").asText();
  }

  @Test
  void serviceGetsNoAddressesThereAndKeepsTheNetwork() throws IOException {
    String id = createLan();
    String service = runService(ON_LAN);
    assertEquals(List.of(id), values(get("/networks?" + filters("{\"label\":[\"a=b\"]}")), "Id"));
    assertEquals("cfg", get("/networks/" + id.substring(0, 5)).at("/ConfigFrom/Network").asText());
    JsonNode shown = get("/services/web");
    assertEquals(id, shown.at("/Spec/TaskTemplate/Networks/0/Target").asText());
    assertEquals(
        List.of(machine.network("ov1").id()),
        values(shown.at("/Endpoint/VirtualIPs"), "NetworkID"));
    assertEquals(
        "lan", get("/tasks/task1").at("/NetworksAttachments/1/Network/Spec/Name").asText());

    // As a second stack deploy, which names the networks again.
    ServiceRecord before = machine.service("web");
    assertEquals(
        200, call("POST", "/services/web/update?version=" + before.version(), ON_LAN).status());
    assertEquals(before.specVersion(), machine.service("web").specVersion());

    assertTrue(
        call("DELETE", "/networks/lan", "").message().endsWith("is in use by service " + service));
    assertEquals(200, call("DELETE", "/services/web", "").status());
    assertTrue(call("POST", "/networks/prune", "").text().contains("\"lan\""));
    assertEquals(404, call("GET", "/networks/lan", "").status());
  }

  @Test
  void reachesWorkersSnapshotsAndRestoredClusters() throws IOException {
    ClusterState before = machine.state();
    createLan();
    runService(ON_LAN);
    ClusterState state = machine.state();
    StateDelta delta =
        StateCodec.decodeDelta(StateCodec.encode(NodeSecrets.between(before, state, "n3")));
    ClusterState ofWorker = delta.applyTo(before);
    StateMachine restored = new StateMachine();
    RestoredState.commands(state, TestCluster.AT, 4096).forEach(restored::apply);
    for (ClusterState copy :
        List.of(ofWorker, restored.state(), StateCodec.decode(StateCodec.encode(state)))) {
      assertEquals(Map.copyOf(state.nodeLocalNetworks()), Map.copyOf(copy.nodeLocalNetworks()));
    }
    // A worker of an earlier version would take it for an overlay that is missing.
    assertFalse(Json.text(List.of(ofWorker.services(), ofWorker.tasks())).contains("NodeLocal"));
  }

  @Test
  void refusesWhatNoEngineCouldCreate() throws IOException {
    createLan();
    assertRefused(
        409,
        "network with name lan already exists",
        "POST",
        "/networks/create",
        "{\"Name\":\"lan\",\"Driver\":\"overlay\"}");
    String options = LAN.replace("\"lan\"", "\"other\",\"Options\":{\"parent\":\"eth0\"}");
    assertTrue(
        call("POST", "/networks/create", options).message().endsWith("from cfg: set them there"));
    assertTrue(
        call("POST", "/services/create", SERVICE.replace("ov1", "lan"))
            .message()
            .endsWith("not process tasks"));
  }

  @Test
  void warnsOfSubnetThatAllNodesWouldAssignFrom() throws IOException {
    String network =
        """
        {"Name":"lan","Driver":"ipvlan","Scope":"swarm","IPAM":{"Config":[{"Subnet":"10.9.0.0/24"}]}}""";
    assertTrue(
        call("POST", "/networks/create", network)
            .json()
            .path("Warning")
            .asText()
            .contains("--config-from"));
  }

  @Test
  void containerOnAnotherNodeKeepsTheNetwork() throws IOException {
    String id = createLan();
    onSecondNode = "[\"db\\u001b\"]";
    assertRefused(
        400,
        "rpc error: code = FailedPrecondition desc = network %s is in use by container db\\u001b on node host2"
            .formatted(id),
        "DELETE",
        "/networks/lan",
        "");
    assertEquals(0, call("POST", "/networks/prune", "").json().path("NetworksDeleted").size());
    onSecondNode = "[]";
    assertEquals(204, call("DELETE", "/networks/lan", "").status());
  }
}
