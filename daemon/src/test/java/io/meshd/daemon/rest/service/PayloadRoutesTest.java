package io.meshd.daemon.rest.service;

import static org.junit.jupiter.api.Assertions.assertEquals;

import com.fasterxml.jackson.databind.JsonNode;
import io.meshd.daemon.http.RawHttpClient;
import io.meshd.daemon.observe.doctor.cluster.PayloadFindings;
import io.meshd.daemon.rest.ApiOnSocket;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.util.Base64;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** {@code /secrets} and {@code /configs} with the requests of Docker's clients. */
final class PayloadRoutesTest extends ApiOnSocket {
  private static String body(String name, int bytes) {
    return "{\"Name\":\"%s\",\"Labels\":{\"a\":\"b\"},\"Data\":\"%s\"}"
        .formatted(
            name,
            Base64.getEncoder().encodeToString("x".repeat(bytes).getBytes(StandardCharsets.UTF_8)));
  }

  @Test
  void createsShowsUpdatesAndRemovesPayloads() throws IOException {
    for (String noun : List.of("secret", "config")) {
      String path = "/" + noun + "s";
      int limit = noun.equals("secret") ? 512_000 : 1_024_000;
      RawHttpClient.Answer created = call("POST", path + "/create", body("one", limit - 1));
      assertEquals(201, created.status(), created.text());
      String id = created.json().path("ID").asText();
      JsonNode shown = get(path + "/one");
      assertEquals(id, shown.path("ID").asText());
      assertEquals("b", shown.path("Spec").path("Labels").path("a").asText());
      assertEquals(noun.equals("config"), shown.path("Spec").has("Data"));
      for (String filter : List.of("{\"name\":[\"on\"]}", "{\"label\":[\"a=b\"]}", "{}")) {
        assertEquals(1, get(path + "?" + filters(filter)).size(), filter);
      }
      assertEquals(0, get(path + "?" + filters("{\"names\":[\"on\"]}")).size());
      String rpc = "rpc error: code = ";
      assertRefused(
          409,
          rpc + "AlreadyExists desc = " + noun + " one already exists",
          "POST",
          path + "/create",
          body("one", 1));
      for (int bytes : List.of(0, limit)) {
        assertRefused(
            400,
            rpc
                + "InvalidArgument desc = %s data must be larger than 0 and less than %d bytes"
                    .formatted(noun, limit),
            "POST",
            path + "/create",
            body("two", bytes));
      }
      assertRefused(400, "invalid " + noun + " version ''", "POST", path + "/one/update", "{}");
      String update = path + "/one/update?version=" + shown.path("Version").path("Index").asText();
      assertRefused(
          400,
          rpc
              + "InvalidArgument desc = only updates to Labels are allowed; to change its content, give the "
              + noun
              + " the label io.meshd.replaceable=true",
          "POST",
          update,
          body("one", 3));
      assertEquals(
          200, call("POST", update, "{\"Name\":\"one\",\"Labels\":{\"c\":\"d\"}}").status());
      assertEquals("{\"c\":\"d\"}", get(path + "/" + id).path("Spec").path("Labels").toString());
      assertRefused(
          500, rpc + "Unknown desc = update out of sequence", "POST", update, "{\"Name\":\"one\"}");
      assertEquals(204, call("DELETE", path + "/one", "").status());
      assertRefused(404, noun + " one not found", "GET", path + "/one", "");
      assertRefused(404, noun + " one not found", "DELETE", path + "/one", "");
    }
  }

  @Test
  void errorsDoNotQuoteContent() throws IOException {
    assertRefused(
        400, "invalid JSON: the body cannot be read", "POST", "/secrets/create", "{\"Data\":word}");
    assertRefused(
        400,
        "invalid JSON: Data: must be base64",
        "POST",
        "/secrets/create",
        "{\"Name\":\"a\",\"Data\":\"word!\"}");
    assertEquals(
        201,
        call("POST", "/configs/create", "{\"Name\":\"a\",\"Data\":\"d29y\\nZA==\\n\"}").status());
    assertRefused(
        400,
        "unrecognized template type: x",
        "POST",
        "/secrets/create",
        "{\"Name\":\"a\",\"Data\":\"eA==\",\"Templating\":{\"Name\":\"x\"}}");
  }

