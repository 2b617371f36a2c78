package io.meshd.daemon.observe.doctor.host;

import io.meshd.api.FindingCode;
import io.meshd.daemon.host.log.Logging;
import io.meshd.daemon.observe.doctor.check.Check;
import io.meshd.daemon.observe.doctor.check.Notes;
import java.time.Duration;

/** Reports a blocked log, which cannot report itself. */
public record LogCheck() implements Check {
  /** A reader that is only slow catches up in this time. */
  private static final Duration PATIENCE = Duration.ofSeconds(2);

  @Override
  public void run(Notes notes) throws InterruptedException {
    if (staysBlocked()) {
      notes.warning(
          FindingCode.LOG_BLOCKED,
          "writes to meshd's standard error are blocked: log lines are queued, and then lost",
          "check the program that reads the log, such as systemd-journald, and its disk");
    } else {
      notes.ok("log lines are being written");
    }
  }

  private static boolean staysBlocked() throws InterruptedException {
    if (!Logging.isBlocked()) {
      return false;
    }
    Thread.sleep(PATIENCE);
    return Logging.isBlocked();
  }
}
