package io.meshd.cli.service;

import io.meshd.cli.grammar.TimeSpec;
import io.meshd.cli.http.ApiClient;
import java.time.Instant;
import picocli.CommandLine.Option;

/** The flags of {@code service logs} and {@code stack logs}. */
public final class LogFlags {
  @Option(
      names = {"-f", "--follow"},
      description = "Follow log output")
  public boolean follow;

  @Option(
      names = {"-n", "--tail"},
      paramLabel = "string",
      description = "Number of lines to show from the end of the logs (default \"all\")")
  String tail = "all";

  @Option(
      names = {"-t", "--timestamps"},
      description = "Show timestamps")
  public boolean timestamps;

  @Option(names = "--details", description = "Show extra details provided to logs")
  public boolean details;

  @Option(names = "--no-resolve", description = "Do not map IDs to Names in output")
  boolean noResolve;

  @Option(names = "--no-task-ids", description = "Do not include task IDs in output")
  boolean noTaskIds;

  @Option(names = "--no-trunc", description = "Do not truncate output")
  boolean noTrunc;

  @Option(names = "--raw", description = "Do not neatly format logs")
  public boolean raw;

  @Option(
      names = "--since",
      paramLabel = "string",
      description =
          "Show logs since timestamp (e.g. \"2013-01-02T13:23:37Z\") or relative (e.g. \"42m\" for 42"
              + " minutes)")
  String since = "";

  /** Docker has it for containers only. */
  @Option(
      names = "--until",
      paramLabel = "string",
      description = "Show logs before a timestamp or relative time (same formats as --since)")
  String until = "";

  /** The end of the request's path, for lines with or without their times and details. */
  public String request(boolean withTimes, boolean withDetails) {
    Instant now = Instant.now();
    return "/logs?stdout=1&stderr=1&follow=%d&timestamps=%d&details=%d&tail=%s"
            .formatted(
                follow ? 1 : 0, withTimes ? 1 : 0, withDetails ? 1 : 0, ApiClient.encode(tail))
        + (since.isEmpty() ? "" : "&since=" + TimeSpec.seconds(since, now))
        + (until.isEmpty() ? "" : "&until=" + TimeSpec.seconds(until, now));
  }
}