  /** Docker's client sends no content beside a driver. */
  @Test
  void whatCannotWorkInTasksIsRefused() throws IOException {
    assertRefused(
        400,
        "secret driver \"vault\" is not supported by meshd, which stores secrets itself: omit"
            + " the driver and provide the secret's content",
        "POST",
        "/secrets/create",
        "{\"Name\":\"a\",\"Driver\":{\"Name\":\"vault\"}}");
    String template = "a\n{{.Task.Nam}}";
    assertRefused(
        400,
        "rpc error: code = InvalidArgument desc = expanding config a: line 2 of the template: there"
            + " is no field .Task.Nam: there are ID, Name, Slot",
        "POST",
        "/configs/create",
        "{\"Name\":\"a\",\"Templating\":{\"Name\":\"golang\"},\"Data\":\"%s\"}"
            .formatted(
                Base64.getEncoder().encodeToString(template.getBytes(StandardCharsets.UTF_8))));
  }

  @Test
  void keepsReferencesOfServices() throws IOException {
    String id = call("POST", "/secrets/create", body("one", 1)).json().path("ID").asText();
    String reference =
        "[{\"File\":{\"Name\":\"x\",\"UID\":\"33\",\"GID\":\"0\",\"Mode\":256},"
            + "\"SecretID\":\"%s\",\"SecretName\":\"one\"}]";
    String service =
        "{\"Name\":\"web\",\"TaskTemplate\":{\"Runtime\":\"process\",\"ContainerSpec\":"
            + "{\"Command\":[\"a\"],\"Secrets\":"
            + reference
            + "}}}";
    assertRefused(
        400,
        "rpc error: code = InvalidArgument desc = secret not found: one",
        "POST",
        "/services/create",
        service.formatted("nope"));
    assertEquals(201, call("POST", "/services/create", service.formatted(id)).status());
    JsonNode container =
        get("/services/web").path("Spec").path("TaskTemplate").path("ContainerSpec");
    assertEquals(reference.formatted(id), container.path("Secrets").toString());
    assertRefused(
        400,
        "rpc error: code = InvalidArgument desc = secret 'one' is in use by the following service:"
            + " web",
        "DELETE",
        "/secrets/one",
        "");
  }

  @ParameterizedTest
  @CsvSource({"secret, Secret", "config, Config"})
  void removalAndDoctorNameServiceOnSupersededVersion(String noun, String field)
      throws IOException {
    String path = "/" + noun + "s/";
    String id = call("POST", path + "create", body("one", 1)).json().path("ID").asText();
    String service =
        """
        {"Name":"backup","TaskTemplate":{"Runtime":"process","ContainerSpec":{"Command":["a"],
        "%1$ss":[{"File":{"Name":"x","UID":"0","GID":"0"},"%1$sID":"%2$s","%1$sName":"one"}]}}}"""
            .formatted(field, id);
    assertEquals(201, call("POST", "/services/create", service).status());
    assertEquals(List.of(), PayloadFindings.of("host1", machine.state()));
    String update = path + "one/update?version=" + get(path + id).at("/Version/Index");
    String replacement =
        """
        {"Name":"one","Data":"bmV3","Labels":{"io.meshd.replaceable":"true"}}""";
    assertEquals(200, call("POST", update, replacement).status());

    assertEquals(
        "service backup uses a superseded version of " + noun + " one",
        PayloadFindings.of("host1", machine.state()).getFirst().text());
    assertRefused(
        400,
        "rpc error: code = InvalidArgument desc = a superseded version of "
            + noun
            + " 'one' is in use by the following service: backup",
        "DELETE",
        path + "one",
        "");

    assertEquals(200, call("DELETE", "/services/backup", "").status());
    assertEquals(204, call("DELETE", path + "one", "").status());
  }
}
