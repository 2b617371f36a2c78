package io.meshd.daemon.rest.system;

import io.meshd.api.PlainText;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The host's properties, for the node's description and the responses of {@code /info} and {@code
 * /version}. Hostname, CPUs and memory can change while meshd runs, and are read at each call. If
 * that fails, for example without a free file descriptor, the last value stays.
 */
public final class HostFacts {
  private static final Logger LOG = LoggerFactory.getLogger(HostFacts.class);

  private final String engineVersion;
  private final @Nullable String configuredName;
  private final Path root;
  private final String operatingSystem;

  // The last readings; guarded by this.
  private @Nullable String machineName;
  private boolean unreadable;
  private long renames;
  private String onlineCpus;
  private int cpus = Runtime.getRuntime().availableProcessors();
  private long memoryBytes;

  /** {@code root}: the directory with /etc, /proc and /sys. */
  HostFacts(String engineVersion, @Nullable String configuredName, Path root) {
    this.engineVersion = engineVersion;
    this.configuredName = configuredName;
    this.root = root;
    operatingSystem = value(root.resolve("etc/os-release"), "PRETTY_NAME=").replace("\"", "");
    onlineCpus = readOnlineCpus();
  }

  /**
   * @param engineVersion meshd's own
   * @param hostname the node's name; null to follow the machine's
   */
  public static HostFacts read(String engineVersion, @Nullable String hostname) {
    return new HostFacts(engineVersion, hostname, Path.of("/"));
  }

  public String engineVersion() {
    return engineVersion;
  }

  /** PRETTY_NAME of os-release(5), or empty. */
  String operatingSystem() {
    return operatingSystem;
  }

  String kernelVersion() {
    return System.getProperty("os.version");
  }

  /** As uname(1): x86_64. */
  public String architecture() {
    String javaName = System.getProperty("os.arch");
    return javaName.equals("amd64") ? "x86_64" : javaName;
  }

  /** The node's name, with control characters escaped. */
  public synchronized String hostname() {
    if (configuredName != null) {
      return configuredName;
    }
    String now = readHostname();
    String before = machineName;
    if (now.isEmpty()) {
      now = before == null ? "localhost" : before;
      if (!unreadable) {
        LOG.warn("the machine's hostname is empty or unreadable, so this node's name is {}", now);
      }
      unreadable = true;
    } else {
      unreadable = false;
    }
    if (before != null && !before.equals(now)) {
      LOG.info("this node's name changed from {} to {} with the machine's hostname", before, now);
      renames++;
    }
    machineName = now;
    return now;
  }

  private String readHostname() {
    try {
      return PlainText.line(Files.readString(root.resolve("proc/sys/kernel/hostname")).strip());
    } catch (IOException _) {
      return "";
    }
  }

  /** How often the node's name has changed by now. */
  public synchronized long renames() {
    var _ = hostname();
    return renames;
  }

  public synchronized int cpus() {
    String online = readOnlineCpus();
    // Only then, because the JVM counts the CPUs of the calling thread, which may be bound to one.
    if (!online.isEmpty() && !online.equals(onlineCpus)) {
      onlineCpus = online;
      cpus = Runtime.getRuntime().availableProcessors();
    }
    return cpus;
  }

  private String readOnlineCpus() {
    return value(root.resolve("sys/devices/system/cpu/online"), "");
  }

  /** MemTotal of proc_meminfo(5), or 0. */
  public synchronized long memoryBytes() {
    long now = kibibytes(value(root.resolve("proc/meminfo"), "MemTotal:")) * 1024;
    memoryBytes = now == 0 ? memoryBytes : now;
    return memoryBytes;
  }

  /** The architecture by Go's name (amd64), which Docker's {@code /version} uses. */
  String goArchitecture() {
    return switch (architecture()) {
      case "x86_64" -> "amd64";
      case "aarch64" -> "arm64";
      default -> architecture();
    };
  }

  /** The rest of the first line with this prefix; empty without one, or after an error. */
  private static String value(Path file, String prefix) {
    try {
      return Files.readAllLines(file, StandardCharsets.UTF_8).stream()
          .filter(line -> line.startsWith(prefix))
          .map(line -> line.substring(prefix.length()).strip())
          .findFirst()
          .orElse("");
    } catch (IOException _) {
      return "";
    }
  }

  private static long kibibytes(String text) {
    String digits = text.replaceAll("[^0-9]", "");
    return digits.isEmpty() ? 0 : Long.parseLong(digits);
  }
}
