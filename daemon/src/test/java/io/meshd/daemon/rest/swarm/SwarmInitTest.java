package io.meshd.daemon.rest.swarm;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNotNull;
import static org.junit.jupiter.api.Assertions.assertNull;

import com.fasterxml.jackson.databind.JsonNode;
import io.meshd.api.Swarm;
import io.meshd.daemon.rest.ApiOnSocket;
import io.meshd.daemon.rest.TestSwarm;
import io.meshd.daemon.state.SwarmSettings;
import java.io.IOException;
import java.time.Duration;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** The spec in {@code POST /swarm/init}. */
final class SwarmInitTest extends ApiOnSocket {
  private final TestSwarm node = TestSwarm.beforeInit(machine);

  @BeforeEach
  void serveWithoutCluster() throws IOException {
    serve(node);
  }

  private JsonNode specAfter(String spec) throws IOException {
    assertEquals("\"newnode\"\n", call("POST", "/swarm/init", "{\"Spec\":" + spec + "}").text());
    return get("/swarm").path("Spec");
  }

  private boolean locked() {
    Swarm.InitRequest request = node.initRequest;
    assertNotNull(request);
    return Boolean.TRUE.equals(request.autoLockManagers());
  }

  /** SDKs and Ansible set autolock only in the spec. */
  @ParameterizedTest
  @CsvSource({"true,false", "false,true", "true,true", "false,false"})
  void locksWhenSpecOrRequestAsksForIt(boolean inSpec, boolean beside) throws IOException {
    String body =
        "{\"AutoLockManagers\":%s,\"Spec\":{\"EncryptionConfig\":{\"AutoLockManagers\":%s}}}"
            .formatted(beside, inSpec);
    assertEquals(200, call("POST", "/swarm/init", body).status());
    assertEquals(inSpec || beside, locked());
  }

  @Test
  void appliesHistoryLimitAndCertificateExpiry() throws IOException {
    JsonNode spec =
        specAfter(
            """
            {"Orchestration":{"TaskHistoryRetentionLimit":1},
            "CAConfig":{"NodeCertExpiry":7200000000000}}
            """);
    assertEquals(1, spec.path("Orchestration").path("TaskHistoryRetentionLimit").asInt());
    assertEquals(7_200_000_000_000L, spec.path("CAConfig").path("NodeCertExpiry").asLong());
  }

  @Test
  void heartbeatPeriodAndStateLimitStayUntilAnUpdateNamesThem() throws IOException {
    JsonNode spec =
        specAfter("{\"Dispatcher\":{\"HeartbeatPeriod\":20000000000},\"StateLimit\":2097152}");
    assertEquals(20_000_000_000L, spec.path("Dispatcher").path("HeartbeatPeriod").asLong());

    int version = get("/swarm").path("Version").path("Index").asInt();
    String update = "{\"Dispatcher\":{\"HeartbeatPeriod\":7000000000}}";
    assertEquals(200, call("POST", "/swarm/update?version=" + version, update).status());
    assertEquals(Duration.ofSeconds(7), SwarmSettings.of(machine.state()).heartbeatPeriod());
    assertEquals(2 << 20, get("/swarm").path("Spec").path("StateLimit").asLong());
  }

  @Test
  void keepsSettingsThatManagersDoNotNeed() throws IOException {
    JsonNode spec =
        specAfter(
            """
            {"Raft":{"SnapshotInterval":5000,"LogEntriesForSlowFollowers":1200,"KeepOldSnapshots":2},
            "Labels":{"site":"a","rack":null},"CAConfig":{"ForceRotate":7}}
            """);
    assertEquals(5000, spec.path("Raft").path("SnapshotInterval").asInt());
    assertEquals(1200, spec.path("Raft").path("LogEntriesForSlowFollowers").asInt());
    assertEquals(2, spec.path("Raft").path("KeepOldSnapshots").asInt());
    assertEquals(10, spec.path("Raft").path("ElectionTick").asInt());
    assertEquals("a", spec.path("Labels").path("site").asText());
    assertEquals("", spec.path("Labels").path("rack").asText("missing"));
    assertEquals(7, spec.path("CAConfig").path("ForceRotate").asInt());

    // An update changes what it names, and a spec that is sent back as it was changes nothing.
    int version = get("/swarm").path("Version").path("Index").asInt();
    assertEquals(200, call("POST", "/swarm/update?version=" + version, spec.toString()).status());
    assertEquals(version, get("/swarm").path("Version").path("Index").asInt());
    String update = "{\"Raft\":{\"SnapshotInterval\":5000}}"; // docker-py leaves a 0 out
    assertEquals(200, call("POST", "/swarm/update?version=" + version, update).status());
    JsonNode raft = get("/swarm").path("Spec").path("Raft");
    assertEquals(0, raft.path("KeepOldSnapshots").asInt());
    assertEquals(5000, raft.path("SnapshotInterval").asInt());
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "{}",
        "{\"Name\":\"default\",\"Labels\":null,\"CAConfig\":{\"NodeCertExpiry\":0}}",
        "{\"Raft\":{\"SnapshotInterval\":10000,\"KeepOldSnapshots\":0,\"ElectionTick\":10}}",
        "{\"Dispatcher\":{\"HeartbeatPeriod\":5000000000}}",
      })
  void acceptsDefaultValues(String spec) throws IOException {
    JsonNode result = specAfter(spec);
    assertEquals(5, result.path("Orchestration").path("TaskHistoryRetentionLimit").asInt());
    assertEquals(7_776_000_000_000_000L, result.path("CAConfig").path("NodeCertExpiry").asLong());
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      quoteCharacter = '\0',
      value = {
        "{\"Dispatcher\":{\"HeartbeatPeriod\":-1}}|rpc error: code = InvalidArgument desc ="
            + " heartbeat time period cannot be a negative duration",
        "{\"StateLimit\":1000}|invalid state limit of 1000 bytes: it must be between 1 MiB"
            + " and 1 GiB",
        "{\"CAConfig\":{\"SigningCACert\":\"x\"}}|CAConfig.SigningCACert cannot be set: omit it;"
            + " change the CA with \"swarm ca --rotate\" after the swarm is created",
        "{\"Name\":\"blue\"}|Name other than default cannot be set: omit it",
        "{\"CAConfig\":{\"NodeCertExpiry\":1}}|rpc error: code = InvalidArgument desc = minimum"
            + " certificate expiry time is: 1h0m0s",
      })
  void refusesUnsupportedFieldsBeforeCreatingCluster(String spec, String message)
      throws IOException {
    assertRefused(400, message, "POST", "/swarm/init", "{\"Spec\":" + spec + "}");
    assertNull(node.initRequest);
  }
}
