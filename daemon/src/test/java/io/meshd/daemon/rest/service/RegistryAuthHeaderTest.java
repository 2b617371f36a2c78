package io.meshd.daemon.rest.service;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.meshd.api.Nodes;
import io.meshd.api.Paths;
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
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Registry credentials in requests for services. */
final class RegistryAuthHeaderTest extends ApiOnSocket {
  private static String auth(String json) {
    return Base64.getUrlEncoder().encodeToString(json.getBytes(StandardCharsets.UTF_8));
  }

  private static String login(String password, String address) {
    return auth("{\"password\":\"%s\",\"serveraddress\":\"%s\"}".formatted(password, address));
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
    String first = login("1", "docker.io");
    String second = auth("{\"identitytoken\":\"2\",\"serveraddress\":\"docker.io\"}");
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

  /** Sends the image, and checks that the response names the login that was left out. */
  private void assertLeftOut(String target, @Nullable String auth, String image)
      throws IOException {
    String answer = service(target, auth, image).text();
    assertTrue(answer.contains("login is for a.test, so it is not used"), answer);
  }

  private String updatePath() {
    return "/services/web/update?version=" + machine.service("web").version();
  }

  /** The empty address is that of a login which meshd 0.9 has stored. */
  @ParameterizedTest
  @ValueSource(strings = {"a.test", ""})
  void storedLoginDoesNotFollowTheServiceToAnotherRegistry(String address) throws IOException {
    machine.engines();
    RegistryAuth login = new RegistryAuth(login("1", address));
    assertEquals(201, service("/services/create", null, "a.test/web").status());
    ServiceRecord web = machine.service("web");
    machine.done(
        new Command.UpdateService(
            TestCluster.AT, web.id(), web.version(), web.spec(), null, login));

    assertLeftOut(Paths.SLOT.replace("{id}", "web") + "run", null, "b.test/tools");
    assertEquals(
        List.of("none"),
        machine.state().tasks().values().stream().map(one -> header(one.registryAuth())).toList());
    assertEquals(login, updated("", null, "a.test/web:2").registryAuth());
    assertLeftOut(updatePath(), null, "b.test/web");
    assertEquals("none", header(machine.service("web").registryAuth()));
    assertEquals(login, updated("&rollback=previous", null, "web").registryAuth());
    assertLeftOut(updatePath(), null, "web");
    assertLeftOut(updatePath() + "&registryAuthFrom=previous-spec", null, "web");
    assertEquals("none", header(machine.service("web").registryAuth()));
  }

  @Test
  void sentLoginIsStoredOnlyForItsOwnRegistry() throws IOException {
    machine.engines();
    assertLeftOut("/services/create", login("1", "a.test"), "b.test/web");
    assertEquals("none", header(machine.service("web").registryAuth()));

    String bound = login("2", "b.test");
    assertEquals(bound, header(updated("", login("2", ""), "b.test/web").registryAuth()));
    assertLeftOut(updatePath(), login("1", "a.test"), "b.test/web");
    assertEquals(bound, header(updated("", null, "sha256:ab").registryAuth()));

    try (RawHttpClient http = RawHttpClient.connect(socket)) {
      Map<String, String> headers = Map.of("X-Registry-Auth", bound);
      assertEquals(400, http.call("GET", "/distribution/a.test/web/json", headers, "").status());
    }
  }

  /**
   * Engines ignore a login without padding or in the standard alphabet, so meshd stores it in their
   * form.
   */
  @Test
  void acceptsOtherFormsAndWhatCannotBeRead() throws IOException {
    machine.engines();
    String padded = auth("{\"identitytoken\":\"12\",\"serveraddress\":\"docker.io\"}");
    assertTrue(padded.endsWith("="), padded);
    String unpadded = padded.replace("=", "");
    assertEquals(201, service("/v1.47/services/create", unpadded, "web:1").status());
    assertEquals(padded, header(machine.service("web").registryAuth()));
    String json = "{\"username\":\"u\",\"password\":\"???>>>\",\"serveraddress\":\"docker.io\"}";
    String standard = Base64.getEncoder().encodeToString(json.getBytes(StandardCharsets.UTF_8));
    assertTrue(standard.contains("+") && standard.contains("/"), standard);
    assertEquals(auth(json), header(updated("", standard, "web:1").registryAuth()));
    for (String unreadable : List.of("c2VjcmV0", "bnVsbA==", "undefined", "{}")) {
      var _ = updated("", padded, "web:1");
      assertEquals("none", header(updated("", unreadable, "web:1").registryAuth()), unreadable);
    }
  }
}
