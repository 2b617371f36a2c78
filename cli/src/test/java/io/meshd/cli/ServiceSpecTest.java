package io.meshd.cli;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.fasterxml.jackson.databind.JsonNode;
import io.meshd.api.Json;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Test;

/** Tests the specs that service commands send. */
final class ServiceSpecTest {
  private static final String SERVICE =
      """
      {"ID":"s1","Version":{"Index":4},"Spec":{"Name":"web","Unknown":{"kept":true},
       "TaskTemplate":{"ContainerSpec":{"Image":"a:1","Env":["A=1","B=2"],
         "Healthcheck":{"Test":["NONE"],"Retries":3}},
        "Placement":{"Preferences":[{"Spread":{"SpreadDescriptor":"node.labels.rack"}},
                                    {"Spread":{"SpreadDescriptor":"node.labels.row"}}]},
        "Networks":[{"Target":"net-id","Aliases":["x"]}]},
       "Mode":{"Replicated":{"Replicas":2}},
       "EndpointSpec":{"Mode":"vip","Ports":[
        {"Protocol":"tcp","TargetPort":80,"PublishedPort":8080,"PublishMode":"ingress"}]}}}
      """;

  private static final String DIGEST = "sha256:" + "0a".repeat(32);

  /** The platforms in a registry's answer about {@code img}, see {@link #sendsGivenFlags}. */
  private static final String PLATFORMS =
      """
      [{"architecture":"amd64","os":"linux"},{"architecture":"arm","os":"linux","variant":"v7"}]
      """;

  private static JsonNode sent(String path, String... args) throws IOException {
    try (RecordedDaemon daemon = new RecordedDaemon()) {
      daemon.answer("POST /services/create", 201, "{\"ID\":\"s1\"}");
      for (String image : List.of("busybox:latest", "img:latest", "img@" + DIGEST)) {
        daemon.answer(
            "GET /distribution/" + image + "/json",
            200,
            "{\"Descriptor\":{\"digest\":\"" + DIGEST + "\"},\"Platforms\":" + PLATFORMS + "}");
      }
      daemon.answer("GET /services", 200, "[" + SERVICE + "]");
      daemon.answer("GET /services/web", 200, SERVICE);
      daemon.answer("GET /networks/other", 200, "{\"Id\":\"other-id\",\"Name\":\"other\"}");
      daemon.answer("GET /networks/net", 200, "{\"Id\":\"net-id\",\"Name\":\"net\"}");
      daemon.answer("POST /services/s1/update", 200, "{}");
      Run run = Run.of(daemon.host(), args);
      assertEquals("", run.err());
      assertEquals(0, run.code());
      List<RecordedDaemon.Request> posts =
          daemon.requests().stream().filter(r -> r.method().equals("POST")).toList();
      assertEquals(1, posts.size());
      assertTrue(posts.getFirst().target().startsWith(path));
      return Json.MAPPER.readTree(posts.getFirst().body());
    }
  }

  @Test
  void genericResourcesAreReservedByNumber() throws IOException {
    String path = "/TaskTemplate/Resources/Reservations/GenericResources";
    String gpu = "[{\"DiscreteResourceSpec\":{\"Kind\":\"gpu\",\"Value\":2}}]";
    String create = "service create -d --no-resolve-image --generic-resource gpu=2 img";
    assertEquals(gpu, sent("/services/create", create.split(" ")).at(path).toString());
    String update = "service update -d --generic-resource-rm ssd --generic-resource-add gpu=2 web";
    assertEquals(gpu, sent("/services/s1/update", update.split(" ")).at(path).toString());
  }

  @Test
  void jobHasItsModeAndNumbers() throws IOException {
    String create = "service create -d --no-resolve-image --mode replicated-job ";
    assertEquals(
        "{\"ReplicatedJob\":{\"MaxConcurrent\":5,\"TotalCompletions\":5}}",
        sent("/services/create", (create + "--replicas 5 img").split(" ")).path("Mode").toString());
    assertEquals(
        "{\"ReplicatedJob\":{\"MaxConcurrent\":2,\"TotalCompletions\":5}}",
        sent("/services/create", (create + "--replicas 5 --max-concurrent 2 img").split(" "))
            .path("Mode")
            .toString());
    assertEquals(
        "{\"ReplicatedJob\":{}}",
        sent("/services/create", (create + "img").split(" ")).path("Mode").toString());
    assertEquals(
        "{\"GlobalJob\":{}}",
        sent(
                "/services/create",
                "service create -d --no-resolve-image --mode global-job img".split(" "))
            .path("Mode")
            .toString());
  }

