package io.meshd.testcluster.harness;

import io.meshd.dataplane.sys.Netns;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.HttpURLConnection;
import java.net.URI;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Runs commands in a node's namespaces, as the script {@code test-cluster/exec} does. The script
 * takes more processor time than most commands, and the tests run thousands.
 */
final class NodeShell {
  /** meshd's socket, as its node sees it. */
  static final String SOCKET = "/run/meshd/meshd.sock";

  private static final Path SCRIPTS = Path.of("").toAbsolutePath();

  private static final String ENTER =
      """
      { echo 0 >"$1/cgroup.procs"; } 2>/dev/null
      pid=$2
      shift 2
      exec nsenter --target "$pid" --mount --root --wd --uts --net --pid --cgroup -- \\
        setpriv --pdeathsig KILL -- "$@"
      """;

  private final Path state;
  private final String node;

  /**
   * @param state folder of the cluster
   */
  public NodeShell(Path state, String node) {
    this.state = state;
    this.node = node;
  }

  /**
   * Returns the path on the host of a file of a node.
   *
   * @param holder file with the pid of the node's process 1
   */
  static Path hostPath(Path holder, String file) {
    try {
      return Path.of("/proc/" + Files.readString(holder).split(" ", 2)[0].strip() + "/root" + file);
    } catch (IOException e) {
      throw new UncheckedIOException("the node is not up", e);
    }
  }

  /** Builds the process that runs a command on the node, without starting it. */
  public ProcessBuilder command(String... command) {
    List<String> line = new ArrayList<>(List.of("sh", "-c", ENTER, "sh"));
    line.add(group());
    line.add(Long.toString(holder()));
    line.addAll(List.of(command));
    ProcessBuilder builder = new ProcessBuilder(line);
    var environment = builder.environment();
    String first = SCRIPTS.resolve("bin") + ":" + state.resolve("engine");
    environment.put("PATH", first + ":" + environment.get("PATH") + ":/usr/sbin:/sbin");
    // The user's own settings could lead docker to another Engine.
    environment.keySet().removeIf(name -> name.startsWith("DOCKER_"));
    environment.put("DOCKER_CONFIG", "/run/docker-client");
    environment.remove("MESHD_HOST");
    if (dockerIsMeshd()) {
      environment.put("DOCKER_HOST", "unix://" + SOCKET);
    }
    return builder;
  }

  /**
   * The first line of a script on the node, for a shell that may be older than the node's meshd.
   */
  public String exports() {
    return dockerIsMeshd() ? "export DOCKER_HOST=unix://" + SOCKET + "\n" : "";
  }

  /** Whether docker talks to meshd there; in a cluster without meshd it talks to the Engine. */
  private boolean dockerIsMeshd() {
    return Files.isDirectory(state.resolve(node).resolve("docker"))
        && Files.exists(state.resolve(node).resolve("meshd.log"));
  }

  /** Returns the words of a command as a shell reads them. */
  static String quoted(String... command) {
    return Stream.of(command)
        .map(word -> "'" + word.replace("'", "'\\''") + "'")
        .collect(Collectors.joining(" "));
  }

  /** Gets a URL from within the node's network namespace. Empty without an answer. */
  public String page(String url) {
    try {
      return Netns.call(Path.of("/proc/" + holder() + "/ns/net"), () -> get(url));
    } catch (IOException e) {
      return "";
    } catch (Exception e) {
      throw new AssertionError(url, e);
    }
  }

  private static String get(String url) throws IOException {
    HttpURLConnection connection = (HttpURLConnection) URI.create(url).toURL().openConnection();
    connection.setConnectTimeout(3000);
    connection.setReadTimeout(3000);
    // No reuse: the next request may go to another cluster with the same addresses.
    connection.setRequestProperty("Connection", "close");
    try (var body = connection.getInputStream()) {
      return new String(body.readAllBytes(), StandardCharsets.UTF_8).strip();
    } finally {
      connection.disconnect();
    }
  }

  /** The pid of the node's process 1, which keeps its namespaces. */
  private long holder() {
    try {
      String[] written =
          Files.readString(state.resolve(node).resolve("holder")).strip().split(" ", -1);
      String stat = Files.readString(Path.of("/proc/" + written[0] + "/stat"));
      // Field 22, the start time, tells a reused pid: the 20th field after the name (proc(5)).
      if (!stat.substring(stat.lastIndexOf(')') + 2).split(" ", -1)[19].equals(written[1])) {
        throw new IOException("its pid was reused");
      }
      return Long.parseLong(written[0]);
    } catch (IOException e) {
      throw new UncheckedIOException(node + " is not up", e);
    }
  }

  /** The node's control group. */
  private String group() {
    try {
      return Files.readString(state.resolve("cgroup")).strip() + "/" + node;
    } catch (IOException e) {
      return "/nowhere"; // a machine without control groups
    }
  }
}
