package io.meshd.daemon.cluster.control;

import java.util.HashMap;
import java.util.Map;

/**
 * Remembers the problems of a step that is repeated until it succeeds, so that each is logged once,
 * again when it changes, and once when all have ended.
 */
public final class OpenProblems {
  private final Map<String, String> bySubject = new HashMap<>();

  /** Notes a problem; false if it equals the subject's last one, which was logged before. */
  public synchronized boolean isNew(String subject, String problem) {
    return !problem.equals(bySubject.put(subject, problem));
  }

  /** Forgets all problems; true if there was one, so that its end is worth a log line. */
  public synchronized boolean end() {
    boolean any = !bySubject.isEmpty();
    bySubject.clear();
    return any;
  }
}
