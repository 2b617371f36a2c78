package io.meshd.daemon.tasks.process;

import io.meshd.daemon.host.link.NodeBridges;
import io.meshd.daemon.host.linux.ResolvConf;
import io.meshd.daemon.tasks.runtime.DesiredTask;
import io.meshd.daemon.tasks.runtime.TaskNames;
import io.meshd.dataplane.sys.Errno;
import io.meshd.dataplane.sys.Libc;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.nio.file.attribute.BasicFileAttributes;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.regex.Pattern;

/**
 * The task's own {@code /etc/resolv.conf}, {@code hosts} and {@code hostname}, as a container has
 * them. In the task's mount namespace they are bind-mounted over the node's files, which stay as
 * they are.
 *
 * <p>A bind mount ends when the file below it is replaced (rename(2)), as many editors and programs
 * that manage resolv.conf do. So the files of running tasks are checked, and mounted again.
 */
final class TaskFiles {
  private static final String NDOTS = "ndots:";

  private static final List<String> NAMES = List.of("resolv.conf", "hosts", "hostname");

  private static final List<Path> NODE_FILES = NAMES.stream().map(TaskFiles::ofNode).toList();

  /** Stands for the node's address in a line of the hosts file, as in Docker. */
  private static final Pattern HOST_GATEWAY = Pattern.compile("^\\s*host-gateway(?=\\s)");

  private final NodeBridges.Subnets subnets;

  /** Identities of the node's files when {@link #nodeFilesReplaced} last looked. */
  private List<Object> nodeFiles = List.of();

  private final AtomicInteger replacements = new AtomicInteger();

  /** {@code subnets}: the bridges', whose gateways answer DNS for tasks without name servers. */
  TaskFiles(NodeBridges.Subnets subnets) {
    this.subnets = subnets;
  }

  /** Writes the files, before the task starts. */
  void write(DesiredTask task, Path folder) throws IOException {
    Files.createDirectories(folder);
    String hostname = TaskEnvironment.hostname(task);
    Map<String, String> files =
        Map.of(
            "resolv.conf", resolvConf(task, ResolvConf.read(ResolvConf.HOST)),
            "hosts", hosts(task, hostname),
            "hostname", hostname + "\n");
    for (Map.Entry<String, String> file : files.entrySet()) {
      Files.writeString(folder.resolve(file.getKey()), file.getValue(), StandardCharsets.UTF_8);
    }
  }

  /** Builds a resolv.conf as Docker does: the node's search list and options by default. */
  private String resolvConf(DesiredTask task, ResolvConf node) {
    TaskNames names = task.names();
    List<String> options = new ArrayList<>(names.options());
    node.options().stream().filter(o -> !o.startsWith(NDOTS)).forEach(options::add);
    if (options.stream().noneMatch(option -> option.startsWith(NDOTS))) {
      options.add(NDOTS + "0");
    }
    return new ResolvConf(
            names.nameservers().isEmpty() && task.onHostNetwork()
                ? node.nameservers()
                : nameservers(task),
            names.search().isEmpty() ? node.search() : names.search(),
            options)
        .text();
  }

  /** The name servers of a task that has its own network namespace. */
  List<String> nameservers(DesiredTask task) {
    List<String> chosen = task.names().nameservers();
    return chosen.isEmpty() ? List.of(nodeAddress(task)) : chosen;
  }

  /** The node's address on the task's bridge. */
  private String nodeAddress(DesiredTask task) {
    return NodeBridges.gatewayOf(task.networks().isEmpty() ? subnets.local() : subnets.gateway());
  }

  private String hosts(DesiredTask task, String hostname) {
    StringBuilder text = new StringBuilder("127.0.0.1\tlocalhost\n::1\tlocalhost\n");
    String node = task.onHostNetwork() ? "127.0.0.1" : nodeAddress(task);
    task.names()
        .hosts()
        .forEach(line -> text.append(HOST_GATEWAY.matcher(line).replaceFirst(node)).append('\n'));
    task.networks().stream()
        .filter(network -> network.onlyForPorts() == null)
        .forEach(network -> text.append(network.address()).append('\t').append(hostname + "\n"));
    return text.toString();
  }

  /** Whether one of the node's files was replaced since the last call, and with it its mounts. */
  boolean nodeFilesReplaced() {
    List<Object> before = nodeFiles;
    nodeFiles = NODE_FILES.stream().map(TaskFiles::identity).toList();
    boolean replaced = !nodeFiles.equals(before);
    if (replaced) {
      replacements.incrementAndGet();
    }
    return replaced;
  }

  /** How often {@link #nodeFilesReplaced} was true. */
  int replacements() {
    return replacements.get();
  }

  private static Path ofNode(String name) {
    return Path.of("/etc", name);
  }

  /** The inode with its time: a file that was replaced twice may have its first inode again. */
  private static Object identity(Path file) {
    try {
      BasicFileAttributes attributes = Files.readAttributes(file, BasicFileAttributes.class);
      return List.of(attributes.fileKey(), attributes.creationTime());
    } catch (IOException _) {
      return ""; // being replaced, or there is none
    }
  }

  /**
   * The path of a file that a process sees with its own mounts. Symbolic links are resolved first:
   * below /proc, an absolute link would lead to the file that the daemon sees.
   */
  static Path seenBy(long pid, Path file) throws IOException {
    return Path.of("/proc/" + pid + "/root" + file.toRealPath());
  }

  /**
   * Mounts the files over those that the calling thread sees in /etc, unless they are there. What
   * the node does not have cannot be covered, and is not missed.
   *
   * @throws IOException also when a mount of the task hides the folder
   */
  static void bind(Path folder) throws IOException {
    if (!Files.exists(folder)) {
      throw new NoSuchFileException(folder.toString());
    }
    for (String name : NAMES) {
      Path own = folder.resolve(name);
      Path file = ofNode(name);
      if (Files.exists(own) && Files.exists(file) && !Files.isSameFile(own, file)) {
        Errno.check(
            Libc.mount(own.toString(), file.toString(), Libc.MS_BIND), "cannot mount " + file);
      }
    }
  }

  /** Mounts the files of a running task again, if it sees one of the node's instead. */
  void remount(Path folder, int pid) throws IOException {
    if (seesNodeFile(folder, pid) && !hasNodeMounts(pid)) {
      TaskNamespaces.bindAgain(pid, folder);
    }
  }

  /** Whether the process has left its own mounts for the node's, as by {@code nsenter -t 1 -m}. */
  private static boolean hasNodeMounts(int pid) throws IOException {
    return Files.isSameFile(Path.of("/proc/" + pid + "/ns/mnt"), Path.of("/proc/self/ns/mnt"));
  }

  private static boolean seesNodeFile(Path folder, int pid) throws IOException {
    for (String name : NAMES) {
      Path file = ofNode(name);
      try {
        // A task of an earlier version has no such file of its own.
        if (Files.exists(folder.resolve(name)) && Files.isSameFile(seenBy(pid, file), file)) {
          return true;
        }
      } catch (NoSuchFileException _) {
        // the task has ended, or the node has no such file
      }
    }
    return false;
  }
}
