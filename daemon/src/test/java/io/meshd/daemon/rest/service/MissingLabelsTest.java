package io.meshd.daemon.rest.service;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.meshd.api.Json;
import io.meshd.api.Services;
import io.meshd.daemon.http.RawHttpClient;
import io.meshd.daemon.rest.ApiOnSocket;
import io.meshd.daemon.state.TestCluster;
import java.io.IOException;
import java.util.Base64;
import org.junit.jupiter.api.Test;

/** Services whose templates read a label that they do not have. */
final class MissingLabelsTest extends ApiOnSocket {
  private static final String TENANT = "\"tenant\":\"a\"";
  private static final String READS_TENANT = "\"Env\":[\"V=data-{{.Service.Labels.tenant}}\"]";

  private static String spec(String labels, String container, int replicas) {
    return """
        {"Name":"web","Labels":{%s},"Mode":{"Replicated":{"Replicas":%d}},
         "TaskTemplate":{"Runtime":"process","ContainerSpec":{"Command":["sleep"],%s}}}"""
        .formatted(labels, replicas, container);
  }

  private RawHttpClient.Answer update(String spec, String query) throws IOException {
    String version = get("/services/web").at("/Version/Index").asText();
    return call("POST", "/services/web/update?version=" + version + query, spec);
  }

  private static void assertMissing(String words, RawHttpClient.Answer answer) throws IOException {
    assertEquals(400, answer.status(), answer.text());
    assertTrue(answer.message().contains(words), answer.message());
  }

  @Test
  void labelMustBeThereAndStay() throws IOException {
    String error = "the service has no label \"tenant\"";
    assertMissing(error, call("POST", "/services/create", spec("", READS_TENANT, 1)));
    assertEquals(201, call("POST", "/services/create", spec(TENANT, READS_TENANT, 1)).status());
    assertMissing(error, update(spec("", READS_TENANT, 1), ""));
  }

  @Test
  void storedServiceIsScaledChangedAndRolledBack() throws IOException {
    machine.done(
        TestCluster.createService(
            "s1", Json.MAPPER.readValue(spec("", READS_TENANT, 1), Services.ServiceSpec.class)));
    assertEquals(200, update(spec("", READS_TENANT, 2), "").status());
    assertEquals(200, update(spec("", READS_TENANT + ",\"Dir\":\"/\"", 2), "").status());
    assertEquals(200, update(spec(TENANT, READS_TENANT, 2), "").status());
    assertEquals(200, update(spec(TENANT, READS_TENANT, 2), "&rollback=previous").status());
    assertEquals("{}", get("/services/web").at("/Spec/Labels").toString());
    assertMissing(
        "no label \"other\"", update(spec("", READS_TENANT.replace("tenant", "other"), 2), ""));
  }

  @Test
  void templateOfSecretIsCheckedWithoutQuotingIt() throws IOException {
    String secret =
        "{\"Name\":\"key\",\"Templating\":{\"Name\":\"golang\"},\"Data\":\"%s\"}"
            .formatted(
                Base64.getEncoder().encodeToString("{{.Service.Labels.tenant}}".getBytes(UTF_8)));
    String id = call("POST", "/secrets/create", secret).json().path("ID").asText();
    String uses =
        """
        "Secrets":[{"SecretID":"%s","SecretName":"key",
          "File":{"Name":"key","UID":"0","GID":"0","Mode":292}}]"""
            .formatted(id);
    assertEquals(201, call("POST", "/services/create", spec(TENANT, uses, 1)).status());
    RawHttpClient.Answer refused = update(spec("", uses, 1), "");
    assertMissing("expanding secret key: the service has no label", refused);
    assertFalse(refused.message().contains("tenant"), refused.message());
  }
}
