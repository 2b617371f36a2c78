package io.meshd.daemon.meshctl;

import static org.junit.jupiter.api.Assertions.assertFalse;

import com.fasterxml.jackson.databind.node.ObjectNode;
import com.google.common.hash.Hashing;
import io.meshd.api.Json;
import io.meshd.api.Nodes;
import io.meshd.cli.Meshctl;
import io.meshd.cli.command.DockerClient;
import io.meshd.daemon.cluster.orchestrate.Simulation;
import io.meshd.daemon.cluster.orchestrate.TaskScript;
import io.meshd.daemon.observe.doctor.cluster.ServiceCheck;
import io.meshd.daemon.observe.doctor.cluster.VolumeFindings;
import io.meshd.daemon.rest.ApiOnSocket;
import io.meshd.daemon.state.Authority;
import io.meshd.daemon.state.CommandFormat;
import io.meshd.daemon.state.NodeRecord;
import io.meshd.daemon.state.TaskRecord;
import io.meshd.daemon.state.TestCluster;
import io.meshd.daemon.state.format.Command;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.PrintStream;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.time.ZoneOffset;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Random;
import java.util.Set;
import java.util.function.Function;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;

/**
 * Base of tests that run meshctl against the API of a {@link Simulation}. Each test gets a new
 * cluster of the manager host1 and the workers host2 and host3. A task's arguments are its {@link
 * io.meshd.daemon.cluster.orchestrate.TaskScript}.
 *
 * <p>Time passes only while meshctl waits or sends a request, and in {@link #pass}. To disturb a
 * waiting command, schedule an action with {@link #after} before you run it.
 *
 * <p>The seed, 1 or {@code -Dmeshd.seed}, decides the IDs and the latencies of requests and tasks,
 * and repeats a run exactly. Only generated service names and ages such as "2 minutes ago" do not
 * follow it.
 *
 * <p>There is no Raft log, TLS, Engine or traffic, and no route of {@code observe}. The test sets
 * the nodes' status in place of heartbeats.
 */
abstract class MeshctlOnSimulation extends ApiOnSocket {
  /** Shared, because its random keys are part of the state that a seed must repeat. */
  private static final Authority AUTHORITY = authority();

  final Simulation simulation;
  final SimulatedSwarm leader;
  private final VirtualClock clock;
  private final Random random;

  MeshctlOnSimulation() {
    this(Long.getLong("meshd.seed", 1));
  }

  MeshctlOnSimulation(long seed) {

    this(seed, CommandFormat.CURRENT);
  }

  /** With nodes that know log formats up to that one. */
  MeshctlOnSimulation(long seed, int logFormat) {
    super(TestCluster.of(0, AUTHORITY));
    for (int number = 1; number <= 3; number++) {
      machine.node(number, Map.of("meshd.log-format", "" + logFormat));
    }
    machine.state().nodes().keySet().forEach(id -> machine.describe(id, engineLabels(logFormat)));
    random = new Random(seed);
    simulation =
        new Simulation(machine, number -> id(seed + "/" + number), () -> millisBetween(50, 300));
    simulation.allowsRefusals = true;
    leader = new SimulatedSwarm(machine, simulation, () -> millisBetween(1, 10));
    clock = new VirtualClock(simulation, machine);
  }

  /** Those of a node with a Docker Engine. */
  static Map<String, String> engineLabels(int logFormat) {
    return Map.of("meshd.log-format", "" + logFormat, NodeRecord.DOCKER, "1.47");
  }

  private Duration millisBetween(long least, long most) {
    return Duration.ofNanos(random.nextLong(least * 1_000_000, most * 1_000_000));
  }

  private static String id(String source) {
    return Hashing.sha256().hashUnencodedChars(source).toString().substring(0, 25);
  }

  @BeforeEach
  @Override
  public void open() throws IOException {
    socket = folder.resolve("s");
    InstantSource time = simulation::now;
    serve(leader, time.withZone(ZoneOffset.UTC), () -> id("" + random.nextLong()));
  }

  @AfterEach
  void scheduledActionsHaveRun() {
    assertFalse(clock.hasScheduledActions(), "the test ended before an action of after() was due");
  }

  /** Runs a command line, whose words are separated by spaces. */
  MeshctlResult run(String line) {
    return run(line, new StackClient(""));
  }

  MeshctlResult run(String line, DockerClient docker) {
    ByteArrayOutputStream out = new ByteArrayOutputStream();
    ByteArrayOutputStream err = new ByteArrayOutputStream();
    Meshctl meshctl =
        new Meshctl(
                InputStream.nullInputStream(),
                new PrintStream(out, true, StandardCharsets.UTF_8),
                new PrintStream(err, true, StandardCharsets.UTF_8),
                false,
                "unix://" + socket)
            .using(clock, docker);
    Instant began = clock.now();
    try {
      int exitCode = clock.limited(() -> meshctl.run(List.of(line.strip().split(" +", -1))));
      leader.rethrowFailure();
      return new MeshctlResult(
          line, exitCode, text(out), text(err), Duration.between(began, clock.now()));
    } catch (AssertionError e) {
      throw new AssertionError(
          "%s: %s%n%s%n%s".formatted(line, e.getMessage(), text(out), text(err)), e);
    }
  }

