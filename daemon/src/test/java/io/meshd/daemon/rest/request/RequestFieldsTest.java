package io.meshd.daemon.rest.request;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNull;

import com.fasterxml.jackson.databind.JsonNode;
import io.meshd.daemon.http.RawHttpClient;
import io.meshd.daemon.rest.ApiOnSocket;
import io.meshd.daemon.state.GenericResources;
import java.io.IOException;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** The treatment of a request's fields, unknown ones included. */
@Tag("slow")
final class RequestFieldsTest extends ApiOnSocket {
  private static final String NO_EXTERNAL_CA =
      "external CAs are not supported: to use your own CA, run \"swarm ca --rotate --ca-cert FILE"
          + " --ca-key FILE\"";

  @Test
  void refusesUnsupportedFieldsByName() throws IOException {
    createNetwork();
    assertRefused(
        400,
        "TaskTemplate.ContainerSpec.Privileges.CredentialSpec is not supported by meshd: omit it",
        "POST",
        "/services/create",
        SERVICE.replace(
            "[\"serve\"]", "[\"serve\"],\"privileges\":{\"credentialspec\":{\"File\":\"s\"}}"));
    assertRefused(
        400,
        "TaskTemplate.Resources is supported only for containers, not for process tasks",
        "POST",
        "/services/create",
        SERVICE.replace("\"ForceUpdate\":0", "\"Resources\":{\"Limits\":{\"MemoryBytes\":4096}}"));
    assertRefused(
        400,
        "TaskTemplate.Resources.Reservations.GenericResources: a service can reserve only a"
            + " count of a resource kind (DiscreteResourceSpec), such as gpu=2",
        "POST",
        "/services/create",
        SERVICE.replace(
            "\"ForceUpdate\":0",
            "\"Resources\":{\"Reservations\":{\"GenericResources\":[{\"NamedResourceSpec\":{\"Kind\":\"gpu\",\"Value\":\"a\"}}]}}"));
  }

  @Test
  void keepsIpamOptionsApartFromDriverOptions() throws IOException {
    String body = "{\"Name\":\"ov2\",\"Driver\":\"overlay\",\"IPAM\":{\"Options\":{\"a\":\"b\"}}}";
    assertEquals(
        "IPAM options are stored, but have no effect on an overlay network",
        call("POST", "/networks/create", body).json().path("Warning").asText());

    assertEquals(
        "{\"a\":\"b\",\"com.docker.network.ipam.serial\":\"true\"}",
        get("/networks/ov2").at("/IPAM/Options").toString());
    assertEquals(1, get("/networks/ov2").path("Options").size(), "only the VNI");
  }

