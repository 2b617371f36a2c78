package io.meshd.daemon.tasks.runtime;

import io.meshd.daemon.host.disk.DurableFiles;
import io.meshd.daemon.host.linux.ToolRun;
import io.meshd.dataplane.sys.PrivateFiles;
import java.io.IOException;
import java.nio.file.FileSystemException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The files with the secrets and configs of tasks. Each task has a folder on a file system in
 * memory, which the kernel does not swap out from Linux 6.4 on. The files have their content from
 * before the task starts until it is released. Thread-safe.
 */
public final class PayloadFolders {
  private static final Logger LOG = LoggerFactory.getLogger(PayloadFolders.class);

  /** Docker's folder for secrets. */
  private static final Path SECRETS = Path.of("/run/secrets");

  private final Path root;
  private final Source source;

  /**
   * A secret or config as a file in the task.
   *
   * @param target absolute path in the task
   * @param mode permission bits
   */
  public record PayloadFile(Path target, int uid, int gid, int mode, Supplier<byte[]> content) {}

  /** Reads the secrets and configs of a task from the newest state. */
  @FunctionalInterface
  public interface Source {
    /**
     * @throws IOException in words when a secret or config is missing or cannot be filled in
     */
    List<PayloadFile> of(String taskId) throws IOException;
  }

  /** A read-only bind mount: a file or folder of the node, and its path in the task. */
  public record Binding(Path source, Path target) {}

  /**
   * {@code root}: the absolute path where the file system is mounted, when the first task needs it.
   */
  public PayloadFolders(Path root, Source source) {
    this.root = root;
    this.source = source;
  }

  /** The tasks' specs, which are in memory for the same reason, beside {@code root}. */
  public TaskSpecFiles specs() {
    return new TaskSpecFiles(root.resolveSibling("specs"));
  }

  /**
   * Writes a task's files, and replaces earlier ones.
   *
   * @return a mount for each file; none if the task has no secrets and configs
   */
  public synchronized List<Binding> write(String taskId) throws IOException {
    List<PayloadFile> files = source.of(taskId);
    remove(taskId);
    if (files.isEmpty()) {
      return List.of();
    }
    mount();
    Path folder = Files.createDirectory(root.resolve(taskId));
    List<Binding> bindings = new ArrayList<>();
    for (PayloadFile file : files) {
      Path path =
          inSecrets(file.target())
              ? secrets(folder).resolve(SECRETS.relativize(file.target()))
              : folder.resolve("file" + bindings.size());
      write(file, path);
      bindings.add(new Binding(path, file.target()));
    }
    return bindings;
  }

  /** Writes a task's files again if a reboot has taken them; false if the state has none. */
  public synchronized boolean restore(String taskId) throws IOException {
    if (Files.isDirectory(root.resolve(taskId))) {
      return true;
    }
    try {
      return !write(taskId).isEmpty();
    } catch (IOException e) {
      remove(taskId);
      throw e;
    }
  }

  /**
   * Writes the files of a process task. It shares the node's file system, so /run/secrets comes as
   * one mount: the node needs no file there for each secret.
   */
  public List<Binding> writeShared(String taskId) throws IOException {
    List<Binding> all = write(taskId);
    List<Binding> bindings = new ArrayList<>();
    if (all.stream().anyMatch(binding -> inSecrets(binding.target()))) {
      bindings.add(new Binding(secrets(root.resolve(taskId)), SECRETS));
    }
    all.stream().filter(binding -> !inSecrets(binding.target())).forEach(bindings::add);
    return bindings;
  }

  private static boolean inSecrets(Path target) {
    return target.startsWith(SECRETS) && !target.equals(SECRETS);
  }

  private static Path secrets(Path folder) {
    return folder.resolve("secrets");
  }

  private static void write(PayloadFile file, Path path) throws IOException {
    try {
      Files.createDirectories(path.getParent());
      Files.write(path, file.content().get());
      Files.setAttribute(path, "unix:uid", file.uid());
      Files.setAttribute(path, "unix:gid", file.gid());
      Files.setAttribute(path, "unix:mode", file.mode());
    } catch (FileSystemException e) {
      throw new IOException("cannot create file %s: %s".formatted(file.target(), reasonOf(e)), e);
    }
  }

  private static String reasonOf(FileSystemException e) {
    return e.getReason() == null ? e.getClass().getSimpleName() : e.getReason();
  }

  private void mount() throws IOException {
    if (mounted()) {
      return;
    }
    PrivateFiles.directory(root);
    ToolRun run = mount("mode=0700,noswap");
    if (run.exit() != 0) {
      run = mount("mode=0700");
    }
    if (run.exit() != 0) {
      throw new IOException(
          "cannot mount a tmpfs for secrets and configs: " + run.err().strip().replace('\n', ' '));
    }
  }

  private ToolRun mount(String options) throws IOException {
    return ToolRun.run(
        List.of(ToolRun.find("mount"), "-t", "tmpfs", "-o", options, "meshd", root.toString()), "");
  }

  /** Whether the file system is mounted: its root is then on another device than its parent. */
  private boolean mounted() throws IOException {
    return Files.isDirectory(root)
        && !Files.getAttribute(root, "unix:dev")
            .equals(Files.getAttribute(root.resolve(".."), "unix:dev"));
  }

  /**
   * Deletes the content of the files of a container that has ended. The files stay: the Engine
   * mounts them again for {@code docker cp}.
   */
  public synchronized void empty(String taskId) throws IOException {
    Path folder = root.resolve(taskId);
    if (!Files.exists(folder)) {
      return;
    }
    try (Stream<Path> all = Files.walk(folder)) {
      for (Path file : all.filter(Files::isRegularFile).toList()) {
        Files.write(file, new byte[0]);
      }
    }
  }

  /** Deletes the files of a task that has ended. */
  public synchronized void remove(String taskId) throws IOException {
    DurableFiles.deleteFolder(root.resolve(taskId));
  }

  /** Unmounts the file system, when the node leaves and all tasks have ended. */
  public synchronized void close() throws IOException {
    if (mounted()) {
      ToolRun run = ToolRun.run(List.of(ToolRun.find("umount"), root.toString()), "");
      if (run.exit() != 0) {
        LOG.warn("cannot unmount {}: {}", root, run.err().strip());
      }
    }
  }
}
