package io.meshd.dataplane;

import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assertions.assertEquals;

import io.meshd.dataplane.sys.Netns;
import io.meshd.dataplane.sys.bpf.ProducerCpu;
import io.meshd.dataplane.sys.thread.Scheduling;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.DatagramPacket;
import java.net.DatagramSocket;
import java.net.InetAddress;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.FutureTask;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.LongSupplier;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Assumptions;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** The CPUs and scheduling policy of a data loop, as the kernel shows them (proc_pid_status(5)). */
@Timeout(300)
@Tag("root")
class LoopAffinityTest {
  private static final int CPU_FIELD = 39;
  private static final int POLICY_FIELD = 41;
  private static final String SCHED_OTHER = "0";
  private static final String SCHED_RR = "2";
  private static final String SCHED_BATCH = "3";

  private final TestNamespaces namespaces = new TestNamespaces();
  private TestNode node;
  private String task;
  private Path loopOfTask;

  @BeforeEach
  void twoTasks() throws Exception {
    String at = namespaces.add("n");
    TestNode.join(at, "10.99.0.1", namespaces.add("m"), "10.99.0.2");
    node = TestNode.withoutFlowCache(namespaces, at, "10.99.0.1");
    task = node.task("a", "10.0.1.3");
    node.task("b", "10.0.1.4");
    node.apply();
    loopOfTask =
        CompletableFuture.supplyAsync(LoopAffinityTest::thread, node.dataplane().loops().getFirst())
            .get();
  }

  @AfterEach
  void remove() {
    node.close();
    namespaces.close();
  }

  @Test
  void idleLoopRunsOnItsTasksProcessorAndBusyLoopOnAny() throws Exception {
    needBpf();
    List<Integer> processors = processors();
    Assumptions.assumeTrue(processors.size() > 1, "skipped: there is one processor only");
    Path lightLoop =
        CompletableFuture.supplyAsync(LoopAffinityTest::thread, node.dataplane().loops().getLast())
            .get();
    for (int processor : List.of(processors.getLast(), processors.getFirst(), processors.get(1))) {
      awaitFollowing(lightLoop, processor, 56);
      awaitFollowing(loopOfTask, processor, 2000); // fragments take a main loop
    }
    String all = allowed(Path.of("/proc/self/status"));
    Path loop = loopOfTask.resolve("status");
    AtomicBoolean free = new AtomicBoolean();
    try (ExecutorService beside = Executors.newSingleThreadExecutor()) {
      Future<?> traffic = beside.submit(() -> sendUntil(free));
      try {
        await().atMost(Duration.ofMinutes(2)).until(() -> allowed(loop), all::equals);
      } finally {
        free.set(true);
        traffic.get();
      }
    }
  }

  @Test
  void loopBatchesConcurrentFlowsAndIsRealtimeAgainWhenIdle() throws Exception {
    await().until(() -> stat(loopOfTask, POLICY_FIELD), SCHED_RR::equals);
    AtomicBoolean done = new AtomicBoolean();
    try (ExecutorService beside = Executors.newSingleThreadExecutor()) {
      Future<?> traffic = beside.submit(() -> sendUntil(done));
      try {
        await()
            .atMost(Duration.ofMinutes(2))
            .until(() -> stat(loopOfTask, POLICY_FIELD), SCHED_BATCH::equals);
      } finally {
        done.set(true);
        traffic.get();
      }
    }
    await()
        .atMost(Duration.ofMinutes(2))
        .until(() -> stat(loopOfTask, POLICY_FIELD), SCHED_RR::equals);
  }

