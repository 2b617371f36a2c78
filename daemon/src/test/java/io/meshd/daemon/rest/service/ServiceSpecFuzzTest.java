package io.meshd.daemon.rest.service;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNotEquals;
import static org.junit.jupiter.api.Assertions.assertNotNull;

import io.meshd.api.Services;
import io.meshd.daemon.http.ApiException;
import io.meshd.daemon.http.Exchange;
import io.meshd.daemon.http.UnsentRequest;
import io.meshd.daemon.rest.request.RequestFields;
import io.meshd.daemon.state.ClusterState;
import io.meshd.daemon.state.Outcome;
import io.meshd.daemon.state.TestCluster;
import io.meshd.daemon.state.format.StateCodec;
import io.meshd.daemon.state.machine.StateMachine;
import java.util.Base64;
import java.util.Map;
import java.util.stream.Stream;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/** The request that creates a service, from its JSON to the state machine's checks. */
class ServiceSpecFuzzTest {
  private final ClusterState state;

  ServiceSpecFuzzTest() {
    TestCluster cluster = TestCluster.of(1);
    cluster.done(TestCluster.createNetwork("net", "net"));
    state = cluster.state();
  }

  static Stream<String> seeds() {
    String task = "\"TaskTemplate\":{\"ContainerSpec\":{\"Image\":\"a:1\"%s}%s}";
    String plain = task.formatted("", ",\"Networks\":[{\"Target\":\"net\",\"Aliases\":[\"a\"]}]");
    return Stream.of(
            plain
                + ",\"Mode\":{\"Replicated\":{\"Replicas\":2}},\"UpdateConfig\":{\"Order\":\"start-first\",\"Delay\":1}",
            plain
                + ",\"EndpointSpec\":{\"Mode\":\"vip\",\"Ports\":[{\"TargetPort\":80,\"PublishedPort\":80,\"Protocol\":\"udp\"}]},\"Labels\":{\"io.meshd.port.80.allow\":\"10.0.0.0/8\",\"io.meshd.port.80.floating-ip\":\"192.0.2.9\"}",
            plain
                + ",\"Labels\":{\"io.meshd.allow-from\":\"a:80\",\"io.meshd.routes\":\"192.168.7.0/24\",\"io.meshd.vip\":\"10.0.1.9\"}",
            task.formatted(
                ",\"Env\":[\"A={{.Task.Slot}}\"],\"Hostname\":\"h\",\"Hosts\":[\"10.0.0.1 a\"],\"User\":\"1:1\",\"StopSignal\":\"TERM\"",
                ""),
            task.formatted(
                ",\"Mounts\":[{\"Type\":\"volume\",\"Source\":\"a\",\"Target\":\"/a\"}],\"DNSConfig\":{\"Nameservers\":[\"::1\"]},\"Healthcheck\":{\"Test\":[\"CMD\",\"a\"]}",
                ""),
            task.formatted(
                "",
                ",\"Placement\":{\"Constraints\":[\"node.ip==10.0.0.0/8\"],\"Preferences\":[{\"Spread\":{\"SpreadDescriptor\":\"node.labels.a\"}}]},\"Resources\":{\"Limits\":{\"MemoryBytes\":9999999}},\"RestartPolicy\":{\"Condition\":\"any\"}"),
            "\"username\":\"a\",\"password\":\"b\"")
        .map(fields -> "{" + fields + "}");
  }

  @ParameterizedTest
  @MethodSource("seeds")
  void createsOrRefuses(String json) {
    byte[] body = json.getBytes(UTF_8);
    String login = Base64.getEncoder().encodeToString(body);
    Exchange request = UnsentRequest.of(Map.of("X-Registry-Auth", login), body);
    if (json.contains("password")) { // any other header logs a warning
      assertNotNull(RegistryAuthHeader.of(request));
    }
    Services.ServiceSpec spec;
    try {
      spec = ServiceBody.created(request, new RequestFields(), "web", state);
    } catch (ApiException refused) {
      assertEquals(4, refused.status() / 100);
      return;
    }
    byte[] entry = StateCodec.encode(TestCluster.createService("web", spec));
    assertArrayEquals(entry, StateCodec.encode(StateCodec.decodeCommand(entry)));
    if (StateCodec.decodeOutcome(new StateMachine(state).apply(entry))
        instanceof Outcome.Refused refused) {
      assertNotEquals("malformed command", refused.message(), "a check has thrown; see the log");
    }
  }
}
