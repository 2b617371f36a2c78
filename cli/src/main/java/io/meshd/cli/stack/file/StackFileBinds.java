package io.meshd.cli.stack.file;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.dataformat.yaml.YAMLMapper;
import io.meshd.api.Paths;
import io.meshd.api.SpecOutline;
import io.meshd.cli.command.DockerClient;
import io.meshd.cli.command.Session;
import io.meshd.cli.grammar.Failure;
import io.meshd.cli.grammar.FilterSpec;
import io.meshd.cli.stack.plan.RemoteBinds;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;

/**
 * Gives {@link RemoteBinds} a stack's files, which Docker's client prints only with resolved paths.
 */
public final class StackFileBinds {
  private StackFileBinds() {}

  /** Call this before the client consumes standard input. */
  public static RemoteBinds of(Session session, String stack, List<String> files) {
    if (files.stream().anyMatch(DockerClient::isInput)) {
      session.docker().keepInput(session.in());
    }
    List<FilterSpec> label =
        List.of(new FilterSpec("label", SpecOutline.STACK_LABEL + "=" + stack));
    return new RemoteBinds(
        session.api().list(Paths.SERVICES, label, JsonNode[].class),
        () -> files.stream().filter(DockerClient::canReadAgain).map(file -> read(session, file)));
  }

  private static JsonNode read(Session session, String file) {
    try {
      return new YAMLMapper()
          .readTree(
              DockerClient.isInput(file)
                  ? session.docker().keepInput(session.in())
                  : Files.readAllBytes(Path.of(file)));
    } catch (IOException e) {
      throw new Failure(
          "cannot check the bind sources in %s: deploy on a node, or add %s if the nodes have those paths: %s"
              .formatted(file, RemoteBinds.FLAG, e.getMessage()));
    }
  }
}
