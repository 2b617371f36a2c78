package io.meshd.dataplane.sys;

import static java.lang.foreign.ValueLayout.JAVA_INT;
import static java.lang.foreign.ValueLayout.JAVA_LONG;

import java.lang.foreign.Arena;
import java.lang.foreign.FunctionDescriptor;
import java.lang.foreign.Linker;
import java.lang.foreign.MemorySegment;
import java.lang.foreign.StructLayout;
import java.lang.invoke.MethodHandle;
import java.lang.invoke.VarHandle;
import java.lang.ref.Reference;

/**
 * System calls, one method each, named as in section 2 of the manual. A method returns the call's
 * result, or {@code -errno} ({@link Errno} names the numbers) if the call failed; no method throws.
 * After the first call on a thread, only {@code setsockopt} and methods with a String parameter
 * allocate. Methods of the hot path take addresses, because slicing a segment would create an
 * object; callers keep the addresses in bounds.
 *
 * <p>This file is long because it is a flat list: an address and a method for each call.
 */
@SuppressWarnings("restricted") // FFM calls; other code goes through this class
public final class Libc {
  public static final int O_RDWR = 2;
  public static final int O_RDONLY = 0;
  public static final int O_NOCTTY = 0x100;
  public static final int O_NONBLOCK = 0x800;
  public static final int O_CLOEXEC = 0x80000;

  public static final int AF_UNIX = 1;
  public static final int AF_INET = 2;
  public static final int AF_INET6 = 10;
  public static final int SOCK_STREAM = 1;
  public static final int SOCK_DGRAM = 2;
  public static final int SOCK_NONBLOCK = 0x800;
  public static final int SOCK_CLOEXEC = 0x80000;

  public static final int CLONE_FS = 0x200;
  public static final int CLONE_NEWNS = 0x20000;
  public static final int CLONE_NEWUTS = 0x4000000;
  public static final int CLONE_NEWNET = 0x40000000;
  public static final int MS_BIND = 0x1000;
  public static final int MS_REC = 0x4000;
  public static final int MS_SLAVE = 0x80000;
  public static final int MNT_DETACH = 2;
  public static final int POLLIN = 1;
  public static final int POLLOUT = 4;
  public static final int EFD_CLOEXEC = 0x80000;
  public static final int EFD_NONBLOCK = 0x800;

  public static final int MSG_NOSIGNAL = 0x4000;
  public static final int MSG_MORE = 0x8000;
  public static final int SHUT_RD = 0;
  public static final int SHUT_WR = 1;
  public static final int SPLICE_F_MOVE = 1;
  public static final int SPLICE_F_NONBLOCK = 2;
  public static final int F_SETPIPE_SZ = 1031;

  public static final int PROT_READ = 1;
  public static final int PROT_WRITE = 2;
  public static final int MAP_SHARED = 1;

  public static final int EPOLL_CLOEXEC = 0x80000;
  public static final int EPOLL_CTL_ADD = 1;
  public static final int EPOLL_CTL_DEL = 2;
  public static final int EPOLL_CTL_MOD = 3;

  /** Number of bpf(2), which the C library does not wrap; for -1 the kernel returns ENOSYS. */
  private static final long SYS_BPF =
      switch (System.getProperty("os.arch")) {
        case "amd64" -> 321;
        case "aarch64", "riscv64" -> 280;
        default -> -1;
      };

  // The C library wraps these only from glibc 2.30 on.
  private static final boolean AMD64 = "amd64".equals(System.getProperty("os.arch"));
  private static final long SYS_GETTID = AMD64 ? 186 : 178;
  private static final long SYS_TGKILL = AMD64 ? 234 : 131;

  // Equal on all architectures, as all numbers from 424 on (asm-generic/unistd.h).
  private static final long SYS_PIDFD_OPEN = 434;
  private static final long SYS_PIDFD_GETFD = 438;

  public static final int F_DUPFD_CLOEXEC = 1030;
  public static final int SIGKILL = 9;

  /** The size of {@code struct statvfs} in 64-bit words. */
  public static final int STATVFS_WORDS = 14;

  private static final int LONGEST_ERROR = 1024;

  private static final Linker LINKER = Linker.nativeLinker();
  private static final StructLayout STATE_LAYOUT = Linker.Option.captureStateLayout();
  private static final VarHandle ERRNO =
      STATE_LAYOUT.varHandle(StructLayout.PathElement.groupElement("errno"));

