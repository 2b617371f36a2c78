package io.meshd.daemon.tasks.container;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.fasterxml.jackson.databind.JsonNode;
import io.meshd.api.Json;
import io.meshd.api.Services;
import io.meshd.daemon.tasks.runtime.DesiredContainer;
import io.meshd.daemon.tasks.runtime.DesiredTask;
import io.meshd.daemon.tasks.runtime.HostPort;
import io.meshd.daemon.tasks.runtime.TaskNames;
import io.meshd.daemon.tasks.runtime.TestNetworks;
import java.io.IOException;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Checks the request to the Engine; end-to-end tests check what the Engine does with it. */
class CreateRequestTest {
  private static JsonNode body(String spec, List<HostPort> ports, @Nullable String network)
      throws IOException {
    return body(spec, ports, network, false);
  }

  private static JsonNode body(
      String spec, List<HostPort> ports, @Nullable String network, boolean internal)
      throws IOException {
    DesiredContainer container =
        new DesiredContainer(
            Json.MAPPER.readValue(spec, Services.TaskSpec.class),
            Map.of("a", "b"),
            List.of(
                new DesiredContainer.Network("net", "mynet", "10.0.1.0/24", internal, true, null)));
    DesiredTask task =
        new DesiredTask(
            "id",
            "web.1.id",
            "service",
            "web",
            List.of(),
            List.of(),
            null,
            null,
            null,
            null,
            1,
            1,
            List.of(
                TestNetworks.network(
                    "net", "10.0.1.7", 24, "02:42:0a:00:01:07", 1450, false, null, null)),
            ports,
            List.of(),
            new TaskNames(
                List.of("10.0.1.1", "127.0.0.1"),
                List.of("x.org"),
                List.of("ndots:1"),
                List.of("192.0.2.7 h i")),
            container,
            List.of(),
            null,
            null);
    return Json.MAPPER.valueToTree(new CreateRequest(task, container).body(network, Map.of()));
  }

  private static JsonNode json(String text) throws IOException {
    return Json.MAPPER.readTree(text);
  }

  @Test
  void endpointHasAddressFromCluster() throws IOException {
    JsonNode body = body("{\"ContainerSpec\":{\"Image\":\"i\"}}", List.of(), "mynet");
    assertEquals(
        json(
            """
            {"EndpointsConfig": {"mynet": {
              "IPAMConfig": {"IPv4Address": "10.0.1.7"}, "DriverOpts": {"mesh.task": "id"}}}}
            """),
        body.path("NetworkingConfig"));
    assertEquals(
        json(
            """
            {"NetworkMode": "mynet", "RestartPolicy": {"Name": "no"},
             "DnsSearch": ["x.org"], "DnsOptions": ["ndots:1"], "ExtraHosts": ["h:192.0.2.7", "i:192.0.2.7"]}
            """),
        body.path("HostConfig"));
    assertEquals(json("{\"a\": \"b\", \"io.meshd.task\": \"id\"}"), body.path("Labels"));
  }

  @Test
  void putsResourcesLogsAndPortsInHostConfig() throws IOException {
    JsonNode host =
        body(
                """
                {"ContainerSpec": {"Image": "i",
                   "Privileges": {"NoNewPrivileges": true, "SELinuxContext": {"Level": "s0"}}},
                 "Resources": {"Limits": {"NanoCPUs": 500000000, "MemoryBytes": 64, "Pids": 9},
                               "Reservations": {"MemoryBytes": 128}},
                 "LogDriver": {"Name": "json-file", "Options": {"max-file": "3"}}}
                """,
                List.of(
                    new HostPort("udp", null, 0, 53), new HostPort("tcp", "192.0.2.1", 80, 8080)),
                "mynet")
            .path("HostConfig");
    assertEquals(500000000, host.path("NanoCpus").asLong());
    assertEquals(64, host.path("Memory").asLong());
    assertEquals(9, host.path("PidsLimit").asLong());
    // The Engine refuses a reservation above the limit.
    assertTrue(host.path("MemoryReservation").isMissingNode());
    assertEquals(
        json("{\"Type\": \"json-file\", \"Config\": {\"max-file\": \"3\"}}"),
        host.path("LogConfig"));
    assertEquals(
        json("[\"no-new-privileges=true\", \"label=level:s0\"]"), host.path("SecurityOpt"));
    assertEquals(
        json(
            """
            {"53/udp": [{"HostIp": "", "HostPort": ""}],
             "8080/tcp": [{"HostIp": "192.0.2.1", "HostPort": "80"}]}
            """),
        host.path("PortBindings"));
  }

