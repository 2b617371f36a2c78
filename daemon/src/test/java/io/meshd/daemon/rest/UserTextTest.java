package io.meshd.daemon.rest;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.fasterxml.jackson.databind.JsonNode;
import io.meshd.api.Json;
import io.meshd.api.Mesh;
import io.meshd.api.Networks;
import io.meshd.api.Nodes;
import io.meshd.api.Paths;
import io.meshd.api.Secrets;
import io.meshd.api.Services;
import io.meshd.daemon.http.RawHttpClient.Answer;
import io.meshd.daemon.state.ClusterState;
import io.meshd.daemon.state.format.StateCodec;
import java.io.IOException;
import java.util.Objects;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/**
 * Tries each string of the API's requests with {@link HostileText}. A request is refused with a
 * message that is safe to print, or the state gets the text only in a field that is free text.
 *
 * <p>Free text is passed to the task or the Engine, compared, or shown. A new field outside those
 * parts fails this test until it is validated or listed here. Do not list one that reaches a
 * firewall script, a path on the node, a command line of meshd or a metric.
 */
@Tag("slow")
final class UserTextTest extends ApiOnSocket {
  private static String fullSpec(String secret, String config) {
    return """
      {"Name":"web","TaskTemplate":{"ContainerSpec":{"Image":"app:1","Hostname":"web",
        "Env":["A=b"],"StopSignal":"SIGTERM","Hosts":["192.0.2.1 db"],
        "DNSConfig":{"Nameservers":["192.0.2.1"],"Search":["example.com"],"Options":["ndots:1"]},
        "Mounts":[{"Type":"volume","Source":"data","Target":"/data"}],
        "Secrets":[{"SecretID":"%s","SecretName":"s","File":{"Name":"s","UID":"0","GID":"0"}}],
        "Configs":[{"ConfigID":"%s","ConfigName":"c","File":{"Name":"c","UID":"0","GID":"0"}}],
        "HostAccess":{"Devices":["/dev/fuse"]}},
       "Resources":{"Reservations":{"GenericResources":[
        {"DiscreteResourceSpec":{"Kind":"gpu","Value":1}}]}},
       "RestartPolicy":{"Condition":"any"},
       "Placement":{"Constraints":["node.role==worker"],
        "Preferences":[{"Spread":{"SpreadDescriptor":"node.labels.zone"}}]},
       "Networks":[{"Target":"ov1","Aliases":["www"]}]},
      "EndpointSpec":{"Mode":"vip","Balancing":{"Affinity":"none"},
       "Policy":{"AllowFrom":["app:80"],"Mode":"enforce"},"Routes":["192.168.7.0/24"],
       "Ports":[{"Protocol":"tcp","TargetPort":80,"PublishedPort":8080,"PublishMode":"ingress",
        "ClientAddress":"snat","Allow":["192.0.2.0/24"],"FloatingIPs":["192.0.2.9"]}]}}
      """
        .formatted(secret, config);
  }

  @Test
  void services() throws IOException {
    createNetwork();
    machine.engines();
    String secret = id(call("POST", "/secrets/create", "{\"Name\":\"s\",\"Data\":\"eA==\"}"));
    String config = id(call("POST", "/configs/create", "{\"Name\":\"c\",\"Data\":\"eA==\"}"));
    String spec = fullSpec(secret, config);
    String[] free = {
      "/Labels/",
      "/TaskTemplate/ContainerSpec/",
      "/TaskTemplate/Resources/",
      "/TaskTemplate/Placement/",
      "/TaskTemplate/LogDriver/",
      "/TaskTemplate/Networks/0/Aliases/",
      "/TaskTemplate/Networks/0/DriverOpts/",
      "/EndpointSpec/Policy/AllowFrom/", // only white space around a rule, which is parsed
      "/EndpointSpec/Ports/0/Name"
    };
    tryCreating(Paths.SERVICES, Services.ServiceSpec.class, spec, free);
    String hostPort =
        """
        {"Name":"web","TaskTemplate":{"ContainerSpec":{"Image":"process","Command":["serve"]}},
         "EndpointSpec":{"Ports":[{"Protocol":"tcp","TargetPort":80,"PublishedPort":8080,
          "PublishMode":"host","HostIP":"192.0.2.1","Allow":["192.0.2.0/24"]}]}}
        """;
    tryCreating(Paths.SERVICES, Services.ServiceSpec.class, hostPort, free);
    String ipv6 =
        """
        {"Name":"web","TaskTemplate":{"ContainerSpec":{"Image":"process","Command":["serve"]}},
         "EndpointSpec":{"Ports":[{"Protocol":"tcp","TargetPort":80,"PublishedPort":8080,
          "PublishMode":"ingress","Allow":["2001:db8::1"],"FloatingIPs":["2001:db8::9"]}]}}
        """;
    tryCreating(Paths.SERVICES, Services.ServiceSpec.class, ipv6, free);
  }

  @Test
  void networks() throws IOException {
    String network =
        """
        {"Name":"net","Driver":"overlay","Scope":"swarm","IPAM":{"Driver":"default","Config":[
         {"Subnet":"10.9.0.0/24","IPRange":"10.9.0.0/25","Gateway":"10.9.0.1",
          "AuxiliaryAddresses":{"k":"10.9.0.200"}}]}}
        """;
    tryCreating(
        Paths.NETWORKS,
        Networks.CreateRequest.class,
        network,
        "/Labels/",
        "/Options/",
        "/IPAM/Options/",
        "/IPAM/Config/0/AuxiliaryAddresses/(key)");
    String update = Paths.OVERLAYS + "/" + createNetwork() + "/update";
    tryAll(() -> update, "", Mesh.NetworkChange.class, "{\"DefaultPolicy\":\"deny\"}");
  }

