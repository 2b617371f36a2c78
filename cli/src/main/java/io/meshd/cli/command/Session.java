package io.meshd.cli.command;

import io.meshd.cli.grammar.Failure;
import io.meshd.cli.http.ApiClient;
import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStream;
import java.io.InputStreamReader;
import java.io.PrintStream;
import java.nio.charset.StandardCharsets;

/**
 * The daemon and the streams of one run of meshctl.
 *
 * @param terminal whether {@code out} is a terminal
 */
public record Session(
    ApiClient api,
    InputStream in,
    PrintStream out,
    PrintStream err,
    boolean terminal,
    WaitClock clock,
    DockerClient docker) {
  /** This session with all its messages on standard error. */
  public Session onStandardError() {
    return new Session(api, in, err, err, false, clock, docker);
  }

  /**
   * Passes on a task's output unchanged and immediately.
   *
   * @throws Failure if it cannot be written, as on a full disk
   */
  public void pass(boolean stderr, byte[] bytes) {
    PrintStream target = stderr ? err : out;
    target.write(bytes, 0, bytes.length);
    if (target.checkError()) {
      throw new Failure(
          "error writing to standard %s: the output is incomplete"
              .formatted(stderr ? "error" : "output"));
    }
  }

  /** Reads a line of what the user types, without spaces around it; empty at the end of input. */
  public String readLine() {
    try {
      String line =
          new BufferedReader(new InputStreamReader(in, StandardCharsets.UTF_8)).readLine();
      return line == null ? "" : line.strip();
    } catch (IOException e) {
      throw new Failure(String.valueOf(e.getMessage()));
    }
  }
}
