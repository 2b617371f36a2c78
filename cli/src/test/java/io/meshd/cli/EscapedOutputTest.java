package io.meshd.cli;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.fasterxml.jackson.annotation.JsonProperty;
import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.meshd.api.Access;
import io.meshd.api.Checkups;
import io.meshd.api.Events;
import io.meshd.api.Json;
import io.meshd.api.Mesh;
import io.meshd.api.Networks;
import io.meshd.api.Nodes;
import io.meshd.api.Overviews;
import io.meshd.api.Paths;
import io.meshd.api.PlainText;
import io.meshd.api.Secrets;
import io.meshd.api.Services;
import io.meshd.api.Swarm;
import io.meshd.api.Tasks;
import io.meshd.api.Traces;
import io.meshd.api.Traffic;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.PrintStream;
import java.lang.reflect.ParameterizedType;
import java.lang.reflect.RecordComponent;
import java.lang.reflect.Type;
import java.util.Base64;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.regex.Pattern;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** No string of a response controls the terminal; the responses are made from the API's types. */
final class EscapedOutputTest {
  private static final String TEXT = "\u001b[2J\u009b\u202e\r\nforged\u0007";
  private static final Pattern CONTROL = Pattern.compile("[\\p{Cc}\\x{202e}&&[^\\n\\t]]");

  private final RecordedDaemon daemon = new RecordedDaemon();

  EscapedOutputTest() throws IOException {}

  /** A value of the type, whose strings and keys are all {@link #TEXT}. */
  private static Object filled(Type type) {
    if (type instanceof ParameterizedType generic) {
      Type item = List.of(generic.getActualTypeArguments()).getLast();
      return !generic.getRawType().equals(Map.class)
          ? List.of(filled(item))
          : item.equals(Object.class) ? Map.of() : Map.of(TEXT, filled(item));
    }
    Class<?> plain = (Class<?>) type;
    if (plain.isRecord()) {
      Map<String, Object> fields = new LinkedHashMap<>();
      for (RecordComponent component : plain.getRecordComponents()) {
        JsonProperty name = component.getAccessor().getAnnotation(JsonProperty.class);
        fields.put(
            name == null ? component.getName() : name.value(), filled(component.getGenericType()));
      }
      return fields;
    }
    if (plain.isEnum()) {
      return List.of(plain.getEnumConstants()).getLast();
    }
    if (plain.equals(boolean.class) || plain.equals(Boolean.class)) {
      return true;
    }
    return plain.equals(String.class) ? TEXT : 1;
  }

  private void serve(String path, Object value) {
    daemon.answer("GET " + path, 200, Json.text(value));
  }

  @BeforeEach
  void serveAll() {
    Map.of(
            Paths.NODES, Nodes.Node.class,
            Paths.SERVICES, Services.Service.class,
            Paths.TASKS, Tasks.Task.class,
            Paths.NETWORKS, Networks.Network.class,
            Paths.SECRETS, Secrets.Secret.class,
            Paths.ENDPOINTS, Mesh.Endpoint.class)
        .forEach(
            (path, type) -> {
              serve(path, List.of(filled(type)));
              serve(path + "/x", filled(type));
            });
    Map.of(
            Paths.INFO,
            Swarm.SystemInfo.class,
            Paths.DOCTOR,
            Checkups.Checkup.class,
            Paths.TRACE,
            Traces.Trace.class,
            Paths.OVERVIEW,
            Overviews.Overview.class,
            Paths.ACCESS,
            Access.Report.class,
            Paths.GOSSIP,
            Mesh.Gossip.class,
            Paths.COUNTERS,
            Mesh.Counters.class,
            Paths.FLOWS,
            Traffic.Flow.class,
            "/events",
            Events.Message.class)
        .forEach((path, type) -> serve(path, filled(type)));
    daemon.answer("DELETE /nodes/x", 500, Json.text(Map.of("message", TEXT)));
  }

  @AfterEach
  void close() throws IOException {
    daemon.close();
  }

  /** Standard output and standard error. */
  private String run(boolean terminal, String command) {
    ByteArrayOutputStream bytes = new ByteArrayOutputStream();
    PrintStream out = new PrintStream(bytes, false, UTF_8);
    var _ =
        new Meshctl(InputStream.nullInputStream(), out, out, terminal, daemon.host())
            .run(List.of(command.split(" ", -1)));
    return bytes.toString(UTF_8);
  }

  private static void assertEscaped(String output) {
    assertFalse(CONTROL.matcher(output).find(), output);
    assertTrue(output.contains("\\u009b"), output);
    assertFalse(output.startsWith("meshctl: internal error"), output);
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "service inspect --pretty x",
        "node ls",
        "node ps --no-trunc x",
        "service ls",
        "network ls",
        "secret ls",
        "endpoint ls",
        "gossip members",
        "counters",
        "flows",
        "doctor",
        "trace x y",
        "events",
        "node inspect x",
        "node rm x"
      })
  void valueBeginsNoLineOfTableOrError(String command) {
    String output = run(false, command);
    assertEscaped(output);
    assertFalse(output.contains("\nforged"), output);
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "node inspect --pretty x",
        "service access",
        "monitor --once",
        "info",
        "node ls --format {{.Hostname}}",
        "node inspect -f {{.Description.Hostname}} x",
        "events --format {{.Action}}"
      })
  void valueDoesNotControlTerminal(String command) {
    assertEscaped(run(true, command));
  }

  @Test
  void scriptsGetValuesAsTheyAre() throws IOException {
    assertEquals(TEXT + "\n", run(false, "node ls --format {{.Hostname}}"));
    assertEquals(TEXT + "\n", run(false, "node inspect -f {{.Description.Hostname}} x"));
    JsonNode json = Json.MAPPER.readTree(run(true, "node inspect x"));
    assertEquals(TEXT, json.at("/0/Description/Hostname").asText());

    ObjectNode config = Json.MAPPER.valueToTree(filled(Secrets.Secret.class));
    config
        .withObjectProperty("Spec")
        .put("Data", Base64.getEncoder().encodeToString(TEXT.getBytes(UTF_8)));
    serve(Paths.CONFIGS + "/x", config);
    assertTrue(run(false, "config inspect --pretty x").contains("Data:\n" + TEXT));
    assertEscaped(run(true, "config inspect --pretty x"));
  }

  @Test
  void escapesEveryKindOfTextButNoBytes() {
    ByteArrayOutputStream bytes = new ByteArrayOutputStream();
    try (PrintStream out = new EscapedOutput(new PrintStream(bytes, false, UTF_8))) {
      out.println("\0");
      out.println(List.of("\0"));
      out.print(List.of("\0"));
      out.printf("%s%n", "\0");
      out.append("\0");
      out.writeBytes(new byte[] {0x1b});
    }
    assertEquals("\\u0000\n[\\u0000]\n[\\u0000]\\u0000\n\\u0000\u001b", bytes.toString(UTF_8));
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "\033[31m{{.Hostname}}",
        "{{\"\\x1b[31m\"}}{{.Hostname}}",
        "{{printf\t\"\\033[31m%s\"\t.Hostname}}"
      })
  void templateKeepsItsOwnColours(String format) {
    assertEquals(
        "\033[31m" + PlainText.lines(TEXT) + "\n", run(true, "node ls --format " + format));
  }
}
