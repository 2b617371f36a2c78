package io.meshd.daemon.observe.doctor.traffic;

import io.meshd.api.FindingCode;
import io.meshd.daemon.network.ingress.Ingress;
import io.meshd.daemon.network.ingress.IngressCounter;
import io.meshd.daemon.observe.doctor.check.Check;
import io.meshd.daemon.observe.doctor.check.Notes;
import java.util.Map;
import java.util.function.Supplier;

/** Checks whether the published ports of this node have capacity for more connections. */
public record ConnectionCheck(Supplier<Map<String, Long>> counters) implements Check {
  private static final long WATCH_MILLIS = 1000;
  private static final int CLOSE_PERCENT = 80;

  private static final String FIX =
      "list the clients with `meshctl flows`; spread them over more nodes, or raise"
          + " LimitNOFILE= and -Xmx (MESHD_OPTS) in meshd.service, which determine the limit";

  @Override
  public void run(Notes notes) throws InterruptedException {
    Map<String, Long> before = counters.get();
    Thread.sleep(WATCH_MILLIS);
    judge(before, counters.get(), notes);
  }

  static void judge(Map<String, Long> before, Map<String, Long> after, Notes notes) {
    long open = after.getOrDefault(Ingress.CARRIED_NOW, 0L);
    long most = after.getOrDefault(Ingress.CARRIED_LIMIT, 0L);
    String carried =
        "%d of at most %d connections and UDP sessions are open on published ports"
            .formatted(open, most);
    long refused = refused(after);
    long now = refused - refused(before);
    if (now > 0) {
      notes.warning(
          FindingCode.CONNECTION_LIMIT,
          "%s: %d more were refused in the last second".formatted(carried, now),
          FIX);
    } else if (open * 100 > most * CLOSE_PERCENT) {
      notes.warning(
          FindingCode.CONNECTION_LIMIT, "%s: clients will be refused soon".formatted(carried), FIX);
    } else if (refused > 0) {
      notes.note(
          FindingCode.CONNECTION_LIMIT,
          "%s; %d were refused for lack of capacity since meshd started"
              .formatted(carried, refused),
          FIX);
    } else {
      notes.ok(carried);
    }
  }

  private static long refused(Map<String, Long> counters) {
    return counters.getOrDefault(IngressCounter.FAILED_LIMIT.label(), 0L)
        + counters.getOrDefault(IngressCounter.FAILED_SHARE.label(), 0L)
        + counters.getOrDefault(IngressCounter.UDP_DROPPED_LIMIT.label(), 0L);
  }
}