  @Test
  void optionsEndAtFirstPositional() throws IOException {
    JsonNode spec =
        sent("/services/create", "service", "create", "-d", "--name", "a", "busybox", "ls", "-l");
    JsonNode container = spec.path("TaskTemplate").path("ContainerSpec");
    assertEquals("busybox:latest@" + DIGEST, container.path("Image").asText());
    assertEquals("[\"ls\",\"-l\"]", container.path("Args").toString());
    assertEquals(1, spec.path("Mode").path("Replicated").path("Replicas").asInt());
  }

  @Test
  void processRuntimeTakesNoImage() throws IOException {
    JsonNode spec =
        sent(
            "/services/create",
            "service create -d --runtime process --name a sh -c true".split(" "));
    JsonNode task = spec.path("TaskTemplate");
    assertEquals("process", task.path("Runtime").asText());
    assertEquals(
        "{\"Command\":[\"sh\"],\"Args\":[\"-c\",\"true\"]}", task.path("ContainerSpec").toString());
  }

  @Test
  void sendsGivenFlags() throws IOException {
    JsonNode spec =
        sent(
            "/services/create",
            ("service create -dq --name=a --network name=n,alias=z,driver-opt=k=v -p 53:53/udp -p"
                    + " published=8080,target=80,mode=host -eA=1 -e A=2 -l k=v --constraint"
                    + " node.role==worker --placement-pref spread=node.labels.zone"
                    + " --placement-pref spread=engine.labels.rack --restart-delay 1m30s --update-delay 5s --mode global"
                    + " --endpoint-mode dnsrr --stop-grace-period 0.5s img")
                .split(" "));
    assertEquals(
        Json.MAPPER.readTree(
            """
            {"Name":"a","Labels":{"k":"v"},"TaskTemplate":{
              "ContainerSpec":{"Image":"img:latest@%s","Env":["A=2"],"StopGracePeriod":500000000},
              "Placement":{"Constraints":["node.role==worker"],
                "Preferences":[{"Spread":{"SpreadDescriptor":"node.labels.zone"}},
                               {"Spread":{"SpreadDescriptor":"engine.labels.rack"}}],
                "Platforms":[{"Architecture":"amd64","OS":"linux"},{"OS":"linux"}]},
              "Networks":[{"Target":"n","Aliases":["z"],"DriverOpts":{"k":"v"}}],
              "RestartPolicy":{"Delay":90000000000}},
             "Mode":{"Global":{}},
             "EndpointSpec":{"Ports":[
               {"Protocol":"udp","TargetPort":53,"PublishedPort":53,"PublishMode":"ingress"},
               {"Protocol":"tcp","TargetPort":80,"PublishedPort":8080,"PublishMode":"host"}],
               "Mode":"dnsrr"},
             "UpdateConfig":{"Parallelism":1,"Delay":5000000000}}
            """
                .formatted(DIGEST)),
        spec);
  }

  @Test
  void sendsContainerFlags() throws IOException {
    JsonNode task =
        sent(
                "/services/create",
                ("service create -d --name a --no-resolve-image --read-only --init -t --entrypoint x"
                        + " --health-cmd ok --health-interval 2s --limit-memory 64m --limit-cpu 0.5"
                        + " --health-start-interval 1s"
                        + " --reserve-memory 1.5g --limit-pids 7 --host h:192.0.2.1 --dns 192.0.2.2"
                        + " --mount type=tmpfs,target=/t,tmpfs-size=1m,tmpfs-mode=700"
                        + " --mount src=data,dst=/d,ro --sysctl a.b=1 --ulimit nofile=5:6"
                        + " --cap-drop ALL --group 7 --log-driver none --log-opt a=b img")
                    .split(" "))
            .path("TaskTemplate");
    assertEquals(
        Json.MAPPER.readTree(
            """
            {"ContainerSpec":{"Image":"img:latest","Command":["x"],"Init":true,"ReadOnly":true,
              "TTY":true,"Healthcheck":{"Test":["CMD-SHELL","ok"],"Interval":2000000000,
                "StartInterval":1000000000},
              "CapabilityDrop":["ALL"],"Groups":["7"],"Hosts":["192.0.2.1 h"],
              "Mounts":[
                {"Type":"tmpfs","Target":"/t","TmpfsOptions":{"SizeBytes":1048576,"Mode":448}},
                {"Type":"volume","Source":"data","Target":"/d","ReadOnly":true}],
              "Ulimits":[{"Name":"nofile","Soft":5,"Hard":6}],"Sysctls":{"a.b":"1"},
              "DNSConfig":{"Nameservers":["192.0.2.2"]}},
             "Placement":{},
             "Resources":{
               "Limits":{"MemoryBytes":67108864,"NanoCPUs":500000000,"Pids":7},
               "Reservations":{"MemoryBytes":1610612736}},
             "LogDriver":{"Name":"none","Options":{"a":"b"}}}
            """),
        task);
  }

