package io.meshd.daemon.host.linux;

import io.meshd.daemon.host.link.IpChanges;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;

/** Network namespaces in a folder made for one test, removed afterwards in any case. */
public final class ScratchNamespaces implements AutoCloseable {
  private final Path folder;
  private final NetworkNamespaces namespaces;

  public ScratchNamespaces() throws IOException {
    folder = Files.createTempDirectory("mt" + Long.toHexString(ProcessHandle.current().pid()));
    namespaces = new NetworkNamespaces(folder.resolve("netns"));
  }

  public Path folder() {
    return folder;
  }

  public NetworkNamespaces namespaces() {
    return namespaces;
  }

  public Path make(String name) throws IOException {
    namespaces.ensure(name);
    new IpChanges().up("lo").apply(namespaces.path(name));
    return namespaces.path(name);
  }

  /** Runs a command in a namespace. */
  public static ToolRun in(Path netns, String... command) throws IOException {
    List<String> all = new ArrayList<>(NetworkNamespaces.enter(netns));
    all.addAll(List.of(command));
    return ToolRun.run(all, "");
  }

  /** Runs lines of ip(8), given without the word ip. */
  public static void ip(Path netns, String... lines) throws IOException {
    List<String> command = new ArrayList<>(NetworkNamespaces.enter(netns));
    command.addAll(List.of(ToolRun.find("ip"), "-batch", "-"));
    ToolRun run = ToolRun.run(command, String.join("\n", lines) + "\n");
    if (run.exit() != 0) {
      throw new IOException(run.err());
    }
  }

  @Override
  public void close() throws IOException {
    ErrorList problems = new ErrorList();
    for (String name : namespaces.list()) {
      problems.attempt(() -> namespaces.remove(name));
    }
    try (Stream<Path> files = Files.walk(folder)) {
      for (Path file : files.sorted((a, b) -> b.compareTo(a)).toList()) {
        problems.attempt(() -> Files.deleteIfExists(file));
      }
    }
    problems.throwIfAny();
  }
}
