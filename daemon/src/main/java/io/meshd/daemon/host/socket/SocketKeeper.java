package io.meshd.daemon.host.socket;

import io.meshd.api.Json;
import io.meshd.daemon.host.disk.DurableFiles;
import io.meshd.dataplane.sys.DescriptorKeeper;
import io.meshd.dataplane.sys.Errno;
import io.meshd.dataplane.sys.Libc;
import io.meshd.dataplane.sys.PrivateFiles;
import io.meshd.dataplane.sys.Spawn;
import java.io.FileInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.lang.foreign.Arena;
import java.lang.foreign.MemorySegment;
import java.lang.foreign.ValueLayout;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.OptionalInt;
import java.util.TreeMap;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Keeps sockets and TAPs open while meshd restarts: listening sockets with waiting connections, the
 * VXLAN socket and TAPs with waiting frames, and at the end the open connections ({@link #leave}).
 * The next meshd takes them over, so that meanwhile no client is refused and no device loses its
 * carrier.
 *
 * <p>Theory of operation. A process without work, the <i>holder</i>, inherits the descriptors. It
 * is a shell that reads from a pipe, which closes when meshd ends; then it waits {@link
 * #LINGER_SECONDS}, or {@link #FOLLOWED_LINGER_SECONDS}, for the next meshd, and exits. It is
 * started through a link named meshd, so that lists of sockets show that name. A process can
 * inherit descriptors only when it starts, so each change of the set needs a new holder. A file
 * names the holder and the descriptor number of each socket; the next meshd fetches them by
 * pidfd_getfd(2) (Linux 5.6, CAP_SYS_PTRACE). Where that fails, it opens new sockets, and clients
 * are refused in between. Thread-safe.
 */
public final class SocketKeeper implements DescriptorKeeper {
  /** How long the holder waits for the next meshd. */
  static final int LINGER_SECONDS = 10;

  /** How long it waits when the next meshd was announced; on a busy machine that starts slowly. */
  static final int FOLLOWED_LINGER_SECONDS = 30;

  /**
   * How every holder waits for the end of meshd; $1 is {@link #ENDED}, $3 the file that names the
   * holder. A meshd that is killed while it changes holders leaves two. The one that the file does
   * not name exits: nobody would find it, and its sockets would block their ports. Only builtins
   * are used, because a machine without free memory or PIDs cannot fork.
   */
  private static final String AWAIT_END =
      "read end <&3; read -r first <\"$3\"; case $first in *'\"Pid\":'$$,*) ;; *) exit ;; esac;"
          + " read up idle </proc/uptime; umask 077; echo $up >\"$1\";";

  /** The holder's script; $2 is {@link #FOLLOWED}. */
  static final String HOLDER_SCRIPT =
      AWAIT_END
          + " linger=%d; [ ! -e \"$2\" ] || linger=%d; exec sleep $linger"
              .formatted(LINGER_SECONDS, FOLLOWED_LINGER_SECONDS);

  /**
   * The script of {@link #openLasting}. A shell that cannot fork exits, which the trap prevents.
   */
  static final String LASTING_HOLDER_SCRIPT =
      AWAIT_END
          + " file=$3; trap '[ ! -e \"$file\" ] || exec sleep infinity' EXIT;"
          + " while [ -e \"$3\" ]; do sleep 60; done";

  private static final Logger LOG = LoggerFactory.getLogger(SocketKeeper.class);

  /** How long to wait for the end of a killed holder. */
  private static final int KILL_WAIT_MILLIS = 100;

  /** The first socket's descriptor number in the holder; the number before is the pipe's. */
  private static final int FIRST_SOCKET = 4;

  private static final String NAME = "meshd";

  /** File with the time when the earlier meshd ended, in seconds since boot, by its holder. */
  private static final String ENDED = "ended";

  /** File that exists when the earlier meshd announced that another one follows at once. */
  private static final String FOLLOWED = "followed";

  private final @Nullable Path file;
  private final String script;

  /** Sockets of the earlier meshd that no part of this one has taken yet. */
  private final Map<String, Integer> inherited = new HashMap<>();

  private final Map<String, Integer> kept = new TreeMap<>();
  private @Nullable Holder holder;

  /** Write end of the holder's pipe, open while this process lives; -1 without a holder. */
  private int holderPipe = -1;

  private boolean changed;

  /** Set by {@link #leave}: the present holder is the last one. */
  private boolean left;

  /** Time since the earlier meshd ended; zero if it announced this one. */
  private Duration downtime = Duration.ZERO;

  /** Why the last attempt to start a holder failed, or empty. */
  private String lastError = "";

  /**
   * The holder, as the file describes it.
   *
   * @param started clock ticks since boot, which with the number makes a process unique
   * @param sockets names in the order of their numbers
   */
  private record Holder(int pid, long started, List<String> sockets) {
    /** Whether it is there, perhaps as a zombie. */
    boolean exists() {
      return startOf(stat(pid)) == started;
    }

    boolean runs() {
      String[] stat = stat(pid);
      return stat.length > 0 && startOf(stat) == started && !stat[0].equals("Z");
    }
  }

  private SocketKeeper(@Nullable Path file, String script) {
    this.file = file;
    this.script = script;
  }

  /** Keeps no sockets: they end with this process. */
  public static SocketKeeper none() {
    return new SocketKeeper(null, HOLDER_SCRIPT);
  }

  public boolean isNone() {
    return file == null;
  }

  /** Like {@link #open}, for a further holder with a directory of its own. */
  public static SocketKeeper openIn(Path directory) {
    try {
      return open(PrivateFiles.directory(directory).resolve("sockets.json"));
    } catch (IOException e) {
      LOG.warn("some sockets will not survive a crash of meshd: {}", e.getMessage());
      return none();
    }
  }

  /**
   * Fetches the sockets of an earlier meshd, if its holder still runs.
   *
   * @param file names the holder and its sockets
   */
  public static SocketKeeper open(Path file) {
    return open(file, HOLDER_SCRIPT);
  }

  /**
   * Like {@link #open}, but the holder waits for the next meshd however long that takes. It ends
   * when the file is removed.
   *
   * @param file in a folder that no other keeper uses
   */
  public static SocketKeeper openLasting(Path file) {
    return open(file, LASTING_HOLDER_SCRIPT);
  }

  private static SocketKeeper open(Path file, String script) {
    SocketKeeper keeper = new SocketKeeper(file, script);
    try {
      keeper.downtime = downtime(file);
      keeper.find(file);
    } catch (IOException e) {
      LOG.warn("cannot take over the sockets of the previous meshd process: {}", e.getMessage());
      end(keeper.holder); // else new sockets could not be bound
    }
    return keeper;
  }

  private void find(Path file) throws IOException {
    if (!Files.exists(file)) {
      return;
    }
    Map<String, Object> written = Json.MAPPER.readValue(file.toFile(), Json.OBJECT);
    if (!(written.get("Pid") instanceof Number pid)
        || !(written.get("Started") instanceof Number started)
        || !(written.get("Sockets") instanceof List<?> sockets)) {
      throw new IOException(file + " does not list a socket holder process and its sockets");
    }
    Holder found =
        new Holder(
            pid.intValue(), started.longValue(), sockets.stream().map(String::valueOf).toList());
    if (!found.runs()) {
      LOG.debug("the socket holder process has exited");
      return;
    }
    holder = found;
    changed = true; // its pipe belongs to the earlier meshd
    int process = Errno.check(Libc.pidfdOpen(found.pid()), "pidfd_open");
    try {
      for (int i = 0; i < found.sockets().size(); i++) {
        int socket = Errno.check(Libc.pidfdGetfd(process, FIRST_SOCKET + i), "pidfd_getfd");
        inherited.put(found.sockets().get(i), socket);
      }
    } finally {
      Libc.close(process);
    }
  }

  /** Time since the earlier meshd ended; zero if it announced this one, or wrote no time. */
  private static Duration downtime(Path file) throws IOException {
    Path ended = file.resolveSibling(ENDED);
    boolean followed = Files.deleteIfExists(file.resolveSibling(FOLLOWED));
    if (!Files.exists(ended) || Files.size(ended) == 0) { // empty on a full file system
      return Duration.ZERO;
    }
    double at = seconds(ended);
    Files.delete(ended);
    double now = seconds(Path.of("/proc/uptime"));
    return followed ? Duration.ZERO : Duration.ofMillis((long) ((now - at) * 1000));
  }

  private static double seconds(Path file) throws IOException {
    String text = Files.readString(file).strip();
    try {
      return Double.parseDouble(text.split(" ", 2)[0]);
    } catch (NumberFormatException e) {
      throw new IOException(file + " has an invalid timestamp: " + text, e);
    }
  }

  /**
   * Whether this process continues an earlier one that the cluster has not given up: it announced
   * this one, or ended less than {@code grace} ago.
   *
   * @param grace silence after which the cluster gives up a node
   */
  public synchronized boolean isSuccessor(Duration grace) {
    return !inherited.isEmpty() && downtime.compareTo(grace) < 0;
  }

  /** Tells the holder and the next meshd that this one is replaced at once. */
  public void announceSuccessor() {
    if (file == null) {
      return;
    }
    try {
      PrivateFiles.write(file.resolveSibling(FOLLOWED), new byte[0]);
    } catch (IOException e) {
      LOG.warn(
          "cannot tell the socket holder process that meshd is restarting: {}", e.getMessage());
    }
  }

  /**
   * Takes over a socket of the earlier meshd.
   *
   * @return the descriptor, which the caller closes, or empty; it stays kept until {@link #drop}
   */
  public synchronized OptionalInt take(String name) {
    Integer socket = inherited.remove(name);
    if (socket == null) {
      return OptionalInt.empty();
    }
    kept.put(name, socket);
    return OptionalInt.of(socket);
  }

  /** Whether {@link #take} would return a socket. */
  public synchronized boolean inherits(String name) {
    return inherited.containsKey(name);
  }

  /** Opens a new descriptor. */
  @FunctionalInterface
  public interface Opener {
    int open() throws IOException;
  }

  /** Takes over a socket as {@link #take} does, or opens a new one and keeps it. */
  public int takeOr(String name, Opener opener) throws IOException {
    OptionalInt before = take(name);
    if (before.isPresent()) {
      return before.getAsInt();
    }
    int socket = opener.open();
    keep(name, socket);
    return socket;
  }

  @Override
  public synchronized Map<String, Integer> takeAll(String prefix) {
    Map<String, Integer> taken = new HashMap<>();
    for (String name : List.copyOf(inherited.keySet())) {
      if (name.startsWith(prefix)) {
        taken.put(name, take(name).orElseThrow());
      }
    }
    return taken;
  }

  /** Keeps a socket from the next {@link #settle} on; the caller still owns it. */
  @Override
  public synchronized void keep(String name, int socket) {
    kept.put(name, socket);
    changed = true;
  }

  /** Keeps a socket no longer, from the next {@link #settle} on. Call it before closing it. */
  @Override
  public synchronized void drop(String name) {
    changed |= kept.remove(name) != null;
  }

  @Override
  public synchronized void letGo() {
    if (inherited.isEmpty()) {
      settle();
    }
  }

  /**
   * Starts a holder for the present set of sockets, if that has changed or somebody has ended the
   * holder. Closes sockets of the earlier meshd that were not taken, so call it when every part has
   * taken or kept its own.
   */
  public synchronized void settle() {
    if (file == null || left || (!changed && (holder == null || holder.runs()))) {
      return;
    }
    changed = true;
    for (int socket : inherited.values()) {
      Libc.shutdown(socket, Libc.SHUT_RD);
      Libc.close(socket);
    }
    inherited.clear();
    int oldPipe = holderPipe;
    holderPipe = -1;
    Holder newHolder = null;
    try {
      newHolder = kept.isEmpty() ? null : start(file, file.resolveSibling(NAME));
      write(file, newHolder);
    } catch (IOException e) {
      // The old holder keeps its sockets until a new one can be started.
      end(newHolder);
      closePipe(holderPipe);
      holderPipe = oldPipe;
      warnOnce(String.valueOf(e.getMessage()));
      return;
    }
    end(holder);
    closePipe(oldPipe);
    holder = newHolder;
    changed = false;
    lastError = "";
  }

  /**
   * Starts this daemon's last holder, which also has these descriptors. The caller closes its own.
   *
   * @throws IOException if they are not kept; the other sockets are, as before
   */
  public synchronized void leave(Map<String, Integer> descriptors) throws IOException {
    kept.putAll(descriptors);
    changed = true;
    settle();
    kept.keySet().removeAll(descriptors.keySet());
    if (changed) {
      throw new IOException(file == null ? "no process keeps sockets" : lastError);
    }
    left = true;
  }

  private void warnOnce(String now) {
    if (!now.equals(lastError)) {
      lastError = now;
      LOG.warn("some sockets will not survive a restart of meshd: {}", now);
    }
  }

  private static void closePipe(int pipe) {
    if (pipe >= 0) {
      Libc.close(pipe);
    }
  }

  /** Keeps no sockets from now on: they end with this process. */
  public synchronized void release() {
    changed |= !kept.isEmpty();
    kept.clear();
    settle();
  }

  private Holder start(Path file, Path shell) throws IOException {
    Files.deleteIfExists(shell);
    Files.createSymbolicLink(shell, Path.of("/bin/sh"));
    // In ascending order none is overwritten while they are moved, so none has to be copied.
    List<Map.Entry<String, Integer>> sorted =
        kept.entrySet().stream().sorted(Map.Entry.comparingByValue()).toList();
    int[] descriptors = new int[1 + sorted.size()];
    for (int i = 0; i < sorted.size(); i++) {
      descriptors[1 + i] = sorted.get(i).getValue();
      if (descriptors[1 + i] < FIRST_SOCKET + i) {
        throw new IOException("cannot keep descriptor " + sorted.get(i));
      }
    }
    descriptors[0] = pipe();
    try {
      int pid =
          Errno.check(
              Spawn.child(
                  descriptors,
                  shell.toString(),
                  "-c",
                  script,
                  "meshd-sockets",
                  file.resolveSibling(ENDED).toString(),
                  file.resolveSibling(FOLLOWED).toString(),
                  file.toString()),
              "cannot start the socket holder process");
      return new Holder(pid, startOf(stat(pid)), sorted.stream().map(Map.Entry::getKey).toList());
    } finally {
      Libc.close(descriptors[0]);
    }
  }

  /** Makes the holder's pipe: stores the write end, returns the read end. */
  private int pipe() throws IOException {
    try (Arena arena = Arena.ofConfined()) {
      MemorySegment ends = arena.allocate(ValueLayout.JAVA_INT, 2);
      Errno.check(Libc.pipe2(ends.address(), Libc.O_CLOEXEC), "pipe");
      holderPipe = ends.getAtIndex(ValueLayout.JAVA_INT, 1);
      return ends.getAtIndex(ValueLayout.JAVA_INT, 0);
    }
  }

  private static void write(Path file, @Nullable Holder now) throws IOException {
    if (now == null) {
      Files.deleteIfExists(file);
      return;
    }
    Map<String, Object> content = new LinkedHashMap<>();
    content.put("Pid", now.pid());
    content.put("Started", now.started());
    content.put("Sockets", now.sockets());
    // The holder reads the first line byte by byte, and the list can have megabytes.
    DurableFiles.write(
        file, Json.text(content).replaceFirst(",", ",\n").getBytes(StandardCharsets.UTF_8));
  }

  /** Whether a directory in /proc is that of a holder that this process has started. */
  static boolean isOwnHolder(Path process) throws IOException {
    List<String> status =
        Files.readAllLines(process.resolve("status"), StandardCharsets.ISO_8859_1);
    return status.contains("Name:\t" + NAME)
        && status.contains("PPid:\t" + ProcessHandle.current().pid());
  }

  /** Kills a holder and its session; this process's own copies of the sockets stay open. */
  private static void end(@Nullable Holder holder) {
    if (holder != null && holder.exists()) {
      Libc.kill(-holder.pid(), Libc.SIGKILL);
      // Fails without effect for a child of the earlier meshd.
      Libc.waitpid(holder.pid());
      for (int i = 0; i < KILL_WAIT_MILLIS && Libc.kill(-holder.pid(), 0) == 0; i++) {
        LockSupport.parkNanos(TimeUnit.MILLISECONDS.toNanos(1));
      }
    }
  }

  /**
   * Reads proc_pid_stat(5) from the third field on, the state; empty if there is no process. Works
   * on an interrupted thread too, unlike {@link Files}: a holder that is taken for ended would keep
   * its sockets open.
   */
  private static String[] stat(int pid) {
    try (InputStream file = new FileInputStream("/proc/" + pid + "/stat")) {
      String stat = new String(file.readAllBytes(), StandardCharsets.UTF_8);
      return stat.substring(stat.lastIndexOf(')') + 2).split(" ", -1);
    } catch (IOException e) {
      return new String[0];
    }
  }

  /** Start time of a process, field 22; -1 without a process. */
  private static long startOf(String[] stat) {
    return stat.length == 0 ? -1 : Long.parseLong(stat[19]);
  }
}
