package io.meshd.daemon.node;

import static java.util.Objects.requireNonNull;
import static org.junit.jupiter.api.Assertions.assertEquals;

import com.fasterxml.jackson.annotation.JsonProperty;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.meshd.api.Access;
import io.meshd.api.Json;
import io.meshd.api.Paths;
import io.meshd.api.settings.DrainTimeout;
import io.meshd.api.settings.FloatingConstraints;
import io.meshd.api.settings.LabelKeys;
import io.meshd.api.settings.ServiceSetting;
import io.meshd.api.settings.WaitFor;
import io.meshd.daemon.http.Handler;
import io.meshd.daemon.http.Routes;
import io.meshd.daemon.node.config.ConfigKey;
import io.meshd.daemon.node.config.ConfigReader;
import io.meshd.daemon.node.config.MeshdConfig;
import io.meshd.daemon.observe.dashboard.DashboardRoutes;
import io.meshd.daemon.observe.overview.HealthRoutes;
import java.io.IOException;
import java.io.InputStream;
import java.lang.reflect.Field;
import java.lang.reflect.RecordComponent;
import java.net.URI;
import java.nio.charset.StandardCharsets;
import java.nio.file.FileSystem;
import java.nio.file.FileSystems;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import picocli.CommandLine.Model.OptionSpec;

/**
 * Checks that programs and configurations of earlier releases still work: meshd's flags and keys,
 * its labels, the API's calls, and the fields of its JSON must include all that {@code
 * released/*.txt} list. No line there may be changed.
 */
class ReleasedSurfaceTest {
  /** The names under which the list has the records that were renamed in Java. */
  private static final Map<String, String> LISTED_AS =
      Map.of(
          "DryRuns.Answer", "Rehearsals.Answer",
          "DryRuns.Call", "Rehearsals.Call",
          "DryRuns.Request", "Rehearsals.Request",
          "Mesh.AdoptedNetwork", "Mesh.SwarmNetwork",
          "Mesh.AdoptedService", "Mesh.SwarmService",
          "Mesh.AdoptedServices", "Mesh.SwarmServices",
          "Overviews.BackendSummary", "Overviews.Backend",
          "Traces.Candidate", "Traces.Backend");

  @TempDir Path folder;

  @Test
  void everyReleasedFlagAndKeyExists() throws IOException {
    assertNothingMissing("configuration", configuration());
  }

  @Test
  void everyReleasedCallExistsForItsCallers() throws Exception {
    assertNothingMissing("calls", calls(folder));
  }

  @Test
  void everyReleasedFieldExistsWithItsType() throws Exception {
    assertNothingMissing("fields", fields());
  }

  @Test
  void everyReleasedLabelSetsItsField() throws Exception {
    assertNothingMissing("labels", labels());
  }

  /** Lists the labels of services with the fields that they set, and those of other objects. */
  static Set<String> labels() throws ReflectiveOperationException {
    Set<String> lines = new TreeSet<>();
    for (ServiceSetting setting : ServiceSetting.values()) {
      ObjectNode owner = Json.MAPPER.createObjectNode();
      setting.set(owner, owner.textNode("VALUE"));
      String key = LabelKeys.PREFIX + (setting.ofPort() ? "port.PORT." : "") + setting.word();
      lines.add("service " + key + " " + owner);
    }
    Stream.of(DrainTimeout.KEY, FloatingConstraints.KEY, WaitFor.KEY)
        .forEach(key -> lines.add("service " + key));
    lines.add("payload " + LabelKeys.REPLACEABLE);
    lines.add("network " + LabelKeys.DEFAULT_POLICY);
    // By these a daemon recognizes what an earlier one has created in the Engine.
    lines.add("engine " + constant("tasks.container.CreateRequest", "LABEL"));
    lines.add("engine " + constant("tasks.engine.NetworkInstances", "LABEL"));
    lines.add("engine " + constant("tasks.engine.NetworkInstances", "CONFIG_LABEL"));
    return lines;
  }

  private static String constant(String type, String name) throws ReflectiveOperationException {
    Field field = Class.forName("io.meshd.daemon." + type).getDeclaredField(name);
    field.setAccessible(true);
    return String.valueOf(field.get(null));
  }

