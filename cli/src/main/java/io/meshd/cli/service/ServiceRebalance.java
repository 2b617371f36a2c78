package io.meshd.cli.service;

import io.meshd.api.Paths;
import io.meshd.api.Rebalance;
import io.meshd.api.Services;
import io.meshd.cli.command.CliCommand;
import io.meshd.cli.format.HumanText;
import io.meshd.cli.grammar.Arguments;
import io.meshd.cli.grammar.Failure;
import io.meshd.cli.http.ApiClient;
import java.util.Comparator;
import java.util.List;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

@Command(description = "Spread the replicas of services evenly again")
public final class ServiceRebalance extends CliCommand {
  @Option(names = "--dry-run", description = "Print the moves without making them")
  boolean dryRun;

  @Option(
      names = {"-f", "--force"},
      description = "Move tasks of the named services even if they have writable mounts")
  boolean force;

  @Override
  public Arguments rule() {
    return Arguments.atLeast(0, "[OPTIONS] [SERVICE...]");
  }

  @Override
  public int run() {
    if (force && arguments.isEmpty()) {
      throw new Failure(
          "--force requires the names of the services, because their volumes stay behind");
    }
    List<Services.Service> services =
        arguments.isEmpty()
            ? api().list(Paths.SERVICES, List.of(), Services.Service[].class).stream()
                .sorted(Comparator.comparing(service -> service.spec().name()))
                .toList()
            : arguments.stream()
                .map(
                    name ->
                        api()
                            .get(
                                Paths.SERVICES + "/" + ApiClient.encode(name),
                                Services.Service.class))
                .toList();
    int exitCode = 0;
    for (Services.Service service : services) {
      String name = service.spec().name();
      Rebalance plan = ask(service, true);
      if (plan.skipped() != null) {
        (arguments.isEmpty() ? out() : session().err())
            .println(name + ": skipped, because " + plan.skipped());
        exitCode = arguments.isEmpty() ? 0 : 1;
      } else if (plan.moves().isEmpty()) {
        out().println(name + ": balanced");
      } else if (dryRun) {
        plan.moves()
            .forEach(
                move ->
                    out()
                        .printf(
                            "%s.%d: would move from %s to %s%n",
                            name, move.slot(), move.from(), move.to()));
      } else {
        move(service, plan.moves().size());
      }
    }
    return exitCode;
  }

  private Rebalance ask(Services.Service service, boolean onlyPlan) {
    return api()
        .post(
            "%s?service=%s&force=%b&dry-run=%b"
                .formatted(Paths.REBALANCE, service.id(), force, onlyPlan),
            null,
            Rebalance.class);
  }

  private void move(Services.Service service, int planned) {
    String name = service.spec().name();
    MoveWatch watch = new MoveWatch(api(), session().clock(), service, new Progress.Plain(out()));
    int moved = 0;
    while (moved < planned) {
      if (moved > 0) {
        watch.delay();
      }
      Rebalance begun = ask(service, false);
      if (begun.skipped() != null) {
        throw new Failure(name + ": rebalance stopped, because " + begun.skipped());
      }
      if (begun.moves().isEmpty()) {
        break;
      }
      watch.await(begun.moves());
      moved += begun.moves().size();
    }
    watch.monitor();
    out().println(name + ": moved " + HumanText.counted(moved, "task"));
  }
}
