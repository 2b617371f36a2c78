package io.meshd.daemon.tasks.container;

import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.fasterxml.jackson.databind.node.ObjectNode;
import io.meshd.api.HostPermissions;
import io.meshd.api.Json;
import io.meshd.api.Services;
import io.meshd.api.TaskExits;
import io.meshd.daemon.http.ApiException;
import io.meshd.daemon.http.ApiServer;
import io.meshd.daemon.http.Routes.Access;
import io.meshd.daemon.tasks.engine.Engine;
import io.meshd.daemon.tasks.runtime.DesiredContainer;
import io.meshd.daemon.tasks.runtime.DesiredTask;
import io.meshd.daemon.tasks.runtime.HeldSlots;
import io.meshd.daemon.tasks.runtime.PayloadFolders;
import io.meshd.daemon.tasks.runtime.RestartHistory;
import io.meshd.daemon.tasks.runtime.RestartPermit;
import io.meshd.daemon.tasks.runtime.RunningTask;
import io.meshd.daemon.tasks.runtime.ShutdownStop;
import io.meshd.daemon.tasks.runtime.StoredTask;
import io.meshd.daemon.tasks.runtime.TaskLogs;
import io.meshd.daemon.tasks.runtime.TaskNames;
import io.meshd.daemon.tasks.runtime.TaskStatus;
import io.meshd.daemon.tasks.runtime.TaskStatus.Phase;
import java.io.IOException;
import java.io.OutputStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Supplier;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** A task that is stopped or unhealthy, or whose Engine goes away in the midst of its work. */
@Timeout(300)
@Tag("root")
class ContainerTaskTest {
  private static final Duration PATIENT = Duration.ofMinutes(5);

  private static final int OWN_PID = (int) ProcessHandle.current().pid();
  private static final Map<String, Object> CREATED = Map.of("Status", "created");
  private static final Map<String, Object> RUNNING = Map.of("Status", "running", "Pid", OWN_PID);
  private static final Map<String, Object> EXITED = Map.of("Status", "exited", "ExitCode", 0);

  @TempDir Path folder;

  private final ApiServer engine =
      new ApiServer(new ApiServer.Settings(Map.of(), "1.12", "1.41", Duration.ofMinutes(1)));

  private final AtomicBoolean diskFull = new AtomicBoolean();

  @AfterEach
  void close() throws IOException {
    engine.close();
  }

  @ParameterizedTest
  @CsvSource({"on-failure, 0, COMPLETE", "on-failure, 3, FAILED", "none, 0, COMPLETE"})
  void engineThatReturnsSaysHowTaskEnded(String restartCondition, int exitCode, Phase end)
      throws Exception {
    ContainerTask task = lost(restartCondition);
    await().until(() -> task.stored().pid() == null);
    assertEquals(Phase.RUNNING, task.stored().phase());
    openEngine(() -> Map.of("Status", "exited", "Pid", 0, "ExitCode", exitCode));
    await().atMost(Duration.ofMinutes(1)).until(() -> task.status().phase().terminal());
    assertEquals(end, task.stored().phase());
    assertEquals(Integer.valueOf(exitCode), task.stored().exitCode());
  }

  @ParameterizedTest
  @CsvSource({"true, ': killed for lack of memory (OOMKilled)'", "false, ''"})
  void killForLackOfMemoryIsNamed(boolean oomKilled, String cause) throws Exception {
    ContainerTask task = lost("none");
    openEngine(() -> Map.of("Status", "exited", "ExitCode", 137, "OOMKilled", oomKilled));
    await().atMost(Duration.ofMinutes(1)).until(() -> task.status().phase().terminal());
    assertEquals("task: non-zero exit (137)" + cause, task.stored().err());
  }

  @Test
  void taskThatIsReplacedInAnyCaseEndsAtOnce() throws Exception {
    ContainerTask task = lost("any");
    await().atMost(Duration.ofMinutes(1)).until(() -> task.status().phase().terminal());
    TaskStatus status = task.stored().status();
    assertEquals(Phase.FAILED, status.phase());
    assertEquals("task: process no longer exists", status.err());
    assertNull(status.exitCode());
  }