  private static String text(ByteArrayOutputStream bytes) {
    return bytes.toString(StandardCharsets.UTF_8).stripTrailing();
  }

  /** Runs a command that must succeed, and returns its output. */
  String meshctl(String line) {
    return run(line).orFail();
  }

  /** Deploys the stack {@code s} from a file of {@link StackClient}. */
  MeshctlResult deploy(String file, String... flags) {
    StackClient client = new StackClient(file);
    client.daemon = "unix://" + socket;
    return run("stack deploy -c - " + String.join(" ", flags) + " s", client);
  }

  /** Deploys a stack and lets a minute pass, as the setup of a test. */
  void givenStack(String file) {
    deploy(file, "--detach").orFail();
    pass(60);
  }

  /** Creates a service and lets a minute pass, as the setup of a test. */
  void givenService(String name, String flags, String script) {
    meshctl(
        "service create -d --no-resolve-image --name %s %s image %s"
            .formatted(name, flags, script));
    pass(60);
  }

  void givenOnHost2(String name, String flags) {
    meshctl("node update --availability pause host1");
    meshctl("node update --availability pause host3");
    givenService(name, flags, "v1");
    meshctl("node update --availability active host1");
    meshctl("node update --availability active host3");
  }

  void pass(int seconds) {
    clock.advance(Duration.ofSeconds(seconds));
  }

  void after(int seconds, Runnable action) {
    clock.schedule(Duration.ofSeconds(seconds), action);
  }

  /** Gives this script to the tasks that are created from now on, whatever their spec says. */
  void scriptNewTasks(String script) {
    Set<String> existing = machine.state().tasks().keySet();
    Function<TaskRecord, TaskScript> earlier = simulation.scripts;
    simulation.scripts =
        task -> existing.contains(task.id()) ? earlier.apply(task) : TaskScript.parse(script);
  }

  /** The node misses its heartbeats and reports nothing, but the leader has not given it up yet. */
  void silenceNode(int number) {
    setStatus(number, NodeRecord.NodeState.UNKNOWN);
  }

  /** The node's daemon stops in order, as for a restart. Its tasks keep running. */
  void stopDaemon(int number) {
    setStatus(number, NodeRecord.NodeState.DISCONNECTED);
  }

  /** The leader marks the node as down. */
  void loseNode(int number) {
    setStatus(number, NodeRecord.NodeState.DOWN);
  }

  /** The node is ready again, and still has its tasks. */
  void returnNode(int number) {
    setStatus(number, NodeRecord.NodeState.READY);
  }

  /**
   * Changes one of the labels by which a node describes its meshd and its Engine; null removes it.
   */
  void describeNode(int number, String label, @Nullable String value) {
    NodeRecord node = Objects.requireNonNull(machine.state().nodes().get("n" + number));
    ObjectNode description = Json.MAPPER.valueToTree(node.description());
    ObjectNode labels = description.withObject("/Engine/Labels");
    var _ = value == null ? labels.remove(label) : labels.put(label, value);
    machine.done(
        new Command.DescribeNode(
            simulation.at(),
            node.id(),
            Json.MAPPER.convertValue(description, Nodes.NodeDescription.class)));
  }

  private void setStatus(int number, NodeRecord.NodeState status) {
    machine.done(new Command.SetNodeStatus(simulation.at(), "n" + number, status, null));
  }

  /**
   * The IDs of the service's tasks that last reported to run, also on a lost node, read from the
   * state and not by meshctl.
   */
  List<String> running(String service) {
    return runningTasks(service).map(TaskRecord::id).toList();
  }

  /** What doctor on the leader finds about services. */
  String findings() {
    return ServiceCheck.of("host1", machine.state(), simulation.now()).toString()
        + VolumeFindings.of("host1", machine.state(), simulation.now());
  }

  /** How many of those tasks each node has, such as {@code 2/1/0}. */
  String spread(String service) {
    return machine.state().nodes().keySet().stream()
        .sorted()
        .map(node -> "" + runningTasks(service).filter(task -> task.nodeId().equals(node)).count())
        .collect(Collectors.joining("/"));
  }

  /** The arguments of each of those tasks, sorted. */
  List<String> runningScripts(String service) {
    return runningTasks(service)
        .map(task -> String.join(" ", Objects.requireNonNull(task.spec().containerSpec().args())))
        .sorted()
        .toList();
  }

  private Stream<TaskRecord> runningTasks(String service) {
    return simulation
        .tasks(task -> task.serviceName().equals(service) && task.status().started())
        .stream();
  }
}
