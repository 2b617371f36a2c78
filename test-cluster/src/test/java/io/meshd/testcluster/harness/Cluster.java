package io.meshd.testcluster.harness;

import static java.nio.file.StandardOpenOption.APPEND;
import static java.nio.file.StandardOpenOption.CREATE;
import static java.nio.file.StandardOpenOption.TRUNCATE_EXISTING;

import io.meshd.api.ApiVersion;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.OpenOption;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;
import org.awaitility.Awaitility;
import org.awaitility.pollinterval.IterativePollInterval;

/**
 * A cluster of nodes in network namespaces, made by {@code test-cluster/up}. {@link #close} takes
 * it down, or gives it back if several test classes share it. Its nodes are n1 (the manager) to nN;
 * the namespace {@code client} is a host outside the cluster.
 */
public final class Cluster implements AutoCloseable {
  /** Whether every node of every cluster has {@code flow-cache: kernel}. */
  private static final boolean FLOW_CACHE = Boolean.getBoolean("meshd.flowCache");

  /** Limit for one command; only a hang reaches it. A load generator runs as long as its test. */
  private static final int COMMAND_SECONDS = Integer.getInteger("meshd.commandSeconds", 900);

  /** The module {@code test-cluster}, with its scripts. */
  private static final Path FOLDER = Path.of("").toAbsolutePath();

  /** The files in target/logs that this run has written. */
  private static final Set<Path> KEPT_LOGS = ConcurrentHashMap.newKeySet();

  static {
    // Only a hang reaches this limit.
    Awaitility.setDefaultTimeout(Duration.ofSeconds(90));
    // The interval grows: many conditions start a process or ask a node each time.
    Awaitility.setDefaultPollInterval(
        IterativePollInterval.iterative(
            pause -> pause.toMillis() > 300 ? pause : pause.multipliedBy(3).dividedBy(2),
            Duration.ofMillis(50)));
  }

  private final String name;

  /** Name of the folder in target/logs that keeps the nodes' logs. */
  private final String test;

  /** Takes the cluster down, or gives it back. */
  private final Runnable end;

  private final ScriptShells scripts;

  /** Sizes of the nodes' logs when this test got the cluster. */
  private final Map<Path, Long> logsBefore;

  /** Processor time of the nodes when this test got the cluster, in microseconds. */
  private final long cpuMicrosBefore;

  private Cluster(
      String name, String test, Runnable end, Map<Path, Long> logsBefore, long cpuMicrosBefore) {
    this.name = name;
    this.test = test;
    this.end = end;
    this.logsBefore = logsBefore;
    this.cpuMicrosBefore = cpuMicrosBefore;
    this.scripts = new ScriptShells(state());
  }

  /** Makes a cluster for one test class: three joined nodes, if the options say nothing else. */
  public static Cluster up(Class<?> test, String... options) {
    return up(test.getSimpleName(), options);
  }

  public static Cluster up(String test, String... options) {
    Cluster cluster = named(test);
    try {
      cluster.script("up", withFlowCache(options)).orFail();
      return cluster;
    } catch (Throwable e) {
      cluster.close();
      throw e;
    }
  }

  private static String[] withFlowCache(String... options) {
    return FLOW_CACHE
        ? Stream.concat(Stream.of(options), Stream.of("--flow-cache", "all")).toArray(String[]::new)
        : options;
  }

  /** Returns a cluster that does not exist yet: a script of the test makes it. */
  public static Cluster ofScript(Class<?> test) {
    return named(test.getSimpleName());
  }

  /** The AOT caches of meshd and meshctl, made when the first cluster starts. */
  private static final class AotCaches {
    static final CommandResult MADE = scriptOn("train", "lib/train");
  }

  private static Cluster named(String test) {
    if (!AotCaches.MADE.ok()) {
      System.out.println("no AOT caches, so each start takes longer: " + AotCaches.MADE.err());
    }
    String name = "t" + ProcessHandle.current().pid() + "-" + test;
    Thread onExit = new Thread(() -> scriptOn(name, "down").orFail());
    Runtime.getRuntime().addShutdownHook(onExit);
    Runnable end =
        () -> {
          scriptOn(name, "down").orFail();
          Runtime.getRuntime().removeShutdownHook(onExit);
        };
    return new Cluster(name, test, end, Map.of(), 0);
  }

