package io.meshd.daemon.tasks.container;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNull;

import io.meshd.api.TaskHealth;
import io.meshd.daemon.tasks.container.EngineContainers.ContainerState;
import io.meshd.daemon.tasks.container.ExitCauses.Cause;
import io.meshd.daemon.tasks.runtime.RestartHistory;
import io.meshd.daemon.tasks.runtime.StoredTask;
import io.meshd.daemon.tasks.runtime.TaskStatus.Phase;
import java.io.IOException;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** The transitions of a task that keeps its container. */
class KeptStateTest {
  private static final int PID = 7;

  /** A cell has the state after the event, the phase of an ended task, or - for no change. */
  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          # event         | NOT_KEPT NEW        RUNNING    RESTARTING STOPPED
          permitted       | RUNNING  -          -          -          -
          same process    | -        -          -          -          -
          other process   | -        -          STOPPED    -          -
          crashed         | -        RESTARTING RESTARTING RESTARTING RESTARTING
          stopped by user | -        STOPPED    STOPPED    STOPPED    STOPPED
          removed by user | -        -          STOPPED    -          -
          process lost    | -        -          RESTARTING -          -
          service stopped | -        -          -          STOPPED    -
          without data    | -        STOPPED    STOPPED    STOPPED    STOPPED
          start failed    | -        -          -          RESTARTING RESTARTING
          abandoned       | -        NEW        RUNNING    RESTARTING RESTARTING
          shut down       | -        -          -          FAILED     SHUTDOWN
          """)
  void eventLeadsFromEachStateToTheNext(String event, String expected) throws IOException {
    List<String> found = new ArrayList<>();
    for (KeptState state : KeptState.values()) {
      StoredTask task = in(state, "any");
      assertEquals(state, KeptState.of(task));
      StoredTask next = KeptState.next(task, event(event));
      if (next == null) {
        found.add("-");
      } else {
        found.add(next.phase().terminal() ? next.phase().name() : KeptState.of(next).name());
      }
    }
    assertEquals(expected.replaceAll(" +", " "), String.join(" ", found));
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      quoteCharacter = '"',
      textBlock =
          """
          # cause | policy     | code | state      | run      | error
          PROCESS | any        | 0    | RESTARTING | complete |
          PROCESS | on-failure | 0    | STOPPED    | complete |
          PROCESS | on-failure | 3    | RESTARTING | failed   | task: non-zero exit (3)
          PROCESS | none       | 3    | STOPPED    | failed   | task: non-zero exit (3)
          USER    | any        | 0    | STOPPED    | shutdown | task: stopped by docker stop or docker kill
          USER    | on-failure | 137  | STOPPED    | shutdown | task: stopped by docker stop or docker kill
          UNKNOWN | any        | 0    | STOPPED    | shutdown | task: exited while meshd was not running, perhaps by docker stop
          UNKNOWN | on-failure | 143  | STOPPED    | shutdown | task: exited while meshd was not running, perhaps by docker stop
          UNKNOWN | on-failure | 0    | STOPPED    | complete |
          UNKNOWN | none       | 143  | STOPPED    | failed   | task: non-zero exit (143)
          ENGINE  | none       | 0    | RESTARTING | shutdown | task: stopped by the Docker Engine's shutdown
          REBOOT  | none       | 137  | RESTARTING | shutdown | task: stopped by the node's shutdown
          """)
  void causeAndPolicyDecideWhetherAnExitedContainerRestarts(
      String cause, String policy, int code, String state, String run, @Nullable String error)
      throws IOException {
    StoredTask task = after(in(KeptState.RUNNING, policy), exit(Cause.valueOf(cause), code));

    assertEquals(state, KeptState.of(task).name());
    assertEquals(run, KeptState.exits(task).last().state());
    assertEquals(error, task.err());
    assertEquals(Integer.valueOf(code), task.exitCode());
    assertNull(task.pid());
  }

  @Test
  void stopOfTheServiceIsNoError() throws IOException {
    StoredTask task =
        after(in(KeptState.RUNNING, "any"), new KeptState.Exited(exited(0), Cause.USER, true));

    assertEquals(KeptState.STOPPED, KeptState.of(task));
    assertNull(task.err());
  }

  @Test
  void engineThatReturnsReplacesTheLostRunWithItsExit() throws IOException {
    StoredTask lost = after(in(KeptState.RUNNING, "none"), new KeptState.ProcessLost());
    assertNull(lost.exitCode());

    StoredTask task = after(lost, exit(Cause.PROCESS, 0));

    assertEquals(KeptState.STOPPED, KeptState.of(task));
    assertEquals(1, KeptState.exits(task).latest().size());
  }

  private static KeptState.Event event(String name) {
    return switch (name) {
      case "permitted" -> new KeptState.Permitted();
      case "same process" -> new KeptState.Runs(PID);
      case "other process" -> new KeptState.Runs(PID + 1);
      case "crashed" -> exit(Cause.PROCESS, 1);
      case "stopped by user" -> exit(Cause.USER, 143);
      case "removed by user" -> new KeptState.RemovedByUser();
      case "process lost" -> new KeptState.ProcessLost();
      case "service stopped" -> new KeptState.ServiceStopped();
      case "without data" -> new KeptState.KilledWithoutData(exited(137), "no data");
      case "start failed" -> new KeptState.StartFailed("no device");
      case "abandoned" -> new KeptState.Abandoned();
      case "shut down" -> new KeptState.ShutDown();
      default -> throw new IllegalArgumentException(name);
    };
  }

  private static StoredTask in(KeptState state, String policy) throws IOException {
    StoredTask starting = ContainerTaskTest.stored(policy).to(Phase.STARTING, "starting", null);
    return switch (state) {
      case NOT_KEPT -> starting.running(PID);
      case NEW -> starting.withRestarts(RestartHistory.EMPTY);
      case RUNNING -> in(KeptState.NEW, policy).running(PID, TaskHealth.NONE, null);
      case RESTARTING -> after(in(KeptState.RUNNING, policy), exit(Cause.PROCESS, 1));
      case STOPPED -> after(in(KeptState.RUNNING, policy), exit(Cause.USER, 143));
    };
  }

  private static StoredTask after(StoredTask task, KeptState.Event event) {
    return Objects.requireNonNull(KeptState.next(task, event));
  }

  private static KeptState.Exited exit(Cause cause, int code) {
    return new KeptState.Exited(exited(code), cause, false);
  }

  private static ContainerState exited(int code) {
    Instant start = Instant.parse("2026-01-01T00:00:00Z");
    return new ContainerState(
        "c1",
        "",
        "exited",
        0,
        code,
        false,
        "",
        "",
        null,
        List.of(),
        start,
        start.plusSeconds(1),
        "");
  }
}
