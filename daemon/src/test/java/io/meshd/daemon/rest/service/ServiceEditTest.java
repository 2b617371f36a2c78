package io.meshd.daemon.rest.service;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNotEquals;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.meshd.api.Json;
import io.meshd.api.Services;
import io.meshd.api.settings.ServiceSetting;
import io.meshd.daemon.http.RawHttpClient;
import io.meshd.daemon.rest.ApiOnSocket;
import io.meshd.daemon.rest.GoClient;
import io.meshd.daemon.state.TestCluster;
import java.io.IOException;
import java.util.List;
import java.util.Map;
import java.util.function.Consumer;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Edits of a service made with meshctl, by clients that do not know all of its fields. */
final class ServiceEditTest extends ApiOnSocket {
  private static final Map<String, String> MESHCTL =
      Map.of("User-Agent", ServiceSetting.USER_AGENT);

  /**
   * A spec with everything that Go drops when it sends it back, and with parts that clients write
   * in several ways or leave out.
   */
  private static final String AMBIGUOUS =
      """
      {"Name":"web","TaskTemplate":{"ContainerSpec":{"Image":"docker.io/library/nginx","Command":[],"Args":["a",""],
      "Env":[],"Labels":{},"User":"","TTY":false,"ReadOnly":false,"OomScoreAdj":0,"Init":false,
      "Isolation":"default","Privileges":{"NoNewPrivileges":false,"Seccomp":{"Mode":"default"}},
      "Mounts":[{"Type":"bind","Source":"/a","Target":"/b","ReadOnly":false,"BindOptions":{}}],
      "Healthcheck":{"Test":[],"Interval":0},"DNSConfig":{"Search":[]},"StopGracePeriod":0,
      "Ulimits":[{"Name":"core"}]},
      "Resources":{"Limits":{"NanoCPUs":0,"MemoryBytes":8000000}},"RestartPolicy":{"MaxAttempts":0},
      "Networks":[{"Target":"ov1","Aliases":[]}],"LogDriver":{"Options":{}}},
      "Mode":{"Replicated":{"Replicas":1}},"EndpointSpec":{"Ports":[
      {"Protocol":"udp","TargetPort":54,"PublishedPort":54,"PublishMode":"host"},
      {"Protocol":"udp","TargetPort":53,"PublishedPort":53,"PublishMode":"host","HostIP":"0.0.0.0"}]}}
      """;

  private static final String BALANCED =
      """
      {"Name":"web","TaskTemplate":{"ContainerSpec":{"Command":["serve"]},"Runtime":"process",
      "Networks":[{"Target":"ov1"}]},"Mode":{"Replicated":{"Replicas":1}},
      "EndpointSpec":{"Mode":"dnsrr","IngressDNSRR":true,
      "Balancing":{"Affinity":"client-ip","Weights":{"host1":0}},"Ports":[
      {"TargetPort":80,"PublishedPort":8080,"ClientAddress":"proxy-v2","HostIP":"10.99.0.1"},
      {"TargetPort":80,"PublishedPort":8080,"ClientAddress":"preserve","HostIP":"10.99.0.2"}]}}
      """;

  private void create(String spec) throws IOException {
    createNetwork();
    machine.done(
        TestCluster.createService("s1", Json.MAPPER.readValue(spec, Services.ServiceSpec.class)));
  }

  private JsonNode spec() throws IOException {
    return get("/services/web").path("Spec");
  }

  private void post(Map<String, String> headers, JsonNode spec) throws IOException {
    String target = "/services/web/update?version=" + machine.service("web").version();
    try (RawHttpClient http = RawHttpClient.connect(socket)) {
      RawHttpClient.Answer answer = http.call("POST", target, headers, spec.toString());
      assertEquals(200, answer.status(), answer.text());
    }
  }

  /** Edits the service as {@code docker service update} does. */
  private void edit(Consumer<ObjectNode> change) throws IOException {
    ObjectNode spec = GoClient.sentBack(spec());
    ObjectNode container = spec.withObject("/TaskTemplate/ContainerSpec");
    if (container.path("Image").asText().matches("[a-z/]+")) {
      container.put("Image", container.path("Image").asText() + ":latest");
    }
    change.accept(spec);
    post(Map.of("User-Agent", "Docker-Client/28.2.2 (linux)"), spec);
  }

