package io.meshd.cli.stack;

import io.meshd.api.OneOffs;
import io.meshd.api.SourceKind;
import io.meshd.api.TaskExits;
import io.meshd.api.Tasks;
import io.meshd.api.settings.ComposeLabels;
import io.meshd.cli.command.CliCommand;
import io.meshd.cli.command.TaskStops;
import io.meshd.cli.grammar.Arguments;
import io.meshd.cli.grammar.Failure;
import io.meshd.cli.service.Rollout;
import io.meshd.cli.service.RolloutReader;
import io.meshd.cli.stack.plan.NodeVersions;
import java.util.List;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import picocli.CommandLine.Command;

@Command(
    description = {
      "Stop the services of a stack, and wait until their tasks have stopped",
      "",
      "Each service stops before those that it depends on, and stays stopped until 'meshctl stack start' or a deploy. With SERVICE, only those stop. Jobs are left alone."
    })
public final class StackStop extends CliCommand {

  @Override
  public Arguments rule() {
    return Arguments.atLeast(1, "STACK [SERVICE...]");
  }

  @Override
  public int run() {
    DeployTurn turn = DeployTurn.take(api(), argument(0));
    StackServices services = StackServices.read(api(), argument(0));
    List<String> names = services.select(arguments.subList(1, arguments.size()));
    List<Tasks.Task> tasks = services.tasks(names).tasks();
    requireVersions(tasks);
    turn.begin(); // a running deploy would start the services that it still holds back
    warn(names);
    warnOfOneOffs(services);
    TaskStops stops = new TaskStops(session());
    try {
      for (List<String> group : services.order().dependentsFirst(names)) {
        stops.note(services.tasks(group).tasks());
        for (String name : group) {
          out().println("Stopping service " + name);
          out().flush();
          services.change(name, spec -> ComposeLabels.add(spec, labels -> labels.stopped = true));
        }
        // The tasks of a service that somebody has started again would never stop.
        stops.await(() -> services.tasks(started(group).isEmpty() ? group : List.of()));
        requireStopped(group);
      }
      requireStopped(names);
      // A script may copy the data next, and sees only the exit code.
      if (tasks.stream().filter(StackStop::writesData).anyMatch(stops::mayStillRun)) {
        throw new Failure("a task that writes data may still run on a node that is down");
      }
    } catch (Failure e) {
      throw DeployTurn.wasSuperseded(e)
          ? e
          : new Failure(e.text() + "\nThe stop is not complete: repeat the command to continue.");
    }
    out()
        .println(
            arguments.size() == 1
                ? "Stack " + argument(0) + " is stopped"
                : "Stopped " + String.join(", ", names));
    return 0;
  }

  private static boolean writesData(Tasks.Task task) {
    return Stream.ofNullable(task.spec().containerSpec().mounts())
        .flatMap(List::stream)
        .anyMatch(SourceKind::writesData);
  }

  /** An older manager would ignore the label, and an older node cannot keep a container for it. */
  private void requireVersions(List<Tasks.Task> tasks) {
    Set<String> keeping =
        tasks.stream()
            .filter(task -> ComposeLabels.isPlain(task.spec()) && runsOrRestarts(task))
            .flatMap(task -> Stream.ofNullable(task.nodeId()))
            .collect(Collectors.toSet());
    List<String> older = NodeVersions.older(api(), NodeVersions.STOPPED_STACKS, keeping);
    if (!older.isEmpty()) {
      throw new Failure(
          "stack stop needs this version on all managers, and on the nodes of plain Compose services: upgrade meshd on %s. Until then, stop a plain service with `docker stop` on its node, which keeps its container. Scale other services to 0, and later back to their replica counts"
              .formatted(String.join(", ", older)));
    }
  }

  /** A task in a crash loop is shown as ended between two runs. */
  private static boolean runsOrRestarts(Tasks.Task task) {
    TaskExits exits = task.status().exits();
    return !task.status().hasEnded() || (exits != null && !exits.staysStopped());
  }

  private void warn(List<String> names) {
    for (Rollout one : new RolloutReader(api()).stack(argument(0), List.of()).values()) {
      String name = one.service().spec().name();
      if (one.isUnfinishedJob(session().clock().now())) {
        session().err().println("WARNING: job " + name + " has not finished, and is not stopped");
      } else if (ComposeLabels.stoppedFor(one.service().spec()) != null) {
        session()
            .err()
            .println(
                "WARNING: a deploy has stopped %s for a job, and only another deploy starts it"
                    .formatted(name));
      } else if (names.contains(name) && one.hasOldTasks()) {
        session()
            .err()
            .println(
                "WARNING: the update of %1$s has not finished, and a start gives all its tasks the new spec: `meshctl service rollback %1$s` restores the one before"
                    .formatted(name));
      }
    }
  }

  private void warnOfOneOffs(StackServices services) {
    services.tasks().stream()
        .filter(task -> OneOffs.is(task.serviceId()) && !task.status().hasEnded())
        .map(Tasks.Task::serviceId)
        .distinct()
        .map("WARNING: a one-off task still runs: `meshctl service rm %s` stops it"::formatted)
        .forEach(session().err()::println);
  }

  /** Those of the services that lack the label now. */
  private List<String> started(List<String> names) {
    return StackServices.read(api(), argument(0)).all().values().stream()
        .filter(one -> names.contains(one.spec().name()) && !ComposeLabels.isStopped(one.spec()))
        .map(one -> one.spec().name())
        .toList();
  }

  private void requireStopped(List<String> names) {
    List<String> started = started(names);
    if (!started.isEmpty()) {
      throw new Failure("somebody else has started " + String.join(", ", started) + " meanwhile");
    }
  }
}
