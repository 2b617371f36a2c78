package io.meshd.daemon.network.dns;

import java.util.LinkedHashMap;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/** The most recently used upstream answers, within their TTL. Not thread-safe. */
final class UpstreamCache {
  private static final int MAX_ANSWERS = 2048;

  /** Longest answer that is cached, in bytes; {@link #MAX_ANSWERS} of them take 8 MiB. */
  private static final int MAX_BYTES = 4096;

  private final Map<UpstreamKey, UpstreamAnswer> answers =
      new LinkedHashMap<>(64, 0.75f, true) {
        private static final long serialVersionUID = 1;

        @Override
        protected boolean removeEldestEntry(Map.Entry<UpstreamKey, UpstreamAnswer> eldest) {
          return size() > MAX_ANSWERS;
        }
      };

  @Nullable UpstreamAnswer get(UpstreamKey key, long now) {
    UpstreamAnswer answer = answers.get(key);
    if (answer != null && !answer.isFresh(now)) {
      answers.remove(key);
      return null;
    }
    return answer;
  }

  void put(UpstreamKey key, UpstreamAnswer answer, long now) {
    if (answer.isFresh(now) && answer.length() <= MAX_BYTES) {
      answers.put(key, answer);
    }
  }

  void clear() {
    answers.clear();
  }
}