  /** Memory that a call writes errno to: one per thread, which makes one call at a time. */
  private static final ThreadLocal<MemorySegment> CALL_STATE =
      ThreadLocal.withInitial(() -> Arena.ofAuto().allocate(STATE_LAYOUT));

  /**
   * Signature shared by all functions, because linking one more signature takes milliseconds at
   * every start: six 64-bit arguments and a 64-bit result. A function ignores surplus arguments (in
   * the ABIs of x86-64 and AArch64 the caller cleans up registers and stack), and an int result is
   * the lower half. On Linux, variadic functions take their arguments the same way.
   */
  private static final FunctionDescriptor SIGNATURE =
      FunctionDescriptor.of(
          JAVA_LONG, JAVA_LONG, JAVA_LONG, JAVA_LONG, JAVA_LONG, JAVA_LONG, JAVA_LONG);

  /** Calls the function at the address that is its first argument. */
  private static final MethodHandle DOWNCALL =
      LINKER.downcallHandle(SIGNATURE, Linker.Option.captureCallState("errno"));

  private static final MemorySegment OPEN = function("open");
  private static final MemorySegment CLOSE = function("close");
  private static final MemorySegment READ = function("read");
  private static final MemorySegment WRITE = function("write");
  private static final MemorySegment WRITEV = function("writev");
  private static final MemorySegment IOCTL = function("ioctl");
  private static final MemorySegment POLL = function("poll");
  private static final MemorySegment EVENTFD = function("eventfd");
  private static final MemorySegment SETNS = function("setns");
  private static final MemorySegment UNSHARE = function("unshare");
  private static final MemorySegment MOUNT = function("mount");
  private static final MemorySegment UMOUNT2 = function("umount2");
  private static final MemorySegment STATVFS = function("statvfs");
  private static final MemorySegment SOCKET = function("socket");
  private static final MemorySegment BIND = function("bind");
  private static final MemorySegment SETSOCKOPT = function("setsockopt");
  private static final MemorySegment GETSOCKOPT = function("getsockopt");
  private static final MemorySegment ACCEPT4 = function("accept4");
  private static final MemorySegment CONNECT = function("connect");
  private static final MemorySegment LISTEN = function("listen");
  private static final MemorySegment GETSOCKNAME = function("getsockname");
  private static final MemorySegment RECV = function("recv");
  private static final MemorySegment SEND = function("send");
  private static final MemorySegment SHUTDOWN = function("shutdown");
  private static final MemorySegment SPLICE = function("splice");
  private static final MemorySegment PIPE2 = function("pipe2");
  private static final MemorySegment FCNTL = function("fcntl");
  private static final MemorySegment DUP3 = function("dup3");
  private static final MemorySegment EPOLL_CREATE1 = function("epoll_create1");
  private static final MemorySegment EPOLL_CTL = function("epoll_ctl");
  private static final MemorySegment EPOLL_WAIT = function("epoll_wait");
  private static final MemorySegment SCHED_SETSCHEDULER = function("sched_setscheduler");
  private static final MemorySegment CLOCK_GETTIME = function("clock_gettime");
  private static final MemorySegment SCHED_SETAFFINITY = function("sched_setaffinity");
  private static final MemorySegment SCHED_GETAFFINITY = function("sched_getaffinity");
  private static final MemorySegment MMAP = function("mmap");
  private static final MemorySegment MUNMAP = function("munmap");
  private static final MemorySegment SYSCALL = function("syscall");
  private static final MemorySegment MEMFD_CREATE = function("memfd_create");
  private static final MemorySegment KILL = function("kill");
  private static final MemorySegment WAITPID = function("waitpid");
  private static final MemorySegment SENDMMSG = function("sendmmsg");
  private static final MemorySegment RECVMMSG = function("recvmmsg");
  private static final MemorySegment STRERROR = function("strerror");
  private static final MemorySegment SCHED_GETCPU = function("sched_getcpu");

  private Libc() {}

  /** Links all functions, which takes a tenth of a second; otherwise the first call does. */
  public static void link() {
    // Initialising this class links them.
  }

  public static int open(String path, int flags) {
    try (Arena arena = Arena.ofConfined()) {
      return intResult(call(OPEN, arena.allocateFrom(path).address(), flags, 0, 0, 0, 0));
    }
  }

  public static int close(int fd) {
    return intResult(call(CLOSE, fd, 0, 0, 0, 0, 0));
  }

