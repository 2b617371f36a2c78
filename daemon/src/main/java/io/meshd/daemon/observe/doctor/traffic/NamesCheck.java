package io.meshd.daemon.observe.doctor.traffic;

import io.meshd.api.FindingCode;
import io.meshd.daemon.network.dns.LimitedClient;
import io.meshd.daemon.observe.doctor.check.Check;
import io.meshd.daemon.observe.doctor.check.Notes;
import java.time.Duration;
import java.util.List;

/** Reports tasks that send so many concurrent external DNS queries that some are refused. */
public record NamesCheck(List<LimitedClient> heldBack) implements Check {
  private static final Duration NOW = Duration.ofMinutes(1);

  @Override
  public void run(Notes notes) {
    for (LimitedClient held : heldBack) {
      String text =
          "%s has too many concurrent external DNS queries: %d were refused, most recently %s ago"
              .formatted(held.client(), held.refusedQueries(), words(held.sinceLast()));
      if (held.sinceLast().compareTo(NOW) < 0) {
        notes
            .about("client", held.client())
            .warning(
                FindingCode.DNS_QUERY_LIMIT,
                text,
                "check which names it queries (those with unresponsive DNS servers stay pending"
                    + " longest); reduce its query rate, or spread the queries over more tasks");
      } else {
        notes.about("client", held.client()).note(FindingCode.DNS_QUERY_LIMIT, text, null);
      }
    }
    if (notes.isEmpty()) {
      notes.ok("no task has exceeded the limit on concurrent external DNS queries");
    }
  }

  private static String words(Duration ago) {
    return ago.toHours() > 1
        ? ago.toHours() + " hours"
        : ago.toMinutes() > 1 ? ago.toMinutes() + " minutes" : ago.toSeconds() + " s";
  }
}
