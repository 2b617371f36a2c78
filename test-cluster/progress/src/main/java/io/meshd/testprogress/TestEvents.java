package io.meshd.testprogress;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.FileOutputStream;
import java.io.IOException;
import java.io.OutputStream;
import java.io.UncheckedIOException;
import org.jspecify.annotations.Nullable;
import org.junit.platform.engine.TestExecutionResult;
import org.junit.platform.engine.support.descriptor.ClassSource;
import org.junit.platform.engine.support.descriptor.MethodSource;
import org.junit.platform.launcher.TestExecutionListener;
import org.junit.platform.launcher.TestIdentifier;

/**
 * Appends a line for each event to the file that {@code MESHD_TEST_EVENTS} names, where {@code
 * test-cluster/lib/stage.sh} reads it. All JVMs of a run share the file.
 *
 * <pre>
 * began CLASS
 * ended CLASS
 * passed CLASS#METHOD
 * failed CLASS[#METHOD] MESSAGE
 * </pre>
 */
public final class TestEvents implements TestExecutionListener {
  private static final int LONGEST_LINE = 1000;

  private final @Nullable String file = System.getenv("MESHD_TEST_EVENTS");

  @Override
  public void executionStarted(TestIdentifier test) {
    if (isClass(test)) {
      append("began " + name(test));
    }
  }

  @Override
  public void executionFinished(TestIdentifier test, TestExecutionResult result) {
    if (result.getStatus() == TestExecutionResult.Status.FAILED) {
      append("failed " + name(test) + " " + result.getThrowable().map(String::valueOf).orElse(""));
    } else if (result.getStatus() == TestExecutionResult.Status.SUCCESSFUL && test.isTest()) {
      append("passed " + name(test));
    }
    if (isClass(test)) {
      append("ended " + name(test));
    }
  }

  private static boolean isClass(TestIdentifier test) {
    return test.getSource().orElse(null) instanceof ClassSource;
  }

  private static String name(TestIdentifier test) {
    return switch (test.getSource().orElse(null)) {
      case ClassSource type -> type.getJavaClass().getSimpleName();
      case MethodSource method ->
          method.getJavaClass().getSimpleName() + "#" + method.getMethodName();
      case null, default -> test.getDisplayName();
    };
  }

  private void append(String event) {
    if (file == null) {
      return;
    }
    String line = event.substring(0, Math.min(event.length(), LONGEST_LINE));
    // Unlike a channel, this stream also works on a thread that a test has left interrupted.
    try (OutputStream out = new FileOutputStream(file, true)) {
      out.write((line.replaceAll("\\p{Cntrl}+", " ") + "\n").getBytes(UTF_8));
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }
}