  @Test
  void relativeMountSourceBeginsAtWorkingDirectory() throws IOException {
    String create = "service create -d --no-resolve-image --mount type=bind,src=../a,dst=/a img";
    assertEquals(
        Path.of("../a").toAbsolutePath().normalize().toString(),
        sent("/services/create", create.split(" "))
            .at("/TaskTemplate/ContainerSpec/Mounts/0/Source")
            .asText());
  }

  @Test
  void sizeMayBeginWithPoint() throws IOException {
    String create = "service create -d --no-resolve-image --limit-memory .5g img";
    assertEquals(
        512 << 20,
        sent("/services/create", create.split(" "))
            .at("/TaskTemplate/Resources/Limits/MemoryBytes")
            .asInt());
  }

  @Test
  void healthFlagEndsNoHealthcheck() throws IOException {
    String path = "/TaskTemplate/ContainerSpec/Healthcheck";
    String update = "service update -d --health-interval 30s web";
    assertEquals(
        "{\"Retries\":3,\"Interval\":30000000000}",
        sent("/services/s1/update", update.split(" ")).at(path).toString());
    String without = "service update -d --no-healthcheck web";
    assertEquals(
        "{\"Test\":[\"NONE\"]}",
        sent("/services/s1/update", without.split(" ")).at(path).toString());
  }

  @Test
  void imageWithDigestGetsItsPlatforms() throws IOException {
    String update = "service update -d --image img@" + DIGEST + " web";
    JsonNode task = sent("/services/s1/update", update.split(" ")).path("TaskTemplate");
    assertEquals("img@" + DIGEST, task.at("/ContainerSpec/Image").asText());
    assertEquals(
        "[{\"Architecture\":\"amd64\",\"OS\":\"linux\"},{\"OS\":\"linux\"}]",
        task.at("/Placement/Platforms").toString());
  }

  @Test
  void updateKeepsUnknownFields() throws IOException {
    JsonNode spec = sent("/services/s1/update?version=4", "service", "scale", "-d", "web=5");
    assertEquals("{\"kept\":true}", spec.path("Unknown").toString());
    assertEquals(5, spec.path("Mode").path("Replicated").path("Replicas").asInt());
    assertEquals(2, spec.path("TaskTemplate").path("ContainerSpec").path("Env").size());
  }

  /** RegistryLoginsTest checks the content of the header. */
  @Test
  void sendsRegistryLoginOnlyIfAsked() throws IOException {
    try (RecordedDaemon daemon = new RecordedDaemon()) {
      daemon.answer("GET /services/web", 200, SERVICE);
      daemon.answer("GET /distribution/b:2/json", 200, "{}");
      daemon.answer("POST /services/s1/update", 200, "{}");
      Run with =
          Run.of(
              daemon.host(), "service update -d --with-registry-auth --image b:2 web".split(" "));
      assertEquals("", with.err());
      assertEquals(
          List.of(false, true, true),
          daemon.requests().stream().map(r -> r.headers().containsKey("x-registry-auth")).toList());
      Run without = Run.of(daemon.host(), "service update -d --image b:2 web".split(" "));
      assertEquals("", without.err());
      assertTrue(
          daemon.requests().stream()
              .skip(3)
              .noneMatch(r -> r.headers().containsKey("x-registry-auth")));
      Run rollback =
          Run.of(daemon.host(), "service update --rollback --with-registry-auth web".split(" "));
      assertEquals("other flags may not be combined with --rollback\n", rollback.err());
    }
  }

