package io.meshd.daemon.rest.request;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNotEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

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
import java.util.Map;
import java.util.function.Consumer;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** The {@code io.meshd.*} labels of services and networks, as the API's clients send them. */
final class LabelSettingsTest extends ApiOnSocket {
  private static final String DOCKER = "Docker-Client/28.2.2 (linux)";
  private static final String ALLOW_FROM = "io.meshd.allow-from";
  private static final String POLICY = "/EndpointSpec/Policy";
  private static final String FIRST_PORT = "/EndpointSpec/Ports/0";

  private static ObjectNode service(String... labels) throws IOException {
    ObjectNode spec = (ObjectNode) Json.MAPPER.readTree(SERVICE);
    for (int i = 0; i < labels.length; i += 2) {
      spec.withObject("/Labels").put(labels[i], labels[i + 1]);
    }
    return spec;
  }

  private RawHttpClient.Answer create(ObjectNode spec) throws IOException {
    return call("POST", "/services/create", spec.toString());
  }

  /** Stores a service as an earlier meshd did, without reading its labels. */
  private void store(ObjectNode spec) throws IOException {
    createNetwork();
    machine.done(
        TestCluster.createService("s1", Json.MAPPER.treeToValue(spec, Services.ServiceSpec.class)));
  }

  private ObjectNode spec() throws IOException {
    return (ObjectNode) get("/services/web").path("Spec");
  }

  private String field(String path) throws IOException {
    return spec().at(path).toString().replace('"', '\'');
  }

  private RawHttpClient.Answer post(String agent, String query, JsonNode spec) throws IOException {
    String target = "/services/web/update?version=" + machine.service("web").version() + query;
    try (RawHttpClient http = RawHttpClient.connect(socket)) {
      return http.call("POST", target, Map.of("User-Agent", agent), spec.toString());
    }
  }

  /**
   * Reads, changes and sends the spec; Docker's client drops meshd's fields. Returns the warnings.
   */
  private String edit(String agent, Consumer<ObjectNode> change) throws IOException {
    ObjectNode spec = agent.equals(DOCKER) ? GoClient.sentBack(spec()) : spec();
    change.accept(spec);
    RawHttpClient.Answer answer = post(agent, "", spec);
    assertEquals(200, answer.status(), answer.text());
    return answer.json().path("Warnings").path(0).asText();
  }

  private static void assertRefused(String part, RawHttpClient.Answer answer) throws IOException {
    assertEquals(400, answer.status(), answer.text());
    assertTrue(answer.message().contains(part), answer.text());
  }

  @Test
  void labelWinsAndItsRemovalResetsOnlyWhatItSet() throws IOException {
    ObjectNode spec = service();
    spec.withObject("/EndpointSpec/Balancing").put("Affinity", "none").put("PreferLocal", true);
    spec.withObject(FIRST_PORT).put("ClientAddress", "proxy-v2");
    runService(spec.toString());
    long tasks = machine.service("web").specVersion();
    String unlabeled = field(FIRST_PORT);
    Map<String, String> labels =
        Map.of(
            "io.meshd.endpoint-affinity",
            "Client-IP",
            "io.meshd.port.8080.allow",
            "10.0.0.0/8",
            ALLOW_FROM,
            "app:80");
    assertEquals(
        "label io.meshd.endpoint-affinity overrides the value \"none\"",
        edit(DOCKER, next -> next.set("Labels", Json.MAPPER.valueToTree(labels))));
    // The second client sends back the fields that it has read.
    for (String agent : new String[] {DOCKER, "python-requests", "meshctl"}) {
      assertEquals("", edit(agent, next -> next.set("Labels", Json.MAPPER.valueToTree(labels))));
      assertEquals("{'Affinity':'client-ip','PreferLocal':true}", field("/EndpointSpec/Balancing"));
      assertEquals("['10.0.0.0/8']", field(FIRST_PORT + "/Allow"));
      assertEquals("", edit(agent, next -> next.withObject("/Labels").put(ALLOW_FROM, "none")));
      assertEquals("{'AllowFrom':[]}", field(POLICY));
      edit(agent, next -> next.remove("Labels"));
      assertEquals("{'PreferLocal':true}", field("/EndpointSpec/Balancing"));
      assertEquals(unlabeled, field(FIRST_PORT));
      assertEquals("", field(POLICY));
    }
    assertEquals(200, post(DOCKER, "&rollback=previous", spec()).status());
    assertEquals("{'AllowFrom':[]}", field(POLICY));
    assertEquals(tasks, machine.service("web").specVersion());
  }

