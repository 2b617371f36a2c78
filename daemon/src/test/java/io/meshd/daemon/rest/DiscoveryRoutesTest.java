package io.meshd.daemon.rest;

import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.meshd.api.Json;
import io.meshd.api.Nodes;
import io.meshd.api.Services;
import io.meshd.api.Tasks;
import io.meshd.daemon.http.RawHttpClient;
import io.meshd.daemon.http.SocketScope;
import io.meshd.daemon.observe.doctor.access.SocketFindings;
import io.meshd.daemon.rest.network.NetworkView;
import io.meshd.daemon.state.Filled;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFileAttributes;
import java.util.ArrayList;
import java.util.List;
import java.util.OptionalInt;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** The label {@code io.meshd.socket}, and its socket on a leader. */
final class DiscoveryRoutesTest extends ApiOnSocket {
  private static final String KEY = "io.meshd.socket";
  private static final String CONTAINER = "/TaskTemplate/ContainerSpec";
  private static final String DOCKER_SOCKET = "/var/run/docker.sock";

  @BeforeEach
  void openDiscovery() throws IOException {
    machine.engines();
    String group = Files.readAttributes(folder, PosixFileAttributes.class).group().getName();
    var _ = server.openLasting(discovery(), group, OptionalInt.empty(), SocketScope.DISCOVERY);
  }

  private Path discovery() {
    return folder.resolve("d");
  }

  private RawHttpClient.Answer discover(String target) throws IOException {
    return RawHttpClient.call(discovery(), "GET", target, "");
  }

  private static ObjectNode service(String key, String source) throws IOException {
    ObjectNode spec = (ObjectNode) Json.MAPPER.readTree(SERVICE);
    spec.withObject("/Labels").put(key, "discovery");
    spec.withObject(CONTAINER).put("Image", "proxy");
    spec.withObject(CONTAINER + "/Mounts/0")
        .put("Type", "bind")
        .put("Source", source)
        .put("Target", "/x");
    return spec;
  }

  private void assertNotCreated(String reason, ObjectNode spec) throws IOException {
    RawHttpClient.Answer answer = call("POST", "/services/create", spec.toString());
    assertEquals(400, answer.status(), answer.text());
    assertTrue(answer.message().contains(reason), answer.text());
  }

  @Test
  void responsesHaveOnlyPermittedFields() {
    for (JsonNode object :
        List.of(
            PermittedFields.SERVICE.of(Filled.of(Services.Service.class)),
            PermittedFields.TASK.of(Filled.of(Tasks.Task.class)),
            PermittedFields.NODE.of(Filled.of(Nodes.Node.class)),
            PermittedFields.NETWORK.of(NetworkView.ofServices("host")))) {
      assertFalse(object.findValues("Labels").isEmpty());
      String hidden = "Env Command Args Mounts Err Message SchedulingError Secrets Configs Options";
      for (String field : hidden.split(" ", -1)) {
        assertEquals(List.of(), object.findValues(field), field);
      }
    }
  }

  @Test
  void listsHaveDockersFilters() throws IOException {
    runService(service(KEY, DOCKER_SOCKET).toString());
    assertEquals(
        List.of("task2"),
        values(discover("/v1.44/tasks?" + filters("{\"node\":[\"n2\"]}")).json(), "ID"));
    assertEquals(
        List.of("ov1"),
        values(discover("/networks?" + filters("{\"name\":[\"ov\"]}")).json(), "Name"));
    assertEquals(400, discover("/services?filters=%").status());
  }

  @Test
  void noPathLeadsToAnotherRoute() throws IOException {
    for (String path :
        List.of(
            "/../state",
            "/../../../swarm",
            "//swarm",
            "swarm",
            "http://x/swarm",
            "/%2e%2e/state")) {
      assertEquals(403, discover(path).status(), path);
    }
    assertEquals(404, discover("/nodes/..%2f..%2fstate").status());
  }

  @Test
  void limitsConnectionsAndRequests() throws IOException {
    assertEquals(414, discover("/services?" + "x".repeat(20_000)).status());
    List<RawHttpClient> idle = new ArrayList<>();
    try {
      while (idle.size() < 300) {
        idle.add(RawHttpClient.connect(discovery()));
      }
      await().until(() -> server.counters().getOrDefault("api.socket.refused", 0L) > 0);
      assertEquals(3, get("/nodes").size());
    } finally {
      for (RawHttpClient client : idle) {
        client.close();
      }
    }
    await().ignoreExceptions().until(() -> discover("/nodes").status() == 200);
  }

  @Test
  void refusesMountsAboveSocket() throws IOException {
    for (String path :
        List.of(
            "/", "/var", "/var/run/", "//run/.", "/etc/../run", "/run/meshd", "/run/containerd")) {
      assertNotCreated("the mount of " + path + " would expose", service(KEY, path));
    }
    for (String device : List.of("/var/run", "run", DOCKER_SOCKET)) {
      ObjectNode spec = service(KEY, "data");
      spec.withObject(CONTAINER + "/Mounts/0")
          .put("Type", "volume")
          .withObject("/VolumeOptions/DriverConfig/Options")
          .put("o", "ro,rbind")
          .put("device", device);
      assertNotCreated("would expose", spec);
    }
    runService(service(KEY, "/run/dock").toString());
  }

  @Test
  void refusesWhatWouldUndoTheLabel() throws IOException {
    createNetwork();
    for (String key :
        List.of("io.meshd.sokcet", "meshd.socket", "io.mehsd.socket", "io-meshd-socket")) {
      assertNotCreated(KEY, service(key, DOCKER_SOCKET));
    }
    ObjectNode spec = service("role", DOCKER_SOCKET);
    spec.withObject(CONTAINER + "/Labels").put(KEY, "discovery");
    assertNotCreated("move it to deploy.labels", spec);
    spec = service(KEY, DOCKER_SOCKET);
    spec.withObject("/Labels").put(KEY, "discover");
    assertNotCreated("use one of discovery", spec);
    spec.withObject("/Labels").put(KEY, "discovery").put("io.meshd.privileged", "true");
    assertNotCreated("cannot limit a privileged task", spec);
    spec = service(KEY, DOCKER_SOCKET);
    spec.withObject(CONTAINER).remove(List.of("Image", "Mounts"));
    assertNotCreated("cannot limit a process task", spec);
  }

  @Test
  void doctorNotesTasksFromBeforeTheLabel() throws IOException {
    runService(service("role", DOCKER_SOCKET).toString());
    assertTrue(SocketFindings.of("n1", machine.state()).toString().contains(KEY));
    String update = "/services/web/update?version=" + machine.service("web").version();
    assertEquals(200, call("POST", update, service(KEY, DOCKER_SOCKET).toString()).status());
    assertTrue(SocketFindings.of("n1", machine.state()).toString().contains("earlier tasks"));
  }
}
