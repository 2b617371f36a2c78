package io.meshd.daemon.meshctl;

import static org.junit.jupiter.api.Assertions.assertEquals;

import com.fasterxml.jackson.databind.JsonNode;
import io.meshd.daemon.state.NodeRecord;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/**
 * Pins the labels that a deploy stores. A changed label of a container would replace all users'
 * containers at their next deploy, and other labels are read by later versions.
 */
class ComposeLabelsTest extends ComposeOnSimulation {
  private static final String ID = "sha256:" + "a".repeat(64);

  /** The labels of a service and then those of its containers, each sorted. */
  private String labels(String service) {
    JsonNode spec = spec(service);
    return Stream.of("/Labels", "/TaskTemplate/ContainerSpec/Labels")
        .map(
            place ->
                spec.at(place)
                    .propertyStream()
                    .map(label -> label.getKey() + "=" + label.getValue().textValue() + "\n")
                    .filter(line -> line.matches("(?s)(meshd.compose|meshd.stack.st|com.docker).*"))
                    .sorted()
                    .collect(Collectors.joining()))
        .collect(Collectors.joining("--\n"))
        .replace(ID, "ID")
        .replace("directory=" + System.getProperty("user.dir") + "\n", "directory=HERE\n");
  }

  @Test
  void plainServiceWithALocalImageAndDependencies() {
    images = _ -> Map.of("Id", ID, "Architecture", "s390x");
    compose(
            """
            web:
              container_name: front
              platform: linux/s390x
              depends_on:
                cache: {condition: service_started, required: false}
                db: {condition: service_healthy, restart: true}
                queue: {condition: service_started}
            cache: {}
            db: {}
            queue: {}
            """)
        .orFail();
    meshctl("stack stop s web");
    assertEquals(
        """
        com.docker.stack.image=image
        com.docker.stack.namespace=s
        meshd.compose.depends-on.optional=s_cache
        meshd.compose.depends-on.restart=s_db
        meshd.compose.depends-on.started=s_cache,s_queue
        meshd.compose.depends-on=s_cache,s_db,s_queue
        meshd.compose.directory=HERE
        meshd.compose.emulated=true
        meshd.compose.image-choice=1
        meshd.compose.image-platforms=
        meshd.compose.life-cycle=compose
        meshd.compose.local-image=true
        meshd.compose.node=n1
        meshd.compose.tag-id=ID
        meshd.stack.stopped=true
        --
        com.docker.stack.namespace=s
        meshd.compose.container-name=front
        meshd.compose.keep-volumes=true
        meshd.compose.own-address=true
        meshd.compose.plain=true
        """,
        labels("s_web"));
  }

  @Test
  void replicatedServiceWithAVolumeAndAnImageOfARegistry() {
    List<Map<String, String>> platforms =
        Stream.of("amd64", "arm64").map(one -> Map.of("os", "linux", "architecture", one)).toList();
    serve(
        "/distribution/{image}/json",
        _ -> Map.of("Descriptor", Map.of("digest", ID), "Platforms", platforms));
    compose("web: {scale: 2, volumes: [{type: volume, source: data, target: /data}]}").orFail();
    assertEquals(
        """
        com.docker.stack.image=image
        com.docker.stack.namespace=s
        meshd.compose.directory=HERE
        meshd.compose.image-choice=1
        meshd.compose.image-platforms=linux/amd64,linux/arm64
        meshd.compose.life-cycle=compose
        meshd.compose.node=n1
        --
        com.docker.stack.namespace=s
        meshd.compose.keep-volumes=true
        """,
        labels("s_web"));
    NodeRecord node = Objects.requireNonNull(machine.state().nodes().get("n1"));
    assertEquals(Map.of("meshd.compose.project.s", "data"), node.spec().labels());
  }
}
