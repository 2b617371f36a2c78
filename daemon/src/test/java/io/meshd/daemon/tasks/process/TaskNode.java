package io.meshd.daemon.tasks.process;

import static org.awaitility.Awaitility.await;

import io.meshd.daemon.host.firewall.FilteredBridges;
import io.meshd.daemon.host.link.NodeBridges;
import io.meshd.daemon.host.linux.ScratchNamespaces;
import io.meshd.daemon.tasks.runtime.DesiredTask;
import io.meshd.daemon.tasks.runtime.HostPort;
import io.meshd.daemon.tasks.runtime.PayloadFolders;
import io.meshd.daemon.tasks.runtime.TaskLogs;
import io.meshd.daemon.tasks.runtime.TaskNames;
import io.meshd.daemon.tasks.runtime.TaskStatus;
import io.meshd.daemon.tasks.runtime.TaskStatus.Phase;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;
import org.jspecify.annotations.Nullable;

/** A node's tasks in a host namespace made for one test. */
public final class TaskNode implements AutoCloseable {
  private static int count;

  public final ScratchNamespaces scratch = new ScratchNamespaces();
  final Path host = scratch.make("host");
  final List<String> told = new CopyOnWriteArrayList<>();
  final FilteredBridges bridges =
      new FilteredBridges(host, scratch.folder().resolve("bridges.json"));
  private final NodeBridges.Subnets subnets = bridges.ensure();

  /** Secrets and configs by task. */
  public final Map<String, List<PayloadFolders.PayloadFile>> payloads = new ConcurrentHashMap<>();

  public TaskSupervisor tasks = supervisor();

  public TaskNode() throws IOException {}

  private TaskSupervisor supervisor() throws IOException {
    return new TaskSupervisor(
        scratch.folder().resolve("tasks"),
        scratch.namespaces(),
        host,
        bridges.tables(),
        subnets,
        new PayloadFolders(
            scratch.folder().resolve("payloads"), id -> payloads.getOrDefault(id, List.of())),
        () -> "n1",
        (id, status) -> told.add(status.phase() + " " + status.message()));
  }

  /** Restarts the runtime as after kill -9; the tasks are not told. */
  void restart() throws IOException {
    tasks.close();
    tasks = supervisor();
  }

  public static String id() {
    return String.format("mt%x%04dxxxxxxxxxxxxxxxxxxxxx", ProcessHandle.current().pid(), count++)
        .substring(0, 25);
  }

  public static DesiredTask task(String... command) {
    return task(id(), List.of(), List.of(), null, command);
  }

  public static DesiredTask task(
      String id,
      List<String> env,
      List<DesiredTask.TaskNetwork> networks,
      @Nullable String user,
      String... command) {
    return new DesiredTask(
        id,
        "web.1." + id,
        "service",
        "web",
        List.of(command),
        env,
        null,
        user,
        null,
        null,
        // A busy machine's task takes long to end after its stop signal.
        Duration.ofMinutes(1).toNanos(),
        1,
        networks,
        List.of(),
        List.of(),
        TaskNames.NONE,
        null,
        List.of(),
        null,
        null);
  }

  static DesiredTask withPorts(DesiredTask task, HostPort... ports) {
    return withPorts(task, List.of(ports), task.awaitedPorts());
  }

  static DesiredTask withPorts(DesiredTask task, List<HostPort> ports, List<Integer> awaited) {
    return copy(task, task.stopSignal(), task.stopGraceNanos(), ports, awaited);
  }

  static DesiredTask withGrace(DesiredTask task, Duration grace) {
    return copy(task, task.stopSignal(), grace.toNanos(), task.hostPorts(), task.awaitedPorts());
  }

  static DesiredTask withSignal(DesiredTask task, String signal) {
    return copy(task, signal, task.stopGraceNanos(), task.hostPorts(), task.awaitedPorts());
  }

  private static DesiredTask copy(
      DesiredTask task,
      @Nullable String signal,
      long graceNanos,
      List<HostPort> ports,
      List<Integer> awaited) {
    return new DesiredTask(
        task.id(),
        task.name(),
        task.serviceId(),
        task.serviceName(),
        task.command(),
        task.env(),
        task.directory(),
        task.user(),
        task.hostname(),
        signal,
        graceNanos,
        task.generation(),
        task.networks(),
        ports,
        awaited,
        task.names(),
        task.container(),
        task.datagramPorts(),
        task.hostNetwork(),
        null);
  }

  public String start(DesiredTask task) throws IOException {
    tasks.prepare(task);
    tasks.connect(task.id());
    tasks.launch(task.id());
    return task.id();
  }

  public TaskStatus awaitPhase(String id, Phase phase) {
    return await()
        .pollInterval(Duration.ofMillis(10))
        .until(() -> tasks.status(id), s -> s != null && s.phase() == phase);
  }

  /** The task's output so far; lines of standard error start with {@code !}. */
  public List<String> output(String id) throws IOException, InterruptedException {
    List<String> lines = new ArrayList<>();
    tasks.logs(
        id,
        TaskLogs.Selection.ALL,
        line ->
            lines.add(
                (line.stderr() ? "!" : "") + new String(line.text(), StandardCharsets.UTF_8)));
    return lines;
  }

  @Override
  public void close() throws IOException {
    for (String id : tasks.ids()) {
      tasks.stop(id);
    }
    for (String id : tasks.ids()) {
      await()
          .until(
              () -> {
                TaskStatus status = tasks.status(id);
                return status == null || status.phase().terminal();
              });
      tasks.forget(id);
    }
    tasks.close();
    scratch.close();
  }
}