  /** After a boot, another process may have the pid. */
  @Test
  void processOfAnotherBootIsNotTheTasks() throws Exception {
    int pid = (int) ProcessHandle.current().pid();
    StoredTask running = stored("any").withProcess(pid).running(pid);
    String boot = Objects.requireNonNull(running.process()).bootId();
    StoredTask earlier =
        Json.MAPPER.readValue(Json.text(running).replace(boot, "earlier"), StoredTask.class);
    ContainerTask task = begin(earlier, (_, _) -> {});
    assertNull(task.netns());
    await().atMost(Duration.ofMinutes(1)).until(() -> task.status().phase().terminal());
    assertEquals("task: process no longer exists", task.stored().err());
  }

  /** An earlier daemon may have begun to end it; the check may succeed again since then. */
  @ParameterizedTest
  @CsvSource({"unhealthy, false", "healthy, true"})
  void unhealthyTaskIsStoppedAfterBalancersKnow(String health, boolean begun) throws Exception {
    Process process = new ProcessBuilder("sleep", "1000").start();
    AtomicReference<Map<String, Object>> state =
        new AtomicReference<>(
            Map.of(
                "Status", "running",
                "Pid", process.pid(),
                "Health", Map.of("Status", health)));
    AtomicLong stopped = new AtomicLong();
    engine
        .routes()
        .add(
            Access.LOCAL,
            "POST",
            "/containers/c1/stop",
            exchange -> {
              stopped.set(System.nanoTime());
              state.set(Map.of("Status", "exited", "Pid", 0, "ExitCode", 137));
              exchange.respond(204, null);
            });
    openEngine(state::get);
    AtomicLong told = new AtomicLong();
    List<Phase> phases = new CopyOnWriteArrayList<>();
    try {
      StoredTask running = stored("any").running((int) process.pid());
      ContainerTask task =
          begin(
              begun ? running.unhealthy() : running,
              (_, status) -> {
                told.compareAndSet(0, System.nanoTime());
                phases.add(status.phase());
              });
      await().atMost(Duration.ofMinutes(1)).until(() -> task.status().phase().terminal());
      assertEquals(
          "task: non-zero exit (137): dockerexec: unhealthy container", task.stored().err());
      assertTrue(stopped.get() - told.get() > Duration.ofSeconds(1).toNanos());
      assertEquals(Phase.RUNNING, phases.getFirst());
    } finally {
      process.destroy();
    }
  }

  /** The Engine responds with 304 to the stop of a container that it does not count as running. */
  @Test
  void stopWaitsForStartAndIsRepeatedAfterRefusal() throws Exception {
    CountDownLatch stopped = new CountDownLatch(1);
    AtomicReference<Map<String, Object>> state = new AtomicReference<>(CREATED);
    List<String> stops = answerStops(state);
    CountDownLatch starting = new CountDownLatch(1);
    engine
        .routes()
        .add(
            Access.LOCAL,
            "POST",
            "/containers/c1/start",
            exchange -> {
              starting.countDown();
              stopped.await();
              exchange.respond(204, null);
            });
    AtomicInteger inspections = new AtomicInteger();
    openEngine(
        () -> {
          boolean first = inspections.incrementAndGet() == 1;
          return first || EXITED.equals(state.get()) ? state.get() : RUNNING;
        });
    ContainerTask task = begin(stored("any").to(Phase.STARTING, "starting", null), (_, _) -> {});
    starting.await();

    task.stop();
    assertEquals(List.of(), stops);
    stopped.countDown();
    await().atMost(PATIENT).until(() -> !stops.isEmpty());
    state.set(RUNNING);

    assertEquals(Phase.SHUTDOWN, awaitEnd(task).phase());
    assertEquals(EXITED, state.get());
    assertEquals(Set.of("10"), Set.copyOf(stops));
    assertTrue(inspections.get() <= 3, "more than one inspection for each state: " + inspections);
  }

  /** A request of the previous daemon has started it since the inspection. */
  @Test
  void containerThatHasStartedAlreadyIsNoFailure() throws Exception {
    AtomicReference<Map<String, Object>> state = new AtomicReference<>(CREATED);
    engine
        .routes()
        .add(
            Access.LOCAL,
            "POST",
            "/containers/c1/start",
            exchange -> {
              state.set(RUNNING);
              exchange.respond(304, null);
            });
    openEngine(state::get);

    ContainerTask task = begin(stored("any").to(Phase.STARTING, "starting", null), (_, _) -> {});

    await().atMost(PATIENT).until(() -> task.status().phase() != Phase.STARTING);
    assertEquals(Phase.RUNNING, task.status().phase());
    task.close();
  }

