package io.meshd.daemon.tasks.runtime;

import io.meshd.daemon.host.linux.ToolRun;
import io.meshd.dataplane.sys.Errno;
import io.meshd.dataplane.sys.Libc;
import java.io.FileInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * A process, identified by more than its pid, which the kernel reuses.
 *
 * @param startTicks start time, field 22 of /proc/PID/stat
 * @param bootId the kernel's boot at that time
 */
public record ProcessIdentity(int pid, String startTicks, String bootId) {
  private static final Logger LOG = LoggerFactory.getLogger(ProcessIdentity.class);

  /** The ID that the kernel gave to the machine's current boot. */
  private static final String BOOT_ID = currentBoot();

  /** Signals with the same number everywhere. The shell knows all others. */
  private static final Map<String, Integer> SIGNALS =
      Map.of("HUP", 1, "INT", 2, "QUIT", 3, "KILL", 9, "TERM", 15);

  private static String currentBoot() {
    try {
      return Files.readString(Path.of("/proc/sys/kernel/random/boot_id")).strip();
    } catch (IOException e) {
      throw new UncheckedIOException("cannot read the kernel's boot ID", e);
    }
  }

  /** The process that has this pid now; null if there is none, or it cannot be read. */
  static @Nullable ProcessIdentity of(int pid) {
    try {
      return new ProcessIdentity(pid, stat(pid)[19], BOOT_ID);
    } catch (IOException e) {
      return null;
    }
  }

  /** Fields of /proc/PID/stat from the third one on. */
  private static String[] stat(int pid) throws IOException {
    String stat;
    // Unlike Files.readString, this survives an interrupt, and a name that is not UTF-8.
    try (InputStream file = new FileInputStream("/proc/" + pid + "/stat")) {
      stat = new String(file.readAllBytes(), StandardCharsets.ISO_8859_1);
    }
    // The command's name is in parentheses and may contain any character; field 3 follows it.
    return stat.substring(stat.lastIndexOf(')') + 2).split(" ", -1);
  }

  /** Whether the machine was started again since, which ended the process. */
  public boolean precedesBoot() {
    return !bootId.equals(BOOT_ID);
  }

  /**
   * Whether the process runs.
   *
   * @throws IOException if that cannot be told, for example without a free file descriptor. Then
   *     neither end the task, nor act on its pid, which may be another process's
   */
  public boolean alive() throws IOException {
    if (precedesBoot()) {
      return false;
    }
    String[] fields;
    try {
      fields = stat(pid);
    } catch (IOException e) {
      if (isUnused(pid)) {
        return false;
      }
      throw new IOException("cannot tell whether process " + pid + " runs: " + e.getMessage(), e);
    }
    // A process whose first thread has exited shows as a zombie while its others run.
    boolean exited = fields[0].equals("Z") && Integer.parseInt(fields[17]) <= 1;
    return fields[19].equals(startTicks) && !exited;
  }

  /** Whether the process is known to have exited; false if that cannot be told. */
  public boolean hasExited() {
    try {
      return !alive();
    } catch (IOException _) {
      return false;
    }
  }

  /** Whether no process has this pid. Needs no file descriptor. */
  static boolean isUnused(int pid) {
    return pid <= 0 || Libc.kill(pid, 0) == -Errno.ESRCH;
  }

  /**
   * @param name with or without SIG, in upper or lower case
   */
  public void signal(String name) throws IOException {
    String upper = name.toUpperCase(Locale.ROOT);
    String bare = upper.startsWith("SIG") ? upper.substring(3) : upper;
    Integer number = SIGNALS.get(bare);
    if (number != null) {
      var _ = Libc.kill(pid, number); // a process that has ended needs none
      return;
    }
    ToolRun run =
        ToolRun.run(List.of("/bin/sh", "-c", "kill -s \"$1\" \"$2\"", "sh", bare, "" + pid), "");
    if (run.exit() != 0 && !hasExited()) {
      LOG.warn("process {}: cannot send signal {}: {}", pid, name, run.err().strip());
    }
  }
}