  /**
   * @param address start of {@code length} bytes that stay allocated during the call
   */
  public static long read(int fd, long address, long length) {
    return result(call(READ, fd, address, length, 0, 0, 0));
  }

  /**
   * @param address start of {@code length} bytes that stay allocated during the call
   */
  public static long write(int fd, long address, long length) {
    return result(call(WRITE, fd, address, length, 0, 0, 0));
  }

  /**
   * @param iovecs address of {@code count} entries as {@code Iovecs} lays them out
   */
  public static long writev(int fd, long iovecs, int count) {
    return result(call(WRITEV, fd, iovecs, count, 0, 0, 0));
  }

  public static int ioctl(int fd, long request, MemorySegment argument) {
    try {
      return intResult(call(IOCTL, fd, request, argument.address(), 0, 0, 0));
    } finally {
      Reference.reachabilityFence(argument);
    }
  }

  /** Makes a request whose argument is a number, not a pointer to one. */
  public static int ioctl(int fd, long request, long argument) {
    return intResult(call(IOCTL, fd, request, argument, 0, 0, 0));
  }

  /**
   * @param descriptors {@code count} of struct pollfd: int fd, short events, short revents
   * @param timeoutMillis -1 waits for ever
   */
  public static int poll(MemorySegment descriptors, long count, int timeoutMillis) {
    try {
      return intResult(call(POLL, descriptors.address(), count, timeoutMillis, 0, 0, 0));
    } finally {
      Reference.reachabilityFence(descriptors);
    }
  }

  public static int eventfd(int initial, int flags) {
    return intResult(call(EVENTFD, initial, flags, 0, 0, 0, 0));
  }

  /** Moves only the calling thread to the namespace. */
  public static int setns(int fd, int type) {
    return intResult(call(SETNS, fd, type, 0, 0, 0, 0));
  }

  /** Moves only the calling thread, and the threads it creates later. */
  public static int unshare(int flags) {
    return intResult(call(UNSHARE, flags, 0, 0, 0, 0, 0));
  }

  /** Mounts without type and data, which a bind mount and a change of propagation do not have. */
  public static int mount(String source, String target, int flags) {
    try (Arena arena = Arena.ofConfined()) {
      return intResult(
          call(
              MOUNT,
              arena.allocateFrom(source).address(),
              arena.allocateFrom(target).address(),
              0,
              flags,
              0,
              0));
    }
  }

  public static int umount2(String target, int flags) {
    try (Arena arena = Arena.ofConfined()) {
      return intResult(call(UMOUNT2, arena.allocateFrom(target).address(), flags, 0, 0, 0, 0));
    }
  }

  /** {@code words}: {@link #STATVFS_WORDS} of them, which receive the structure. */
  public static int statvfs(String path, long[] words) {
    try (Arena arena = Arena.ofConfined()) {
      MemorySegment stat = arena.allocate(JAVA_LONG, STATVFS_WORDS);
      long result = call(STATVFS, arena.allocateFrom(path).address(), stat.address(), 0, 0, 0, 0);
      MemorySegment.copy(stat, JAVA_LONG, 0, words, 0, STATVFS_WORDS);
      return intResult(result);
    }
  }

  public static int socket(int domain, int type, int protocol) {
    return intResult(call(SOCKET, domain, type, protocol, 0, 0, 0));
  }

  public static int bind(int fd, MemorySegment address, int length) {
    try {
      return intResult(call(BIND, fd, address.address(), length, 0, 0, 0));
    } finally {
      Reference.reachabilityFence(address);
    }
  }

  /**
   * @param address of {@code length} bytes as {@code SocketAddress} lays it out
   */
  public static int bind(int fd, long address, int length) {
    return intResult(call(BIND, fd, address, length, 0, 0, 0));
  }

  public static int setsockopt(int fd, int level, int name, int value) {
    try (Arena arena = Arena.ofConfined()) {
      MemorySegment option = arena.allocateFrom(JAVA_INT, value);
      return intResult(call(SETSOCKOPT, fd, level, name, option.address(), 4, 0));
    }
  }

  /**
   * @param value address of the option's value, of {@code length} bytes
   */
  public static int setsockopt(int fd, int level, int name, long value, int length) {
    return intResult(call(SETSOCKOPT, fd, level, name, value, length, 0));
  }

  /**
   * @param value address that the option's value is written to
   * @param length address of an int: the size of that memory, then of the value
   */
  public static int getsockopt(int fd, int level, int name, long value, long length) {
    return intResult(call(GETSOCKOPT, fd, level, name, value, length, 0));
  }