  @Test
  void refusedStartEndsKeptContainersTaskOnlyWhileNoDiskIsFull() throws Exception {
    AtomicInteger starts = new AtomicInteger();
    engine
        .routes()
        .add(
            Access.LOCAL,
            "POST",
            "/containers/c1/start",
            _ -> {
              throw new ApiException(500, "cannot write .tmp" + starts.incrementAndGet());
            });
    openEngine(() -> EXITED);
    String time = "1970-01-01T00:00:00Z";
    RestartHistory stopped =
        RestartHistory.EMPTY.stopped(new TaskExits.Run(time, time, "shutdown", 0, false));
    diskFull.set(true);
    List<String> errors = new CopyOnWriteArrayList<>();
    ContainerTask task =
        begin(
            stored("any").running(OWN_PID).betweenRuns(stopped, null),
            (_, status) -> errors.add(String.valueOf(status.err())),
            Duration.ZERO);

    task.kept.setPermit(new RestartPermit(true, false, "task:1", null));

    await().until(() -> starts.get() >= 2 || task.status().phase().terminal());
    assertEquals(Phase.STARTING, task.status().phase());
    assertEquals(1, errors.size(), "each new error is an entry of the Raft log: " + errors);
    assertTrue(errors.getFirst().contains("a disk of this node is full"), errors::toString);

    diskFull.set(false);
    assertEquals(Phase.FAILED, awaitEnd(task).phase());
  }

  @Test
  void taskThatIsStoppedBeforeItsLaunchEndsWithoutEngine() throws Exception {
    ContainerTask task = begin(stored("any"), (_, _) -> {});
    await().until(() -> task.status().phase() == Phase.PREPARING);

    task.stop();

    assertEquals(Phase.SHUTDOWN, ContainerFile.of(folder, "task").read().phase());
  }

  @Test
  void gracePeriodDoesNotBeginAgainWithNextDaemon() throws Exception {
    AtomicReference<Map<String, Object>> state = new AtomicReference<>(RUNNING);
    List<String> stops = answerStops(state);
    openEngine(state::get);
    ObjectNode signalled = Json.MAPPER.valueToTree(stored("any").running(OWN_PID).stopping());
    signalled.put("signalledAt", "2020-01-01T00:00:00Z");
    ContainerTask task = begin(Json.MAPPER.treeToValue(signalled, StoredTask.class), (_, _) -> {});

    task.stop();

    assertEquals(Phase.SHUTDOWN, awaitEnd(task).phase());
    assertEquals("0", stops.getFirst());
  }

  @Test
  void containerThatAnotherProgramRestartedIsKilled() throws Exception {
    AtomicReference<Map<String, Object>> state = new AtomicReference<>(RUNNING);
    List<String> stops = answerStops(state);
    openEngine(state::get);

    ContainerTask task = begin(stored("any").running(OWN_PID + 1), (_, _) -> {});

    assertEquals("task: container was restarted outside meshd", awaitEnd(task).err());
    await().atMost(PATIENT).until(() -> stops.equals(List.of("0")));
  }

  @Test
  void taskFailsIfItsContainerWasRemoved() throws Exception {
    openEngine(
        () -> {
          throw new ApiException(404, "No such container: c1");
        });

    ContainerTask task = begin(stored("any").running(OWN_PID), (_, _) -> {});

    assertEquals("No such container: job.1.task", awaitEnd(task).err());
  }

  /** With live-restore, containers outlive the Engine. */
  @Test
  void shutdownStopsContainerWithoutEngineAndTaskCanRunAgain() throws Exception {
    Path tasks = Files.createDirectories(folder.resolve("tasks"));
    ContainerFile file = ContainerFile.of(tasks, "task");
    new PayloadFolders(folder.resolve("payloads"), _ -> List.of())
        .specs()
        .keep(stored("any").task());
    Engine absent = new Engine(folder.resolve("engine"), folder.resolve("own"));
    Process process = new ProcessBuilder("sleep", "1000").start();
    try {
      int pid = (int) process.pid();
      ObjectNode patient = Json.MAPPER.valueToTree(stored("any").withProcess(pid).running(pid));
      patient.withObjectProperty("task").put("stopGraceNanos", PATIENT.toNanos());
      file.write(Json.MAPPER.treeToValue(patient, StoredTask.class));
      RunningTask running = Objects.requireNonNull(RunningContainer.at(file.path(), absent));

      assertTrue(new ShutdownStop(List.of(running)).run(false));

      assertEquals(128 + 15, process.waitFor());
      assertNull(RunningContainer.at(file.path(), absent));
    } finally {
      process.destroy();
    }

    answer("/networks", () -> List.of());
    var _ = openEngineWithoutImage(0, () -> Duration.ZERO);
    try (ContainerSupervisor supervisor = supervisor(tasks)) {
      Supplier<TaskStatus> status = () -> Objects.requireNonNull(supervisor.status("task"));
      await().atMost(PATIENT).until(() -> status.get().phase().terminal());
      assertEquals("task: stopped by the node's shutdown", status.get().err());

      supervisor.reset("task");

      await().atMost(PATIENT).until(() -> "c2".equals(status.get().containerId()));
      assertEquals(1, supervisor.endedRuns("task").size());
      assertFalse(file.interrupted());
    }
  }

