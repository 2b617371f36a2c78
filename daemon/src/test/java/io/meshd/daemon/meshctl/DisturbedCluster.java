package io.meshd.daemon.meshctl;

import com.google.common.hash.Hashing;
import io.meshd.daemon.cluster.orchestrate.TaskScript;
import io.meshd.daemon.state.TaskRecord;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.Set;
import java.util.function.Supplier;

/**
 * A simulated cluster with random services, in which random things happen while a command waits.
 */
final class DisturbedCluster extends MeshctlOnSimulation {
  /** What was deployed and what has happened, for a failure's message. */
  final List<String> story = new ArrayList<>();

  final Set<Event> happened = new HashSet<>();
  private final Random dice;
  private final Map<String, String> fates = new HashMap<>();
  private String fateOfNewTasks = "";
  private boolean over;

  enum Event {
    TASK_ENDS,
    TASK_HANGS,
    NEW_TASKS_FAIL,
    NODE_LOST,
    NODE_SILENT,
    DAEMON_RESTARTS,
    SLOW_PULLS,
    AVAILABILITY,
    ELECTION,
    HARMLESS_UPDATE,
    OTHER_VERSION
  }

  DisturbedCluster(long seed) {
    super(seed);
    dice = new Random(Hashing.sha256().hashLong(seed).asLong());
    simulation.scripts =
        task -> {
          String fate = fates.computeIfAbsent(task.id(), _ -> fateOfNewTasks);
          return fate.isEmpty() ? TaskScript.of(task) : TaskScript.parse(fate);
        };
  }

  <T> T oneOf(List<T> choices) {
    return choices.get(dice.nextInt(choices.size()));
  }

  String oneOf(String... choices) {
    return oneOf(List.of(choices));
  }

  /** A version that works. */
  Promises.Wanted version(String name, Promises.Kind kind, String version) {
    boolean ends = kind == Promises.Kind.JOB || kind == Promises.Kind.PERIODIC;
    String script =
        version
            + oneOf("", " start=2s", " start=7s")
            + oneOf("", " stop=3s", " stop=8s")
            + (ends ? oneOf(" exit=0", " run=4s") : "");
    return new Promises.Wanted(name, kind, dice.nextInt(1, 4), script);
  }

  /** A line of a stack file, with random settings. */
  String line(Promises.Wanted service, String labels) {
    String mode =
        switch (service.kind()) {
          case REPLICATED, PERIODIC -> "Replicated: {Replicas: " + service.replicas() + "}";
          case GLOBAL -> "Global: {}";
          case JOB -> "ReplicatedJob: {TotalCompletions: " + service.replicas() + "}";
        };
    String restart =
        service.kind() == Promises.Kind.PERIODIC
            ? "Delay: 86400s"
            : oneOf("", "", "Delay: 20s", "MaxAttempts: 2");
    String update =
        "UpdateConfig: {Order: %s, FailureAction: %s, Parallelism: %s, Delay: %s}, "
            .formatted(
                oneOf("stop-first", "start-first"),
                oneOf("pause", "rollback", "continue"),
                oneOf("0", "1", "2"),
                oneOf("1s", "6s"));
    String line =
        "%s: {Script: %s, Mode: {%s}, Labels: {%s}, %sTaskTemplate: {ContainerSpec: {Image: %s}, RestartPolicy: {%s}}}\n"
            .formatted(
                service.name().substring(2),
                service.script(),
                mode,
                labels,
                service.kind() == Promises.Kind.JOB ? "" : update,
                oneOf("one", "two"),
                restart);
    story.add(line.strip());
    return line;
  }

  /** Runs a command among up to four events. Faults that are to pass also do so after its end. */
  MeshctlResult disturb(int seconds, Supplier<MeshctlResult> command) {
    for (int left = dice.nextInt(5); left > 0; left--) {
      int at = dice.nextInt(seconds);
      after(at, () -> happen(oneOf(List.of(Event.values())), at));
    }
    MeshctlResult result = command.get();
    over = true;
    story.add(result.toString());
    return result;
  }

  private void happen(Event event, int second) {
    if (over) {
      return;
    }
    happened.add(event);
    int node = dice.nextInt(2, 4);
    String detail =
        switch (event) {
          case TASK_ENDS -> changeTask(oneOf("exit=3", "exit=0"));
          case TASK_HANGS -> changeTask("stop=never");
          case NEW_TASKS_FAIL -> {
            fateOfNewTasks = oneOf("rejected", "exit=3", "run=2s exit=3");
            yield fateOfNewTasks + perhapsLater(() -> fateOfNewTasks = "");
          }
          case NODE_LOST -> {
            loseNode(node);
            yield node + perhapsLater(() -> returnNode(node));
          }
          case NODE_SILENT -> {
            silenceNode(node);
            yield node + perhapsLater(() -> returnNode(node));
          }
          case DAEMON_RESTARTS -> {
            stopDaemon(node);
            int seconds = oneOf(List.of(2, 8, 14));
            after(seconds, () -> returnNode(node));
            yield node + " for " + seconds + " s";
          }
          case SLOW_PULLS -> {
            simulation.pulls = (_, _) -> TaskScript.parse("start=20s");
            yield "";
          }
          case AVAILABILITY ->
              run("node update --availability " + oneOf("drain", "active") + " host" + node).line();
          case ELECTION -> {
            leader.responds = false;
            simulation.newLeader();
            after(4, () -> leader.responds = true);
            yield "";
          }
          case HARMLESS_UPDATE ->
              changeService(oneOf("update -d --force", "update -d --replicas 5"));
          case OTHER_VERSION ->
              changeService(
                  oneOf("update -d --args v3", "update -d --replicas 0", "rollback -d", "rm"));
        };
    story.add(second + " s: " + event + " " + detail);
  }

  private String changeService(String command) {
    return run("service " + command + " " + oneOf("s_a", "s_b")).line();
  }

  /** Leaves jobs alone that would then never end: a command waits for those. */
  private String changeTask(String fate) {
    List<TaskRecord> tasks =
        simulation.tasks(
            task -> task.reachable() && (task.jobIteration() == null || fate.startsWith("exit")));
    if (tasks.isEmpty()) {
      return "";
    }
    TaskRecord task = oneOf(tasks);
    fates.put(task.id(), fate);
    return task.name() + " " + fate;
  }

  private String perhapsLater(Runnable repair) {
    int seconds = oneOf(List.of(0, 1, 8, 40));
    if (seconds == 0) {
      return " for ever";
    }
    after(seconds, repair);
    return " for " + seconds + " s";
  }
}
