package io.meshd.testcluster.harness;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.sun.management.ThreadMXBean;
import java.io.IOException;
import java.lang.management.ManagementFactory;
import java.lang.reflect.Constructor;
import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.Method;
import java.nio.file.DirectoryStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.Objects;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.params.ParameterizedTest;

/**
 * Lets Jazzer run a fuzz target, for {@code test-cluster/fuzz}.
 *
 * <p>A target is a test class with one parameterized test, which takes a {@code byte[]} or a {@code
 * String} and perhaps a temporary directory, and a static method {@code seeds} that returns a
 * stream of such inputs. JUnit replays the seeds; Jazzer begins with them. One instance gets all of
 * Jazzer's inputs.
 *
 * <p>The limit on memory counts all allocations, also garbage. A target with the tag {@code
 * large-results} gets more: a template may produce 16 million characters, and copy them.
 */
public final class FuzzDriver {
  private static final long MAX_CPU_NANOS = 2_000_000_000L;
  private static final ThreadMXBean THREADS = (ThreadMXBean) ManagementFactory.getThreadMXBean();

  private static @Nullable FuzzDriver driver;

  private final Object target;
  private final Method test;
  private final boolean takesText;
  private final long maxAllocatedBytes;
  private final Path directory = Files.createTempDirectory("fuzz");

  private FuzzDriver(Class<?> type) throws IOException, ReflectiveOperationException {
    Constructor<?> constructor = type.getDeclaredConstructor();
    constructor.setAccessible(true);
    target = constructor.newInstance();
    test =
        Arrays.stream(type.getDeclaredMethods())
            .filter(method -> method.isAnnotationPresent(ParameterizedTest.class))
            .findAny()
            .orElseThrow();
    test.setAccessible(true);
    boolean large =
        Arrays.stream(type.getAnnotationsByType(Tag.class))
            .anyMatch(tag -> tag.value().equals("large-results"));
    maxAllocatedBytes = large ? 2L << 30 : 256L << 20;
    takesText = test.getParameterTypes()[0].equals(String.class);
  }

  /** Called by Jazzer. {@code arguments}: the target's class, and the directory for its seeds. */
  public static void fuzzerInitialize(String[] arguments)
      throws IOException, ReflectiveOperationException {
    Class<?> type = Class.forName(arguments[0]);
    Method seeds = type.getDeclaredMethod("seeds");
    seeds.setAccessible(true);
    int number = 0;
    for (Object seed : ((Stream<?>) seeds.invoke(null)).toList()) {
      Files.write(
          Path.of(arguments[1], "seed-" + number++),
          seed instanceof String text ? text.getBytes(UTF_8) : (byte[]) seed);
    }
    driver = new FuzzDriver(type);
  }

  /** Called by Jazzer with each input. Whatever it throws is a finding. */
  public static void fuzzerTestOneInput(byte[] input) throws Throwable {
    FuzzDriver current = Objects.requireNonNull(driver);
    // Only a second run counts, because the first may load and instrument classes.
    if (current.exceededLimit(input) != null) {
      String exceeded = current.exceededLimit(input);
      if (exceeded != null) {
        throw new AssertionError(input.length + " bytes of input took " + exceeded);
      }
    }
  }

  /** Runs the test; returns what it used too much of, or null. */
  private @Nullable String exceededLimit(byte[] input) throws Throwable {
    Object argument = takesText ? new String(input, UTF_8) : input.clone();
    Object[] arguments =
        Arrays.copyOf(new Object[] {argument, directory}, test.getParameterCount());
    long bytesBefore = THREADS.getCurrentThreadAllocatedBytes();
    long nanosBefore = THREADS.getCurrentThreadCpuTime();
    try {
      test.invoke(target, arguments);
    } catch (InvocationTargetException e) {
      throw Objects.requireNonNullElse(e.getCause(), e);
    } finally {
      if (arguments.length > 1) {
        emptyDirectory();
      }
    }
    long bytes = THREADS.getCurrentThreadAllocatedBytes() - bytesBefore;
    long nanos = THREADS.getCurrentThreadCpuTime() - nanosBefore;
    if (bytes > maxAllocatedBytes) {
      return (bytes >> 20) + " MiB";
    }
    return nanos > MAX_CPU_NANOS ? nanos / 1_000_000 + " ms of CPU time" : null;
  }

  private void emptyDirectory() throws IOException {
    try (DirectoryStream<Path> files = Files.newDirectoryStream(directory)) {
      for (Path file : files) {
        Files.delete(file);
      }
    }
  }
}