  private static void scale(ObjectNode spec) {
    spec.withObject("/Mode/Replicated").put("Replicas", 3);
  }

  /** Docker's SDK for Python reads it without asking whether it is there. */
  @Test
  void forceUpdateIsShownWhenItWasNeverSet() throws IOException {
    create(AMBIGUOUS);
    assertEquals(0, spec().at("/TaskTemplate/ForceUpdate").asInt(-1));
  }

  @ParameterizedTest
  @ValueSource(strings = {AMBIGUOUS, BALANCED, SERVICE})
  void scalingByDockersClientKeepsTasks(String service) throws IOException {
    create(service);
    long tasks = machine.service("web").specVersion();
    edit(ServiceEditTest::scale);
    assertEquals(tasks, machine.service("web").specVersion());
    assertEquals(3, spec().at("/Mode/Replicated/Replicas").asInt());
    edit(spec -> spec.withObject("/TaskTemplate").put("ForceUpdate", 1));
    assertNotEquals(tasks, machine.service("web").specVersion());
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "{\"StopGracePeriod\":10000000000}",
        "{\"Init\":true}",
        "{\"Args\":[\"a\"]}",
        "{\"Labels\":{\"a\":\"\"}}",
        "{\"Healthcheck\":{\"Test\":[\"NONE\"]}}"
      })
  void changedTemplateReplacesTasks(String change) throws IOException {
    create(AMBIGUOUS);
    long tasks = machine.service("web").specVersion();
    ObjectNode changed = (ObjectNode) Json.MAPPER.readTree(change);
    edit(spec -> spec.withObject("/TaskTemplate/ContainerSpec").setAll(changed));
    assertNotEquals(tasks, machine.service("web").specVersion());
  }

  @Test
  void reorderedHostPortsKeepTasks() throws IOException {
    create(AMBIGUOUS);
    long tasks = machine.service("web").specVersion();
    edit(
        spec -> {
          var ports = spec.withArray("/EndpointSpec/Ports");
          ports.add(ports.remove(0));
        });
    assertEquals(tasks, machine.service("web").specVersion());
  }

  @Test
  void dockersClientKeepsMeshdFields() throws IOException {
    create(BALANCED);
    JsonNode before = spec();
    edit(ServiceEditTest::scale);
    assertEquals(before.path("EndpointSpec"), spec().path("EndpointSpec"));
    edit(spec -> spec.remove("EndpointSpec"));
    assertEquals("client-ip", spec().at("/EndpointSpec/Balancing/Affinity").asText());
  }

  /** {@code --publish-add} sends ports that look equal to it only once. */
  @Test
  void portsThatDifferOnlyInAddressAreKeptOrRemovedTogether() throws IOException {
    create(BALANCED);
    edit(
        spec -> {
          var ports = spec.withArray("/EndpointSpec/Ports");
          ports.remove(1);
          ports.addObject().put("TargetPort", 443).put("PublishedPort", 443);
        });
    JsonNode ports = spec().at("/EndpointSpec/Ports");
    assertEquals(3, ports.size());
    assertEquals(List.of("10.99.0.1", "", "10.99.0.2"), values(ports, "HostIP"));
    edit(
        spec -> {
          var left = spec.withArray("/EndpointSpec/Ports");
          left.remove(2);
          left.remove(0);
        });
    assertEquals(1, spec().at("/EndpointSpec/Ports").size());
  }

  @Test
  void renumberedPortKeepsItsOptions() throws IOException {
    create(BALANCED);
    edit(
        spec -> {
          var ports = spec.withArray("/EndpointSpec/Ports");
          ports.remove(1);
          ((ObjectNode) ports.get(0)).put("PublishedPort", 9090);
          ports.addObject().put("TargetPort", 443).put("PublishedPort", 443);
        });
    JsonNode ports = spec().at("/EndpointSpec/Ports");
    assertEquals("10.99.0.1", ports.at("/0/HostIP").asText());
    assertEquals("proxy-v2", ports.at("/0/ClientAddress").asText());
    assertEquals(2, ports.size());
    assertEquals("", ports.at("/1/HostIP").asText());
    edit(
        spec -> {
          var host = (ObjectNode) spec.withArray("/EndpointSpec/Ports").get(0);
          host.put("PublishMode", "host");
        });
    assertEquals("10.99.0.1", spec().at("/EndpointSpec/Ports/0/HostIP").asText());
    assertEquals("", spec().at("/EndpointSpec/Ports/0/ClientAddress").asText());
  }

  @Test
  void clientThatKnowsMeshdFieldsCanRemoveThem() throws IOException {
    create(BALANCED);
    ObjectNode spec = spec().deepCopy();
    spec.withObject("/EndpointSpec").putNull("Balancing");
    post(Map.of("User-Agent", "curl/8.5.0"), spec);
    assertEquals("", spec().at("/EndpointSpec/Balancing").asText());
    ((ObjectNode) spec.at("/EndpointSpec/Ports/0")).remove("ClientAddress");
    post(MESHCTL, spec);
    assertEquals("", spec().at("/EndpointSpec/Ports/0/ClientAddress").asText());
  }

  @Test
  void processCannotBecomeContainerWithoutEngine() throws IOException {
    create(SERVICE);
    ObjectNode spec = GoClient.sentBack(spec());
    spec.withObject("/TaskTemplate/ContainerSpec").put("Image", "nginx:1.27");
    String target = "/services/web/update?version=" + machine.service("web").version();
    assertRefused(
        400,
        "rpc error: code = FailedPrecondition desc = no node of this swarm has a Docker Engine,"
            + " which is required to run an image: start one, or use --runtime process with a"
            + " command",
        "POST",
        target,
        spec.toString());
    machine.engines();
    post(MESHCTL, spec);
  }

  @Test
  void editsContainerServiceWithoutEngine() throws IOException {
    create(AMBIGUOUS);
    edit(ServiceEditTest::scale);
    assertEquals(3, spec().at("/Mode/Replicated/Replicas").asInt());
  }

  @Test
  void refusesNamesThatDifferOnlyInCase() throws IOException {
    create(SERVICE);
    assertRefused(
        409,
        "rpc error: code = AlreadyExists desc = name conflicts with an existing object: service"
            + " web already exists",
        "POST",
        "/services/create",
        SERVICE.replace("\"web\"", "\"Web\""));
    assertRefused(
        409,
        "network with name ov1 already exists",
        "POST",
        "/networks/create",
        "{\"Name\":\"OV1\",\"Driver\":\"overlay\"}");
    // Older clusters may have both names.
    machine.done(TestCluster.createService("s2", TestCluster.spec("Web", 1)));
    edit(ServiceEditTest::scale);
    assertEquals("s2", get("/services/Web").path("ID").asText());
  }

  @Test
  void refusesInvalidTemplatesAndConstraints() throws IOException {
    createNetwork();
    assertRefused(
        400,
        "rpc error: code = InvalidArgument desc = expanding env A:"
            + " {{if .Task.Slot}} has no {{end}}",
        "POST",
        "/services/create",
        SERVICE.replace("[\"serve\"]", "[\"serve\"],\"Env\":[\"A={{if .Task.Slot}}x\"]"));
    assertRefused(
        400,
        "rpc error: code = InvalidArgument desc = invalid constraint 'node.ip==host1': node.ip"
            + " must be compared with an address (192.0.2.7) or a subnet (192.0.2.0/24)",
        "POST",
        "/services/create",
        SERVICE.replace(
            "\"ForceUpdate\"",
            "\"Placement\":{\"Constraints\":[\"node.ip==host1\"]},\"ForceUpdate\""));
  }

  @Test
  void keepsInvalidTemplatesOfExistingService() throws IOException {
    create(
        SERVICE.replace(
            "[\"serve\"]},",
            "[\"serve\"],\"Env\":[\"A={{b\"]},\"Placement\":{\"Constraints\":[\"node.ip!=host1\"]},"));
    edit(ServiceEditTest::scale);
    assertEquals(3, spec().at("/Mode/Replicated/Replicas").asInt());
  }

  @Test
  void updateConfigWithoutParallelismReplacesAllTasksAtOnce() throws IOException {
    create(SERVICE);
    edit(spec -> spec.putObject("UpdateConfig").put("Delay", 5));
    assertEquals(0, spec().at("/UpdateConfig/Parallelism").asInt(-1));
  }
}