  private static void assertNothingMissing(String list, Set<String> today) throws IOException {
    try (InputStream in =
        ReleasedSurfaceTest.class.getResourceAsStream("/released/" + list + ".txt")) {
      String released = new String(requireNonNull(in).readAllBytes(), StandardCharsets.UTF_8);
      assertEquals(
          List.of(), released.lines().filter(line -> !today.contains(line)).toList(), list);
    }
  }

  static Set<String> configuration() {
    TreeSet<String> lines = new TreeSet<>();
    for (OptionSpec option : new ConfigReader().spec().options()) {
      for (String name : option.names()) {
        lines.add("flag " + name + (option.arity().max() == 0 ? "" : " VALUE"));
      }
    }
    for (ConfigKey key : ConfigKey.values()) {
      lines.add("key " + key.flag().substring(2));
    }
    return lines;
  }

  /**
   * Lists the calls with their callers, {@code socket GET /services/{}}; names of path parameters
   * are left out.
   */
  static Set<String> calls(Path folder) throws Exception {
    TreeSet<String> lines = new TreeSet<>();
    MeshdConfig config =
        new ConfigReader()
            .read("--config=/dev/null", "--data-dir=" + folder, "--run-dir=" + folder);
    try (Node node = new Node(config)) {
      Routes recording = recording(lines, false);
      node.api().addRoutes(recording);
      DashboardRoutes.addNoneToSocket(recording);
    }
    new HealthRoutes(() -> null).addTo(recording(lines, true));
    return lines;
  }

  private static Routes recording(Set<String> lines, boolean plain) {
    return new Routes() {
      @Override
      public void add(Access access, String method, String pattern, Handler handler) {
        String call = method + " " + pattern.replaceAll("\\{\\w+", "{");
        for (String caller : plain ? List.of("anybody") : callers(access)) {
          lines.add(caller + " " + call);
        }
      }

      @Override
      public void addFallback(Handler handler) {}
    };
  }

  private static List<String> callers(Routes.Access access) {
    return switch (access) {
      case LOCAL -> List.of("socket");
      case LOCAL_AND_NODES -> List.of("socket", "worker", "manager");
      case NODES -> List.of("worker", "manager");
      case MANAGERS -> List.of("manager");
      case ANYONE -> List.of("joining", "worker", "manager");
    };
  }

  /** Lists the fields of all records of the API, {@code Services.ServiceSpec Labels object}. */
  static Set<String> fields() throws Exception {
    TreeSet<String> lines = new TreeSet<>();
    URI place = requireNonNull(Paths.class.getResource("Paths.class")).toURI();
    if (place.getScheme().equals("jar")) {
      try (FileSystem jar = FileSystems.newFileSystem(place, Map.of())) {
        addFields(lines, jar.getPath("/io/meshd/api"));
      }
    } else {
      addFields(lines, requireNonNull(Path.of(place).getParent()));
    }
    return lines;
  }

  private static void addFields(Set<String> lines, Path classes) throws Exception {
    List<String> names;
    try (Stream<Path> files = Files.list(classes)) {
      names = files.map(file -> String.valueOf(file.getFileName())).toList();
    }
    for (String name : names) {
      if (name.endsWith(".class") && !name.equals("package-info.class")) {
        Class<?> type = Class.forName("io.meshd.api." + name.replace(".class", ""));
        RecordComponent[] components = type.getRecordComponents();
        for (RecordComponent field : components == null ? new RecordComponent[0] : components) {
          lines.add("%s %s %s".formatted(listedName(type), jsonName(field), kind(field.getType())));
        }
      }
    }
  }

  private static String listedName(Class<?> type) {
    String name = type.getCanonicalName().substring("io.meshd.api.".length());
    return LISTED_AS.getOrDefault(name, name);
  }

  private static String jsonName(RecordComponent field) {
    JsonProperty named = field.getAccessor().getAnnotation(JsonProperty.class);
    return named == null || named.value().isEmpty() ? field.getName() : named.value();
  }

  /** A field's type in JSON. */
  private static String kind(Class<?> type) {
    if (type == boolean.class || type == Boolean.class) {
      return "boolean";
    }
    if (type.isPrimitive() || Number.class.isAssignableFrom(type)) {
      return "number";
    }
    if (type == String.class || type.isEnum()) {
      return "string";
    }
    return Collection.class.isAssignableFrom(type) ? "array" : "object";
  }
}
