package io.meshd.cli.swarm.migration;

import static java.util.Objects.requireNonNull;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertInstanceOf;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ArrayNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/**
 * Imports a file that 0.2 saved from a Docker Swarm, and that never changes. Its service seed had
 * completed, with restart condition none; the update of app was paused.
 */
final class ServiceProgressTest {
  private static final String FILE = "/released/saved-swarm-1-cbce2524.json";

  private final ImportFile swarm;

  ServiceProgressTest() throws IOException {
    try (InputStream in = getClass().getResourceAsStream(FILE)) {
      swarm = ImportFile.parse(Path.of(FILE), requireNonNull(in).readAllBytes());
    }
  }

  private ObjectNode service(String name) {
    return (ObjectNode)
        swarm.services().filter(s -> s.at("/Spec/Name").asText().equals(name)).toList().getFirst();
  }

  private ImportStep step(String name) {
    return new ImportPlan(swarm, ClusterObjects.ofNewSwarm(swarm))
        .steps().stream().filter(step -> step.name().equals(name)).toList().getFirst();
  }

  private ImportStep.Create created(String name) {
    return assertInstanceOf(ImportStep.Create.class, step(name));
  }

  private static long replicas(ImportStep.Create step) {
    return step.body().at("/Mode/Replicated/Replicas").asLong();
  }

  @Test
  void pausedUpdateGetsPreviousSpec() {
    ImportStep.Create app = created("app");
    assertEquals("[\"OK=1\"]", app.body().at("/TaskTemplate/ContainerSpec/Env").toString());
    assertEquals(3, replicas(app));
    assertEquals(
        List.of("its update was paused after failures, so the previous spec is used"), app.notes());
  }

  @Test
  void pausedUpdateWithoutPreviousSpecStartsNoTask() {
    service("app").remove("PreviousSpec");
    assertEquals(0, replicas(created("app")));
  }

  @Test
  void oneShotServiceOfFileWithoutTasksStartsNoTask() {
    ImportStep.Create seed = created("seed");
    assertEquals(0, replicas(seed));
    assertEquals(
        List.of(
            "scaled to 0 replicas because its restart condition is none, and the file does"
                + " not record whether its tasks had finished; to start it: meshctl service scale"
                + " seed=1",
            "keeps seed.1 on n1 with its data"),
        seed.notes());
  }

  @Test
  void finishedGlobalServiceIsLeftOut() {
    service("seed").withObject("/Spec").putObject("Mode").putObject("Global");
    addTasks("0:shutdown:complete");
    assertEquals(
        new ImportStep.LeftOut(
            "service",
            "seed",
            "its tasks had finished, and would run again: create it when you want it to run"),
        step("seed"));
  }

  /** A task is {@code SLOT:DESIRED:STATE}. */
  @ParameterizedTest
  @CsvSource({
    "none,       1:shutdown:complete,                   0, 1",
    "none,       1:shutdown:failed,                     0, 1",
    "on-failure, 1:shutdown:failed 1:shutdown:complete, 0, 1",
    "none,       1:running:running,                     1, 0",
    "none,       1:shutdown:complete 1:running:running, 1, 0",
    "none,       1:shutdown:complete 2:running:running, 1, 0",
    "on-failure, 1:shutdown:failed 1:ready:ready,       1, 0",
    "any,        1:running:complete,                    1, 0"
  })
  void onlyFinishedServicesAreHeld(String condition, String tasks, int replicas, int notes) {
    service("seed").withObject("/Spec/TaskTemplate/RestartPolicy").put("Condition", condition);
    service("seed").withObject("/Spec/TaskTemplate/ContainerSpec").remove("Mounts");
    addTasks(tasks);
    ImportStep.Create seed = created("seed");
    assertEquals(replicas, replicas(seed));
    assertEquals(notes, seed.notes().size(), seed.notes().toString());
  }

  @ParameterizedTest
  @CsvSource({
    "plain,          1:shutdown:complete 2:running:running 3:running:running, 2",
    "{{.Task.Slot}}, 1:running:running 2:running:running 3:shutdown:complete, 2",
    "{{.Task.Slot}}, 1:shutdown:complete 2:running:running 3:running:running, 0"
  })
  void partlyFinishedServiceRepeatsNoTask(String hostname, String tasks, int replicas) {
    service("seed").withObject("/Spec/Mode/Replicated").put("Replicas", 3);
    service("seed").withObject("/Spec/TaskTemplate/ContainerSpec").put("Hostname", hostname);
    addTasks(tasks);
    assertEquals(replicas, replicas(created("seed")));
    assertTrue(created("seed").notes().getFirst().endsWith("meshctl service scale seed=3"));
  }

  @Test
  void partlyFinishedGlobalServiceAvoidsNodesWhereItFinished() {
    service("seed").withObject("/Spec").putObject("Mode").putObject("Global");
    service("seed").withObject("/Spec/TaskTemplate").remove("Placement");
    addTasks("0:shutdown:complete 0:running:running");
    JsonNode node = swarm.nodes().toList().getFirst();
    swarm.root().withObject("/Tasks/0").set("NodeID", node.path("ID"));
    assertEquals(
        "[\"node.hostname!=" + ClusterObjects.hostname(node) + "\"]",
        created("seed").body().at("/TaskTemplate/Placement/Constraints").toString());
  }

  private void addTasks(String tasks) {
    JsonNode id = service("seed").path("ID");
    ArrayNode list = ((ObjectNode) swarm.root()).putArray("Tasks");
    for (String text : tasks.split(" ", -1)) {
      String[] parts = text.split(":", -1);
      ObjectNode task = list.addObject().put("NodeID", "n1").put("DesiredState", parts[1]);
      task.set("ServiceID", id);
      task.putObject("Status").put("State", parts[2]);
      if (!parts[0].equals("0")) {
        task.put("Slot", Integer.parseInt(parts[0]));
      }
    }
  }
}
