package io.meshd.cli.service;

import io.meshd.api.Availability;
import io.meshd.api.Nodes;
import io.meshd.api.Paths;
import io.meshd.api.Rebalance;
import io.meshd.api.Services;
import io.meshd.cli.command.CliCommand;
import io.meshd.cli.command.ClusterPoll;
import io.meshd.cli.command.TaskWaits;
import io.meshd.cli.format.HumanText;
import io.meshd.cli.grammar.Arguments;
import io.meshd.cli.grammar.Failure;
import io.meshd.cli.http.ApiClient;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

@Command(description = "Spread the replicas of services evenly again")
public final class ServiceRebalance extends CliCommand {
  private static final int MOST_PASSES = 10;

  @Option(names = "--dry-run", description = "Print the moves without making them")
  boolean dryRun;

  @Option(
      names = {"-f", "--force"},
      description = "Move tasks of the named services even if they have writable mounts")
  boolean force;

  private final Set<String> skipped = new HashSet<>();

  /** The IDs of the services whose moves a dry run has printed. */
  private final List<String> assumed = new ArrayList<>();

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
    // The moves of one service change the nodes' totals, and so what is best for the others.
    for (int pass = 0; pass < MOST_PASSES; pass++) {
      boolean moved = false;
      for (Services.Service service : services) {
        moved |= rebalance(service, pass == 0);
      }
      if (!moved) {
        return arguments.isEmpty() || skipped.isEmpty() ? 0 : 1;
      }
    }
    throw new Failure("rebalance stopped, because the cluster keeps changing");
  }

  /** Returns whether tasks have moved. */
  private boolean rebalance(Services.Service service, boolean firstPass) {
    String name = service.spec().name();
    Rebalance plan = ask(service, true);
    if (plan.skipped() != null) {
      if (skipped.add(name)) {
        (arguments.isEmpty() ? out() : session().err())
            .println(name + ": skipped, because " + plan.skipped());
      }
    } else if (plan.moves().isEmpty()) {
      if (firstPass) {
        out().println(name + ": balanced");
      }
    } else if (dryRun) {
      assumed.add(HumanText.shortId(service.id()));
      for (Rebalance.Move move : plan.moves()) {
        out()
            .printf("%s.%d: would move from %s to %s%n", name, move.slot(), move.from(), move.to());
      }
    } else {
      move(service, plan.moves().size());
      return true;
    }
    return false;
  }

  /** A node that restarts its daemon is left out of the plan, so no moves prove no balance then. */
  private Rebalance ask(Services.Service service, boolean onlyPlan) {
    while (true) {
      boolean complete = dryRun || absentNode().isEmpty();
      Rebalance plan = post(service, onlyPlan);
      if (dryRun
          || plan.skipped() != null
          || !plan.moves().isEmpty()
          || (complete && absentNode().isEmpty())) {
        return plan;
      }
      awaitNodes(service.spec().name());
    }
  }

  /** An active node that is neither ready nor down yet. */
  private Optional<Nodes.Node> absentNode() {
    return api().list(Paths.NODES, List.of(), Nodes.Node[].class).stream()
        .filter(node -> node.spec().is(Availability.ACTIVE))
        .filter(node -> !TaskWaits.isReady(node) && !node.status().state().equals("down"))
        .findFirst();
  }

  private void awaitNodes(String service) {
    Progress progress = new Progress.Plain(out());
    boolean settled =
        new ClusterPoll(session().clock(), error -> progress.show("retrying", error))
            .until(
                ClusterPoll.PATIENCE,
                this::absentNode,
                absent -> {
                  absent.ifPresent(
                      node ->
                          progress.show(service, "waiting, because " + TaskWaits.describe(node)));
                  return absent.isEmpty();
                });
    Optional<Nodes.Node> absent = settled ? Optional.empty() : absentNode();
    if (absent.isPresent()) {
      throw new Failure(
          service + ": rebalance stopped, because " + TaskWaits.describe(absent.get()));
    }
  }

  private Rebalance post(Services.Service service, boolean onlyPlan) {
    String after = assumed.isEmpty() ? "" : "&after=" + String.join(",", assumed);
    return api()
        .post(
            "%s?service=%s&force=%b&dry-run=%b&spread-only=%b%s"
                .formatted(
                    Paths.REBALANCE, service.id(), force, onlyPlan, arguments.size() == 1, after),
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
