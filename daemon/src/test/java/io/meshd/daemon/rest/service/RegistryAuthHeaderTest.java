package io.meshd.daemon.rest.service;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.meshd.api.Nodes;
import io.meshd.daemon.http.RawHttpClient;
import io.meshd.daemon.rest.ApiOnSocket;
import io.meshd.daemon.state.CommandFormat;
import io.meshd.daemon.state.RegistryAuth;
import io.meshd.daemon.state.ServiceRecord;
import io.meshd.daemon.state.TestCluster;
import io.meshd.daemon.state.format.Command;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.util.Base64;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;

/** Registry credentials in requests for services. */
final class RegistryAuthHeaderTest extends ApiOnSocket {
  private static String auth(String json) {
    return Base64.getUrlEncoder().encodeToString(json.getBytes(StandardCharsets.UTF_8));
  }

  private RawHttpClient.Answer service(String target, @Nullable String auth, String image)
      throws IOException {
    try (RawHttpClient http = RawHttpClient.connect(socket)) {
      return http.call(
          "POST",
          target,
          auth == null ? Map.of() : Map.of("X-Registry-Auth", auth),
          "{\"Name\":\"web\",\"TaskTemplate\":{\"ContainerSpec\":{\"Image\":\"%s\",\"Args\":[\"a\"]}}}"
              .formatted(image));
    }
  }

  private ServiceRecord updated(String query, @Nullable String auth, String image)
      throws IOException {
    RawHttpClient.Answer answer =
        service(
            "/services/web/update?version=" + machine.service("web").version() + query,
            auth,
            image);
    assertEquals("{\"Warnings\":null}\n", answer.text());
    return machine.service("web");
  }

  private static String header(@Nullable RegistryAuth auth) {
    return auth == null ? "none" : auth.header();
  }

  @Test
  void storesCredentialsAndNeverShowsThem() throws IOException {
    machine.done(
        new Command.DescribeNode(
            TestCluster.AT,
            "n1",
            new Nodes.NodeDescription(
                "host1",
                new Nodes.Platform("x86_64", "linux"),
                new Nodes.Resources(1, 1),
                new Nodes.Engine(
                    "1",
                    Map.of(
                        "meshd.log-format",
                        "" + CommandFormat.CURRENT,
                        "meshd.docker-api",
                        "1.41")))));
    String first = auth("{\"username\":\"u\",\"password\":\"1\"}");
    String second = auth("{\"identitytoken\":\"2\"}");
    RawHttpClient.Answer created = service("/v1.47/services/create", first, "web:1");
    assertEquals(201, created.status(), created.text());
    assertTrue(created.json().path("Warnings").isEmpty(), created.text());
    assertEquals(first, header(machine.service("web").registryAuth()));
    assertEquals(first, header(updated("&registryAuthFrom=spec", null, "web:2").registryAuth()));
    assertEquals(second, header(updated("", second, "web:2").registryAuth()));
    assertEquals(
        first, header(updated("&registryAuthFrom=previous-spec", null, "web:1").registryAuth()));
    assertEquals(second, header(updated("&rollback=previous", null, "web:1").registryAuth()));
    for (String target : List.of("/services/web", "/services", "/tasks", "/events?until=1")) {
      String shown = call("GET", target, "").text();
      assertFalse(shown.contains(first) || shown.contains(second), shown);
    }
    // A header without credentials removes the stored ones.
    assertEquals("none", header(updated("", auth("{}"), "web:1").registryAuth()));
    assertEquals("none", header(updated("", first, "process").registryAuth()));
    String update = "/services/web/update?version=" + machine.service("web").version();
    assertEquals(
        "unsupported registryAuthFrom value",
        service(update + "&registryAuthFrom=x", null, "web:1").message());
  }

  /**
   * Engines ignore a login without padding or in the standard alphabet, so meshd stores it in their
   * form.
   */
  @Test
  void acceptsOtherFormsAndWhatCannotBeRead() throws IOException {
    machine.engines();
    String padded = auth("{\"identitytoken\":\"12\"}");
    assertTrue(padded.endsWith("="), padded);
    String unpadded = padded.replace("=", "");
    assertEquals(201, service("/v1.47/services/create", unpadded, "web:1").status());
    assertEquals(padded, header(machine.service("web").registryAuth()));
    String json = "{\"username\":\"u\",\"password\":\"???>>>\"}";
    String standard = Base64.getEncoder().encodeToString(json.getBytes(StandardCharsets.UTF_8));
    assertTrue(standard.contains("+") && standard.contains("/"), standard);
    assertEquals(auth(json), header(updated("", standard, "web:1").registryAuth()));
    for (String unreadable : List.of("c2VjcmV0", "bnVsbA==", "undefined", "{}")) {
      var _ = updated("", padded, "web:1");
      assertEquals("none", header(updated("", unreadable, "web:1").registryAuth()), unreadable);
    }
  }
}
