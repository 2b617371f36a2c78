package io.meshd.cli.stack.compose;

import com.fasterxml.jackson.databind.node.ObjectNode;
import io.meshd.cli.command.Session;
import io.meshd.cli.grammar.Failure;
import java.util.List;
import java.util.function.Function;
import java.util.stream.IntStream;

/** Plans one service of a project as a deploy would, for a one-off task. */
public final class ProjectService {
  private ProjectService() {}

  /**
   * Creates what the service needs, and returns its spec. No deployed service changes.
   *
   * @param name STACK_SERVICE
   */
  public static ObjectNode prepare(
      Session session,
      String name,
      List<String> files,
      List<String> envFiles,
      boolean withRegistryAuth,
      boolean acceptBindSources) {
    Function<String, ComposeOptions> options =
        stack ->
            new ComposeOptions(
                stack,
                List.of(),
                files,
                envFiles,
                List.of(),
                null,
                withRegistryAuth,
                false,
                false,
                acceptBindSources,
                false);
    List<ComposeOptions> candidates = stacks(session, name).stream().map(options).toList();
    if (candidates.isEmpty()) {
      throw new Failure("with --compose, name the service as STACK_SERVICE, not as " + name);
    }
    // Standard output belongs to the command.
    return ComposePlan.forOneOff(session.onStandardError(), select(session, candidates, name));
  }

  private static ComposeOptions select(
      Session session, List<ComposeOptions> candidates, String name) {
    for (ComposeOptions options : candidates) {
      ComposeProject project = new ComposeProject(session.docker(), options, _ -> {});
      for (var service : project.model().path("services").properties()) {
        if (PlannedService.name(options.stack(), service.getKey()).equals(name)) {
          return options.withServices(List.of(service.getKey()));
        }
      }
    }
    // It may be in an inactive profile.
    ComposeOptions first = candidates.getFirst();
    return first.withServices(List.of(name.substring(first.stack().length() + 1)));
  }

  /** The stacks that the name may begin with. Both parts can have underscores. */
  private static List<String> stacks(Session session, String name) {
    List<String> prefixes =
        IntStream.range(1, name.length())
            .filter(at -> name.charAt(at) == '_')
            .mapToObj(at -> name.substring(0, at))
            .toList();
    List<String> deployed =
        prefixes.stream()
            .filter(stack -> !ExistingStack.servicesOf(session.api(), stack).isEmpty())
            .toList();
    return deployed.isEmpty() ? prefixes : deployed;
  }
}