  @Test
  void publishKeepsOtherPorts() throws IOException {
    JsonNode spec = sent("/services/s1/update?version=4", "service", "publish", "53:53/udp");
    assertEquals(
        Json.MAPPER.readTree(
            """
            [{"Protocol":"udp","TargetPort":53,"PublishedPort":53,"PublishMode":"ingress"},
             {"Protocol":"tcp","TargetPort":80,"PublishedPort":8080,"PublishMode":"ingress"}]
            """),
        spec.path("EndpointSpec").path("Ports"));
  }

  @Test
  void unpublishTakesPublishedPort() throws IOException {
    JsonNode spec = sent("/services/s1/update?version=4", "service", "unpublish", "8080", "web");
    assertTrue(spec.path("EndpointSpec").path("Ports").isMissingNode());
  }

  @Test
  void publishRemoveTakesTargetPort() throws IOException {
    JsonNode spec =
        sent(
            "/services/s1/update?version=4",
            "service update -d --publish-rm 80 --publish-add 81:81 web".split(" "));
    assertEquals(
        "[{\"Protocol\":\"tcp\",\"TargetPort\":81,\"PublishedPort\":81,\"PublishMode\":\"ingress\"}]",
        spec.path("EndpointSpec").path("Ports").toString());
  }

  @Test
  void updateEditsNetworksAndVariables() throws IOException {
    JsonNode spec =
        sent(
            "/services/s1/update?version=4",
            ("service update -d --network-add other --network-rm net --env-rm A --env-add B=3"
                    + " --env-add C=4 --force web")
                .split(" "));
    JsonNode task = spec.path("TaskTemplate");
    assertEquals("[{\"Target\":\"other-id\"}]", task.path("Networks").toString());
    assertEquals("[\"B=3\",\"C=4\"]", task.path("ContainerSpec").path("Env").toString());
    assertEquals(1, task.path("ForceUpdate").asInt());
  }

  @Test
  void removedVariableCanBeAddedAgain() throws IOException {
    String update = "service update -d --env-rm A --env-add A=3 web";
    assertEquals(
        "[\"B=2\",\"A=3\"]",
        sent("/services/s1/update", update.split(" "))
            .at("/TaskTemplate/ContainerSpec/Env")
            .toString());
  }

  @Test
  void updateEditsPlacementPreferences() throws IOException {
    JsonNode spec =
        sent(
            "/services/s1/update?version=4",
            ("service update -d --placement-pref-add spread=node.labels.dc"
                    + " --placement-pref-rm spread=node.labels.rack web")
                .split(" "));
    assertEquals(
        List.of("node.labels.row", "node.labels.dc"),
        spec.path("TaskTemplate")
            .path("Placement")
            .path("Preferences")
            .valueStream()
            .map(one -> one.path("Spread").path("SpreadDescriptor").asText())
            .toList());
  }

  @Test
  void publishWithoutServiceListsCandidates() throws IOException {
    try (RecordedDaemon daemon = new RecordedDaemon()) {
      daemon.answer(
          "GET /services", 200, "[" + SERVICE + "," + SERVICE.replace("\"web\"", "\"api\"") + "]");
      Run run = Run.of(daemon.host(), "service", "publish", "8080:80");
      assertEquals("multiple services found, specify one of: api, web\n", run.err());
      assertEquals(1, run.code());
    }
  }

  @Test
  void sendsSwapImageMountsAndInterfaceSysctls() throws IOException {
    JsonNode task =
        sent(
                "/services/create",
                "service",
                "create",
                "-dq",
                "--limit-memory=8m",
                "--memory-swap=-1",
                "--memory-swappiness=0",
                "--mount=type=image,src=data:1,dst=/d,image-subpath=etc",
                "--network=name=n,\"driver-opt=k=a=1,b=2\"",
                "busybox")
            .path("TaskTemplate");
    assertEquals(
        "-1 0", task.at("/Resources/SwapBytes") + " " + task.at("/Resources/MemorySwappiness"));
    assertEquals("etc", task.at("/ContainerSpec/Mounts/0/ImageOptions/Subpath").asText());
    assertEquals("a=1,b=2", task.at("/Networks/0/DriverOpts/k").asText());
  }
}
