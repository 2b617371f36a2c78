package io.meshd.daemon.observe.traffic;

import io.meshd.api.Traffic.Drop;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;

/** Writes the frames that this node dropped lately, or keeps dropping. */
record DropLines(EndpointNames names, RecentDrops drops, LineWriter lines) {
  private static final long POLL_MILLIS = 250;

  void write(boolean follow) throws IOException, InterruptedException {
    Map<Object, Drop> written = Map.of();
    do {
      Map<Object, Drop> now = drops.read(names);
      for (Drop drop : since(written, now)) {
        lines.write(drop);
      }
      written = now;
      if (follow) {
        Thread.sleep(POLL_MILLIS);
      }
    } while (follow);
  }

  /** The drops that are new or have recurred, with the added counts, oldest first. */
  private static List<Drop> since(Map<Object, Drop> written, Map<Object, Drop> now) {
    List<Drop> added = new ArrayList<>();
    now.forEach(
        (key, drop) -> {
          Drop before = written.get(key);
          long count = drop.count() - (before == null ? 0 : before.count());
          if (count > 0) {
            added.add(drop.withCount(count));
          }
        });
    added.sort(Comparator.comparingLong(Drop::unixMicros));
    return added;
  }
}
