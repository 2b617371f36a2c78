package io.meshd.cli.service;

import io.meshd.api.Paths;
import io.meshd.api.Services;
import io.meshd.api.Tasks;
import io.meshd.cli.command.CliCommand;
import io.meshd.cli.grammar.Arguments;
import io.meshd.cli.grammar.Failure;
import io.meshd.cli.grammar.FilterSpec;
import io.meshd.cli.task.NameResolver;
import io.meshd.cli.task.TaskFlags;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;

@Command(description = "List the tasks of one or more services")
public final class ServicePs extends CliCommand {
  @Mixin TaskFlags flags = new TaskFlags();

  @Override
  public Arguments rule() {
    return Arguments.atLeast(1, "[OPTIONS] SERVICE [SERVICE...]");
  }

  @Override
  public int run() {
    List<FilterSpec> filters = new ArrayList<>(flags.filters());
    StringBuilder missing = new StringBuilder();
    List<Services.Service> byId = list("id");
    List<Services.Service> byName = list("name");
    StringBuilder warnings = new StringBuilder();
    for (String reference : arguments) {
      Services.Service service = find(reference, byId, byName);
      if (service == null) {
        missing.append("no such service: ").append(reference).append('\n');
      } else {
        filters.add(new FilterSpec("service", service.id()));
        Services.UpdateStatus update = service.updateStatus();
        if (update != null && update.waiting() != null) {
          warnings.append("service %s: %s\n".formatted(service.spec().name(), update.waiting()));
        }
        if (service.schedulingError() != null) {
          warnings.append(
              "WARNING: service %s: %s\n"
                  .formatted(service.spec().name(), service.schedulingError()));
        }
      }
    }
    if (filters.size() > flags.filters().size()) {
      List<Tasks.Task> tasks =
          api().forDisplay().list(Paths.TASKS + "?one-off=true", filters, Tasks.Task[].class);
      NameResolver names = flags.names(api());
      flags.print(out(), tasks, names);
      if (flags.printsPlainTable()) {
        ImageDifferences.of(tasks, names).forEach(session().err()::println);
      }
    }
    session().err().print(warnings);
    session().err().print(missing);
    return missing.isEmpty() ? 0 : 1;
  }

  private List<Services.Service> list(String key) {
    List<FilterSpec> any = arguments.stream().map(a -> new FilterSpec(key, a)).toList();
    return api().list(Paths.SERVICES, any, Services.Service[].class);
  }

  /** Finds a service by its full ID, then its full name, then the beginning of its ID. */
  private static Services.@Nullable Service find(
      String reference, List<Services.Service> byId, List<Services.Service> byName) {
    for (Services.Service service : byId) {
      if (service.id().equals(reference)) {
        return service;
      }
    }
    for (Services.Service service : byName) {
      if (service.spec().name().equals(reference)) {
        return service;
      }
    }
    List<Services.Service> prefixed =
        byId.stream().filter(service -> service.id().startsWith(reference)).toList();
    if (prefixed.size() > 1) {
      throw new Failure("multiple services found with provided prefix: " + reference);
    }
    return prefixed.isEmpty() ? null : prefixed.getFirst();
  }
}
