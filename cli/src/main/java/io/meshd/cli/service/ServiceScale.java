package io.meshd.cli.service;

import io.meshd.api.Paths;
import io.meshd.api.Services;
import io.meshd.api.Tasks;
import io.meshd.cli.command.CliCommand;
import io.meshd.cli.command.TaskStops;
import io.meshd.cli.command.TaskWaits;
import io.meshd.cli.grammar.Arguments;
import io.meshd.cli.grammar.Failure;
import io.meshd.cli.grammar.FilterSpec;
import io.meshd.cli.grammar.UsageFailure;
import io.meshd.cli.grammar.ValueParser;
import io.meshd.cli.http.ApiClient;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

@Command(description = "Scale one or multiple replicated services")
public final class ServiceScale extends CliCommand {
  @Option(
      names = {"-d", "--detach"},
      description = "Exit immediately instead of waiting for the service to converge")
  boolean detach;

  @Override
  public Arguments rule() {
    return Arguments.atLeast(1, "SERVICE=REPLICAS [SERVICE=REPLICAS...]");
  }

  @Override
  public int run() {
    for (String argument : arguments) {
      int equals = argument.indexOf('=');
      if (equals <= 0 || equals == argument.length() - 1) {
        throw UsageFailure.plain(
            ("invalid scale specifier '%s'.%nSee 'meshctl service scale --help'.%n%n"
                    + "Usage:  meshctl service scale SERVICE=REPLICAS [SERVICE=REPLICAS...]%n%n"
                    + "Scale one or multiple replicated services")
                .formatted(argument));
      }
    }
    List<String> errors = new ArrayList<>();
    List<String> failed = new ArrayList<>();
    ScaleOrder order = new ScaleOrder(api(), arguments, !detach);
    for (List<String> group : order.groups()) {
      List<String> scaled = new ArrayList<>();
      Map<String, TaskStops> shrunk = new HashMap<>();
      for (String argument : group) {
        String name = ScaleOrder.reference(argument);
        try {
          order.requireNoUser(argument, failed);
          scale(name, argument.substring(name.length() + 1), shrunk);
          scaled.add(name);
        } catch (Failure e) {
          failed.add(name);
          errors.add(name + ": " + e.text());
        }
      }
      out().flush();
      for (String name : detach ? List.<String>of() : scaled) {
        try {
          Convergence.await(session(), name, false);
          TaskStops stops = shrunk.get(name);
          if (stops != null) {
            stops.await(() -> surplus(name));
          }
        } catch (Failure e) {
          failed.add(name);
          errors.add(name + ": " + e.text());
        }
      }
    }
    errors.forEach(session().err()::println);
    return errors.isEmpty() ? 0 : 1;
  }

  /** All tasks count until the leader has chosen those that it stops. */
  private TaskStops.Reading surplus(String name) {
    Services.Service service =
        api().get(Paths.SERVICES + "/" + ApiClient.encode(name), Services.Service.class);
    List<Tasks.Task> tasks = tasks(service.id());
    long slots =
        tasks.stream()
            .filter(task -> !task.status().hasEnded() && !TaskWaits.isStopping(task))
            .map(Tasks.Task::slot)
            .distinct()
            .count();
    boolean unchosen =
        Optional.ofNullable(service.spec().mode())
            .map(Services.ServiceMode::replicated)
            .map(Services.Replicated::replicas)
            .filter(replicas -> replicas < slots)
            .isPresent();
    return new TaskStops.Reading(
        tasks.stream().filter(task -> unchosen || TaskWaits.isStopping(task)).toList(),
        Map.of(service.id(), service.spec()));
  }

  private List<Tasks.Task> tasks(String service) {
    return api().list(Paths.TASKS, List.of(new FilterSpec("service", service)), Tasks.Task[].class);
  }

  /** {@code shrunk}: gets a wait for the service, unless it grows and so stops nothing. */
  private void scale(String name, String count, Map<String, TaskStops> shrunk) {
    long replicas;
    try {
      replicas = ValueParser.parseUint(count);
    } catch (IllegalArgumentException e) {
      throw new Failure("invalid replicas value %s: %s".formatted(count, e.getMessage()));
    }
    new ServiceEditor(api())
        .change(
            name,
            spec -> {
              if (!detach
                  && replicas <= spec.root().at("/Mode/Replicated/Replicas").asLong(replicas)) {
                shrunk.computeIfAbsent(name, _ -> new TaskStops(session())).note(tasks(name));
              }
              if (!spec.scale(replicas)) {
                throw new Failure("scale can only be used with replicated or replicated-job mode");
              }
            })
        .forEach(session().err()::println);
    out().printf("%s scaled to %d%n", name, replicas);
  }
}
