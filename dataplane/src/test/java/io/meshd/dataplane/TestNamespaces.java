package io.meshd.dataplane;

import static java.util.stream.Collectors.joining;

import java.io.IOException;
import java.io.OutputStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import org.awaitility.Awaitility;

/**
 * The network namespaces of one test, and commands in them. Their names contain the process ID, so
 * that runs do not meet. Closing ends the processes in them and removes them, also after a failure.
 */
public final class TestNamespaces implements AutoCloseable {
  private static final String PREFIX = "mt" + Long.toHexString(ProcessHandle.current().pid());

  static {
    // A busy machine may be slow; only a hang takes a minute.
    Awaitility.setDefaultTimeout(Duration.ofMinutes(1));
  }

  private final List<String> names = new ArrayList<>();

  /** Creates a namespace with its loopback up; returns its full name. */
  public String add(String name) {
    String full = PREFIX + name;
    run("ip", "netns", "add", full);
    names.add(full);
    run("ip", "-n", full, "link", "set", "lo", "up");
    return full;
  }

  /** Runs {@code ip} commands in a namespace, one per line, in one process. */
  public static void ip(String namespace, List<String> lines) {
    runWith(String.join("\n", lines) + "\n", "ip", "-n", namespace, "-batch", "-");
  }

  public static Path path(String namespace) {
    return Path.of("/run/netns", namespace);
  }

  /** Ends the processes in a namespace and removes it. */
  public void delete(String namespace) {
    delete(List.of(namespace));
  }

  private void delete(List<String> namespaces) {
    names.removeAll(namespaces);
    Set<Object> gone = new HashSet<>();
    namespaces.forEach(name -> gone.add(inode(path(name))));
    ProcessHandle.allProcesses()
        .filter(process -> process.pid() != ProcessHandle.current().pid())
        .filter(process -> gone.contains(inode(Path.of("/proc/" + process.pid() + "/ns/net"))))
        .forEach(ProcessHandle::destroyForcibly);
    String lines = namespaces.stream().map("netns del %s\n"::formatted).collect(joining());
    runWith(lines, "ip", "-batch", "-");
  }

  /** The inode of a namespace's file; the file itself if it is gone. */
  private static Object inode(Path namespace) {
    try {
      return Files.getAttribute(namespace, "unix:ino");
    } catch (IOException e) {
      return namespace;
    }
  }

  /**
   * Runs a command in a namespace for at most a minute; returns its output or throws an error with
   * it.
   */
  public static String in(String namespace, String... command) {
    return run(inside(namespace, command));
  }

  /** Starts a command in a namespace and leaves it running; its output goes to {@code output}. */
  public static Process start(String namespace, Path output, String... command) {
    try {
      return new ProcessBuilder(inside(namespace, command))
          .redirectErrorStream(true)
          .redirectOutput(output.toFile())
          .start();
    } catch (IOException e) {
      throw new AssertionError(e);
    }
  }

  public static String run(String... command) {
    return runWith("", command);
  }

  /** Runs a command that may need more than the usual minute. */
  static String run(Duration limit, String... command) {
    return runWith(limit, "", command);
  }

  private static String runWith(String input, String... command) {
    return runWith(Duration.ofMinutes(1), input, command);
  }

  private static String runWith(Duration limit, String input, String... command) {
    try {
      Process process = new ProcessBuilder(command).redirectErrorStream(true).start();
      try (OutputStream in = process.getOutputStream()) {
        in.write(input.getBytes(StandardCharsets.UTF_8));
      }
      Thread guard =
          Thread.ofVirtual()
              .start(
                  () -> {
                    try {
                      if (!process.waitFor(limit)) {
                        process.destroyForcibly();
                      }
                    } catch (InterruptedException e) {
                      Thread.currentThread().interrupt();
                    }
                  });
      String output = new String(process.getInputStream().readAllBytes(), StandardCharsets.UTF_8);
      int status = process.waitFor();
      guard.join();
      if (status != 0) {
        throw new AssertionError(String.join(" ", command) + ": " + status + "\n" + output);
      }
      return output;
    } catch (IOException e) {
      throw new AssertionError(
          command[0] + " is needed by this test (test-cluster/verify installs it)", e);
    } catch (InterruptedException e) {
      throw new AssertionError(e);
    }
  }

  @Override
  public void close() {
    if (!names.isEmpty()) {
      delete(List.copyOf(names));
    }
  }

  private static String[] inside(String namespace, String... command) {
    // ip needs no mounts of the namespace and enters it by itself.
    boolean ip = command[0].equals("ip");
    List<String> all = new ArrayList<>();
    all.addAll(ip ? List.of("ip", "-n", namespace) : List.of("ip", "netns", "exec", namespace));
    all.addAll(List.of(command).subList(ip ? 1 : 0, command.length));
    return all.toArray(String[]::new);
  }
}