  /**
   * @param address that the peer's address is written to, as {@code SocketAddress} lays it out
   * @param length address of an int: the size of that memory, then of the peer's address
   */
  public static int accept4(int fd, long address, long length, int flags) {
    return intResult(call(ACCEPT4, fd, address, length, flags, 0, 0));
  }

  /**
   * @param address of {@code length} bytes as {@code SocketAddress} lays it out
   */
  public static int connect(int fd, long address, int length) {
    return intResult(call(CONNECT, fd, address, length, 0, 0, 0));
  }

  public static int listen(int fd, int backlog) {
    return intResult(call(LISTEN, fd, backlog, 0, 0, 0, 0));
  }

  /** Writes the socket's own address, as {@link #accept4} writes the peer's. */
  public static int getsockname(int fd, long address, long length) {
    return intResult(call(GETSOCKNAME, fd, address, length, 0, 0, 0));
  }

  /**
   * @param address start of {@code length} bytes that stay allocated during the call
   */
  public static long recv(int fd, long address, long length, int flags) {
    return result(call(RECV, fd, address, length, flags, 0, 0));
  }

  /**
   * @param address start of {@code length} bytes that stay allocated during the call
   */
  public static long send(int fd, long address, long length, int flags) {
    return result(call(SEND, fd, address, length, flags, 0, 0));
  }

  public static int shutdown(int fd, int how) {
    return intResult(call(SHUTDOWN, fd, how, 0, 0, 0, 0));
  }

  /** Moves bytes between a socket and a pipe, without file offsets. */
  public static long splice(int in, int out, long length, int flags) {
    return result(call(SPLICE, in, 0, out, 0, length, flags));
  }

  /**
   * @param ends address of two ints: the read end, the write end
   */
  public static int pipe2(long ends, int flags) {
    return intResult(call(PIPE2, ends, flags, 0, 0, 0, 0));
  }

  public static int fcntl(int fd, int command, int argument) {
    return intResult(call(FCNTL, fd, command, argument, 0, 0, 0));
  }

  /** Makes a descriptor stand for the file of another one, with O_CLOEXEC. */
  public static int replace(int fd, int by) {
    return intResult(call(DUP3, by, fd, O_CLOEXEC, 0, 0, 0));
  }

  public static int epollCreate1(int flags) {
    return intResult(call(EPOLL_CREATE1, flags, 0, 0, 0, 0, 0));
  }

  /**
   * @param event address of one event as {@link EpollEvents} lays it out
   */
  public static int epollCtl(int epoll, int operation, int fd, long event) {
    return intResult(call(EPOLL_CTL, epoll, operation, fd, event, 0, 0));
  }

  /**
   * @param events address of memory for {@code count} events as {@link EpollEvents} lays them out
   * @param timeoutMillis -1 waits for ever
   */
  public static int epollWait(int epoll, long events, int count, int timeoutMillis) {
    return intResult(call(EPOLL_WAIT, epoll, events, count, timeoutMillis, 0, 0));
  }

  /**
   * @param thread as gettid(2) numbers it, 0 for the calling one
   * @param parameters a struct sched_param
   */
  public static int schedSetscheduler(int thread, int policy, MemorySegment parameters) {
    try {
      return intResult(call(SCHED_SETSCHEDULER, thread, policy, parameters.address(), 0, 0, 0));
    } finally {
      Reference.reachabilityFence(parameters);
    }
  }

  /**
   * @param clock of clock_gettime(2)
   * @param time a struct timespec
   */
  public static int clockGettime(int clock, MemorySegment time) {
    try {
      return intResult(call(CLOCK_GETTIME, clock, time.address(), 0, 0, 0, 0));
    } finally {
      Reference.reachabilityFence(time);
    }
  }

  /**
   * @param thread as gettid(2) numbers it, 0 for the calling one
   * @param mask a bit per processor, in words of 8 bytes
   */
  public static int schedSetaffinity(int thread, MemorySegment mask) {
    try {
      return intResult(call(SCHED_SETAFFINITY, thread, mask.byteSize(), mask.address(), 0, 0, 0));
    } finally {
      Reference.reachabilityFence(mask);
    }
  }

  /** Reads the mask; bytes beyond the kernel's own mask stay unchanged. */
  public static int schedGetaffinity(int thread, MemorySegment mask) {
    try {
      return intResult(call(SCHED_GETAFFINITY, thread, mask.byteSize(), mask.address(), 0, 0, 0));
    } finally {
      Reference.reachabilityFence(mask);
    }
  }

