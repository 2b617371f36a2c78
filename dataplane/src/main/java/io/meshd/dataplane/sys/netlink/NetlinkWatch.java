package io.meshd.dataplane.sys.netlink;

import static java.lang.foreign.ValueLayout.JAVA_INT;

import io.meshd.dataplane.sys.EpollEvents;
import io.meshd.dataplane.sys.Errno;
import io.meshd.dataplane.sys.Libc;
import io.meshd.dataplane.sys.thread.ControlLoop;
import java.io.IOException;
import java.lang.foreign.Arena;
import java.lang.foreign.MemorySegment;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * Calls a listener after notifications of netlink(7) multicast groups. All watches share one
 * thread, which the first one starts. A watch keeps its namespace alive until it is closed.
 */
public final class NetlinkWatch implements AutoCloseable {
  private static final int AF_NETLINK = 16;
  private static final int MSG_DONTWAIT = 0x40;

  /** The most notifications that one turn discards, so that a flood delays no other watch. */
  private static final int BURST = 256;

  /** The listeners by their sockets. Also the lock of this class. */
  private static final Map<Integer, Runnable> LISTENERS = new HashMap<>();

  private static int epoll = -1;

  private final int socket;

  private NetlinkWatch(int socket) {
    this.socket = socket;
  }

  /**
   * Subscribes to groups in a network namespace.
   *
   * @param listener should return soon. It may be called once more after {@link #close}
   * @param groups their numbers, from 1 to 32
   */
  public static NetlinkWatch start(Path netns, int family, Runnable listener, int... groups)
      throws IOException {
    String what = "cannot subscribe to netlink notifications";
    int mask = 0;
    for (int group : groups) {
      mask |= 1 << (group - 1);
    }
    int socket = NetlinkSocket.call(netns, family, what, NetlinkSocket::duplicate);
    try (Arena arena = Arena.ofConfined()) {
      // struct sockaddr_nl: family, port, groups.
      MemorySegment address = arena.allocateFrom(JAVA_INT, AF_NETLINK, 0, mask);
      Errno.check(Libc.bind(socket, address, (int) address.byteSize()), what);
      EpollEvents event = new EpollEvents(1);
      event.set(0, EpollEvents.IN, socket);
      synchronized (LISTENERS) {
        Errno.check(Libc.epollCtl(epoll(what), Libc.EPOLL_CTL_ADD, socket, event.address()), what);
        LISTENERS.put(socket, listener);
      }
      return new NetlinkWatch(socket);
    } catch (IOException e) {
      Libc.close(socket);
      throw e;
    }
  }

  private static int epoll(String what) throws IOException {
    if (epoll < 0) {
      int opened = Errno.check(Libc.epollCreate1(Libc.EPOLL_CLOEXEC), what);
      new ControlLoop("meshd-netlink", "follow netlink notifications", () -> run(opened))
          .untilSuccess()
          .neverStuck()
          .onPlatformThread()
          .start();
      epoll = opened;
    }
    return epoll;
  }

  private static void run(int epoll) {
    EpollEvents event = new EpollEvents(1);
    try (Arena arena = Arena.ofConfined()) {
      long discarded = arena.allocate(1).address();
      for (; ; ) {
        Runnable listener =
            Libc.epollWait(epoll, event.address(), 1, -1) == 1
                ? drain((int) event.data(0), discarded)
                : null;
        if (listener != null) {
          listener.run();
        }
      }
    }
  }

  /** Returns the socket's listener, or null if its watch was closed meanwhile. */
  private static @Nullable Runnable drain(int socket, long discarded) {
    synchronized (LISTENERS) {
      Runnable listener = LISTENERS.get(socket);
      int left = listener == null ? 0 : BURST;
      while (left-- > 0 && Libc.recv(socket, discarded, 1, MSG_DONTWAIT) > 0) {
        // One call of the listener serves a whole burst.
      }
      return listener;
    }
  }

  /** To be called once. Does not wait for the listener, which may need the caller's lock. */
  @Override
  public void close() {
    synchronized (LISTENERS) {
      LISTENERS.remove(socket);
      // A child process may have a copy of the socket until it executes its program.
      Libc.epollCtl(epoll, Libc.EPOLL_CTL_DEL, socket, 0);
      Libc.close(socket);
    }
  }
}
