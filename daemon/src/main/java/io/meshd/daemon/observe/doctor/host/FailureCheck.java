package io.meshd.daemon.observe.doctor.host;

import io.meshd.api.FindingCode;
import io.meshd.daemon.observe.doctor.check.Check;
import io.meshd.daemon.observe.doctor.check.Notes;
import io.meshd.dataplane.sys.thread.Failures;
import java.time.Duration;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.List;

/** Reports a node that starts no tasks, and the unexpected exceptions of the last day. */
public record FailureCheck(String hold) implements Check {
  private static final Duration SHOWN_FOR = Duration.ofDays(1);

  @Override
  public void run(Notes notes) {
    if (!hold.isEmpty()) {
      notes.error(
          FindingCode.TASKS_HELD, hold, "see `meshctl info` and the meshd log on this node");
    }
    judge(Failures.recent(), Instant.now(), notes);
  }

  static void judge(List<Failures.Failure> failures, Instant now, Notes notes) {
    for (Failures.Failure failure : failures) {
      if (failure.last().plus(SHOWN_FOR).isAfter(now)) {
        notes
            .about("component", failure.subject())
            .warning(
                FindingCode.INTERNAL_ERROR,
                "internal error in %s, %s at %s: %s"
                    .formatted(
                        failure.subject(),
                        failure.count() == 1 ? "once" : failure.count() + " times, last",
                        failure.last().truncatedTo(ChronoUnit.SECONDS),
                        failure.error()),
                "this is a bug in meshd: report it with the stack trace from this node's log");
      }
    }
    if (notes.isEmpty()) {
      notes.ok("no internal errors in the last 24 hours");
    }
  }
}
