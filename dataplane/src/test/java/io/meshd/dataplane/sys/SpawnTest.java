package io.meshd.dataplane.sys;

import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.lang.foreign.Arena;
import java.lang.foreign.MemorySegment;
import java.lang.foreign.ValueLayout;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.function.Predicate;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class SpawnTest {
  private static final int SIG_BLOCK = 0;
  private static final int SIG_UNBLOCK = 1;
  private static final int SIGTERM = 15;

  // The JVM does nothing with this signal.
  private static final long SIGWINCH = 28;
  private static final long SIG_DFL = 0;
  private static final long SIG_IGN = 1;

  @TempDir Path folder;

  @Test
  void childBlocksNoSignal() throws Throwable {
    changeMask(SIG_BLOCK);
    try {
      assertEquals("0".repeat(16), signalsOfChild("SigBlk"));
    } finally {
      changeMask(SIG_UNBLOCK);
    }
  }

  @Test
  void childIgnoresNoSignal() throws Throwable {
    handle(SIG_IGN);
    try {
      assertEquals("0".repeat(16), signalsOfChild("SigIgn"));
    } finally {
      handle(SIG_DFL);
    }
  }

  @Test
  void childHasGivenEnvironmentOnly() {
    String expected = "A=1 2\0B=\0";
    assertEquals(expected, readByChild("environ", List.of("A=1 2", "B="), expected::equals));
    int refused = Spawn.child(new int[0], List.of("A=1\0002"), List.of("/bin/true"));
    assertEquals(-Errno.EINVAL, refused);
  }

  /** A set of signals as proc_pid_status(5) shows it. */
  private String signalsOfChild(String name) {
    Pattern line = Pattern.compile(name + ":\t(\\w{16})\n");
    Matcher found = line.matcher(readByChild("status", List.of(), s -> line.matcher(s).find()));
    assertTrue(found.find());
    return found.group(1);
  }

  /** A file of the child's in /proc. A shell would change signals and environment itself. */
  private String readByChild(String file, List<String> environment, Predicate<String> whole) {
    Path answer = folder.resolve(file);
    int child =
        Spawn.child(
            new int[0], environment, List.of("/bin/cp", "/proc/self/" + file, answer.toString()));
    assertTrue(child > 0, "errno " + -child);
    return await().ignoreExceptions().until(() -> Files.readString(answer), whole);
  }

  private static void handle(long handler) throws Throwable {
    long before = Libc.call(Libc.function("signal"), SIGWINCH, handler, 0L, 0L, 0L, 0L);
    assertTrue(before >= 0);
  }

  private static void changeMask(int how) throws Throwable {
    try (Arena arena = Arena.ofConfined()) {
      MemorySegment signals = arena.allocate(128, 8);
      signals.set(ValueLayout.JAVA_LONG, 0, 1L << (SIGTERM - 1));
      long error =
          Libc.call(Libc.function("pthread_sigmask"), how, signals.address(), 0L, 0L, 0L, 0L);
      assertEquals(0, (int) error);
    }
  }
}
