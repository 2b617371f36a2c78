package io.meshd.cli.node;

import io.meshd.api.Paths;
import io.meshd.api.Tasks;
import io.meshd.cli.command.CliCommand;
import io.meshd.cli.grammar.Arguments;
import io.meshd.cli.grammar.Failure;
import io.meshd.cli.grammar.FilterSpec;
import io.meshd.cli.task.TaskFlags;
import java.util.ArrayList;
import java.util.List;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;

@Command(description = "List tasks running on one or more nodes, defaults to current node")
public final class NodePs extends CliCommand {
  @Mixin TaskFlags flags = new TaskFlags();

  @Override
  public Arguments rule() {
    return Arguments.atLeast(0, "[OPTIONS] [NODE...]");
  }

  @Override
  public int run() {
    List<Tasks.Task> tasks = new ArrayList<>();
    StringBuilder errors = new StringBuilder();
    for (String name : arguments.isEmpty() ? List.of("self") : arguments) {
      try {
        String id = api().getTree(NodeReference.path(api(), name)).path("ID").asText();
        List<FilterSpec> filters = new ArrayList<>(flags.filters());
        filters.add(new FilterSpec("node", id));
        tasks.addAll(api().forDisplay().list(Paths.TASKS, filters, Tasks.Task[].class));
      } catch (Failure e) {
        errors.append(e.text()).append('\n');
      }
    }
    if (errors.isEmpty() || !tasks.isEmpty()) {
      flags.print(out(), tasks, flags.names(api()));
    }
    session().err().print(errors);
    return errors.isEmpty() ? 0 : 1;
  }
}
