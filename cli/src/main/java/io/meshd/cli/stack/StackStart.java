package io.meshd.cli.stack;

import com.fasterxml.jackson.databind.node.ObjectNode;
import io.meshd.api.Paths;
import io.meshd.api.Services;
import io.meshd.api.Tasks;
import io.meshd.api.settings.ComposeLabels;
import io.meshd.cli.command.CliCommand;
import io.meshd.cli.command.ServiceOrder;
import io.meshd.cli.command.TaskStops;
import io.meshd.cli.grammar.Arguments;
import io.meshd.cli.grammar.Failure;
import io.meshd.cli.http.ApiClient;
import io.meshd.cli.stack.plan.StartCondition;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

@Command(
    description = {
      "Start the stopped services of a stack, and wait for the result",
      "",
      "Each service starts when those that it depends on are ready. With SERVICE, only those and their dependencies start. Jobs are left alone."
    })
public final class StackStart extends CliCommand {
  @Option(
      names = {"-d", "--detach"},
      description = "Exit when the last service has been told to start")
  boolean detach;

  @Mixin WaitFlags waiting = new WaitFlags();

  @Override
  public Arguments rule() {
    return Arguments.atLeast(1, "[OPTIONS] STACK [SERVICE...]");
  }

  @Override
  public int run() {
    DeployRun run = waiting.run(session(), argument(0), detach);
    long begun = session().clock().nanoTime();
    DeployTurn turn = DeployTurn.take(api(), argument(0));
    StackServices services = StackServices.read(api(), argument(0));
    Map<String, Map<String, StartCondition>> dependencies = dependencies(services);
    // A service that was stopped for a migration holds back only those that need it.
    List<Services.ServiceSpec> migrated =
        dependencies.keySet().stream()
            .map(name -> services.get(name).spec())
            .filter(spec -> ComposeLabels.stoppedFor(spec) != null)
            .toList();
    ServiceOrder order = services.order();
    for (Services.ServiceSpec spec : migrated) {
      dependencies
          .keySet()
          .removeIf(name -> name.equals(spec.name()) || order.needs(name).contains(spec.name()));
    }
    dependencies.keySet().forEach(name -> warnIfScaledToZero(services.get(name).spec()));
    turn.join();
    DeployedSpecs sent = new DeployedSpecs(api(), argument(0));
    TaskStops stops = new TaskStops(session());
    DeployStages stages =
        new DeployStages(
            dependencies,
            name -> isStopping(services, name, stops) ? List.of(name) : List.of(),
            name -> {
              services.change(name, spec -> start(spec, services.tasksOf(name).tasks()));
              sent.onSent(name);
              run.report("Starting service " + name);
            },
            detach);
    try {
      new StackWatch(session(), argument(0), sent, stages, run.quiet())
          .awaitStart(run.timeout(), begun);
    } catch (Failure e) {
      if (DeployTurn.wasSuperseded(e)) {
        throw e;
      }
      Set<String> held = new TreeSet<>(dependencies.keySet());
      held.removeAll(sent.names());
      throw new Failure(
          held.isEmpty()
              ? e.text()
              : "%s\nThese services were held back, and start when you repeat the command: %s"
                  .formatted(e.text(), String.join(", ", held)));
    }
    migrated.forEach(StackStart::refuseMigration);
    if (!detach) {
      out()
          .println(
              arguments.size() == 1
                  ? "Stack " + argument(0) + " is started"
                  : "Started " + String.join(", ", dependencies.keySet()));
    }
    return 0;
  }

  /** Those of the named services and of all that they need, in an order in which they can start. */
  private Map<String, Map<String, StartCondition>> dependencies(StackServices services) {
    ServiceOrder order = services.order();
    Set<String> names = new TreeSet<>(services.select(arguments.subList(1, arguments.size())));
    List.copyOf(names).forEach(name -> names.addAll(order.needs(name)));
    names.removeIf(services::isJob);
    Map<String, Map<String, StartCondition>> all = new LinkedHashMap<>();
    for (List<String> group : order.dependentsFirst(names).reversed()) {
      group.forEach(name -> all.put(name, new StartConditions(order, services::isJob).of(name)));
    }
    return all;
  }

  /** A file may ask for 0 replicas, so such a service does not fail the start. */
  private void warnIfScaledToZero(Services.ServiceSpec spec) {
    if (DeployedSpecs.replicas(spec) == 0) {
      session()
          .err()
          .println(
              "WARNING: service %1$s stays stopped: it has 0 replicas. To start it, run `meshctl service scale %1$s=1`"
                  .formatted(spec.name()));
    }
  }

  private static void refuseMigration(Services.ServiceSpec spec) {
    if (ComposeLabels.stoppedFor(spec) != null) {
      throw new Failure(ComposeLabels.whyStoppedFor(spec));
    }
  }

  /** A kept container can be asked to start only after its exit. */
  private boolean isStopping(StackServices services, String name, TaskStops stops) {
    Services.ServiceSpec now =
        api().get(Paths.SERVICES + "/" + services.get(name).id(), Services.Service.class).spec();
    return ComposeLabels.isStopped(now)
        && ComposeLabels.isPlain(now.taskTemplate())
        && !stops.areOver(services.tasksOf(name));
  }

  /** As under Compose, a plain service also starts if it has exited or was stopped otherwise. */
  private static void start(ObjectNode spec, List<Tasks.Task> tasks) {
    Services.ServiceSpec before = ApiClient.convert(spec, Services.ServiceSpec.class);
    refuseMigration(before);
    spec.withObject("/Labels").remove(ComposeLabels.STOPPED);
    if (!ComposeLabels.isPlain(before.taskTemplate())
        || spec.at("/Mode/Replicated/Replicas").asLong() == 0) {
      return;
    }
    List<Tasks.Task> ended = tasks.stream().filter(task -> task.status().hasEnded()).toList();
    List<Tasks.Task> kept = ended.stream().filter(task -> task.status().exits() != null).toList();
    if (!kept.isEmpty()) {
      ComposeLabels.add(spec, labels -> labels.start = kept.getFirst().runId());
    } else if (ended.size() == tasks.size()) { // as after a prune of its container
      spec.withObject("/TaskTemplate")
          .put("ForceUpdate", spec.at("/TaskTemplate/ForceUpdate").asLong() + 1);
    }
  }
}