  /** Returns the kernel's ID of the calling thread. */
  public static int gettid() {
    return intResult(call(SYSCALL, SYS_GETTID, 0, 0, 0, 0, 0));
  }

  /** Sends a signal to a thread of this process. */
  public static int tgkill(int thread, int signal) {
    return intResult(
        call(SYSCALL, SYS_TGKILL, ProcessHandle.current().pid(), thread, signal, 0, 0));
  }

  /** Returns the processor that the calling thread runs on. */
  public static int schedGetcpu() {
    return intResult(call(SCHED_GETCPU, 0, 0, 0, 0, 0, 0));
  }

  /** Maps a file from its beginning, to an address that the kernel chooses. */
  public static long mmap(long length, int protection, int flags, int fd) {
    return result(call(MMAP, 0, length, protection, flags, fd, 0));
  }

  public static int munmap(long address, long length) {
    return intResult(call(MUNMAP, address, length, 0, 0, 0, 0));
  }

  /**
   * @param attributes the part of union bpf_attr that the command reads
   */
  public static int bpf(int command, MemorySegment attributes) {
    try {
      long returned =
          call(SYSCALL, SYS_BPF, command, attributes.address(), attributes.byteSize(), 0, 0);
      return (int) result(returned);
    } finally {
      Reference.reachabilityFence(attributes);
    }
  }

  /** Opens a descriptor of a process. */
  public static int pidfdOpen(int pid) {
    return pidfd(SYS_PIDFD_OPEN, pid, 0);
  }

  /** Duplicates a descriptor of another process, given by pidfd and number; closed on exec. */
  public static int pidfdGetfd(int process, int number) {
    return pidfd(SYS_PIDFD_GETFD, process, number);
  }

  private static int pidfd(long call, int first, int second) {
    return (int) result(call(SYSCALL, call, first, second, 0, 0, 0));
  }

  /** Creates a file without a name, which /proc shows with this label. */
  public static int memfdCreate(String label, int flags) {
    try (Arena arena = Arena.ofConfined()) {
      return intResult(call(MEMFD_CREATE, arena.allocateFrom(label).address(), flags, 0, 0, 0, 0));
    }
  }

  /** Signals a process, or a process group given as a negative number. */
  public static int kill(int process, int signal) {
    return intResult(call(KILL, process, signal, 0, 0, 0, 0));
  }

  /** Waits until a child ends, and ignores its status. */
  public static int waitpid(int process) {
    return intResult(call(WAITPID, process, 0, 0, 0, 0, 0));
  }

  /**
   * @param messages address of {@code count} headers as {@code MessageHeaders} lays them out
   */
  public static int sendmmsg(int fd, long messages, int count, int flags) {
    return intResult(call(SENDMMSG, fd, messages, count, flags, 0, 0));
  }

  /**
   * Receives without a timeout, so the socket must be non-blocking.
   *
   * @param messages address of {@code count} headers as {@code MessageHeaders} lays them out
   */
  public static int recvmmsg(int fd, long messages, int count, int flags) {
    return intResult(call(RECVMMSG, fd, messages, count, flags, 0, 0));
  }

  /** Returns the C library's text for an error number. */
  public static String strerror(int errno) {
    long text = call(STRERROR, errno, 0, 0, 0, 0, 0);
    return MemorySegment.ofAddress(text).reinterpret(LONGEST_ERROR).getString(0);
  }

  /** Calls a {@link #function}, and keeps its errno for this thread. */
  static long call(MemorySegment function, long a, long b, long c, long d, long e, long f) {
    try {
      return (long) DOWNCALL.invokeExact(function, CALL_STATE.get(), a, b, c, d, e, f);
    } catch (Throwable thrown) {
      throw unexpected(thrown);
    }
  }

  /** Converts the result of a function that returns an int. */
  private static int intResult(long returned) {
    int value = (int) returned;
    return value >= 0 ? value : -errno();
  }

  private static long result(long returned) {
    return returned >= 0 ? returned : -errno();
  }

  private static int errno() {
    return (int) ERRNO.get(CALL_STATE.get(), 0L);
  }

  static MemorySegment function(String name) {
    return LINKER.defaultLookup().findOrThrow(name);
  }

  static AssertionError unexpected(Throwable e) {
    return new AssertionError("a native call threw an exception", e);
  }
}