  private static TaskStatus awaitEnd(ContainerTask task) {
    return await().atMost(Duration.ofMinutes(1)).until(task::status, now -> now.phase().terminal());
  }

  /** Lets the Engine stop the container if it runs. Returns each request's grace, in seconds. */
  private List<String> answerStops(AtomicReference<Map<String, Object>> state) {
    List<String> stops = new CopyOnWriteArrayList<>();
    engine
        .routes()
        .add(
            Access.LOCAL,
            "POST",
            "/containers/c1/stop",
            exchange -> {
              boolean ran = state.compareAndSet(RUNNING, EXITED);
              stops.add(String.valueOf(exchange.query("t")));
              exchange.respond(ran ? 204 : 304, null);
            });
    return stops;
  }

  /** When dockerd restarts, its answer to a pull ends without an error. */
  @Test
  void imageIsPulledAgainIfEngineEndsDuringPull() throws Exception {
    AtomicInteger pulls = openEngineWithoutImage(2, () -> Duration.ZERO);
    ContainerTask task = begin(stored("any"), (_, _) -> {});
    await().until(() -> "c2".equals(task.stored().containerId()));
    assertEquals(2, pulls.get());
    task.close();
  }

  /** The Engine ends at the end of a pull that takes longer than a task waits for an Engine. */
  @Test
  void timeOfPullIsNoTimeWithoutEngine() throws Exception {
    AtomicInteger seconds = new AtomicInteger(5);
    AtomicInteger pulls = openEngineWithoutImage(3, () -> Duration.ofSeconds(seconds.get() + 1));
    ContainerTask task = prepared(Duration.ofSeconds(seconds.get()));
    // The time between the pulls counts, and on a busy machine it may exceed a short limit.
    while (task.status().phase().terminal() && seconds.get() < 45) {
      pulls.set(0);
      task = prepared(Duration.ofSeconds(seconds.updateAndGet(last -> 3 * last)));
    }
    assertNull(task.stored().err());
    assertEquals(3, pulls.get());
    task.close();
  }

  /** A task that has its container, or has waited for an Engine for longer than the limit. */
  private ContainerTask prepared(Duration limit) throws IOException {
    ContainerTask task = begin(stored("any"), (_, _) -> {}, limit);
    await()
        .atMost(Duration.ofMinutes(3))
        .until(() -> "c2".equals(task.stored().containerId()) || task.status().phase().terminal());
    return task;
  }

  /**
   * Lets an Engine answer that ends during each pull but the last.
   *
   * @param needed number of pulls after which the image is there
   * @param second duration of the second pull
   */
  private AtomicInteger openEngineWithoutImage(int needed, Supplier<Duration> second)
      throws IOException {
    AtomicInteger pulls = new AtomicInteger();
    engine
        .routes()
        .add(
            Access.LOCAL,
            "GET",
            "/images/{id}/json",
            exchange -> {
              if (pulls.get() < needed) {
                throw new ApiException(404, "No such image: " + exchange.param("id"));
              }
              exchange.respond(200, Map.of());
            });
    engine
        .routes()
        .add(
            Access.LOCAL,
            "POST",
            "/images/create",
            exchange -> {
              long begin = System.nanoTime();
              long duration = pulls.incrementAndGet() == 2 ? second.get().toNanos() : 0;
              try (OutputStream out = exchange.stream(200, "application/json")) {
                do {
                  out.write("{\"status\":\"Downloading\"}\n".getBytes(StandardCharsets.UTF_8));
                  Thread.sleep(10); // the pace of the pull's progress lines
                } while (System.nanoTime() - begin < duration);
              }
            });
    engine
        .routes()
        .add(
            Access.LOCAL,
            "POST",
            "/containers/create",
            exchange -> exchange.respond(201, Map.of("Id", "c2")));
    answer("/containers/json", () -> List.of());
    openEngine(() -> Map.of());
    return pulls;
  }

