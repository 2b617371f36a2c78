package io.meshd.cli.stack.plan;

import com.fasterxml.jackson.databind.JsonNode;
import io.meshd.api.Containers;
import io.meshd.api.SourceKind;
import io.meshd.cli.http.ApiClient;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * The rule for bind mounts in a deploy from another machine. Docker's programs resolve relative
 * paths, {@code ~} and variables there, but a node mounts the result. So a source that the stack
 * does not have yet must stand in the files as an absolute path, and none may replace a writable
 * one.
 */
public final class RemoteBinds {
  public static final String FLAG = "--accept-bind-sources";
  public static final String HELP =
      "Over SSH or TCP, accept new bind sources as this machine resolves them, also in place of writable ones";

  private final List<JsonNode> deployed;
  private final Supplier<Stream<JsonNode>> files;
  private @Nullable List<Path> literal;

  /**
   * @param services those of the stack, as the API lists them
   * @param files with unresolved paths and variables; read only if a source is new
   */
  public RemoteBinds(Collection<JsonNode> services, Supplier<Stream<JsonNode>> files) {
    this.deployed = services.stream().map(service -> service.path("Spec")).toList();
    this.files = files;
  }

  /** Returns why the spec's mounts are refused. */
  public List<String> errors(JsonNode spec) {
    List<String> errors = new ArrayList<>();
    for (JsonNode mount : binds(spec).toList()) {
      Path source = source(mount);
      JsonNode replaced =
          deployed.stream()
              .filter(old -> old.path("Name").equals(spec.path("Name")))
              .flatMap(RemoteBinds::binds)
              .filter(old -> path(old, "Target").equals(path(mount, "Target")))
              .filter(old -> !source(old).equals(source))
              .filter(old -> SourceKind.writesData(ApiClient.convert(old, Containers.Mount.class)))
              .findAny()
              .orElse(null);
      if (replaced != null) {
        errors.add(
            "%s would replace the writable bind source %s: deploy on the node, or write that path in the file; add %s only if the service is to leave those files behind"
                .formatted(source, source(replaced), FLAG));
      } else if (!isKnown(source) && !isLiteral(source)) {
        errors.add(
            "%s is a new or changed bind source that may have been resolved on this machine: deploy on the node, write the node's absolute path without variables in a regular file or standard input, or add %s if the node has this very path"
                .formatted(source, FLAG));
      }
    }
    return errors;
  }

  private boolean isKnown(Path source) {
    return deployed.stream()
        .flatMap(RemoteBinds::binds)
        .anyMatch(old -> source(old).equals(source));
  }

  private boolean isLiteral(Path source) {
    if (literal == null) {
      literal =
          files
              .get()
              .flatMap(RemoteBinds::written)
              .filter(text -> text.matches("/[^\\x00]*"))
              .map(text -> Path.of(text).normalize())
              .toList();
    }
    // Another program, such as docker stack config, may have resolved the file's paths already.
    Path here = Path.of("").toAbsolutePath();
    return literal.contains(source) && !(here.getNameCount() > 0 && source.startsWith(here));
  }

  /** The sources in both of the mounts' syntaxes. An anchor may define them anywhere in a file. */
  private static Stream<String> written(JsonNode node) {
    Stream<String> own =
        node.isArray()
            ? node.valueStream()
                .map(JsonNode::asText)
                .filter(text -> text.contains(":"))
                .map(text -> text.split(":", 2)[0])
            : Stream.of(node.path("source").asText());
    Stream<String> anchored =
        node.propertyStream()
            .filter(field -> field.getKey().startsWith("x-"))
            .map(field -> field.getValue().asText().split(":", 2)[0]);
    return Stream.concat(
        Stream.concat(own, anchored), node.valueStream().flatMap(RemoteBinds::written));
  }

  private static Stream<JsonNode> binds(JsonNode spec) {
    return spec.at("/TaskTemplate/ContainerSpec/Mounts")
        .valueStream()
        .filter(mount -> mount.path("Type").asText().equals("bind"));
  }

  private static Path source(JsonNode mount) {
    return path(mount, "Source");
  }

  private static Path path(JsonNode mount, String field) {
    return Path.of(mount.path(field).asText()).normalize();
  }
}
