package io.meshd.daemon.host.linux;

import java.io.IOException;
import java.util.ArrayList;
import java.util.List;

/** Collects the errors of a teardown: every step is tried, all errors are reported at its end. */
public final class ErrorList {
  private final List<String> found = new ArrayList<>();

  /** A step that may fail without stopping the next one. */
  @FunctionalInterface
  public interface Step {
    void run() throws IOException;
  }

  public void attempt(Step step) {
    try {
      step.run();
    } catch (IOException e) {
      add(e);
    } catch (OutOfMemoryError e) {
      // A refused thread, process or buffer; a full heap ends the JVM instead.
      found.add(String.valueOf(e.getMessage()));
    }
  }

  public void add(IOException error) {
    if (error instanceof LinuxException linux) {
      found.addAll(linux.problems());
    } else {
      found.add(error.getMessage() == null ? error.toString() : error.getMessage());
    }
  }

  public void throwIfAny() throws LinuxException {
    if (!found.isEmpty()) {
      throw new LinuxException(found);
    }
  }
}