  @Test
  void engineIsAskedRarelyWhileProcessRuns() throws Exception {
    EnginePolls polls = new EnginePolls();
    StoredTask running = stored("any").running((int) ProcessHandle.current().pid());
    assertEquals(10, IntStream.range(0, 60).filter(_ -> polls.due(running)).count());
    Process ended = new ProcessBuilder("true").start();
    ended.waitFor();
    assertTrue(polls.due(stored("any").running((int) ended.pid())));
  }

  /** A dockerd that stops closes its API first, and then ends its containers without events. */
  @Test
  void endIsNoticedSoonAfterEngineHasGone() throws Exception {
    CountDownLatch listening = new CountDownLatch(1);
    engine
        .routes()
        .add(
            Access.LOCAL,
            "GET",
            "/events",
            exchange -> {
              CountDownLatch disconnected = new CountDownLatch(1);
              exchange.onDisconnect(disconnected::countDown);
              exchange.stream(200, "application/json")
                  .write("{}\n".getBytes(StandardCharsets.UTF_8));
              listening.countDown();
              disconnected.await();
            });
    answer("/containers/json", () -> List.of());
    answer("/networks", () -> List.of());
    Process process = new ProcessBuilder("sleep", "1000").start();
    openEngine(() -> Map.of("Status", "running", "Pid", process.pid()));
    Path tasks = folder.resolve("tasks");
    ContainerFile.of(tasks, "task").write(stored("any").running((int) process.pid()));
    try (ContainerSupervisor supervisor = supervisor(tasks)) {
      assertTrue(listening.await(60, TimeUnit.SECONDS));
      engine.close();
      process.destroy();
      process.waitFor();
      // The next check without a sign of the Engine's end would come after minutes.
      await().until(() -> Objects.requireNonNull(supervisor.status("task")).phase().terminal());
    } finally {
      process.destroy();
    }
  }

  @Test
  void corruptFileIsSetAsideAndItsContainerContinues() throws Exception {
    answer("/containers/job.1.task/json", () -> Map.of("Id", "c1", "State", RUNNING));
    answer("/containers/json", () -> List.of());
    answer("/networks", () -> List.of());
    openEngine(() -> RUNNING);
    Path tasks = Files.createDirectories(folder.resolve("tasks"));
    Path file = Files.createFile(tasks.resolve("task.json"));
    var specs = new PayloadFolders(folder.resolve("payloads"), _ -> List.of()).specs();
    specs.keep(stored("any").task());
    try (ContainerSupervisor supervisor = supervisor(tasks)) {
      await()
          .until(() -> Objects.requireNonNull(supervisor.status("task")).phase() == Phase.RUNNING);
      assertEquals("c1", Objects.requireNonNull(supervisor.status("task")).containerId());
    }
    Files.writeString(file, "");
    specs.remove("task"); // as by a reboot
    supervisor(tasks).close();
    assertTrue(Files.exists(tasks.resolve("task.json.corrupt")));
  }

  /** While the cluster has no leader, a task that ends runs again as the same task. */
  @Test
  void logHasEarlierRunsToo() throws Exception {
    answer("/containers/json", () -> List.of(container("c1"), container("c0")));
    answer("/networks", () -> List.of());
    answerLog("c0", "begin", "crash");
    answerLog("c1", "begin again");
    openEngine(() -> Map.of());
    StoredTask crashed = stored("any").withContainer("c0").ended(Phase.FAILED, "started", null, 1);
    Path tasks = folder.resolve("tasks");
    ContainerFile.of(tasks, "task")
        .write(crashed.again(null).withContainer("c1").ended(Phase.FAILED, "started", null, 1));
    try (ContainerSupervisor supervisor = supervisor(tasks)) {
      assertEquals(List.of("begin", "crash", "begin again"), lines(supervisor, -1));
      assertEquals(List.of("crash", "begin again"), lines(supervisor, 2));
      assertEquals(List.of("begin again"), lines(supervisor, 1));
      assertEquals(List.of(), lines(supervisor, 0));
    }
  }

  private static Map<String, Object> container(String id) {
    return Map.of(
        "Id",
        id,
        "Names",
        List.of("/" + id + ".job.1.task"),
        "State",
        "exited",
        "Labels",
        Map.of(CreateRequest.LABEL, "task"));
  }

