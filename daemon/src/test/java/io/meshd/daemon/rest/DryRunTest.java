package io.meshd.daemon.rest;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.fasterxml.jackson.databind.JsonNode;
import io.meshd.daemon.http.RawHttpClient;
import io.meshd.daemon.state.SwarmSettings;
import io.meshd.daemon.state.TestCluster;
import io.meshd.daemon.state.format.Command;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import org.junit.jupiter.api.Test;

/** Calls are answered as if they were made, and nothing is made. */
final class DryRunTest extends ApiOnSocket {
  private static final String NETWORK = creation("/networks", "a", "{\"Name\":\"ov1\",%s}");

  private static String creation(String kind, String id, String body) {
    return "{\"Path\":\"%s/create\",\"ID\":\"%s\",\"Body\":%s}".formatted(kind, id, body);
  }

  private static String service(String name, String inContainer, String inTask, String rest) {
    return creation(
        "/services",
        name,
        """
        {"Name":"%s","TaskTemplate":{"ContainerSpec":{"Image":"web"%s}%s}%s}
        """
            .formatted(name, inContainer, inTask, rest));
  }

  /** The errors, each empty where the call would succeed. */
  private List<String> rehearse(String... calls) throws IOException {
    String request = "{\"Calls\":[%s]}".formatted(String.join(",", calls));
    RawHttpClient.Answer answer = call("POST", "/mesh/v1/rehearsal", request);
    assertEquals(200, answer.status(), answer.text());
    List<String> errors = new ArrayList<>();
    for (JsonNode each : answer.json()) {
      errors.add(each.path("Error").asText(""));
    }
    return errors;
  }

  private List<String> rehearseSwarm() throws IOException {
    String port =
        ",\"EndpointSpec\":{\"Ports\":[{\"Protocol\":\"%s\",\"TargetPort\":80,"
            + "\"PublishedPort\":8080}]}";
    String secret =
        ",\"Secrets\":[{\"SecretID\":\"s1\",\"SecretName\":\"key\",\"File\":{\"Name\":\"key\","
            + "\"UID\":\"0\",\"GID\":\"0\",\"Mode\":292}}]";
    String network = ",\"Networks\":[{\"Target\":\"ov1\"}]";
    return rehearse(
        NETWORK.formatted("\"Driver\":\"overlay\""),
        NETWORK.formatted("\"Driver\":\"overlay\""),
        creation("/secrets", "s1", "{\"Name\":\"key\",\"Data\":\"eA==\"}"),
        service("web", secret, network, port.formatted("tcp")),
        service("two", "", "", port.formatted("tcp")),
        service("three", "", "", port.formatted("sctp")));
  }

  private static final List<String> ANSWERS =
      List.of(
          "",
          "network with name ov1 already exists",
          "",
          "",
          "rpc error: code = InvalidArgument desc = port '8080' is already in use by service 'web'"
              + " (web) as an ingress port",
          "rpc error: code = InvalidArgument desc = EndpointSpec: protocol sctp is not supported:"
              + " use tcp or udp");

  @Test
  void eachCallSeesThoseBeforeItAndNothingIsMade() throws IOException {
    labelEngine("meshd.docker-api", "1.47");
    long version = machine.state().version();
    assertEquals(ANSWERS, rehearseSwarm());
    assertEquals(version, machine.state().version());
    assertEquals(0, machine.state().services().size());
  }

  @Test
  void nodeInNoClusterAnswersForTheOneItWouldMake() throws IOException {
    serve(TestSwarm.inactive());
    assertEquals(ANSWERS, rehearseSwarm());
  }

  /** A Docker Swarm is still there when its import is rehearsed, and ends before the import. */
  @Test
  void portThatDockerSwarmPublishesIsNotTaken() throws IOException {
    labelEngine("meshd.docker-api", "1.47");
    String port = ",\"EndpointSpec\":{\"Ports\":[{\"TargetPort\":80,\"PublishedPort\":%d}]}";
    assertEquals(
        List.of(
            "",
            "rpc error: code = FailedPrecondition desc = port 8099/tcp on node host1 is already in"
                + " use by nginx (PID 812)"),
        rehearse(
            service("web", "", "", port.formatted(8098)),
            service("two", "", "", port.formatted(8099))));
  }

  @Test
  void refusesOtherCalls() throws IOException {
    assertRefused(
        400,
        "POST /swarm/leave is not supported in a dry run",
        "POST",
        "/mesh/v1/rehearsal",
        "{\"Calls\":[{\"Path\":\"/swarm/leave\",\"ID\":\"\",\"Body\":{}}]}");
  }

  private void limitStateToOneMebibyte() {
    long version = Objects.requireNonNull(machine.state().cluster()).version();
    SwarmSettings settings =
        new SwarmSettings(Map.of(), Map.of(), 0, null, 1L << 20, null, null, null);
    machine.done(new Command.UpdateCluster(TestCluster.AT, version, 5, null, settings));
  }

  private static void assertOnlySecondExceedsLimit(List<String> errors) {
    assertEquals("", errors.getFirst());
    assertTrue(
        errors.get(1).contains("the cluster state is limited to 1 MiB; it uses 0."), errors.get(1));
    assertEquals("", errors.getLast());
  }

  @Test
  void sizesOfSecretsAndConfigsCountAgainstTheLimit() throws IOException {
    limitStateToOneMebibyte();
    String body = "{\"Name\":\"%s\",\"Data\":\"eA==\",\"DataSize\":%d}";
    assertOnlySecondExceedsLimit(
        rehearse(
            creation("/secrets", "a", body.formatted("a", 450_000)),
            creation("/configs", "b", body.formatted("b", 450_000)),
            creation("/configs", "c", body.formatted("c", 100))));
    for (long size : List.of(-1L, 0L, 512_000L, Long.MAX_VALUE)) {
      String error = rehearse(creation("/secrets", "d", body.formatted("d", size))).getFirst();
      assertTrue(error.endsWith("must be larger than 0 and less than 512000 bytes"), error);
    }
  }

  @Test
  void tasksOfEarlierServicesCountAgainstTheLimit() throws IOException {
    labelEngine("meshd.docker-api", "1.47");
    limitStateToOneMebibyte();
    String many = ",\"Mode\":{\"Replicated\":{\"Replicas\":700}}";
    assertOnlySecondExceedsLimit(
        rehearse(service("a", "", "", many), service("b", "", "", many), service("c", "", "", "")));
  }
}
