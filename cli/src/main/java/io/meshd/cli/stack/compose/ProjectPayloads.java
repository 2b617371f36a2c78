package io.meshd.cli.stack.compose;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.meshd.api.DryRuns;
import io.meshd.api.Json;
import io.meshd.api.SpecOutline;
import io.meshd.api.settings.LabelKeys;
import io.meshd.cli.grammar.FileErrors;
import io.meshd.cli.grammar.FilterSpec;
import io.meshd.cli.http.ApiClient;
import io.meshd.cli.stack.plan.PlanCheck;
import java.io.IOException;
import java.io.PrintStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Base64;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.TreeMap;
import java.util.stream.Stream;

/** Translates the project's secrets, or its configs, into replaceable ones of the cluster. */
final class ProjectPayloads {
  /** The API's limit for a secret. */
  private static final int MAX_BYTES = 500 * 1024;

  private static final int READABLE = 0444;

  private final String field;
  private final String noun;
  private final Setting declared;
  private final ExistingStack stack;
  private final ComposeProject project;

  /** What the deploy stores, by name. */
  private final Map<String, ObjectNode> specs = new TreeMap<>();

  /** The services' references, whose IDs change with the content. */
  private final List<ObjectNode> references = new ArrayList<>();

  /** {@code field}: Secret or Config, as in the API's field names. */
  ProjectPayloads(String field, Setting root, ExistingStack stack, ComposeProject project) {
    this.field = field;
    this.noun = field.toLowerCase(Locale.ROOT);
    this.declared = root.get(noun + "s");
    this.stack = stack;
    this.project = project;
    declared
        .entries()
        .forEach(
            (key, _) -> {
              if (project
                  .model()
                  .path("services")
                  .valueStream()
                  .noneMatch(
                      one -> one.path(noun + "s").findValuesAsText("source").contains(key))) {
                declared.ignore(key); // only a build uses it
              }
            });
  }

  private String path() {
    return "/" + noun + "s";
  }

  private JsonNode find(String name) {
    return stack
        .api()
        .getTree(
            ApiClient.filtered(path(), FilterSpec.json(List.of(new FilterSpec("names", name)))))
        .path(0);
  }

  void attach(PlannedService service) {
    for (Setting use : service.file.get(noun + "s").items()) {
      Setting source = declared.get(use.get("source").text());
      try {
        attach(service, use, source);
      } catch (IOException e) {
        source.refuse(FileErrors.text(source.get("file").text(), e));
      }
    }
  }

  private void attach(PlannedService service, Setting use, Setting source) throws IOException {
    String name = source.get("name").text();
    String target =
        Path.of(noun.equals("secret") ? "/run/secrets" : "/")
            .resolve(use.get("target").or(use.get("source")).text())
            .toString();
    ObjectNode file =
        Json.MAPPER
            .createObjectNode()
            .put("Name", target)
            .put("UID", "0")
            .put("GID", "0")
            .put("Mode", READABLE);
    JsonNode existing = find(name);
    if (source.get("external").flag(false)) {
      if (existing.isMissingNode()) {
        source.refuse("the external %s %s does not exist".formatted(noun, name));
      }
    } else if (source.get("file").isSet()) {
      Path path = Path.of(source.get("file").text());
      if (!fits(Files.size(path)) || !Files.isRegularFile(path)) {
        // Compose mounts every such file, so it may be a directory, empty or large.
        MountSettings.add(service, "bind", target)
            .put("Source", Setting.literal(path.toString()))
            .put("ReadOnly", true);
        service.localNeeds.add(path.toString());
        return;
      }
      copyPermissions(path, file);
      plan(source, Files.readAllBytes(path), existing);
    } else {
      Setting variable = source.get("environment");
      String content = source.get("content").text();
      plan(
          source,
          (variable.isSet() ? project.variable(variable.text()) : content)
              .getBytes(StandardCharsets.UTF_8),
          existing);
    }
    setPermissions(service, use, file, source.get("file").isSet());
    ObjectNode reference = service.container.withArray("/" + field + "s").addObject();
    reference
        .put(field + "Name", name)
        .put(field + "ID", existing.path("ID").asText(noun + " " + name))
        .set("File", file);
    references.add(reference);
  }

  /**
   * Compose ignores {@code uid}, {@code gid} and {@code mode} for a file, so they must not lock out
   * a user who can read it there. If only root can, they can only admit others.
   */
  private static void setPermissions(
      PlannedService service, Setting use, ObjectNode file, boolean isFile) {
    ObjectNode asked = file.deepCopy();
    use.get("uid").copyTo(asked, "UID");
    use.get("gid").copyTo(asked, "GID");
    if (use.get("mode").isSet()) {
      asked.put("Mode", (int) use.get("mode").fileMode());
    }
    boolean onlyRoot =
        file.path("UID").asText().equals("0") && (file.path("Mode").asInt() & 077) == 0;
    if (!service.isPlain() || !isFile || onlyRoot) {
      file.setAll(asked);
    } else if (!asked.equals(file)) {
      use.warn(
          "as under Compose, it has the permissions of its file, and uid, gid and mode are ignored");
    }
  }

  private static boolean fits(long size) {
    return size > 0 && size < MAX_BYTES;
  }

  /**
   * Lets the same users read and execute the copy. A public file's owner would only replace tasks.
   */
  private static void copyPermissions(Path path, ObjectNode file) throws IOException {
    int mode = (int) Files.getAttribute(path, "unix:mode") & 0555;
    file.put("Mode", mode);
    if (mode != READABLE && mode != 0555) {
      file.put("UID", Files.getAttribute(path, "unix:uid").toString())
          .put("GID", Files.getAttribute(path, "unix:gid").toString());
    }
  }

  private void plan(Setting source, byte[] content, JsonNode existing) {
    String name = source.get("name").text();
    ObjectNode spec =
        Json.MAPPER
            .createObjectNode()
            .put("Name", name)
            .put("Data", Base64.getEncoder().encodeToString(content));
    source.get("labels").copyTo(spec, "Labels");
    source.get("template_driver").copyTo(spec, "Templating/Name");
    stack.label(spec);
    spec.withObject("/Labels").putIfAbsent(LabelKeys.REPLACEABLE, spec.textNode("true"));
    specs.put(name, spec);
    if (!fits(content.length)) {
      source.refuse(
          "%s must be neither empty nor as large as 500 KiB"
              .formatted(
                  source.get("environment").isSet()
                      ? "the variable " + source.get("environment").text()
                      : "the content"));
    }
    if (!existing.isMissingNode()
        && !existing
            .at("/Spec/Labels")
            .path(SpecOutline.STACK_LABEL)
            .asText()
            .equals(stack.name())) {
      source.refuse(
          "the %s %s exists outside this stack: declare it external, or choose another name"
              .formatted(noun, name));
    }
  }

  Stream<DryRuns.Call> dryRun() {
    return specs.entrySet().stream()
        .map(one -> PlanCheck.storing(path(), one.getValue(), !find(one.getKey()).isMissingNode()));
  }

  /** Running services keep the old content until they are updated. */
  void store(PrintStream out) {
    specs.forEach(
        (name, spec) -> {
          JsonNode old = find(name);
          if (old.isMissingNode()) {
            out.println("Creating " + noun + " " + name);
            stack.api().call("POST", path() + "/create", spec);
          } else {
            stack.api().call("POST", ExistingStack.updatePath(path(), old), spec);
          }
        });
    for (ObjectNode reference : references) {
      reference.put(
          field + "ID", find(reference.path(field + "Name").asText()).path("ID").asText());
    }
  }
}