  @Test
  void secretsAndConfigs() throws IOException {
    String spec = "{\"Name\":\"s\",\"Data\":\"eA==\",\"Templating\":{\"Name\":\"golang\"}}";
    tryCreating("/secrets", Secrets.Spec.class, spec, "/Labels/");
    tryCreating("/configs", Secrets.Spec.class, spec, "/Labels/");
  }

  @Test
  void nodes() throws IOException {
    tryAll(
        () ->
            "/nodes/n2/update?version="
                + Objects.requireNonNull(machine.state().nodes().get("n2")).version(),
        "",
        Nodes.NodeSpec.class,
        "{\"Role\":\"worker\",\"Availability\":\"active\"}",
        "/Name",
        "/Labels/");
  }

  @Test
  void endpoints() throws IOException {
    call("POST", "/networks/create", "{\"Name\":\"a\",\"Driver\":\"overlay\",\"Attachable\":true}");
    tryAll(
        () -> Paths.ENDPOINTS,
        Paths.ENDPOINTS,
        Mesh.EndpointAttachRequest.class,
        "{\"Network\":\"a\",\"Name\":\"e\",\"Netns\":\"/proc/self/ns/net\"}");
    tryAll(
        () -> Paths.CONTAINER_ENDPOINTS,
        Paths.CONTAINER_ENDPOINTS,
        Mesh.ContainerAttachRequest.class,
        "{\"Network\":\"a\"}");
  }

  @Test
  void networksOfDockerSwarm() throws IOException {
    String id = "s".repeat(25);
    tryAll(
        () -> Paths.SWARM_NETWORKS,
        "",
        Mesh.AdoptedNetwork.class,
        "{\"ID\":\"%s\",\"Name\":\"n\",\"Subnet\":\"10.9.0.0/24\"}".formatted(id));
    tryAll(
        () -> Paths.SWARM_NETWORKS + "/" + id + "/services",
        "",
        Mesh.AdoptedServices.class,
        """
        {"Services":[{"ID":"%s","Name":"web","VirtualIP":"10.9.0.2","Backends":["10.9.0.3"],
         "Draining":["10.9.0.4"]}]}
        """
            .formatted(id));
  }

  /** A worker's containers may have any name, but not in the state. */
  @Test
  void namesOfContainers() throws IOException {
    call("POST", "/networks/create", "{\"Name\":\"a\",\"Driver\":\"overlay\",\"Attachable\":true}");
    String endpoint = id(call("POST", Paths.CONTAINER_ENDPOINTS, "{\"Network\":\"a\"}"));
    JsonNode valid =
        Json.MAPPER.readTree(
            """
            {"Containers":[{"Endpoint":"%s","Container":"c0ffee","Name":"db","Aliases":["sql"]}]}
            """
                .formatted(endpoint));
    for (String field : HostileText.fields(Mesh.ContainerNames.class)) {
      for (String text : HostileText.ALL) {
        String body = Json.text(HostileText.with(valid, field, text));
        assertEquals(204, call("POST", Paths.CONTAINER_ENDPOINTS + "/names", body).status());
        HostileText.strings(Json.MAPPER.valueToTree(machine.state().endpoints()))
            .forEach(stored -> HostileText.assertInert(stored, field));
      }
    }
    assertTrue(machine.state().endpoints().toString().contains("sqlxxx"));
  }

  private void tryCreating(String path, Class<? extends Record> type, String valid, String... free)
      throws IOException {
    tryAll(() -> path + "/create", path, type, valid, free);
  }

  /**
   * @param objects the path at which a created object is removed; empty for an update
   * @param free prefixes of the fields that are free text
   */
  private void tryAll(
      Supplier<String> target,
      String objects,
      Class<? extends Record> type,
      String valid,
      String... free)
      throws IOException {
    undo(call("POST", target.get(), valid), objects);
    Set<String> stored = new TreeSet<>();
    for (String field : HostileText.fields(type)) {
      for (String text : HostileText.ALL) {
        String body = Json.text(HostileText.with(Json.MAPPER.readTree(valid), field, text));
        ClusterState before = machine.state();
        Answer answer = call("POST", target.get(), body);
        if (answer.status() >= 400) {
          HostileText.assertInert(answer.message(), "the error for " + field);
          assertFalse(answer.message().contains("internal error"), field + answer.message());
          continue;
        }
        if (answer.status() != 204) {
          HostileText.strings(answer.json()).forEach(one -> HostileText.assertInert(one, field));
        }
        if (Stream.of(free).noneMatch(field::startsWith)
            && occurrences(text, machine.state()) > occurrences(text, before)) {
          stored.add(field);
        }
        undo(answer, objects);
      }
    }
    assertEquals(Set.of(), stored, "fields that take any text");
  }

  private static long occurrences(String text, ClusterState state) throws IOException {
    return HostileText.strings(Json.MAPPER.readTree(StateCodec.encode(state)))
        .filter(stored -> stored.contains(text))
        .count();
  }

  private void undo(Answer accepted, String objects) throws IOException {
    assertTrue(accepted.status() < 300, accepted.text());
    if (!objects.isEmpty()) {
      assertTrue(call("DELETE", objects + "/" + id(accepted), "").status() < 300);
    }
  }

  private static String id(Answer created) throws IOException {
    assertEquals(201, created.status(), created.text());
    return created.json().path("ID").asText() + created.json().path("Id").asText();
  }
}
