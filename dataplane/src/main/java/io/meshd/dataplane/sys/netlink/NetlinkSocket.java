package io.meshd.dataplane.sys.netlink;

import io.meshd.dataplane.sys.Errno;
import io.meshd.dataplane.sys.Libc;
import io.meshd.dataplane.sys.Netns;
import java.io.IOException;
import java.lang.foreign.Arena;
import java.lang.foreign.MemorySegment;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.nio.file.Path;
import java.util.List;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * A netlink(7) socket for requests to the kernel, one at a time. A message is a struct nlmsghdr,
 * then the structure of its type, then {@link NetlinkAttributes}.
 *
 * <pre>
 *  0 length (4) | 4 type (2) | 6 flags (2) | 8 sequence (4) | 12 port (4) | 16 the rest
 * </pre>
 */
public final class NetlinkSocket implements AutoCloseable {
  // Netlink families.
  public static final int ROUTE = 0;
  public static final int SOCK_DIAG = 4;
  public static final int XFRM = 6;
  public static final int NETFILTER = 12;

  // Flags of a request.
  public static final int ACK = 0x4;
  public static final int REPLACE = 0x100;
  public static final int EXCLUSIVE = 0x200;
  public static final int CREATE = 0x400;
  public static final int APPEND = 0x800;

  private static final int REQUEST = 0x1;
  private static final int DUMP = 0x300;

  private static final int AF_NETLINK = 16;
  private static final int SOCK_RAW = 3;
  private static final int SOL_NETLINK = 270;
  private static final int CAP_ACK = 10;
  private static final int EXT_ACK = 11;

  private static final int HEADER = 16;
  private static final short ERROR = 2;
  private static final short DONE = 3;

  /** Type of the attribute that explains an error. */
  private static final int EXPLANATION = 1;

  /** The size of the buffer; the kernel's answers are no longer. */
  private static final int BUFFER_BYTES = 64 * 1024;

  private final int socket;
  private final Arena arena = Arena.ofConfined();
  private final MemorySegment memory = arena.allocate(BUFFER_BYTES, 8);
  private final ByteBuffer buffer = memory.asByteBuffer().order(ByteOrder.nativeOrder());

  private NetlinkSocket(int socket) {
    this.socket = socket;
  }

  /** Requests that are made with one socket. */
  @FunctionalInterface
  public interface Requests<T> {
    T run(NetlinkSocket socket) throws IOException;
  }

  /** {@link Requests} without a result. */
  @FunctionalInterface
  public interface Changes {
    void run(NetlinkSocket socket) throws IOException;
  }

  /** Receives each message of an answer, without header, in a buffer that is reused. */
  @FunctionalInterface
  public interface Sink {
    void accept(ByteBuffer message) throws IOException;
  }

  /** The kernel refused a request. */
  public static final class Refusal extends IOException {
    private static final long serialVersionUID = 1L;
    private final int errno;

    Refusal(int errno, String words) {
      super(words);
      this.errno = errno;
    }

    public int errno() {
      return errno;
    }
  }

  /** The kernel was built without a netlink family. */
  public static final class Unsupported extends IOException {
    private static final long serialVersionUID = 1L;

    Unsupported(String message) {
      super(message);
    }
  }

  /**
   * Opens a socket in a network namespace, and runs the work with it on a thread in there.
   *
   * @param netns null for the daemon's own
   * @param what start of the error sentence: "cannot read routes"
   */
  public static <T> T call(@Nullable Path netns, int family, String what, Requests<T> requests)
      throws IOException {
    try {
      return Netns.callIo(netns, () -> call(family, requests));
    } catch (Refusal e) {
      String where = netns == null ? "" : " in " + netns;
      throw new IOException(what + where + ": " + e.getMessage(), e);
    }
  }

  /** {@link #call(Path, int, String, Requests)} for rtnetlink(7). */
  public static <T> T call(@Nullable Path netns, String what, Requests<T> requests)
      throws IOException {
    return call(netns, ROUTE, what, requests);
  }

  /** {@link #call(Path, String, Requests)} without a result. */
  public static void run(@Nullable Path netns, String what, Changes changes) throws IOException {
    var _ =
        call(
            netns,
            what,
            socket -> {
              changes.run(socket);
              return true;
            });
  }

