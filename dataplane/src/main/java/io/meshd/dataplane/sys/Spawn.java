package io.meshd.dataplane.sys;

import static java.lang.foreign.ValueLayout.JAVA_INT;
import static java.lang.foreign.ValueLayout.JAVA_LONG;

import java.lang.foreign.Arena;
import java.lang.foreign.MemorySegment;
import java.util.Arrays;
import java.util.List;
import java.util.stream.Stream;

/**
 * Starts children that inherit descriptors, or the namespaces of the calling thread, which the JDK
 * cannot do: posix_spawn(3).
 */
public final class Spawn {
  // Sizes of the structures in spawn.h, at least those of any C library.
  private static final int ACTIONS_SIZE = 128;
  private static final int ATTRIBUTES_SIZE = 512;
  private static final int SIGNALS_SIZE = 128;

  /**
   * POSIX_SPAWN_SETSID, POSIX_SPAWN_SETSIGMASK and POSIX_SPAWN_SETSIGDEF: no signal is blocked or
   * ignored in the child, whatever the JVM blocks on the calling thread. A daemon that was started
   * by nohup or in a shell's background ignores some, and every child would inherit that.
   */
  private static final short SESSION_AND_SIGNALS = 0x8c;

  private static final MemorySegment POSIX_SPAWN = Libc.function("posix_spawn");
  private static final MemorySegment ACTIONS = Libc.function("posix_spawn_file_actions_init");
  private static final MemorySegment OPEN = Libc.function("posix_spawn_file_actions_addopen");
  private static final MemorySegment DUP2 = Libc.function("posix_spawn_file_actions_adddup2");
  private static final MemorySegment CLOSE_FROM =
      Libc.function("posix_spawn_file_actions_addclosefrom_np");
  private static final MemorySegment ACTIONS_END =
      Libc.function("posix_spawn_file_actions_destroy");
  private static final MemorySegment ATTRIBUTES = Libc.function("posix_spawnattr_init");
  private static final MemorySegment FLAGS = Libc.function("posix_spawnattr_setflags");
  private static final MemorySegment DEFAULT_SIGNALS =
      Libc.function("posix_spawnattr_setsigdefault");

  private Spawn() {}

  /** Starts a child without environment. */
  public static int child(int[] descriptors, String... arguments) {
    return child(descriptors, List.of(), List.of(arguments));
  }

  /**
   * Starts a child in a session of its own. Its standard input, output and error are /dev/null, the
   * given descriptors are numbered from 3 on, and it has no others.
   *
   * @param descriptors moved in this order; none may have the new number of an earlier one
   * @param environment NAME=VALUE
   * @param arguments the path of the program, then its arguments
   * @return the child's process ID, or {@code -errno}; {@code -EINVAL} also for a text with a zero
   *     byte, at which it would end
   */
  public static int child(int[] descriptors, List<String> environment, List<String> arguments) {
    if (Stream.concat(environment.stream(), arguments.stream()).anyMatch(s -> s.contains("\0"))) {
      return -Errno.EINVAL;
    }
    try (Arena arena = Arena.ofConfined()) {
      MemorySegment actions = arena.allocate(ACTIONS_SIZE, 16);
      MemorySegment attributes = arena.allocate(ATTRIBUTES_SIZE, 16);
      MemorySegment signals = arena.allocate(SIGNALS_SIZE, 8).fill((byte) 0xff);
      MemorySegment process = arena.allocate(JAVA_INT);
      MemorySegment argv = pointers(arena, arguments);
      int error = call(ACTIONS, actions.address());
      if (error == 0) {
        error = actions(actions.address(), arena.allocateFrom("/dev/null"), descriptors);
        error = error != 0 ? error : call(ATTRIBUTES, attributes.address());
        error = error != 0 ? error : call(FLAGS, attributes.address(), SESSION_AND_SIGNALS);
        error = error != 0 ? error : call(DEFAULT_SIGNALS, attributes.address(), signals.address());
        error =
            error != 0
                ? error
                : call(
                    POSIX_SPAWN,
                    process.address(),
                    argv.get(JAVA_LONG, 0),
                    actions.address(),
                    attributes.address(),
                    argv.address(),
                    pointers(arena, environment).address());
        var _ = call(ACTIONS_END, actions.address());
      }
      return error != 0 ? -error : process.get(JAVA_INT, 0);
    }
  }

  /** Copies texts, and makes the array of their addresses that ends with a null pointer. */
  private static MemorySegment pointers(Arena arena, List<String> texts) {
    MemorySegment pointers = arena.allocate(JAVA_LONG, texts.size() + 1L);
    for (int i = 0; i < texts.size(); i++) {
      pointers.setAtIndex(JAVA_LONG, i, arena.allocateFrom(texts.get(i)).address());
    }
    return pointers;
  }

  private static int actions(long actions, MemorySegment devNull, int[] descriptors) {
    int error = call(OPEN, actions, 0, devNull.address(), Libc.O_RDWR, 0);
    for (int standard = 1; standard <= 2 && error == 0; standard++) {
      error = call(DUP2, actions, 0, standard);
    }
    for (int i = 0; i < descriptors.length && error == 0; i++) {
      error = call(DUP2, actions, descriptors[i], 3 + i);
    }
    return error != 0 ? error : call(CLOSE_FROM, actions, 3 + descriptors.length);
  }

  /** Calls a function of spawn.h, which returns the error number instead of setting errno. */
  private static int call(MemorySegment function, long... arguments) {
    long[] six = Arrays.copyOf(arguments, 6);
    return (int) Libc.call(function, six[0], six[1], six[2], six[3], six[4], six[5]);
  }
}
