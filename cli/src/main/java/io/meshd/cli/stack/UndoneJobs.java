package io.meshd.cli.stack;

import io.meshd.cli.command.Session;
import io.meshd.cli.service.Rollout;
import io.meshd.cli.service.RolloutReader;
import java.util.Collection;
import java.util.HashSet;
import java.util.List;
import java.util.Set;

/**
 * The jobs that an undone deploy has changed. No further attempt of theirs may begin, because it
 * would migrate the restored database under the old version.
 */
final class UndoneJobs {
  private final Session session;
  private final StackServices stack;
  private final Set<String> names;
  private final Set<String> warned = new HashSet<>();
  private boolean hasRead;

  UndoneJobs(Session session, StackServices stack, Collection<String> names) {
    this.session = session;
    this.stack = stack;
    this.names = new HashSet<>(names);
  }

  /**
   * Cancels those that wait for their first or next attempt. It warns of the stack's other
   * unfinished jobs, because a deploy that only reruns a job leaves no record of that.
   */
  void cancelWaiting() {
    if (names.isEmpty() && hasRead) {
      return;
    }
    hasRead = true;
    for (Rollout job : new RolloutReader(session.api()).stack(stack.stack(), List.of()).values()) {
      String name = job.service().spec().name();
      if (!job.isUnfinishedJob(session.clock().now())) {
        names.remove(name);
      } else if (names.contains(name) && !job.hasRunningAttempt() && !job.isGlobal()) {
        stack.change(
            name, spec -> spec.withObject("/Mode/ReplicatedJob").put("TotalCompletions", 0));
        names.remove(name);
        session
            .err()
            .println("Job %s has not finished, and is cancelled until a deploy".formatted(name));
      } else if (warned.add(name)) {
        session
            .err()
            .println(
                "WARNING: job %s has not finished, and may run beside the restored services: %s"
                    .formatted(name, RunningJobs.howToStop(job)));
      }
    }
  }
}
