package io.meshd.daemon.meshctl;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNull;

import io.meshd.daemon.state.view.NodeSecrets;
import io.meshd.daemon.tasks.reconcile.LocalSlots;
import io.meshd.daemon.tasks.runtime.HeldSlots;
import java.util.Objects;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Which data a worker protects from being created again, by the state that it gets. */
class LocalSlotsTest extends MeshctlOnSimulation {
  private final HeldSlots slots = new LocalSlots("n2", () -> NodeSecrets.of(machine.state(), "n2"));

  private String taskOnWorker() {
    return running("db").getFirst();
  }

  private HeldSlots.Writer givenDatabase(String flags) {
    loseNode(1);
    loseNode(3);
    givenService("db", flags, "");
    returnNode(1);
    returnNode(3);
    return Objects.requireNonNull(slots.writer(taskOnWorker()));
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
      --mount src=a,dst=/a,readonly --mount src=b,dst=/b | [1]
      --replicas 2 --mount src=a{{.Task.Slot}},dst=/a --mount src=b,dst=/b | [0]
      --mode global --mount src=a,dst=/a | []
      --label io.meshd.disposable-data=true --mount src=a,dst=/a | []
      """)
  void onlyWritableMountsOfTheSlotsOwnDataCount(String flags, String indexes) {
    assertEquals(indexes, givenDatabase(flags).mounts().toString());
  }

  @Test
  void stateWithOnlyTheTasksOutlineTellsNothing() {
    var _ = givenDatabase("--mount src=rows,dst=/rows");

    assertNull(
        new LocalSlots("n2", () -> NodeSecrets.without(machine.state())).writer(taskOnWorker()));
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
      service update -d --force db | db.1
      service scale -d db=0 | db.1
      node update --availability drain host2 | db.1
      service update -d --label-add io.meshd.disposable-data=true db |
      service rm db |
      """)
  void dataMattersUntilTheUserGivesItUp(String command, String name) {
    HeldSlots.Slot slot = givenDatabase("--mount src=rows,dst=/rows").slot();

    meshctl(command);
    pass(60);

    assertEquals(name, slots.nameIfHere(slot));
  }

  @Test
  void slotThatHasReturnedOwnsOnlyWhatItHasWrittenSince() {
    HeldSlots.Slot first = givenDatabase("--mount src=rows,dst=/rows").slot();
    meshctl("swarm update --volume-wait 0");
    loseNode(2);
    pass(60);
    returnNode(2);
    loseNode(1);
    loseNode(3);
    pass(60);

    assertNull(slots.nameIfHere(first));
    assertEquals(
        "db.1", slots.nameIfHere(Objects.requireNonNull(slots.writer(taskOnWorker())).slot()));
  }
}