  /** As when it has preempted the JIT compiler, and waits for that. */
  @Test
  void spinningLoopLosesItsPriorityUntilItContinues() throws Exception {
    await().until(() -> stat(loopOfTask, POLICY_FIELD), SCHED_RR::equals);
    FutureTask<String> spin =
        new FutureTask<>(
            () -> {
              LongSupplier cpuTime = Scheduling.cpuTime();
              long end = cpuTime.getAsLong() + Duration.ofSeconds(5).toNanos();
              while (stat(loopOfTask, POLICY_FIELD).equals(SCHED_RR) && cpuTime.getAsLong() < end) {
                Thread.onSpinWait();
              }
              return stat(loopOfTask, POLICY_FIELD);
            });
    long demotions = node.counter("loop.realtime_demotions");
    node.dataplane().loops().getFirst().execute(spin);
    assertEquals(SCHED_OTHER, spin.get());
    await().until(() -> node.counter("loop.realtime_demotions") > demotions);
    await().until(() -> stat(loopOfTask, POLICY_FIELD), SCHED_RR::equals);
  }

  @Test
  void watchdogsEndWithTheDataPlane() throws Exception {
    for (Executor loop : node.dataplane().loops()) {
      CompletableFuture.runAsync(() -> {}, loop).get(); // it has started its watchdog then
    }
    Set<Thread> others = watchdogs();
    String at = namespaces.add("o");
    TestNode.join(at, "10.99.1.1", namespaces.add("p"), "10.99.1.2");
    try (TestNode _ = TestNode.withoutFlowCache(namespaces, at, "10.99.1.1")) {
      await().until(() -> !others.containsAll(watchdogs()));
    }
    assertEquals(others, watchdogs());
  }

  private static Set<Thread> watchdogs() {
    return Thread.getAllStackTraces().keySet().stream()
        .filter(thread -> thread.getName().equals("rt-watchdog"))
        .collect(Collectors.toSet());
  }

  /**
   * Sends datagrams to eight ports without a pause. Before ordinary threads, because on a busy
   * machine these send too little to keep the loop busy.
   */
  private @Nullable Void sendUntil(AtomicBoolean free) throws Exception {
    Scheduling.set(Scheduling.Policy.REALTIME);
    DatagramPacket datagram =
        new DatagramPacket(new byte[1400], 1400, InetAddress.getByName("10.0.1.4"), 9);
    try (DatagramSocket socket = Netns.call(TestNamespaces.path(task), DatagramSocket::new)) {
      for (int i = 0; !free.get(); i++) {
        datagram.setPort(9 + i % 8);
        socket.send(datagram);
      }
    }
    return null;
  }

  private static void needBpf() {
    try {
      ProducerCpu.open().close();
    } catch (IOException e) {
      System.out.println("SKIPPED LoopAffinityTest: " + e.getMessage());
      Assumptions.abort(e.toString());
    }
  }

  private void awaitFollowing(Path loop, int processor, int pingBytes) {
    await()
        .untilAsserted(
            () -> {
              pingFrom(processor, pingBytes);
              assertEquals("" + processor, stat(loop, CPU_FIELD));
            });
  }

  private void pingFrom(int processor, int bytes) {
    TestNamespaces.in(
        task,
        "taskset",
        "-c",
        "" + processor,
        "ping",
        "-q",
        "-s" + bytes,
        "-c",
        "100",
        "-i",
        "0.005",
        "10.0.1.4");
  }

  private static List<Integer> processors() throws IOException {
    List<Integer> processors = new ArrayList<>();
    for (String range : allowed(Path.of("/proc/self/status")).split(",", -1)) {
      String[] ends = range.split("-", -1);
      for (int at = Integer.parseInt(ends[0]);
          at <= Integer.parseInt(ends[ends.length - 1]);
          at++) {
        processors.add(at);
      }
    }
    return processors;
  }

  /** A field of proc_pid_stat(5). */
  private static String stat(Path loop, int field) throws IOException {
    String stat = Files.readString(loop.resolve("stat"));
    return stat.substring(stat.lastIndexOf(')') + 2).split(" ", -1)[field - 3];
  }

  private static Path thread() {
    try {
      return Path.of("/proc/thread-self").toRealPath();
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  private static String allowed(Path status) throws IOException {
    return Files.readAllLines(status).stream()
        .filter(line -> line.startsWith("Cpus_allowed_list:"))
        .map(line -> line.substring(line.indexOf(':') + 1).strip())
        .findFirst()
        .orElseThrow();
  }
}