  private static <T> T call(int family, Requests<T> requests) throws IOException {
    int socket = Libc.socket(AF_NETLINK, SOCK_RAW | Libc.SOCK_CLOEXEC, family);
    if (socket == -Errno.EPROTONOSUPPORT) {
      throw new Unsupported("cannot open a netlink socket: " + Libc.strerror(-socket));
    }
    Errno.check(socket, "cannot open a netlink socket");
    try (NetlinkSocket open = new NetlinkSocket(socket)) {
      // Errors then carry an explanation, and do not repeat the whole request.
      Libc.setsockopt(socket, SOL_NETLINK, CAP_ACK, 1);
      Libc.setsockopt(socket, SOL_NETLINK, EXT_ACK, 1);
      return requests.run(open);
    }
  }

  /**
   * Requests a change and waits until it is made.
   *
   * @throws Refusal with the kernel's words
   */
  public void change(int type, int flags, byte[]... parts) throws IOException {
    send(type, ACK | flags, parts);
    receive();
    throwIfRefused(0);
  }

  /** Makes changes, and ignores a refusal with one of these error numbers. */
  public void ignoring(Set<Integer> errnos, Changes changes) throws IOException {
    try {
      changes.run(this);
    } catch (Refusal e) {
      if (!errnos.contains(e.errno())) {
        throw e;
      }
    }
  }

  /**
   * Requests changes of which all are made or none, and waits until that is done.
   *
   * @param requests a batch of nfnetlink (linux/netfilter/nfnetlink.h), each message as {@link
   *     #request} builds it. The last change has {@link #ACK}: its answer comes after all refusals
   * @throws Refusal with the kernel's words for the first change that it refused
   */
  public void changeTogether(List<byte[]> requests) throws IOException {
    send(NetlinkAttributes.join(requests.toArray(byte[][]::new)));
    receive();
    throwIfRefused(0);
  }

  /** Requests one object. The answer has no header, and is valid until the next request. */
  public ByteBuffer get(int type, byte[]... parts) throws IOException {
    send(type, 0, parts);
    receive();
    if (buffer.getShort(4) == ERROR) {
      throwIfRefused(0);
    }
    return body(0);
  }

  /** Requests all objects of a type. */
  public void list(int type, Sink sink, byte[]... parts) throws IOException {
    send(type, DUMP, parts);
    for (; ; ) {
      int end = receive();
      for (int at = 0; at < end; at += NetlinkAttributes.padded(buffer.getInt(at))) {
        short answer = buffer.getShort(at + 4);
        if (answer == DONE || answer == ERROR) {
          throwIfRefused(at);
          return;
        }
        sink.accept(body(at));
      }
    }
  }

  private ByteBuffer body(int at) {
    return NetlinkAttributes.part(buffer, at + HEADER, buffer.getInt(at) - HEADER);
  }

  /** Reads an ERROR or DONE message: an error number, 0 for success, and an explanation. */
  private void throwIfRefused(int at) throws Refusal {
    int error = -buffer.getInt(at + HEADER);
    if (error == 0) {
      return;
    }
    // An ERROR message repeats the request's header after the number.
    int more = HEADER + 4 + (buffer.getShort(at + 4) == ERROR ? HEADER : 0);
    String explanation =
        new NetlinkAttributes(NetlinkAttributes.part(buffer, at + more, buffer.getInt(at) - more))
            .text(EXPLANATION);
    String words = Libc.strerror(error);
    throw new Refusal(error, explanation.isEmpty() ? words : words + " (" + explanation + ")");
  }

  /** Builds a request. */
  public static byte[] request(int type, int flags, byte[]... parts) {
    byte[] rest = NetlinkAttributes.join(parts);
    int length = HEADER + rest.length;
    return ByteBuffer.allocate(length)
        .order(ByteOrder.nativeOrder())
        .putInt(length)
        .putShort((short) type)
        .putShort((short) (REQUEST | flags))
        .put(HEADER, rest)
        .array();
  }

  /**
   * Returns a descriptor that keeps this socket open after the request, for the caller to close.
   */
  public int duplicate() throws IOException {
    return Errno.check(
        Libc.fcntl(socket, Libc.F_DUPFD_CLOEXEC, 0), "cannot duplicate a netlink socket");
  }

  private void send(int type, int flags, byte[]... parts) throws IOException {
    send(request(type, flags, parts));
  }

  private void send(byte[] requests) throws IOException {
    buffer.clear().put(requests);
    long sent = Libc.send(socket, memory.address(), requests.length, 0);
    if (sent < 0) {
      throw Errno.failure(sent, "cannot send a netlink request");
    }
  }

  private int receive() throws IOException {
    long length = Libc.recv(socket, memory.address(), BUFFER_BYTES, 0);
    if (length < 0) {
      throw Errno.failure(length, "cannot read the netlink response");
    }
    return (int) length;
  }

  @Override
  public void close() {
    Libc.close(socket);
    arena.close();
  }
}
