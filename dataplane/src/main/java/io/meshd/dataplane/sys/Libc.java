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
 * <p>This file is long because it is a flat list: a handle and a method for each call.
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

  // Equal on all architectures, as all numbers from 424 on (asm-generic/unistd.h).
  private static final long SYS_PIDFD_OPEN = 434;
  private static final long SYS_PIDFD_GETFD = 438;

  public static final int F_DUPFD_CLOEXEC = 1030;
  public static final int SIGKILL = 9;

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

  private static final MethodHandle OPEN = function("open");
  private static final MethodHandle CLOSE = function("close");
  private static final MethodHandle READ = function("read");
  private static final MethodHandle WRITE = function("write");
  private static final MethodHandle WRITEV = function("writev");
  private static final MethodHandle IOCTL = function("ioctl");
  private static final MethodHandle POLL = function("poll");
  private static final MethodHandle EVENTFD = function("eventfd");
  private static final MethodHandle SETNS = function("setns");
  private static final MethodHandle UNSHARE = function("unshare");
  private static final MethodHandle MOUNT = function("mount");
  private static final MethodHandle UMOUNT2 = function("umount2");
  private static final MethodHandle SOCKET = function("socket");
  private static final MethodHandle BIND = function("bind");
  private static final MethodHandle SETSOCKOPT = function("setsockopt");
  private static final MethodHandle GETSOCKOPT = function("getsockopt");
  private static final MethodHandle ACCEPT4 = function("accept4");
  private static final MethodHandle CONNECT = function("connect");
  private static final MethodHandle LISTEN = function("listen");
  private static final MethodHandle GETSOCKNAME = function("getsockname");
  private static final MethodHandle RECV = function("recv");
  private static final MethodHandle SEND = function("send");
  private static final MethodHandle SHUTDOWN = function("shutdown");
  private static final MethodHandle SPLICE = function("splice");
  private static final MethodHandle PIPE2 = function("pipe2");
  private static final MethodHandle FCNTL = function("fcntl");
  private static final MethodHandle DUP3 = function("dup3");
  private static final MethodHandle EPOLL_CREATE1 = function("epoll_create1");
  private static final MethodHandle EPOLL_CTL = function("epoll_ctl");
  private static final MethodHandle EPOLL_WAIT = function("epoll_wait");
  private static final MethodHandle SCHED_SETSCHEDULER = function("sched_setscheduler");
  private static final MethodHandle CLOCK_GETTIME = function("clock_gettime");
  private static final MethodHandle SCHED_SETAFFINITY = function("sched_setaffinity");
  private static final MethodHandle SCHED_GETAFFINITY = function("sched_getaffinity");
  private static final MethodHandle MMAP = function("mmap");
  private static final MethodHandle MUNMAP = function("munmap");
  private static final MethodHandle SYSCALL = function("syscall");
  private static final MethodHandle KILL = function("kill");
  private static final MethodHandle WAITPID = function("waitpid");
  private static final MethodHandle SENDMMSG = function("sendmmsg");
  private static final MethodHandle RECVMMSG = function("recvmmsg");
  private static final MethodHandle STRERROR = function("strerror");
  private static final MethodHandle SCHED_GETCPU = function("sched_getcpu");

  private Libc() {}

  /** Links all functions, which takes a tenth of a second; otherwise the first call does. */
  public static void link() {
    // Initialising this class links them.
  }

  public static int open(String path, int flags) {
    try (Arena arena = Arena.ofConfined()) {
      return intResult(
          (long)
              OPEN.invokeExact(
                  state(), arena.allocateFrom(path).address(), (long) flags, 0L, 0L, 0L, 0L));
    } catch (Throwable e) {
      throw unexpected(e);
    }
  }

  public static int close(int fd) {
    try {
      return intResult((long) CLOSE.invokeExact(state(), (long) fd, 0L, 0L, 0L, 0L, 0L));
    } catch (Throwable e) {
      throw unexpected(e);
    }
  }

  /**
   * @param address start of {@code length} bytes that stay allocated during the call
   */
  public static long read(int fd, long address, long length) {
    try {
      return result((long) READ.invokeExact(state(), (long) fd, address, length, 0L, 0L, 0L));
    } catch (Throwable e) {
      throw unexpected(e);
    }
  }

  /**
   * @param address start of {@code length} bytes that stay allocated during the call
   */
  public static long write(int fd, long address, long length) {
    try {
      return result((long) WRITE.invokeExact(state(), (long) fd, address, length, 0L, 0L, 0L));
    } catch (Throwable e) {
      throw unexpected(e);
    }
  }

  /**
   * @param iovecs address of {@code count} entries as {@code Iovecs} lays them out
   */
  public static long writev(int fd, long iovecs, int count) {
    try {
      return result(
          (long) WRITEV.invokeExact(state(), (long) fd, iovecs, (long) count, 0L, 0L, 0L));
    } catch (Throwable e) {
      throw unexpected(e);
    }
  }

  public static int ioctl(int fd, long request, MemorySegment argument) {
    try {
      return intResult(
          (long) IOCTL.invokeExact(state(), (long) fd, request, argument.address(), 0L, 0L, 0L));
    } catch (Throwable e) {
      throw unexpected(e);
    } finally {
      Reference.reachabilityFence(argument);
    }
  }

  /** Makes a request whose argument is a number, not a pointer to one. */
  public static int ioctl(int fd, long request, long argument) {
    try {
      return intResult((long) IOCTL.invokeExact(state(), (long) fd, request, argument, 0L, 0L, 0L));
    } catch (Throwable e) {
      throw unexpected(e);
    }
  }

  /**
   * @param descriptors {@code count} of struct pollfd: int fd, short events, short revents
   * @param timeoutMillis -1 waits for ever
   */
  public static int poll(MemorySegment descriptors, long count, int timeoutMillis) {
    try {
      return intResult(
          (long)
              POLL.invokeExact(
                  state(), descriptors.address(), count, (long) timeoutMillis, 0L, 0L, 0L));
    } catch (Throwable e) {
      throw unexpected(e);
    } finally {
      Reference.reachabilityFence(descriptors);
    }
  }

  public static int eventfd(int initial, int flags) {
    try {
      return intResult(
          (long) EVENTFD.invokeExact(state(), (long) initial, (long) flags, 0L, 0L, 0L, 0L));
    } catch (Throwable e) {
      throw unexpected(e);
    }
  }

  /** Moves only the calling thread to the namespace. */
  public static int setns(int fd, int type) {
    try {
      return intResult((long) SETNS.invokeExact(state(), (long) fd, (long) type, 0L, 0L, 0L, 0L));
    } catch (Throwable e) {
      throw unexpected(e);
    }
  }

  /** Moves only the calling thread, and the threads it creates later. */
  public static int unshare(int flags) {
    try {
      return intResult((long) UNSHARE.invokeExact(state(), (long) flags, 0L, 0L, 0L, 0L, 0L));
    } catch (Throwable e) {
      throw unexpected(e);
    }
  }

  /** Mounts without type and data, which a bind mount and a change of propagation do not have. */
  public static int mount(String source, String target, int flags) {
    try (Arena arena = Arena.ofConfined()) {
      return intResult(
          (long)
              MOUNT.invokeExact(
                  state(),
                  arena.allocateFrom(source).address(),
                  arena.allocateFrom(target).address(),
                  0L,
                  (long) flags,
                  0L,
                  0L));
    } catch (Throwable e) {
      throw unexpected(e);
    }
  }

  public static int umount2(String target, int flags) {
    try (Arena arena = Arena.ofConfined()) {
      return intResult(
          (long)
              UMOUNT2.invokeExact(
                  state(), arena.allocateFrom(target).address(), (long) flags, 0L, 0L, 0L, 0L));
    } catch (Throwable e) {
      throw unexpected(e);
    }
  }

  public static int socket(int domain, int type, int protocol) {
    try {
      return intResult(
          (long)
              SOCKET.invokeExact(state(), (long) domain, (long) type, (long) protocol, 0L, 0L, 0L));
    } catch (Throwable e) {
      throw unexpected(e);
    }
  }

  public static int bind(int fd, MemorySegment address, int length) {
    try {
      return intResult(
          (long)
              BIND.invokeExact(state(), (long) fd, address.address(), (long) length, 0L, 0L, 0L));
    } catch (Throwable e) {
      throw unexpected(e);
    } finally {
      Reference.reachabilityFence(address);
    }
  }

  /**
   * @param address of {@code length} bytes as {@code SocketAddress} lays it out
   */
  public static int bind(int fd, long address, int length) {
    try {
      return intResult(
          (long) BIND.invokeExact(state(), (long) fd, address, (long) length, 0L, 0L, 0L));
    } catch (Throwable e) {
      throw unexpected(e);
    }
  }

  public static int setsockopt(int fd, int level, int name, int value) {
    try (Arena arena = Arena.ofConfined()) {
      MemorySegment option = arena.allocateFrom(JAVA_INT, value);
      return intResult(
          (long)
              SETSOCKOPT.invokeExact(
                  state(), (long) fd, (long) level, (long) name, option.address(), 4L, 0L));
    } catch (Throwable e) {
      throw unexpected(e);
    }
  }

  /**
   * @param value address of the option's value, of {@code length} bytes
   */
  public static int setsockopt(int fd, int level, int name, long value, int length) {
    try {
      return intResult(
          (long)
              SETSOCKOPT.invokeExact(
                  state(), (long) fd, (long) level, (long) name, value, (long) length, 0L));
    } catch (Throwable e) {
      throw unexpected(e);
    }
  }

  /**
   * @param value address that the option's value is written to
   * @param length address of an int: the size of that memory, then of the value
   */
  public static int getsockopt(int fd, int level, int name, long value, long length) {
    try {
      return intResult(
          (long)
              GETSOCKOPT.invokeExact(
                  state(), (long) fd, (long) level, (long) name, value, length, 0L));
    } catch (Throwable e) {
      throw unexpected(e);
    }
  }

  /**
   * @param address that the peer's address is written to, as {@code SocketAddress} lays it out
   * @param length address of an int: the size of that memory, then of the peer's address
   */
  public static int accept4(int fd, long address, long length, int flags) {
    try {
      return intResult(
          (long) ACCEPT4.invokeExact(state(), (long) fd, address, length, (long) flags, 0L, 0L));
    } catch (Throwable e) {
      throw unexpected(e);
    }
  }

  /**
   * @param address of {@code length} bytes as {@code SocketAddress} lays it out
   */
  public static int connect(int fd, long address, int length) {
    try {
      return intResult(
          (long) CONNECT.invokeExact(state(), (long) fd, address, (long) length, 0L, 0L, 0L));
    } catch (Throwable e) {
      throw unexpected(e);
    }
  }

  public static int listen(int fd, int backlog) {
    try {
      return intResult(
          (long) LISTEN.invokeExact(state(), (long) fd, (long) backlog, 0L, 0L, 0L, 0L));
    } catch (Throwable e) {
      throw unexpected(e);
    }
  }

  /** Writes the socket's own address, as {@link #accept4} writes the peer's. */
  public static int getsockname(int fd, long address, long length) {
    try {
      return intResult(
          (long) GETSOCKNAME.invokeExact(state(), (long) fd, address, length, 0L, 0L, 0L));
    } catch (Throwable e) {
      throw unexpected(e);
    }
  }

  /**
   * @param address start of {@code length} bytes that stay allocated during the call
   */
  public static long recv(int fd, long address, long length, int flags) {
    try {
      return result(
          (long) RECV.invokeExact(state(), (long) fd, address, length, (long) flags, 0L, 0L));
    } catch (Throwable e) {
      throw unexpected(e);
    }
  }

  /**
   * @param address start of {@code length} bytes that stay allocated during the call
   */
  public static long send(int fd, long address, long length, int flags) {
    try {
      return result(
          (long) SEND.invokeExact(state(), (long) fd, address, length, (long) flags, 0L, 0L));
    } catch (Throwable e) {
      throw unexpected(e);
    }
  }

  public static int shutdown(int fd, int how) {
    try {
      return intResult((long) SHUTDOWN.invokeExact(state(), (long) fd, (long) how, 0L, 0L, 0L, 0L));
    } catch (Throwable e) {
      throw unexpected(e);
    }
  }

  /** Moves bytes between a socket and a pipe, without file offsets. */
  public static long splice(int in, int out, long length, int flags) {
    try {
      return result(
          (long) SPLICE.invokeExact(state(), (long) in, 0L, (long) out, 0L, length, (long) flags));
    } catch (Throwable e) {
      throw unexpected(e);
    }
  }

  /**
   * @param ends address of two ints: the read end, the write end
   */
  public static int pipe2(long ends, int flags) {
    try {
      return intResult((long) PIPE2.invokeExact(state(), ends, (long) flags, 0L, 0L, 0L, 0L));
    } catch (Throwable e) {
      throw unexpected(e);
    }
  }

  public static int fcntl(int fd, int command, int argument) {
    try {
      return intResult(
          (long)
              FCNTL.invokeExact(state(), (long) fd, (long) command, (long) argument, 0L, 0L, 0L));
    } catch (Throwable e) {
      throw unexpected(e);
    }
  }

  /** Makes a descriptor stand for the file of another one, with O_CLOEXEC. */
  public static int replace(int fd, int by) {
    try {
      return intResult(
          (long) DUP3.invokeExact(state(), (long) by, (long) fd, (long) O_CLOEXEC, 0L, 0L, 0L));
    } catch (Throwable e) {
      throw unexpected(e);
    }
  }

  public static int epollCreate1(int flags) {
    try {
      return intResult((long) EPOLL_CREATE1.invokeExact(state(), (long) flags, 0L, 0L, 0L, 0L, 0L));
    } catch (Throwable e) {
      throw unexpected(e);
    }
  }

  /**
   * @param event address of one event as {@link EpollEvents} lays it out
   */
  public static int epollCtl(int epoll, int operation, int fd, long event) {
    try {
      return intResult(
          (long)
              EPOLL_CTL.invokeExact(
                  state(), (long) epoll, (long) operation, (long) fd, event, 0L, 0L));
    } catch (Throwable e) {
      throw unexpected(e);
    }
  }

  /**
   * @param events address of memory for {@code count} events as {@link EpollEvents} lays them out
   * @param timeoutMillis -1 waits for ever
   */
  public static int epollWait(int epoll, long events, int count, int timeoutMillis) {
    try {
      return intResult(
          (long)
              EPOLL_WAIT.invokeExact(
                  state(), (long) epoll, events, (long) count, (long) timeoutMillis, 0L, 0L));
    } catch (Throwable e) {
      throw unexpected(e);
    }
  }

  /**
   * @param thread as gettid(2) numbers it, 0 for the calling one
   * @param parameters a struct sched_param
   */
  public static int schedSetscheduler(int thread, int policy, MemorySegment parameters) {
    try {
      return intResult(
          (long)
              SCHED_SETSCHEDULER.invokeExact(
                  state(), (long) thread, (long) policy, parameters.address(), 0L, 0L, 0L));
    } catch (Throwable e) {
      throw unexpected(e);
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
      return intResult(
          (long) CLOCK_GETTIME.invokeExact(state(), (long) clock, time.address(), 0L, 0L, 0L, 0L));
    } catch (Throwable e) {
      throw unexpected(e);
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
      return intResult(
          (long)
              SCHED_SETAFFINITY.invokeExact(
                  state(), (long) thread, mask.byteSize(), mask.address(), 0L, 0L, 0L));
    } catch (Throwable e) {
      throw unexpected(e);
    } finally {
      Reference.reachabilityFence(mask);
    }
  }

  /** Reads the mask; bytes beyond the kernel's own mask stay unchanged. */
  public static int schedGetaffinity(int thread, MemorySegment mask) {
    try {
      return intResult(
          (long)
              SCHED_GETAFFINITY.invokeExact(
                  state(), (long) thread, mask.byteSize(), mask.address(), 0L, 0L, 0L));
    } catch (Throwable e) {
      throw unexpected(e);
    } finally {
      Reference.reachabilityFence(mask);
    }
  }

  /** Returns the processor that the calling thread runs on. */
  public static int schedGetcpu() {
    try {
      return intResult((long) SCHED_GETCPU.invokeExact(state(), 0L, 0L, 0L, 0L, 0L, 0L));
    } catch (Throwable e) {
      throw unexpected(e);
    }
  }

  /** Maps a file from its beginning, to an address that the kernel chooses. */
  public static long mmap(long length, int protection, int flags, int fd) {
    try {
      return result(
          (long)
              MMAP.invokeExact(
                  state(), 0L, length, (long) protection, (long) flags, (long) fd, 0L));
    } catch (Throwable e) {
      throw unexpected(e);
    }
  }

  public static int munmap(long address, long length) {
    try {
      return intResult((long) MUNMAP.invokeExact(state(), address, length, 0L, 0L, 0L, 0L));
    } catch (Throwable e) {
      throw unexpected(e);
    }
  }

  /**
   * @param attributes the part of union bpf_attr that the command reads
   */
  public static int bpf(int command, MemorySegment attributes) {
    try {
      long returned =
          (long)
              SYSCALL.invokeExact(
                  state(),
                  SYS_BPF,
                  (long) command,
                  attributes.address(),
                  attributes.byteSize(),
                  0L,
                  0L);
      return (int) result(returned);
    } catch (Throwable e) {
      throw unexpected(e);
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
    try {
      return (int)
          result(
              (long) SYSCALL.invokeExact(state(), call, (long) first, (long) second, 0L, 0L, 0L));
    } catch (Throwable e) {
      throw unexpected(e);
    }
  }

  /** Signals a process, or a process group given as a negative number. */
  public static int kill(int process, int signal) {
    try {
      return intResult(
          (long) KILL.invokeExact(state(), (long) process, (long) signal, 0L, 0L, 0L, 0L));
    } catch (Throwable e) {
      throw unexpected(e);
    }
  }

  /** Waits until a child ends, and ignores its status. */
  public static int waitpid(int process) {
    try {
      return intResult((long) WAITPID.invokeExact(state(), (long) process, 0L, 0L, 0L, 0L, 0L));
    } catch (Throwable e) {
      throw unexpected(e);
    }
  }

  /**
   * @param messages address of {@code count} headers as {@code MessageHeaders} lays them out
   */
  public static int sendmmsg(int fd, long messages, int count, int flags) {
    try {
      return intResult(
          (long)
              SENDMMSG.invokeExact(
                  state(), (long) fd, messages, (long) count, (long) flags, 0L, 0L));
    } catch (Throwable e) {
      throw unexpected(e);
    }
  }

  /**
   * Receives without a timeout, so the socket must be non-blocking.
   *
   * @param messages address of {@code count} headers as {@code MessageHeaders} lays them out
   */
  public static int recvmmsg(int fd, long messages, int count, int flags) {
    try {
      return intResult(
          (long)
              RECVMMSG.invokeExact(
                  state(), (long) fd, messages, (long) count, (long) flags, 0L, 0L));
    } catch (Throwable e) {
      throw unexpected(e);
    }
  }

  /** Returns the C library's text for an error number. */
  public static String strerror(int errno) {
    try {
      long text = (long) STRERROR.invokeExact(state(), (long) errno, 0L, 0L, 0L, 0L, 0L);
      return MemorySegment.ofAddress(text).reinterpret(LONGEST_ERROR).getString(0);
    } catch (Throwable e) {
      throw unexpected(e);
    }
  }

  /** Returns the memory that this thread's next call writes errno to. */
  static MemorySegment state() {
    return CALL_STATE.get();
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
    return (int) ERRNO.get(state(), 0L);
  }

  /** Links a function as {@link #SIGNATURE}; its calls take {@link #state} before the arguments. */
  static MethodHandle function(String name) {
    return DOWNCALL.bindTo(symbol(name));
  }

  private static MemorySegment symbol(String name) {
    return LINKER.defaultLookup().findOrThrow(name);
  }

  static AssertionError unexpected(Throwable e) {
    return new AssertionError("a native call threw an exception", e);
  }
}
