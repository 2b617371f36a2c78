package io.meshd.daemon.observe.doctor;

import io.meshd.api.Checkups.Finding;
import io.meshd.api.FindingCode;
import io.meshd.daemon.cluster.control.NodeRequests;
import io.meshd.daemon.observe.doctor.check.Check;
import io.meshd.daemon.observe.doctor.check.Notes;
import io.meshd.dataplane.RoundTrip;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;

/** Examines this node. All checks run at the same time, each within {@link #LIMIT}. */
public final class NodeDoctor {
  /** Shorter than a manager's time limit for a node's answer. */
  private static final Duration LIMIT = Duration.ofMillis(8500);

  private final String hostname;
  private final Duration limit;
  private final List<Named> checks = new ArrayList<>();

  private record Named(String name, Check check) {}

  /** {@code links}: a check has at most two steps that wait for other nodes. */
  public NodeDoctor(String hostname, RoundTrip links) {
    this.hostname = hostname;
    limit = links.extend(links.extend(LIMIT, 4), 5);
  }

  /** {@code name}: one word, as {@link Finding} shows it. */
  public void add(String name, Check check) {
    checks.add(new Named(name, check));
  }

  /** Returns the findings of all checks. */
  public List<Finding> examine() throws InterruptedException {
    List<Finding> findings = new ArrayList<>();
    for (var result : NodeRequests.ask(checks, limit, this::run)) {
      Notes notes = result.answer();
      if (notes == null) {
        notes = new Notes(hostname, result.target().name());
        notes
            .about("check", result.target().name())
            .warning(
                FindingCode.CHECK_FAILED,
                "the check failed: " + result.failure(),
                "see this node's log, and run `meshctl doctor` again");
      }
      findings.addAll(notes.findings());
    }
    return findings;
  }

  private Notes run(Named check) throws IOException, InterruptedException {
    Notes notes = new Notes(hostname, check.name());
    try {
      check.check.run(notes);
    } catch (RuntimeException e) {
      throw new IOException(e.toString(), e); // the message alone would not name a bug
    }
    return notes;
  }
}
