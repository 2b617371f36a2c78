package io.meshd.dataplane.sys.netlink;

import static java.lang.foreign.ValueLayout.JAVA_INT;
import static java.lang.foreign.ValueLayout.JAVA_LONG;
import static java.lang.foreign.ValueLayout.JAVA_SHORT;

import io.meshd.dataplane.sys.Errno;
import io.meshd.dataplane.sys.Libc;
import io.meshd.dataplane.sys.thread.ControlLoop;
import java.io.IOException;
import java.lang.foreign.Arena;
import java.lang.foreign.MemorySegment;
import java.nio.file.Path;

/**
 * Calls a listener, on a thread of its own, after notifications of a netlink(7) multicast group.
 */
public final class NetlinkWatch implements AutoCloseable {
  private static final int AF_NETLINK = 16;
  private static final int MSG_DONTWAIT = 0x40;

  private final int socket;

  /** An eventfd that ends the thread, which then closes both descriptors. */
  private final int stop;

  private NetlinkWatch(int socket, int stop) {
    this.socket = socket;
    this.stop = stop;
  }

  /**
   * Subscribes to a group in a network namespace.
   *
   * @param group its number, from 1 to 32
   * @param listener may be called once more after {@link #close}
   */
  public static NetlinkWatch start(Path netns, int family, int group, Runnable listener)
      throws IOException {
    String what = "cannot subscribe to netlink notifications";
    int socket = NetlinkSocket.call(netns, family, what, NetlinkSocket::duplicate);
    try (Arena arena = Arena.ofConfined()) {
      // struct sockaddr_nl: family, port, groups.
      MemorySegment address = arena.allocateFrom(JAVA_INT, AF_NETLINK, 0, 1 << (group - 1));
      Errno.check(Libc.bind(socket, address, (int) address.byteSize()), what);
      NetlinkWatch watch =
          new NetlinkWatch(socket, Errno.check(Libc.eventfd(0, Libc.O_CLOEXEC), what));
      new ControlLoop("meshd-netlink", "follow netlink notifications", () -> watch.run(listener))
          .untilSuccess()
          .neverStuck()
          .onPlatformThread()
          .start();
      return watch;
    } catch (IOException e) {
      Libc.close(socket);
      throw e;
    }
  }

  private void run(Runnable listener) {
    try (Arena arena = Arena.ofConfined()) {
      // Two of struct pollfd.
      MemorySegment polled = arena.allocateFrom(JAVA_INT, stop, Libc.POLLIN, socket, Libc.POLLIN);
      long discarded = arena.allocate(1).address();
      while (Libc.poll(polled, 2, -1) < 0 || polled.get(JAVA_SHORT, 6) == 0) {
        while (Libc.recv(socket, discarded, 1, MSG_DONTWAIT) > 0) {
          // One call of the listener serves a whole burst.
        }
        listener.run();
      }
    }
    Libc.close(socket);
    Libc.close(stop);
  }

  /** To be called once. Does not wait for the listener, which may need the caller's lock. */
  @Override
  public void close() {
    try (Arena arena = Arena.ofConfined()) {
      Libc.write(stop, arena.allocateFrom(JAVA_LONG, 1L).address(), Long.BYTES);
    }
  }
}
