package io.meshd.daemon.meshctl;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.meshd.daemon.cluster.orchestrate.TaskScript;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** No change of mounts puts a service on the files on which another stack runs the same image. */
class SecondWritersTest extends MeshctlOnSimulation {
  private static final String ROWS = "src=rows,dst=/rows";
  private static final String UPDATE = "service update --no-resolve-image ";
  private static final String ROLLS_BACK = "--update-failure-action rollback --mount " + ROWS;
  private static final String PINNED = " --constraint node.hostname==host2";
  private static final String REFUSAL = "other_db runs the same image";

  private void givenOtherStack() {
    givenOnHost2("other_db", "--label com.docker.stack.namespace=other --mount " + ROWS + PINNED);
  }

  @ParameterizedTest
  @ValueSource(strings = {"", PINNED})
  void failedUpdatePausesInsteadOfJoiningTheNewWriterOfItsVolume(String constraint) {
    givenOnHost2("app", ROLLS_BACK + constraint);
    meshctl(UPDATE + "-d --update-monitor 10m --mount-rm /rows --args run=300s app");
    pass(30);
    givenOtherStack();
    pass(300);

    assertEquals(List.of("run=300s"), runningScripts("app"));
    run("service inspect --format {{.UpdateStatus.Message}} app")
        .assertPrints("update paused due to failure", REFUSAL);
  }

  @Test
  void rollbackIsRefusedUntilTheNewWriterHasGone() {
    givenOnHost2("app", "--mount " + ROWS);
    meshctl(UPDATE + "--mount-rm /rows app");
    givenOtherStack();

    run("service rollback app").assertFails(REFUSAL);
    meshctl("service rm other_db");
    meshctl("service rollback app");
    assertEquals("0/1/0", spread("app"));
  }

  @Test
  void serviceWithOtherDataCannotAddTheVolume() {
    givenOtherStack();
    givenOnHost2("app", "--mount src=files,dst=/files");

    run(UPDATE + "--mount-add " + ROWS + " app").assertFails(REFUSAL);
    meshctl(UPDATE + "--mount-add " + ROWS + ",readonly app");
  }

  @Test
  void updateThatHasStoppedNoTaskIsRolledBack() {
    givenOnHost2("app", ROLLS_BACK);
    givenOtherStack();
    List<String> task = running("app");
    simulation.pulls = (image, _) -> TaskScript.parse(image.contains("typo") ? "rejected" : "");

    meshctl(UPDATE + "-d --image image:typo --mount-rm /rows app");
    pass(60);

    run("service inspect --format {{.UpdateStatus.State}} app").assertPrints("rollback_completed");
    assertEquals(task, running("app"));
  }

  @Test
  void readerMayWriteOnceTheWriterOnlyReads() {
    givenOtherStack();
    givenOnHost2("app", "--mount " + ROWS + ",readonly");
    run(UPDATE + "--mount-add " + ROWS + " app").assertFails(REFUSAL);

    meshctl(UPDATE + "--mount-add " + ROWS + ",readonly other_db");
    meshctl(UPDATE + "--mount-add " + ROWS + " app");
    assertEquals("0/1/0", spread("app"));
  }
}
