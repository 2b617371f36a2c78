package io.meshd.cli.stack;

import io.meshd.cli.command.ClusterPoll;
import io.meshd.cli.command.Session;
import io.meshd.cli.grammar.Failure;
import io.meshd.cli.grammar.GoDuration;
import io.meshd.cli.stack.plan.DeployPlan;
import java.time.Duration;
import java.util.List;

/**
 * Carries out the plan of a deploy or a rollback: sends its services in order, and watches them.
 */
record DeployRun(Session session, String stack, boolean quiet, boolean detach, GoDuration timeout) {

  /**
   * Waits for the jobs that the plan's removals would interrupt, and prepares the plan.
   *
   * @param begunNanos the start of the timeout
   */
  RunningJobs prepare(DeployPlan plan, long begunNanos) {
    RunningJobs jobs = new RunningJobs(session, stack, plan);
    long left = Math.max(1, timeout.nanos() - (session.clock().nanoTime() - begunNanos));
    if (!new ClusterPoll(session.clock(), _ -> {})
        .until(
            Duration.ofNanos(timeout.nanos() == 0 ? 0 : left),
            () -> jobs.inTheWayOfRemoving(plan.pruned()),
            List::isEmpty)) {
      throw new Failure(
          "a job of stack %s still runs after %s, and nothing was changed"
              .formatted(stack, timeout));
    }
    plan.prepare();
    return jobs;
  }

  /** {@code deploy}: the ID that the plan's calls carry. */
  DeployStages stages(DeployPlan plan, RunningJobs jobs, DeployedSpecs deployed, String deploy) {
    return new DeployStages(
            plan.dependencies(),
            plan::stopFor,
            name -> {
              if (jobs.takesOver(name)) {
                deployed.onSent(name);
                report("Waiting for the running job " + name);
              } else {

                String line = plan.send(name, deploy);
                deployed.onSent(name);
                report(
                    plan.isDeploy() && deployed.isUnchanged(name)
                        ? "Service " + name + " is unchanged"
                        : line);
              }
            },
            detach)
        .waitingFor(jobs::inTheWayOf);
  }

  void report(String line) {
    // On a terminal, a further line would displace those of the progress.
    if (quiet || detach || !session.terminal()) {
      session.out().println(line);
      session.out().flush();
    }
  }
}