  /** A memory limit without its unit is the mistake that people make. */
  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      value = {
        "Limits       | MemoryBytes | 512     | memory value 512: Must be at least 4MiB",
        "Reservations | MemoryBytes | 4194303 | memory value 4194303: Must be at least 4MiB",
        "Limits       | NanoCPUs    | 500000  | cpu value 0.0005: Must be at least 0.001"
      })
  void refusesAmountsWithoutMeaning(String part, String field, long amount, String message)
      throws IOException {
    assertRefused(
        400,
        "rpc error: code = InvalidArgument desc = invalid " + message,
        "POST",
        "/services/create",
        "{\"Name\":\"small\",\"TaskTemplate\":{\"ContainerSpec\":{\"Image\":\"busybox\"},\"Resources\":{\"%s\":{\"%s\":%d}}}}"
            .formatted(part, field, amount));
  }

  /** Stack files name the bridge where tasks without a network are. */
  @Test
  void bridgeIsNoNetworkOfItsOwn() throws IOException {
    assertEquals("bridge", get("/networks/bridge?scope=swarm").path("Id").asText());
    String body =
        SERVICE.replace(
            "\"ForceUpdate\":0", "\"Networks\":[{\"Target\":\"bridge\",\"Aliases\":[\"prune\"]}]");
    RawHttpClient.Answer created = call("POST", "/services/create", body);
    assertEquals(201, created.status(), created.text());
    String id = created.json().path("ID").asText();
    assertEquals(0, get("/services/" + id).at("/Spec/TaskTemplate/Networks").size());
  }

  /** Docker's client sends {@code --no-healthcheck} as a health check that is NONE. */
  @Test
  void processMayHaveNoHealthcheck() throws IOException {
    createNetwork();
    String body = SERVICE.replace("[\"serve\"]", "[\"serve\"],\"Healthcheck\":{\"Test\":[\"%s\"]}");
    assertRefused(
        400,
        "TaskTemplate.ContainerSpec.Healthcheck is supported only for containers, not for"
            + " process tasks",
        "POST",
        "/services/create",
        body.formatted("true"));
    RawHttpClient.Answer created = call("POST", "/services/create", body.formatted("NONE"));
    assertEquals(201, created.status(), created.text());
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      quoteCharacter = '\0',
      value = {
        "{\"Type\":\"foo\",\"Target\":\"/a\"}|invalid MountType: \"foo\"",
        "{\"Type\":\"volume\",\"Target\":\"/a\"},{\"Type\":\"tmpfs\",\"Target\":\"/a\"}|rpc error:"
            + " code = InvalidArgument desc = ContainerSpec: duplicate mount point: /a",
        "{\"Type\":\"bind\",\"Target\":\"/a\"}|invalid mount config for type \"bind\": field Source"
            + " must not be empty",
      })
  void refusesInvalidMounts(String mounts, String words) throws IOException {
    assertRefused(
        400,
        words,
        "POST",
        "/services/create",
        SERVICE.replace("[\"serve\"]", "[\"serve\"],\"Mounts\":[" + mounts + "]"));
  }

  @Test
  void warnsOfPreferencesWithoutEffect() throws IOException {
    createNetwork();
    RawHttpClient.Answer warned =
        call(
            "POST",
            "/services/create",
            SERVICE.replace(
                "\"ForceUpdate\":0",
                "\"Placement\":{\"Preferences\":[{\"Spread\":{\"SpreadDescriptor\":\"node.id\"}}]}"));
    assertEquals(201, warned.status(), warned.text());
    assertEquals(
        "placement preference spread=node.id has no effect: tasks are spread over the values of"
            + " node.labels.NAME or engine.labels.NAME",
        warned.json().path("Warnings").path(0).asText());
  }

  /** Docker's SDK for Python writes modes in lower case. */
  @Test
  void acceptsFieldNamesInAnyCase() throws IOException {
    createNetwork();
    String spec =
        SERVICE.replace("\"Replicated\":{\"Replicas\":2}", "\"replicated\":{\"replicas\":3}");
    assertEquals(201, call("POST", "/services/create", spec).status());
    JsonNode mode = get("/services/web").path("Spec").path("Mode");
    assertEquals(3, mode.path("Replicated").path("Replicas").asInt());
  }

  /** As Swarm does, for ports and mounts. */
  @Test
  void acceptsWordsOfEnumerationsInAnyCase() throws IOException {
    createNetwork();
    machine.engines();
    String spec =
        SERVICE
            .replace(",\"Runtime\":\"process\"", "")
            .replace(
                "\"Command\":[\"serve\"]",
                "\"Image\":\"busybox\",\"Mounts\":[{\"Type\":\"BIND\",\"Source\":\"/A\","
                    + "\"Target\":\"/A\",\"BindOptions\":{\"Propagation\":\"RSlave\"}}]")
            .replace("\"tcp\"", "\"TCP\"")
            .replace("\"ingress\"", "\"Host\"");
    RawHttpClient.Answer created = call("POST", "/services/create", spec);
    assertEquals(201, created.status(), created.text());
    JsonNode shown = get("/services/web").path("Spec");
    JsonNode mount = shown.at("/TaskTemplate/ContainerSpec/Mounts/0");
    assertEquals("bind /A", mount.path("Type").asText() + " " + mount.path("Source").asText());
    assertEquals("rslave", mount.at("/BindOptions/Propagation").asText());
    JsonNode port = shown.at("/EndpointSpec/Ports/0");
    assertEquals(
        "tcp host", port.path("Protocol").asText() + " " + port.path("PublishMode").asText());
  }

  /** CapRover's installer sends {@code Reservation} without its s. */
  @Test
  void warnsOfFieldsThatDockerIgnores() throws IOException {
    machine.engines();
    String spec =
        """
        {"name":"captain","TaskTemplate":{"ContainerSpec":{"Image":"busybox","Mounts":[
        {"Type":"tmpfs","Target":"/a","Sise":1}]},"Resources":{"Reservation":{"MemoryBytes":1}}}}""";
    List<String> expected =
        List.of(
            "unknown field TaskTemplate.ContainerSpec.Mounts[0].Sise is ignored, as in Docker",
            "unknown field TaskTemplate.Resources.Reservation is ignored, as in Docker");
    assertEquals(expected, warnings(call("POST", "/services/create", spec)));
    JsonNode service = get("/services/captain");
    assertEquals("{}", service.at("/Spec/TaskTemplate/Resources").toString());
    String update = "/services/captain/update?version=" + service.at("/Version/Index");
    assertEquals(expected, warnings(call("POST", update, spec)));

    String network = "{\"name\":\"ov2\",\"driver\":\"overlay\",\"Subnet\":\"10.9.0.0/24\"}";
    assertEquals(
        "unknown field Subnet is ignored, as in Docker",
        call("POST", "/networks/create", network).json().path("Warning").asText());
  }

  private static List<String> warnings(RawHttpClient.Answer answer) throws IOException {
    assertEquals(2, answer.status() / 100, answer.text());
    return answer.json().path("Warnings").valueStream().map(JsonNode::asText).toList();
  }

  @Test
  void ignoresUnknownFieldsWhereResponsesHaveNoWarnings() throws IOException {
    String payload = "{\"name\":\"a\",\"data\":\"eA==\",\"Mode\":292}";
    assertEquals(201, call("POST", "/secrets/create", payload).status());
    assertEquals(201, call("POST", "/configs/create", payload).status());
    String node = "/nodes/n2/update?version=" + get("/nodes/n2").at("/Version/Index");
    String drain = "{\"role\":\"worker\",\"availability\":\"drain\",\"Zone\":\"a\"}";
    assertEquals(200, call("POST", node, drain).status());
    assertEquals("drain", get("/nodes/n2").at("/Spec/Availability").asText());
    String swarm = "/swarm/update?version=" + get("/swarm").at("/Version/Index");
    String history = "{\"orchestration\":{\"taskHistoryRetentionLimit\":2,\"Keep\":1},\"X\":1}";
    assertEquals(200, call("POST", swarm, history).status());
    assertEquals(2, get("/swarm").at("/Spec/Orchestration/TaskHistoryRetentionLimit").asInt());
  }

  /** The state keeps these parts as untyped maps, and nodes look them up by Docker's spelling. */
  @Test
  void storesNestedNamesInDockersSpelling() throws IOException {
    machine.engines();
    String spec =
        """
        {"Name":"web","tasktemplate":{"containerspec":{"image":"busybox","labels":{"a":"","A":""},
        "dnsconfig":{"nameservers":["10.1.1.1"]}},"logdriver":{"name":"local"},
        "resources":{"limits":{"pids":9}},"Resources":{"reservations":{"genericresources":[
        {"discreteresourcespec":{"kind":"gpu","value":2}}]}}}}""";
    assertEquals(List.of(), warnings(call("POST", "/services/create", spec)));
    var task = machine.state().services().values().iterator().next().spec().taskTemplate();
    assertEquals(Map.of("gpu", 2L), GenericResources.reserved(task));
    assertEquals(Map.of("Nameservers", List.of("10.1.1.1")), task.containerSpec().dnsConfig());
    assertEquals(Map.of("Name", "local"), task.logDriver());
    assertEquals(Map.of("a", "", "A", ""), task.containerSpec().labels());
    assertEquals(9, get("/services/web").at("/Spec/TaskTemplate/Resources/Limits/Pids").asInt());
  }

  /** Go's clients send unset fields too. */
  @Test
  void ignoresUnsetUnknownFields() throws IOException {
    createNetwork();
    String spec =
        SERVICE.replace(
            "[\"serve\"]",
            "[\"serve\"],\"Secrets\":null,\"Configs\":[],\"New\":{\"A\":[{\"B\":false}],\"C\":0}");
    assertEquals(201, call("POST", "/services/create", spec).status());
  }

  /** dockerode sends its query in the body too, and AngularJS numbers the elements of lists. */
  @Test
  void ignoresWhatClientsAddForThemselves() throws IOException {
    createNetwork();
    String own =
        "\"version\":11,\"authconfig\":{\"username\":\"u\"},\"registryId\":3,"
            + "\"registryAuthFrom\":\"spec\",";
    String spec =
        SERVICE.replaceFirst("\\{", "{" + own).replace("\"tcp\"", "\"tcp\",\"$$hashKey\":\"a:1\"");
    RawHttpClient.Answer created = call("POST", "/services/create", spec);
    assertEquals(201, created.status(), created.text());
    JsonNode node = get("/nodes").path(0);
    String update =
        "{\"Id\":\"%s\",\"Version\":7,\"Role\":\"manager\",\"Availability\":\"active\"}"
            .formatted(node.path("ID").asText());
    String target =
        "/nodes/" + node.path("ID").asText() + "/update?version=" + node.at("/Version/Index");
    assertEquals(200, call("POST", target, update).status());
    String rotation =
        "/swarm/update?rotateWorkerToken=true&version=" + get("/swarm").at("/Version/Index");
    assertEquals(200, call("POST", rotation, "{\"rotateWorkerToken\":true}").status());
  }

  /** Ansible and Docker's SDK for Python send null for a label without a value. */
  @Test
  void labelWithoutValueIsEmpty() throws IOException {
    JsonNode node = get("/nodes").path(0);
    String path = "/nodes/" + node.path("ID").asText();
    String update = "{\"Labels\":{\"ssd\":null},\"Role\":\"manager\",\"Availability\":\"active\"}";
    String target = path + "/update?version=" + node.at("/Version/Index");
    assertEquals(200, call("POST", target, update).status());
    assertEquals("{\"ssd\":\"\"}", get(path).at("/Spec/Labels").toString());
  }

  /** Docker's responses always have these fields, and clients read them without asking. */
  @Test
  void showsDefaultsOfPoliciesThatAreSetInPart() throws IOException {
    createNetwork();
    String spec =
        SERVICE
            .replace("\"ForceUpdate\":0", "\"RestartPolicy\":{\"Delay\":1000}")
            .replace(
                "\"Labels\":{}",
                "\"UpdateConfig\":{\"Parallelism\":2},\"RollbackConfig\":{\"Order\":\"\"}");
    assertEquals(201, call("POST", "/services/create", spec).status());
    JsonNode shown = get("/services/web").path("Spec");
    assertEquals(
        """
        {"Parallelism":2,"FailureAction":"pause","MaxFailureRatio":0.0,"Order":"stop-first"}""",
        shown.path("UpdateConfig").toString());
    assertEquals("stop-first", shown.path("RollbackConfig").path("Order").asText());
    assertEquals(
        "{\"Condition\":\"any\",\"Delay\":1000,\"MaxAttempts\":0}",
        shown.path("TaskTemplate").path("RestartPolicy").toString());
    JsonNode whole = get("/services/web?insertDefaults=true").path("Spec").path("UpdateConfig");
    assertEquals(5_000_000_000L, whole.path("Monitor").asLong());
  }

  @Test
  void createsProcessFromImageOfDockersClient() throws IOException {
    createNetwork();
    String request =
        SERVICE
            .replace("\"Command\":[\"serve\"]", "\"Image\":\"process:latest\",\"Args\":[\"serve\"]")
            .replace("\"Runtime\":\"process\"", "\"Runtime\":\"container\"");
    RawHttpClient.Answer created = call("POST", "/v1.47/services/create", request);
    assertEquals(201, created.status(), created.text());
    JsonNode shown = get("/services/web").path("Spec").path("TaskTemplate");
    assertEquals("process", shown.path("ContainerSpec").path("Image").asText());
    assertEquals("container", shown.path("Runtime").asText());
    var stored = machine.state().services().values().iterator().next().spec().taskTemplate();
    assertEquals("process", stored.runtime());
    assertNull(stored.containerSpec().image());
    assertEquals(
        "",
        get("/distribution/process:latest/json").path("Descriptor").path("digest").asText("none"));
  }

  @Test
  void refusesExternalCasAndOverlaysWithoutIpv4() throws IOException {
    String spec = "{\"CAConfig\":{\"ExternalCAs\":[{\"Protocol\":\"cfssl\"}]}}";
    String update = "/swarm/update?version=" + get("/swarm").at("/Version/Index");
    assertRefused(400, NO_EXTERNAL_CA, "POST", update, spec);
    assertRefused(400, NO_EXTERNAL_CA, "POST", "/swarm/init", "{\"Spec\":" + spec + "}");
    assertRefused(
        400,
        "rpc error: code = InvalidArgument desc = IPv4 cannot be disabled in a Swarm scoped network",
        "POST",
        "/networks/create",
        "{\"Name\":\"six\",\"Driver\":\"overlay\",\"EnableIPv4\":false}");
  }
}
