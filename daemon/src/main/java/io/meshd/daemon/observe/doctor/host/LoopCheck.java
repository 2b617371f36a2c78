package io.meshd.daemon.observe.doctor.host;

import io.meshd.api.FindingCode;
import io.meshd.daemon.observe.doctor.check.Check;
import io.meshd.daemon.observe.doctor.check.Notes;
import io.meshd.dataplane.sys.thread.LoopStatus;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.List;

/** Reports the background loops that keep failing or are stuck. */
public record LoopCheck(List<LoopStatus> loops) implements Check {

  @Override
  public void run(Notes notes) {
    for (LoopStatus loop : loops) {
      switch (loop.state()) {
        case OK -> {}
        case FAILING ->
            notes.about("loop", loop.name()).error(FindingCode.LOOP_FAILING, text(loop), fix(loop));
        case STUCK ->
            notes
                .about("loop", loop.name())
                .error(
                    FindingCode.LOOP_STUCK,
                    text(loop),
                    "check this node's disk and Docker Engine; if they respond, restart meshd and"
                        + " report it as a bug");
      }
    }
    if (notes.isEmpty()) {
      notes.ok("all %d background loops work".formatted(loops.size()));
    }
  }

  private static String text(LoopStatus loop) {
    Instant last = loop.lastSuccess();
    return "meshd %s (loop %s, %s)"
        .formatted(
            loop.problem(),
            loop.name(),
            last == null
                ? "no success yet"
                : "last success " + last.truncatedTo(ChronoUnit.SECONDS));
  }

  private static String fix(LoopStatus loop) {
    return loop.name().equals("firewall")
        ? "correct the rule or install the kernel module that the error names; ingress ports may"
            + " be unreachable until then"
        : "remove the cause; meshd retries by itself, and its log on this node has details";
  }
}
