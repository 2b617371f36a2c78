package io.meshd.cli;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.meshd.cli.grammar.FilterSpec;
import io.meshd.cli.http.ApiClient;
import java.io.IOException;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** Tests the wait after create, scale and update. The service's monitor period is 1 ns. */
@Timeout(300)
final class ConvergenceTest {
  private static final String NODES =
      """
      [{"ID":"n1","Spec":{"Availability":"active"},"Description":{},"Status":{"State":"ready"}},
       {"ID":"n2","Spec":{"Availability":"active"},"Description":{},"Status":{"State":"down"}}]
      """;

  static String service(String mode, String more) {
    return """
        {"ID":"s1","Version":{"Index":1},"Endpoint":{},"Spec":{"Name":"web",
         "TaskTemplate":{"ContainerSpec":{},"RestartPolicy":{"MaxAttempts":1}},
         "UpdateConfig":{"Monitor":1},"Mode":%s}%s}
        """
        .formatted(mode, more);
  }

  private static String task(int slot, String node, String state) {
    return """
        {"ID":"t%1$d%2$s","Slot":%1$d,"NodeID":"%2$s","DesiredState":"running",
         "CreatedAt":"2026-01-01T00:00:00Z","Status":{"State":"%3$s","Timestamp":"2026-01-01T00:00:00Z"}}
        """
        .formatted(slot, node, state);
  }

  private static Run create(String service, String tasks) throws IOException {
    try (RecordedDaemon daemon = new RecordedDaemon()) {
      daemon.answer("POST /services/create", 201, "{\"ID\":\"s1\"}");
      daemon.answer("GET /services/s1", 200, service);
      daemon.answer("GET /tasks", 200, "[" + tasks + "]");
      List<FilterSpec> outdated =
          List.of(new FilterSpec("service", "s1"), new FilterSpec("_up-to-date", "false"));
      daemon.answer("GET " + ApiClient.filtered("/tasks", FilterSpec.json(outdated)), 200, "[]");
      daemon.answer("GET /nodes", 200, NODES);
      return Run.of(daemon.host(), "service", "create", "--no-resolve-image", "img");
    }
  }

  @Test
  void printsLinePerTaskAndResult() throws IOException {
    String tasks = task(1, "n1", "running") + "," + task(2, "n1", "running");
    Run run = create(service("{\"Replicated\":{\"Replicas\":2}}", ""), tasks);
    assertEquals(
        """
        s1
        overall progress: 0 out of 2 tasks
        1/2: running
        2/2: running
        overall progress: 2 out of 2 tasks
        verify: Waiting 1 seconds to verify that tasks are stable...
        verify: Service converged
        """,
        run.out());
    assertEquals(0, run.code());
  }

  @Test
  void taskOnDeadNodeDoesNotHideSuccessor() throws IOException {
    String tasks = task(1, "n2", "preparing") + "," + task(1, "n1", "running");
    Run run = create(service("{\"Replicated\":{\"Replicas\":1}}", ""), tasks);
    assertEquals("verify: Service converged", run.out().lines().toList().getLast());
  }

  @Test
  void countsTasksOfGlobalServiceByNode() throws IOException {
    Run run = create(service("{\"Global\":{}}", ""), task(0, "n1", "running"));
    assertEquals(
        """
        s1
        overall progress: 0 out of 1 tasks
        n1: running
        overall progress: 1 out of 1 tasks
        verify: Waiting 1 seconds to verify that tasks are stable...
        verify: Service converged
        """,
        run.out());
  }

  private static String jobTask(int slot, int run, String state, String desired) {
    return """
        {"ID":"t%1$d%3$s","Slot":%1$d,"NodeID":"n1","DesiredState":"%4$s","JobIteration":{"Index":%2$d},
         "CreatedAt":"2026-01-01T00:00:00Z","Status":{"State":"%3$s","Timestamp":"2026-01-01T00:00:00Z"}}
        """
        .formatted(slot, run, state, desired);
  }

  private static String job(long concurrent, long total) {
    return service(
        "{\"ReplicatedJob\":{\"MaxConcurrent\":%d,\"TotalCompletions\":%d}}"
            .formatted(concurrent, total),
        ",\"JobStatus\":{\"JobIteration\":{\"Index\":1},\"LastExecution\":\"x\"}");
  }

  /** A task that failed has a successor in its slot; tasks of earlier runs do not count. */
  @Test
  void waitsUntilTasksOfThisRunAreComplete() throws IOException {
    String tasks =
        String.join(
            ",",
            jobTask(0, 1, "complete", "complete"),
            jobTask(1, 1, "failed", "shutdown"),
            jobTask(1, 1, "complete", "complete"),
            jobTask(1, 0, "running", "remove"));
    assertEquals(
        """
        s1
        job progress: 0 out of 2 complete
        active tasks: 0 out of 1 tasks
        1/2: complete
        2/2: complete
        job progress: 2 out of 2 complete
        active tasks: 0 out of 0 tasks
        job complete
        """,
        create(job(1, 2), tasks).out());
  }

  /** Docker waits for ever. */
  @Test
  @Tag("slow")
  void jobThatIsGivenUpIsError() throws IOException {
    String tasks =
        jobTask(0, 1, "complete", "complete") + "," + jobTask(1, 1, "failed", "shutdown");
    Run run = create(job(2, 2), tasks);
    assertEquals(
        "job failed: 1 out of 2 tasks did not complete, and the restart policy allows no more"
            + " attempts\n",
        run.err());
    assertEquals(1, run.code());
  }

  @Test
  void pausedUpdateIsError() throws IOException {
    String paused = ",\"UpdateStatus\":{\"State\":\"paused\",\"Message\":\"task t1 failed\"}";
    Run run = create(service("{\"Replicated\":{\"Replicas\":1}}", paused), task(1, "n1", "failed"));
    assertEquals("s1\n", run.out());
    assertEquals("service update paused: task t1 failed\n", run.err());
    assertEquals(1, run.code());
  }
}