  /** Lets the Engine answer with these lines, each in a frame of its own. */
  private void answerLog(String container, String... lines) {
    engine
        .routes()
        .add(
            Access.LOCAL,
            "GET",
            "/containers/" + container + "/logs",
            exchange -> {
              String tail = String.valueOf(exchange.query("tail"));
              int count = tail.equals("all") ? lines.length : Integer.parseInt(tail);
              try (OutputStream out = exchange.stream(200, "application/octet-stream")) {
                for (int i = Math.max(0, lines.length - count); i < lines.length; i++) {
                  byte[] line = (lines[i] + "\n").getBytes(StandardCharsets.UTF_8);
                  out.write(new byte[] {1, 0, 0, 0, 0, 0, 0, (byte) line.length});
                  out.write(line);
                }
              }
            });
  }

  private static List<String> lines(ContainerSupervisor supervisor, int tail)
      throws IOException, InterruptedException {
    List<String> lines = new ArrayList<>();
    supervisor.logs(
        "task",
        TaskLogs.Selection.ALL.withTail(tail),
        line -> lines.add(new String(line.text(), StandardCharsets.UTF_8)));
    return lines;
  }

  private ContainerSupervisor supervisor(Path tasks) throws IOException {
    Path socket = folder.resolve("engine");
    return new ContainerSupervisor(
        tasks,
        new Engine(socket, folder.resolve("own")),
        _ -> null,
        new PayloadFolders(folder.resolve("payloads"), _ -> List.of()),
        new MountedSockets(engine, folder, socket, folder.resolve("own"), false),
        HostPermissions.NONE,
        new BridgeSteps(() -> {}, _ -> {}),
        HeldSlots.NONE,
        NoDiskSavers.of(new Engine(socket, folder.resolve("own")), folder),
        (_, _) -> {},
        new ContainerTask.Limits(PATIENT, PATIENT, PATIENT));
  }

  private ContainerTask lost(String restartCondition) throws Exception {
    Process ended = new ProcessBuilder("true").start();
    ended.waitFor();
    return begin(stored(restartCondition).running((int) ended.pid()), (_, _) -> {});
  }

  static StoredTask stored(String restartCondition) throws IOException {
    Services.TaskSpec spec =
        Json.MAPPER.readValue(
            """
            {"ContainerSpec": {"Image": "app:1"}, "RestartPolicy": {"Condition": "%s"}}
            """
                .formatted(restartCondition),
            Services.TaskSpec.class);
    DesiredTask desired =
        new DesiredTask(
            "task",
            "job.1.task",
            "service",
            "job",
            List.of(),
            List.of(),
            null,
            null,
            null,
            null,
            DesiredTask.DEFAULT_GRACE_NANOS,
            1,
            List.of(),
            List.of(),
            List.of(),
            TaskNames.NONE,
            new DesiredContainer(spec, Map.of(), List.of()),
            List.of(),
            null,
            null);
    return StoredTask.accepted(desired, null).withContainer("c1");
  }

  private ContainerTask begin(StoredTask stored, TaskStatus.Listener listener) {
    return begin(stored, listener, PATIENT);
  }

  /** {@code limit}: how long the task waits for an Engine that does not answer. */
  private ContainerTask begin(StoredTask stored, TaskStatus.Listener listener, Duration limit) {
    Path socket = folder.resolve("engine");
    ContainerTask task =
        new ContainerTask(
            stored,
            ContainerFile.of(folder, "task"),
            new EngineContainers(
                new Engine(socket, folder.resolve("own")),
                _ -> null,
                new PayloadFolders(folder.resolve("payloads"), _ -> List.of()),
                new MountedSockets(engine, folder, socket, folder.resolve("own"), false),
                HostPermissions.NONE,
                new BridgeSteps(() -> {}, _ -> {}),
                new UsedSources(folder, new Engine(socket, folder.resolve("own")), HeldSlots.NONE),
                NoDiskSavers.of(new Engine(socket, folder.resolve("own")), folder, diskFull::get)),
            listener,
            new ContainerTask.Limits(limit, PATIENT, PATIENT));
    task.begin();
    return task;
  }

  /** Lets an Engine answer that finds the container in this state. */
  private void openEngine(Supplier<Map<String, Object>> state) throws IOException {
    answer("/version", () -> Map.of("ApiVersion", "1.41", "MinAPIVersion", "1.12"));
    answer("/containers/c1/json", () -> Map.of("Id", "c1", "State", state.get()));
    engine.openUnix(folder.resolve("engine"));
  }

  private void answer(String path, Supplier<Object> document) {
    engine
        .routes()
        .add(Access.LOCAL, "GET", path, exchange -> exchange.respond(200, document.get()));
  }
}