  /** Borrows the shared cluster of a class with {@link SharesCluster}, until it is closed. */
  public static Cluster shared(Class<?> test) {
    return SharedCluster.lend(test);
  }

  /**
   * Returns this cluster for one test class, whose logs begin now.
   *
   * @param giveBack runs instead of {@code down} when the class closes the cluster
   */
  Cluster lentTo(Class<?> test, Runnable giveBack) {
    Map<Path, Long> sizes = new HashMap<>();
    logs().forEach(log -> sizes.put(log, log.toFile().length()));
    return new Cluster(name, test.getSimpleName(), giveBack, sizes, cpuMicros());
  }

  /** Returns a node's underlay address: 10.99.0.1 for n1. */
  public static String address(String node) {
    return "10.99.0." + node.substring(1);
  }

  /** An address beyond the underlay, which tasks reach by NAT. The host {@code client} has it. */
  public static String outside() {
    return "192.0.2.1";
  }

  public static Path folder() {
    return FOLDER;
  }

  /** Path of an HTTP server for tasks, whose page says which task answers. Argument: the port. */
  public static String pageServer() {
    return FOLDER.resolve("lib/page-server").toString();
  }

  /** Path of an nginx whose page says which task answers, and {@code /who} the client's address. */
  public static String nginx() {
    return FOLDER.resolve("lib/nginx-server").toString();
  }

  public CommandResult meshctl(String node, String... args) {
    return meshctlReading("", node, args);
  }

  /** Runs a meshctl that reads the input as if it were typed or piped. */
  public CommandResult meshctlReading(String input, String node, String... args) {
    return new NodeMeshctl(state().resolve(node).resolve("holder"))
        .run(COMMAND_SECONDS, input, args);
  }

  /** Runs meshctl on n1, where it must succeed, and returns its output. */
  public String meshctl(List<String> args) {
    return meshctl("n1", args);
  }

  /** Runs meshctl on a node, where it must succeed, and returns its output. */
  public String meshctl(String node, List<String> args) {
    return meshctl(node, args.toArray(String[]::new)).orFail();
  }

  /**
   * Waits until these managers reach a leader. Only for a test that has just caused an election: at
   * any other time, a missing leader is a failure.
   */
  public void awaitLeader(List<String> managers) {
    Awaitility.await("a leader for " + managers)
        .pollDelay(Duration.ZERO)
        .untilAsserted(() -> managers.forEach(node -> meshctl(node, List.of("node", "ls", "-q"))));
  }

  /** Whether the nodes' Engine is new enough for containers with {@code allow-to}. */
  public boolean hasEngine28() {
    return !ApiVersion.isBefore(
        engine("n1", "version", "-f", "{{.Server.APIVersion}}").orFail().strip(), "1.48");
  }

  /** Creates an overlay network. */
  public void createNetwork(String name, String... options) {
    List<String> line = new ArrayList<>(List.of("network", "create", "--driver", "overlay"));
    line.addAll(List.of(options));
    line.add(name);
    meshctl(line);
  }

  /** Returns a counter of a node's daemon; 0 before it first counts. */
  public long counter(String node, String name) {
    return meshctl(node, "counters", "--format", "{{.Name}} {{.Value}}")
        .orFail()
        .lines()
        .filter(line -> line.startsWith(name + " "))
        .mapToLong(line -> Long.parseLong(line.substring(name.length() + 1).strip()))
        .sum();
  }

  /** Returns the path on the host of a file that only the node's mount namespace shows. */
  public Path inside(String node, String file) {
    return NodeShell.hostPath(state().resolve(node).resolve("holder"), file);
  }

  /** Runs a command on a node to its end, without input. */
  public CommandResult run(String node, String... command) {
    return runScript(node, String.join(" ", command), "exec " + NodeShell.quoted(command));
  }

  private CommandResult runScript(String node, String typed, String script) {
    NodeShell shell = shell(node);
    return scripts.run(
        node,
        () -> environment(shell.command("sh", "-c", ScriptShells.LOOP)),
        "on " + node + ": " + typed,
        shell.exports() + script,
        COMMAND_SECONDS);
  }

  private NodeShell shell(String node) {
    return new NodeShell(state(), node);
  }

