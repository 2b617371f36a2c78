package io.meshd.daemon.host.log;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.core.filter.Filter;
import ch.qos.logback.core.spi.FilterReply;
import java.util.HashSet;
import java.util.Set;
import java.util.concurrent.TimeUnit;

/**
 * Passes each distinct warning of Raft's retries once per minute. Without a quorum, Atomix polls
 * the other managers about every second, and warns of each one that fails. A leader warns at every
 * heartbeat of a manager that is down and needs the snapshot.
 */
final class RepeatedPollFilter extends Filter<ILoggingEvent> {
  private static final Set<String> LOGGERS =
      Set.of(
          "io.atomix.protocols.raft.roles.FollowerRole",
          "io.atomix.protocols.raft.roles.LeaderAppender");

  private final Set<String> logged = new HashSet<>();
  private long minute;

  @Override
  public FilterReply decide(ILoggingEvent event) {
    boolean limited =
        Level.WARN.equals(event.getLevel()) && LOGGERS.contains(event.getLoggerName());
    return limited && isRepeated(event) ? FilterReply.DENY : FilterReply.NEUTRAL;
  }

  private synchronized boolean isRepeated(ILoggingEvent event) {
    long current = TimeUnit.MILLISECONDS.toMinutes(event.getTimeStamp());
    if (current != minute) {
      minute = current;
      logged.clear();
    }
    return !logged.add(event.getFormattedMessage());
  }
}
