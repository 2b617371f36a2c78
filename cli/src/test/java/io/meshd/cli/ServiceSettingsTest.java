package io.meshd.cli;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.fasterxml.jackson.databind.JsonNode;
import io.meshd.api.Json;
import java.io.IOException;
import java.util.List;
import org.junit.jupiter.api.Test;

/** The flags for meshd's own settings of a service, and how they meet its labels. */
class ServiceSettingsTest {
  private static final String ENDPOINT =
      """
      {"Mode":"vip","Policy":{"AllowFrom":["app:80"],"Mode":"audit"},"Routes":["10.8.0.0/24"],
       "Addresses":{"VirtualIPs":["10.0.1.9"],"Slots":["10.0.1.11","10.0.1.12"]}}
      """;

  private static final String PORTS =
      """
      [{"Protocol":"tcp","TargetPort":80,"PublishedPort":443,"PublishMode":"ingress",
        "Allow":["10.0.0.0/8","::1"],"FloatingIPs":["192.0.2.50"]}]
      """;

  private static final String HOST =
      "{\"Devices\":[\"/dev/fuse:/dev/f\"],\"Privileged\":true,\"ShmSize\":1048576}";

  private static final String SERVICE =
      """
      {"ID":"s1","Version":{"Index":7},"CreatedAt":"","UpdatedAt":"",
       "Spec":{"Name":"web","Labels":{"io.meshd.routes":"10.8.0.0/24"},
        "TaskTemplate":{"ContainerSpec":{"Image":"img:1","HostAccess":%s}},
        "Mode":{"Replicated":{"Replicas":2}},"EndpointSpec":%s},
       "Endpoint":{"Spec":%s,"Ports":%s}}
      """
          .formatted(
              HOST, ENDPOINT.replace("{\"Mode\":\"vip\"", "{\"Ports\":" + PORTS), ENDPOINT, PORTS);

  private static final String CREATE = "service create -d --no-resolve-image ";

  private record Result(Run run, JsonNode sent) {
    String at(String path) {
      assertEquals("", run.err());
      return sent.at(path).toString().replace('"', '\'');
    }
  }

  private static Result run(String line) throws IOException {
    try (RecordedDaemon daemon = new RecordedDaemon()) {
      daemon.answer("POST /services/create", 201, "{\"ID\":\"s1\"}");
      daemon.answer("GET /services/web", 200, SERVICE);
      daemon.answer("GET /services", 200, "[" + SERVICE + "]");
      daemon.answer("POST /services/s1/update", 200, "{}");
      Run run = Run.of(daemon.host(), line.split(" ", -1));
      RecordedDaemon.Request last =
          daemon.requests().isEmpty() ? null : daemon.requests().getLast();
      return new Result(
          run,
          last != null && last.method().equals("POST")
              ? Json.MAPPER.readTree(last.body())
              : Json.MAPPER.missingNode());
    }
  }

  private static Result update(String flags) throws IOException {
    return run("service update -d " + flags + " web");
  }

  @Test
  void createSendsEverySetting() throws IOException {
    JsonNode sent =
        run(CREATE
                + "--endpoint-mode vip --allow-from app:80 --policy-mode Audit --route 10.8.0.0/24 --vip 10.0.1.9"
                + " --slot-address 10.0.1.11,10.0.1.12 --device /dev/fuse:/dev/f --privileged"
                + " --shm-size 1m -p published=443,target=80,allow=10.0.0.0/8,allow=::1,floating-ip=192.0.2.50 img")
            .sent();
    assertEquals(Json.MAPPER.readTree(HOST), sent.at("/TaskTemplate/ContainerSpec/HostAccess"));
    assertEquals(Json.MAPPER.readTree(PORTS), sent.withObject("/EndpointSpec").remove("Ports"));
    assertEquals(Json.MAPPER.readTree(ENDPOINT), sent.path("EndpointSpec"));
  }

  @Test
  void publishNetworkIsSetAndReset() throws IOException {
    String field = "/EndpointSpec/PublishNetwork";
    assertEquals("'back'", update("--publish-network back").at(field));
    assertEquals("", update("--publish-network=").at(field));
  }

  @Test
  void removingLastAllowedServiceAdmitsNobody() throws IOException {
    String list = "/EndpointSpec/Policy/AllowFrom";
    assertEquals("['app:80','db']", update("--allow-from-add db").at(list));
    assertEquals("[]", update("--allow-from-rm app:80").at(list));
    assertEquals("", update("--allow-from-rm app:80 --allow-from-rm none").at(list));
    assertEquals(
        "invalid value \"app\" for --allow-from-rm: the service has only [app:80]\n",
        update("--allow-from-rm app").run().err());
  }

  @Test
  void updateKeepsWhatItDoesNotName() throws IOException {
    Result result = update("--vip-rm 10.0.1.9 --device-rm /dev/fuse --publish-add 443:80");
    assertEquals("{'Slots':['10.0.1.11','10.0.1.12']}", result.at("/EndpointSpec/Addresses"));
    assertEquals(
        "{'Privileged':true,'ShmSize':1048576}",
        result.at("/TaskTemplate/ContainerSpec/HostAccess"));
    assertEquals(Json.MAPPER.readTree(PORTS), result.sent().at("/EndpointSpec/Ports"));
    assertEquals(
        "", update("--publish-rm 80 --publish-add 443:80").at("/EndpointSpec/Ports/0/Allow"));
  }

  @Test
  void flagThatLabelWouldOverrideIsRefused() throws IOException {
    for (Result refused :
        List.of(
            update("--route-add 10.9.0.0/24"),
            update("--route-rm 10.8.0.0/24"),
            run(CREATE + "-l io.meshd.privileged=true --privileged=false img"),
            run(CREATE + "-l io.meshd.port.80.allow=::1 -p target=80,allow=::2 img"))) {
      assertTrue(refused.run().err().contains("would override the flag"), refused.toString());
      assertTrue(refused.sent().isMissingNode());
    }
    String routes = "/EndpointSpec/Routes";
    assertEquals("", update("--label-rm io.meshd.routes").at(routes));
    assertEquals(
        "['10.8.0.0/24']", update("--label-rm io.meshd.routes --route-add 10.8.0.0/24").at(routes));
  }

  @Test
  void inspectAndListShowSettings() throws IOException {
    String text = run("service inspect --pretty web").run().out().replaceAll("\\s+", " ");
    for (String part :
        List.of(
            "Devices: /dev/fuse:/dev/f Privileged: true Shm size: 1MiB",
            "Policy: Allow from: app:80 Mode: audit Routes: 10.8.0.0/24",
            "Virtual IPs: 10.0.1.9 Slots: 10.0.1.11 10.0.1.12",
            "Allow = 10.0.0.0/8 ::1 FloatingIPs = 192.0.2.50")) {
      assertTrue(text.contains(part), text);
    }
    assertEquals("192.0.2.50:443->80/tcp\n", run("service ls --format {{.Ports}}").run().out());
  }
}
