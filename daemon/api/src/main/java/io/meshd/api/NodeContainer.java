package io.meshd.api;

import com.fasterxml.jackson.annotation.JsonInclude;
import com.fasterxml.jackson.annotation.JsonProperty;
import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.MissingNode;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * What a deploy of a Compose project has to know of a running or stopped container.
 *
 * @param serviceName null unless it is a task's
 * @param project null unless Compose has made it; the same for {@code projectService} and {@code
 *     directory}
 */
@JsonInclude(JsonInclude.Include.NON_NULL)
public record NodeContainer(
    @JsonProperty("ID") String id,
    @JsonProperty("Name") String name,
    @JsonProperty("ServiceName") @Nullable String serviceName,
    @JsonProperty("Project") @Nullable String project,
    @JsonProperty("ProjectService") @Nullable String projectService,
    @JsonProperty("Directory") @Nullable String directory,
    @JsonProperty("Mounts") List<Mounted> mounts) {
  private static final String COMPOSE = "com.docker.compose.";
  public static final String PROJECT_LABEL = COMPOSE + "project";

  /** {@code source}: a volume's name, or a path of the node. */
  public record Mounted(
      @JsonProperty("Source") String source,
      @JsonProperty("Target") String target,
      @JsonProperty("Writable") boolean writable) {}

  /** {@code listed}: an entry of the Engine's {@code /containers/json}. */
  public static NodeContainer of(JsonNode listed, boolean isTask) {
    JsonNode labels = listed.path("Labels");
    // Any container can inherit the project's labels from its image, but not this one.
    JsonNode compose =
        !isTask && labels.has(COMPOSE + "config-hash") ? labels : MissingNode.getInstance();
    return new NodeContainer(
        listed.path("Id").asText(),
        // The others, such as /web/db, are those of links.
        listed
            .path("Names")
            .valueStream()
            .map(JsonNode::asText)
            .filter(name -> name.lastIndexOf('/') == 0)
            .findFirst()
            .orElse("/")
            .substring(1),
        isTask ? labels.path("com.docker.swarm.service.name").asText() : null,
        compose.path(PROJECT_LABEL).textValue(),
        compose.path(COMPOSE + "service").textValue(),
        compose.path(COMPOSE + "project.working_dir").textValue(),
        listed
            .path("Mounts")
            .valueStream()
            .map(
                mount ->
                    new Mounted(
                        mount.path(mount.has("Name") ? "Name" : "Source").asText(),
                        mount.path("Destination").asText(),
                        mount.path("RW").asBoolean()))
            .toList());
  }
}