  /** Runs the stock docker command line against the node's Docker Engine, without meshd. */
  public CommandResult engine(String node, String... args) {
    List<String> line = new ArrayList<>(List.of("docker", "-H", "unix:///run/docker.sock"));
    line.addAll(List.of(args));
    return run(node, line.toArray(String[]::new));
  }

  /** Runs a shell script on a node, where it must succeed, and returns its output. */
  public String sh(String node, String script) {
    return runScript(node, "sh -c " + script, script).orFail();
  }

  /** Starts a command on a node, with its output in a file. The test ends the process. */
  public Process background(Path output, String node, String... command) {
    return started(environment(shell(node).command(command)), output);
  }

  /** Starts a command on a node, with pipes to its input and output. The test ends the process. */
  public Process interactive(String node, String... command) {
    try {
      return environment(shell(node).command(command))
          .redirectError(ProcessBuilder.Redirect.DISCARD)
          .start();
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  /** Starts a script of this module, with its output in a file. The test ends the process. */
  public Process startScript(Path output, String script, String... args) {
    return started(builder(name, commandLine(script, args)), output);
  }

  private static Process started(ProcessBuilder command, Path output) {
    try {
      return command.redirectErrorStream(true).redirectOutput(output.toFile()).start();
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  /** Kills the node's daemon; its tasks go on. */
  public void kill(String node) {
    script("kill", node).orFail();
  }

  /**
   * Sends a signal to the node's daemon.
   *
   * @param signal such as STOP
   */
  public void signal(String node, String signal) {
    try {
      String pid = Files.readString(state().resolve(node).resolve("meshd.pid")).split(" ", 2)[0];
      runToEnd(new ProcessBuilder("kill", "-" + signal, pid)).orFail();
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  public void start(String node) {
    startWith(node, "start", node);
  }

  /** Starts a released daemon: a version in {@code test-cluster/releases}, or "previous". */
  public void startReleased(String node, String release) {
    startWith(node, "lib/released", release, node);
  }

  private void startWith(String node, String script, String... args) {
    CompletableFuture<CommandResult> started =
        CompletableFuture.supplyAsync(() -> script(script, args), Thread::startVirtualThread);
    StartPriority.raiseUntil(started, state().resolve(node).resolve("meshd.pid"));
    started.join().orFail();
  }

  public void stop(String node) {
    script("stop", node).orFail();
  }

  /** Ends everything on the node at once. */
  public void cutPower(String node) {
    script("stop", "--power", node).orFail();
  }

  /** Drops all packets of the node's eth0 silently, like a cut cable: senders get no error. */
  public void cutNetwork(String node) {
    sh(
        node,
        """
        nft -f - <<'END'
        table netdev cut {
          chain in { type filter hook ingress device eth0 priority 0; policy drop; }
          chain out { type filter hook egress device eth0 priority 0; policy drop; }
        }
        END
        """);
  }

  public void healNetwork(String node) {
    sh(node, "nft delete table netdev cut");
  }

  /**
   * Puts nodes at one site behind an emulated link, and sets all of its properties. The nodes stay
   * there, so the cluster must not be a shared one. See {@code test-cluster/link --help}.
   *
   * @param nodes such as "n2,n3" or "client"; the first names the link
   * @param settings such as "rtt=1200 loss=5"; empty for a perfect link
   */
  public void link(String nodes, String settings) {
    script("link", (nodes + " " + settings).strip().split(" +")).orFail();
  }

  /** Returns a counter of the link that is named after the node, such as {@code up_bytes}. */
  public long linkCounter(String node, String counter) {
    return script("link", "--stats", node)
        .orFail()
        .lines()
        .filter(line -> line.startsWith(counter + " "))
        .mapToLong(line -> Long.parseLong(line.substring(counter.length() + 1)))
        .findFirst()
        .orElseThrow();
  }

  /** Asks a node's port from outside for the page server's page. Empty without an answer. */
  public String page(String node, int port) {
    return shell("client").page("http://" + address(node) + ":" + port + "/");
  }

  /** Waits until a node's port answers with a page. */
  public void awaitPage(String node, int port) {
    Awaitility.await(node + ":" + port).until(() -> !page(node, port).isEmpty());
  }

  /** Runs a script of this module on this cluster. */
  public CommandResult script(String script, String... args) {
    return scriptOn(name, script, args);
  }

  private static CommandResult scriptOn(String cluster, String script, String... args) {
    return runToEnd(builder(cluster, commandLine(script, args)));
  }

  /** Runs a command to its end, without input. */
  public static CommandResult runToEnd(ProcessBuilder command) {
    return runToEnd(command, String.join(" ", command.command()));
  }

  private static CommandResult runToEnd(ProcessBuilder command, String typed) {
    try {
      Process process = command.start();
      process.getOutputStream().close();
      CompletableFuture<String> out = read(process.inputReader(StandardCharsets.UTF_8)::lines);
      CompletableFuture<String> err = read(process.errorReader(StandardCharsets.UTF_8)::lines);
      if (!process.waitFor(COMMAND_SECONDS, TimeUnit.SECONDS)) {
        process.descendants().forEach(ProcessHandle::destroyForcibly);
        process.destroyForcibly();
        throw new AssertionError(typed + " did not end; " + out.join() + "\n" + err.join());
      }
      return new CommandResult(typed, process.exitValue(), out.join(), err.join());
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      throw new IllegalStateException("interrupted in " + typed, e);
    }
  }

  @Override
  public void close() {
    keepLogs();
    System.out.printf(
        "%s: its nodes took %.0f s of processor%n", test, (cpuMicros() - cpuMicrosBefore) / 1e6);
    scripts.close();
    end.run();
  }

  /** Processor time of all nodes so far, in microseconds; 0 on a machine without control groups. */
  private long cpuMicros() {
    try {
      Path group = Path.of(Files.readString(state().resolve("cgroup")).strip());
      try (Stream<String> lines = Files.lines(group.resolve("cpu.stat"))) {
        return lines
            .filter(line -> line.startsWith("usage_usec "))
            .mapToLong(line -> Long.parseLong(line.substring(line.indexOf(' ') + 1)))
            .sum();
      }
    } catch (IOException e) {
      return 0;
    }
  }

  /** The folder with the cluster's files; nodes and the client see it too. */
  public Path state() {
    return FOLDER.resolve(".run").resolve(name);
  }

  private List<Path> logs() {
    if (!Files.isDirectory(state())) {
      return List.of();
    }
    try (Stream<Path> nodes = Files.list(state())) {
      return nodes.map(node -> node.resolve("meshd.log")).filter(Files::exists).toList();
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  /** Copies to target/logs what the nodes logged, after the logs of the class's earlier tests. */
  private void keepLogs() {
    Path folder = FOLDER.resolve("target/logs").resolve(test);
    try {
      Files.createDirectories(folder);
      for (Path log : logs()) {
        Path kept = folder.resolve(state().relativize(log).getName(0) + ".log");
        OpenOption mode = KEPT_LOGS.add(kept) ? TRUNCATE_EXISTING : APPEND;
        try (InputStream in = Files.newInputStream(log);
            OutputStream out = Files.newOutputStream(kept, CREATE, mode)) {
          in.skipNBytes(Math.min(logsBefore.getOrDefault(log, 0L), Files.size(log)));
          in.transferTo(out);
        }
      }
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  private static ProcessBuilder builder(String cluster, List<String> line) {
    ProcessBuilder builder = environment(new ProcessBuilder(line));
    builder.environment().put("MESHD_CLUSTER", cluster);
    return builder;
  }

  private static ProcessBuilder environment(ProcessBuilder builder) {
    builder.environment().put("MESHD_BUILT", "1");
    // These daemons live for a minute, in which C2 costs more than it gains. The larger young
    // generation saves a tenth of their CPU time.
    builder.environment().putIfAbsent("MESHD_OPTS", "-XX:TieredStopAtLevel=1 -Xms96m -Xmn32m");
    builder.environment().put("JAVA_HOME", System.getProperty("java.home"));
    return builder;
  }

  private static List<String> commandLine(String script, String... args) {
    List<String> line = new ArrayList<>();
    line.add(FOLDER.resolve(script).toString());
    line.addAll(List.of(args));
    return line;
  }

  private static CompletableFuture<String> read(java.util.function.Supplier<Stream<String>> lines) {
    return CompletableFuture.supplyAsync(
        () -> String.join("\n", lines.get().toList()), task -> Thread.ofVirtual().start(task));
  }

  /** The published connections that the node has kept for the case of a crash. */
  public int heldConnections(String node) {
    return Integer.parseInt(
            sh(node, "grep -so handover /run/meshd/connections/sockets.json | wc -l").strip())
        / 2;
  }
}
