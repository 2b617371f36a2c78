package io.meshd.daemon.cluster.orchestrate;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.meshd.api.Checkups;
import io.meshd.api.Json;
import io.meshd.api.Services;
import io.meshd.api.TaskState;
import io.meshd.daemon.observe.doctor.cluster.StartOrderFindings;
import io.meshd.daemon.state.TaskRecord;
import io.meshd.daemon.state.TestCluster;
import io.meshd.daemon.state.format.Command;
import java.io.IOException;
import java.time.Duration;
import java.util.Collections;
import java.util.List;
import java.util.Objects;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** The label wait-for, in virtual time. */
class WaitForTest {
  private static final String REPLICATED = "'Replicated':{'Replicas':2}";
  private static final String GLOBAL = "'Global':{}";
  private static final String JOB = "'ReplicatedJob':{'MaxConcurrent':2,'TotalCompletions':2}";

  private final Simulation sim = new Simulation(2);

  private static Services.ServiceSpec spec(String name, String mode, String awaited, String program)
      throws IOException {
    String label = awaited.isEmpty() ? "" : ",'io.meshd.wait-for':'" + awaited + "'";
    String json =
        "{'Name':'s_%s','Mode':{%s},'Labels':{'com.docker.stack.namespace':'s'%s},'TaskTemplate':%s}"
            .formatted(
                name, mode, label, Json.text(TestCluster.task(List.of(program), null, null, null)));
    return Json.MAPPER.readValue(json.replace('\'', '"'), Services.ServiceSpec.class);
  }

  private void apply(Command command) {
    sim.cluster.done(command);
    sim.run(Duration.ofMinutes(1));
  }

  private void create(String name, String mode, String awaited) throws IOException {
    apply(TestCluster.createService(name, spec(name, mode, awaited, "v1")));
  }

  private List<TaskRecord> running() {
    return sim.tasks(task -> task.serviceId().equals("app") && task.running());
  }

  private void assertWaits(String reason) {
    assertEquals(
        Collections.nCopies(2, "waiting for service " + reason),
        sim.tasks(task -> task.serviceId().equals("app")).stream()
            .map(task -> "" + task.status().err())
            .toList());
  }

  private List<String> findings() {
    return StartOrderFindings.of("n1", sim.cluster.state()).stream()
        .map(Checkups.Finding::code)
        .toList();
  }

  private void assertRunsItsSpec() {
    assertEquals(
        List.of(true, true),
        running().stream().map(sim.cluster.service("s_app")::isUpToDate).toList());
  }

  @ParameterizedTest
  @ValueSource(strings = {REPLICATED, GLOBAL, JOB, "'GlobalJob':{}"})
  void firstStartWaitsAndRunsOnlyTheLatestSpec(String mode) throws IOException {
    create("app", mode, "db");
    assertWaits("s_db, which does not exist");
    sim.stuck = task -> task.serviceId().equals("db");
    create("db", REPLICATED, "");
    sim.newLeader();
    apply(sim.cluster.update("s_app", spec("app", mode, " Service / s_db ", "v2")));
    assertWaits("s_db to run (its spec has no health check)");

    sim.stuck = _ -> false;
    sim.settle();

    assertRunsItsSpec();
    assertEquals(running(), sim.tasks(task -> task.serviceId().equals("app")));
  }

  @ParameterizedTest
  @ValueSource(strings = {REPLICATED, GLOBAL})
  void updateWaitsButReplacementAndRollbackDoNot(String mode) throws IOException {
    create("db", REPLICATED, "");
    create("app", mode, "db");
    apply(new Command.RemoveService(sim.at(), "db"));
    sim.cluster.report(sim.at(), TaskState.FAILED, running().getFirst().id());
    sim.run(Duration.ofMinutes(1));
    assertRunsItsSpec();

    List<TaskRecord> before = running();
    apply(sim.cluster.update("s_app", spec("app", mode, "db", "v2")));
    assertEquals(before, running());
    assertEquals(
        "update in progress, waiting for service s_db, which does not exist",
        Objects.requireNonNull(sim.cluster.service("s_app").updateStatus()).message());
    assertEquals(List.of("wait_for_invalid", "waits_for_service"), findings());
    create("db", REPLICATED, "");
    assertEquals(List.of("wait_for_unchecked"), findings());
    assertRunsItsSpec();

    apply(new Command.RemoveService(sim.at(), "db"));
    apply(
        new Command.UpdateService(
            sim.at(),
            "app",
            sim.cluster.service("s_app").version(),
            spec("app", mode, "db", "v1"),
            "manually requested rollback"));
    assertRunsItsSpec();
  }

  @Test
  void cycleAndJobAreNamed() throws IOException {
    create("app", REPLICATED, "db");
    create("db", REPLICATED, "app");
    assertWaits("s_db, which in turn waits for s_app (a cycle)");

    apply(new Command.RemoveService(sim.at(), "db"));
    create("db", JOB, "");
    assertWaits("s_db, which is a job, and only meshctl's stack deploy can wait for one");
  }
}
