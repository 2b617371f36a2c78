package io.meshd.daemon.rest.logs;

import io.meshd.daemon.http.ApiException;
import io.meshd.daemon.http.Exchange;
import io.meshd.daemon.rest.request.RequestTime;
import io.meshd.daemon.tasks.runtime.TaskLogs;
import java.time.Instant;
import java.time.ZoneId;
import org.jspecify.annotations.Nullable;

/** The options of a client's request for logs. */
public record LogRequest(boolean stdout, boolean stderr, TaskLogs.Selection selection) {

  /**
   * @throws ApiException 400 for options that are invalid
   */
  public static LogRequest of(Exchange exchange) {
    LogRequest request =
        new LogRequest(
            exchange.flag("stdout"),
            exchange.flag("stderr"),
            selection(exchange, exchange.flag("timestamps")));
    if (!request.stdout() && !request.stderr()) {
      throw new ApiException(400, "Bad parameters: you must choose at least one stream");
    }
    return request;
  }

  /** The lines that a client or another node asks for. */
  static TaskLogs.Selection selection(Exchange exchange, boolean times) {
    return new TaskLogs.Selection(
        tail(exchange),
        exchange.flag("follow"),
        times,
        exchange.flag("details"),
        time(exchange, "since"),
        time(exchange, "until"));
  }

  /** The same request for whole logs. */
  LogRequest withAllLines() {
    return new LogRequest(stdout, stderr, selection.withTail(-1));
  }

  /** The same request for the lines from a time on. */
  LogRequest from(Instant time) {
    TaskLogs.Selection all = selection;
    return new LogRequest(
        stdout,
        stderr,
        new TaskLogs.Selection(-1, all.follow(), all.times(), all.details(), time, all.until()));
  }

  /** Whether no later line is wanted, so that following ends. */
  boolean isOver() {
    Instant until = selection.until();
    return until != null && Instant.now().isAfter(until);
  }

  private static int tail(Exchange exchange) {
    String text = exchange.query("tail");
    if (text == null || text.isEmpty() || text.equals("all")) {
      return -1;
    }
    try {
      return Integer.parseInt(text);
    } catch (NumberFormatException _) {
      throw new ApiException(
          400, "invalid tail '%s': expected \"all\" or a number".formatted(text));
    }
  }

  /** Docker's clients send seconds since 1970, and 0 for no limit. */
  private static @Nullable Instant time(Exchange exchange, String name) {
    String text = exchange.query(name);
    return text == null || text.isEmpty() || text.equals("0")
        ? null
        : RequestTime.parse(name, text, Instant.now(), ZoneId.systemDefault());
  }

  boolean wants(boolean isStderr) {
    return isStderr ? stderr : stdout;
  }
}
