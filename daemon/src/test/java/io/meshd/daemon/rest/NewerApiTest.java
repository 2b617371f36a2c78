package io.meshd.daemon.rest;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNotEquals;

import com.fasterxml.jackson.databind.JsonNode;
import io.meshd.daemon.state.NodeRecord;
import io.meshd.daemon.state.ServiceRecord;
import java.io.IOException;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** What Docker's API has gained since version 1.47. */
@Tag("slow")
final class NewerApiTest extends ApiOnSocket {
  private static final String SWAP =
      """
      {"Name":"web","TaskTemplate":{"ContainerSpec":{"Image":"busybox"},"Resources":{%s}}}""";
  private static final String LIMIT = "\"Limits\":{\"MemoryBytes\":8388608}";

  @Test
  void showsAddressUsageSinceVersion152() throws IOException {
    createService(); // a virtual IP, and an address for each of three nodes
    assertEquals(
        "{\"IPAM\":{\"Subnets\":{\"10.0.1.0/24\":{\"IPsInUse\":7,\"DynamicIPsAvailable\":249}}}}",
        get("/v1.52/networks/ov1").path("Status").toString());
    assertFalse(get("/v1.51/networks/ov1").has("Status"));
    assertFalse(get("/v1.55/networks").path(0).has("Status"));

    String ranged =
        """
        {"Name":"ov2","Driver":"overlay","IPAM":{"Config":[
        {"Subnet":"10.9.0.0/24","IPRange":"10.9.0.128/28","AuxiliaryAddresses":{"a":"10.9.0.130"}}]}}""";
    assertEquals(201, call("POST", "/networks/create", ranged).status());
    assertEquals(
        "{\"IPsInUse\":4,\"DynamicIPsAvailable\":15}",
        get("/networks/ov2").at("/Status/IPAM/Subnets").path("10.9.0.0/24").toString());
  }

  @Test
  void swapOfZeroDiffersFromNone() throws IOException {
    machine.engines();
    assertEquals(201, call("POST", "/v1.55/services/create", SWAP.formatted(LIMIT)).status());
    ServiceRecord before = machine.service("web");
    String update = "/v1.55/services/web/update?version=" + before.version();
    assertEquals(200, call("POST", update, SWAP.formatted(LIMIT + ",\"SwapBytes\":0")).status());
    assertEquals("0", get("/services/web").at("/Spec/TaskTemplate/Resources/SwapBytes").toString());
    assertNotEquals(before.specVersion(), machine.service("web").specVersion());
  }

  @Test
  void refusesInvalidSwapSettings() throws IOException {
    String invalid = "rpc error: code = InvalidArgument desc = ";
    assertRefused(
        400,
        invalid + "memory swap provided, but no memory-limit was set",
        "POST",
        "/services/create",
        SWAP.formatted("\"SwapBytes\":0"));
    assertRefused(
        400,
        invalid + "invalid memory swappiness 101: must be between 0 and 100, or -1",
        "POST",
        "/services/create",
        SWAP.formatted("\"MemorySwappiness\":101"));
  }

  @Test
  void warnsOfEnginesThatAreTooOld() throws IOException {
    labelEngine(NodeRecord.DOCKER, "1.41");
    String spec =
        """
        {"Name":"web","TaskTemplate":{"ContainerSpec":{"Image":"busybox",
        "Healthcheck":{"StartInterval":1000000000},
        "Mounts":[{"Type":"volume","Source":"v","Target":"/v","VolumeOptions":{"Subpath":"a"}}]}}}""";
    JsonNode warnings = call("POST", "/services/create", spec).json().path("Warnings");
    assertEquals(
        List.of(
            "the Docker Engine of 1 node is too old for the start interval of health checks (Engine 25, API 1.44): the setting has no effect there",
            "the Docker Engine of 1 node is too old for subpaths of volumes (Engine 26, API 1.45): no tasks are placed there"),
        warnings.valueStream().map(JsonNode::asText).toList());
  }

  @Test
  void changeOfDriverOptionsReplacesTasks() throws IOException {
    createService();
    ServiceRecord before = machine.service("web");
    String spec = SERVICE.replace("\"ov1\"", "\"ov1\",\"DriverOpts\":{\"a\":\"b\"}");
    assertEquals(
        200, call("POST", "/services/web/update?version=" + before.version(), spec).status());
    assertNotEquals(before.specVersion(), machine.service("web").specVersion());
  }
}