  @Test
  void meshctlMayReplaceLabelByEqualField() throws IOException {
    runService(service(ALLOW_FROM, "app").toString());
    edit(ServiceSetting.USER_AGENT, next -> next.remove("Labels"));
    assertEquals("{'AllowFrom':['app']}", field(POLICY));
  }

  @Test
  void clientThatDropsFieldsOpensNoPort() throws IOException {
    ObjectNode spec = service();
    spec.withObject(FIRST_PORT).withArray("/Allow").add("10.0.0.0/8");
    runService(spec.toString());
    edit("meshctl", next -> next.withObject(FIRST_PORT).remove("Allow"));
    edit(DOCKER, next -> next.withObject(FIRST_PORT).put("PublishMode", "host"));
    assertEquals("['10.0.0.0/8']", field(FIRST_PORT + "/Allow"));

    long tasks = machine.service("web").specVersion();
    edit(DOCKER, next -> next.putObject("Labels").put("io.meshd.port.8080.allow", "::1"));
    assertEquals(
        "['::1']",
        get("/services/web").at("/Endpoint/Ports/0/Allow").toString().replace('"', '\''));
    assertEquals(tasks, machine.service("web").specVersion());

    ObjectNode moved = GoClient.sentBack(spec());
    moved.withObject(FIRST_PORT).put("PublishedPort", 8081);
    assertRefused(
        "names port 8080, but the service publishes only 8081/tcp", post(DOCKER, "", moved));
  }

  @Test
  void onlyChangedHostAccessReplacesTasks() throws IOException {
    machine.engines();
    ObjectNode spec = service("io.meshd.shm-size", "1g");
    spec.withObject("/TaskTemplate").put("Runtime", "container");
    spec.withObject("/TaskTemplate/ContainerSpec")
        .put("Image", "db:1")
        .putObject("HostAccess")
        .putArray("Devices")
        .add("/dev/fuse");
    runService(spec.toString());
    long tasks = machine.service("web").specVersion();
    edit(
        DOCKER,
        next ->
            next.withObject("/Labels")
                .put("io.meshd.shm-size", "1024 MB")
                .put("io.meshd.privileged", "no"));
    assertEquals(tasks, machine.service("web").specVersion());
    edit(DOCKER, next -> next.remove("Labels"));
    assertEquals("{'Devices':['/dev/fuse']}", field("/TaskTemplate/ContainerSpec/HostAccess"));
    assertNotEquals(tasks, machine.service("web").specVersion());
  }

  @Test
  void storedLabelTakesEffectAtNextUpdateAndInvalidOneIsWarning() throws IOException {
    store(service(ALLOW_FROM, "app", "io.meshd.vips", "x"));
    assertEquals("", field(POLICY));
    assertEquals(
        "a stored label has no effect: unknown label io.meshd.vips: the nearest valid key is io.meshd.vip",
        edit(DOCKER, next -> next.withObject("/Mode/Replicated").put("Replicas", 3)));
    assertEquals("{'AllowFrom':['app']}", field(POLICY));
    assertEquals(200, post(DOCKER, "&rollback=previous", spec()).status());
    assertEquals("{'AllowFrom':['app']}", field(POLICY));
    assertRefused("unknown label io.meshd.vips", post(DOCKER, "", service("io.meshd.vips", "y")));
  }

