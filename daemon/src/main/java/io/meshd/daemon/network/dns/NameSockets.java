package io.meshd.daemon.network.dns;

import static java.lang.foreign.ValueLayout.JAVA_INT;

import io.meshd.dataplane.sys.DescriptorKeeper;
import io.meshd.dataplane.sys.Libc;
import java.lang.foreign.Arena;
import java.lang.foreign.MemorySegment;
import java.util.HashMap;
import java.util.Map;
import java.util.OptionalInt;

/**
 * Keeps the server's sockets for the next process, so that queries sent during a restart wait
 * there. Otherwise clients would retry after seconds, or not at all after a refusal.
 *
 * <p>Thread-safe.
 */
final class NameSockets {
  private static final int SOL_SOCKET = 1;
  private static final int SO_ACCEPTCONN = 30;

  private final DescriptorKeeper keeper;
  private final String prefix;

  /** Sockets of the previous process that nobody took yet, by name. */
  private final Map<String, Integer> previous;

  /** {@code group}: sets these sockets apart from all others of the keeper. */
  NameSockets(DescriptorKeeper keeper, String group) {
    this.keeper = keeper;
    this.prefix = group + "\t";
    previous = new HashMap<>(keeper.takeAll(prefix));
  }

  /**
   * Takes the previous process's socket, if there is one.
   *
   * @param listening whether the socket must listen; it does not if its network was removed just
   *     before the process ended
   */
  synchronized OptionalInt take(String name, boolean listening) {
    Integer socket = previous.remove(prefix + name);
    if (socket == null) {
      return OptionalInt.empty();
    }
    if (listening && !listens(socket)) {
      drop(name);
      Libc.close(socket);
      return OptionalInt.empty();
    }
    return OptionalInt.of(socket);
  }

  private static boolean listens(int socket) {
    try (Arena arena = Arena.ofConfined()) {
      MemorySegment value = arena.allocate(JAVA_INT);
      MemorySegment length = arena.allocateFrom(JAVA_INT, Integer.BYTES);
      return Libc.getsockopt(socket, SOL_SOCKET, SO_ACCEPTCONN, value.address(), length.address())
              == 0
          && value.get(JAVA_INT, 0) != 0;
    }
  }

  void keep(String name, int socket) {
    keeper.keep(prefix + name, socket);
  }

  /** Removes a socket from the keeper; call it before close, unless the next process needs it. */
  void drop(String name) {
    keeper.drop(prefix + name);
  }

  /** Has the keeper close the dropped sockets now. */
  void letGo() {
    keeper.letGo();
  }

  /** Closes the previous process's sockets that nobody took. */
  synchronized void dropUntaken() {
    previous.forEach(
        (name, socket) -> {
          keeper.drop(name);
          Libc.shutdown(socket, Libc.SHUT_RD);
          Libc.close(socket);
        });
    previous.clear();
  }
}