  /** base64(1) breaks its lines. */
  @Test
  void seccompProfileMayHaveLineBreaks() throws IOException {
    String spec =
        """
        {"ContainerSpec": {"Image": "i",
           "Privileges": {"Seccomp": {"Mode": "custom", "Profile": "e3\\n0=\\n"}}}}
        """;
    assertEquals(
        json("[\"seccomp={}\"]"),
        body(spec, List.of(), null).path("HostConfig").path("SecurityOpt"));
  }

  /** With that option, Docker's name server answers for services itself, and knows none. */
  @ParameterizedTest
  @CsvSource({
    "'', false, ''",
    "'', true, 169.254.53.53",
    "192.0.2.1, false, 169.254.53.53",
    "127.0.0.1, true, 127.0.0.1",
    "127.0.0.1 192.0.2.1, false, 169.254.53.53 127.0.0.1",
  })
  void engineAsksMeshdOnlyForOwnResolversAndInternalNetworks(
      String own, boolean internal, String sent) throws IOException {
    String servers =
        Json.MAPPER.writeValueAsString(own.isEmpty() ? List.of() : List.of(own.split(" ", -1)));
    String spec =
        "{\"ContainerSpec\":{\"Image\":\"i\",\"DNSConfig\":{\"Nameservers\":%s}}}"
            .formatted(servers);
    JsonNode dns = body(spec, List.of(), "mynet", internal).at("/HostConfig/Dns");
    assertEquals(sent, String.join(" ", dns.valueStream().map(JsonNode::asText).toList()));
  }

  @Test
  void leavesOutSettingsThatImageDecides() throws IOException {
    JsonNode body = body("{\"ContainerSpec\":{\"Image\":\"i\"}}", List.of(), null);
    assertEquals(json("\"default\""), body.path("HostConfig").path("NetworkMode"));
    for (String field : List.of("Cmd", "Entrypoint", "Env", "User", "StopSignal", "Healthcheck")) {
      assertEquals(true, body.path(field).isMissingNode(), field);
    }
  }

  /** docker stop and dockerd's shutdown use it. The task here has one nanosecond. */
  @Test
  void engineGetsGracePeriodInWholeSeconds() throws IOException {
    JsonNode body = body("{\"ContainerSpec\":{\"Image\":\"i\"}}", List.of(), null);
    assertEquals(1, body.path("StopTimeout").asInt());
  }

  @Test
  void pullAlwaysNamesTag() {
    assertEquals("latest", EngineImages.tag("busybox"));
    assertEquals("1", EngineImages.tag("host:5000/busybox:1"));
    assertEquals("latest", EngineImages.tag("host:5000/busybox"));
    assertEquals("sha256:ab", EngineImages.tag("busybox:1@sha256:ab"));
  }

  @Test
  void passesSwapAndDriverOptionsOn() throws IOException {
    String spec =
        """
        {"ContainerSpec":{"Image":"i"},"Networks":[{"Target":"net","DriverOpts":{"a":"b","mesh.task":"x"}}],
         "Resources":{"Limits":{"MemoryBytes":100},"SwapBytes":%d,"MemorySwappiness":0}}""";
    JsonNode body = body(spec.formatted(20), List.of(), "mynet");
    assertEquals(120, body.at("/HostConfig/MemorySwap").asLong());
    assertEquals("0", body.at("/HostConfig/MemorySwappiness").toString());
    assertEquals(
        json("{\"a\":\"b\",\"mesh.task\":\"id\"}"),
        body.at("/NetworkingConfig/EndpointsConfig/mynet/DriverOpts"));
    assertEquals(
        -1, body(spec.formatted(-1), List.of(), "mynet").at("/HostConfig/MemorySwap").asLong());
  }
}