  @Test
  void misplacedLabelIsRefused() throws IOException {
    createNetwork();
    ObjectNode spec = service();
    spec.withObject("/TaskTemplate/ContainerSpec/Labels").put(ALLOW_FROM, "app");
    assertRefused("io.meshd.allow-from is a container label", create(spec));
    assertRefused("it is a label of networks", create(service("io.meshd.default-policy", "deny")));
    spec.withObject("/Labels").put(ALLOW_FROM, "app");
    assertEquals(201, create(spec).status());
    assertEquals(
        "label meshd.allow-from has no effect: meshd's labels begin with io.meshd.",
        edit(DOCKER, next -> next.withObject("/Labels").put("meshd.allow-from", "db")));
  }

  private RawHttpClient.Answer network(String fields) throws IOException {
    return call(
        "POST",
        "/networks/create",
        ("{'Name':'n','Driver':'overlay'," + fields + "}").replace('\'', '"'));
  }

  @Test
  void subnetOrOptionTurnsIpv6On() throws IOException {
    String option = "'EnableIPv6':false,'Options':{'com.docker.network.enable_ipv6':'true'}";
    assertEquals(201, network(option + ",'Name':'option'").status());
    assertTrue(get("/networks/option").path("EnableIPv6").asBoolean());
    assertEquals(201, network("'IPAM':{'Config':[{'Subnet':'fd00:31::/64'}]}").status());
    assertTrue(get("/networks/n").path("EnableIPv6").asBoolean());

    String two = "'IPAM':{'Config':[{'Subnet':'10.31.0.0/24'},{'Subnet':'10.32.0.0/24'}]}";
    String warning = network(option + ",'Name':'two'," + two).json().path("Warning").asText();
    assertTrue(warning.contains("enable_ipv6 has no effect"), warning);
    assertFalse(get("/networks/two").path("EnableIPv6").asBoolean());
  }

  @Test
  void networkHasOnlyItsDefaultPolicy() throws IOException {
    String deny = "'Labels':{'io.meshd.default-policy':'deny'}";
    assertRefused(
        "the only valid key is io.meshd.default-policy",
        network("'Labels':{'io.meshd.allow-from':'a'}"));
    assertRefused(
        "use one of allow, deny, audit", network("'Options':{'io.meshd.default-policy':'drop'}"));
    assertRefused(
        "has two values", network(deny + ",'Options':{'io.meshd.default-policy':'allow'}"));
    assertRefused("only on overlay networks", network(deny + ",'Ingress':true"));
    assertRefused(
        "only on overlay networks", network(deny + ",'Driver':'macvlan','Scope':'swarm'"));
    assertEquals(201, network("'Labels':{'IO.meshd.Default-Policy':' Deny'}").status());
    assertEquals("deny", machine.network("n").defaultPolicy());
  }

  @ParameterizedTest
  @CsvSource({
    "vip, nonsense",
    "vip, 192.0.2.1",
    "slot-addresses, x",
    "routes, x",
    "allow-from, a:0",
    "publish-network, x",
    "endpoint-weight, x=1",
    "privileged, true",
    "devices, x",
    "port.8080.ip, x",
    "port.8080.allow, x",
    "port.8080.floating-ip, x"
  })
  void refusalNamesOnlyTheInvalidLabel(String word, String value) throws IOException {
    createNetwork();
    ObjectNode spec = service("io.meshd." + word, value, "io.meshd.endpoint-eject", "true");
    String refusal = create(spec).message();
    assertTrue(refusal.endsWith(" (label io.meshd." + word + ")"), refusal);

    assertEquals(201, create(service()).status());
    assertEquals(refusal, post(DOCKER, "", spec).message());
  }

  @Test
  void refusalNamesOneOfTwoInvalidLabels() throws IOException {
    createNetwork();
    assertRefused(
        "(label io.meshd.vip)",
        create(service("io.meshd.vip", "x", "io.meshd.slot-addresses", "y")));
  }
}
