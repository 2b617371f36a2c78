package io.meshd.daemon.cluster.history;

import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNotNull;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class HistoryChoiceTest {
  private final Side snapshot = Side.begin();
  private final Side followed = snapshot.elected().changedByUser().changedByUser();
  private final HistoryChoice choice = new HistoryChoice(null);

  private static void admit(HistoryChoice choice, Side own, Side offered) throws IOException {
    choice.admit(own.history(), offered.history(), "n1", /* others= */ false);
  }

  @Test
  void equalVersionsOfTwoHistoriesAreToldApart() {
    Side reverted = snapshot.elected().changedByUser().changedByUser();

    assertEquals(followed.state().version(), reverted.state().version());
    assertTrue(reverted.history().hasPartedFrom(followed.history()));
    assertFalse(snapshot.history().hasPartedFrom(followed.history()));
  }

  @Test
  void nodeThatMissedManyElectionsContinuesItsHistory() {
    Side later = followed;
    for (int i = 0; i < 100; i++) {
      later = later.elected();
    }

    assertTrue(later.history().mayContain(followed.history().end()));
  }

  @Test
  void revertedHistoryIsAdoptedOnlyAboveTheOwnVersion() throws IOException {
    Side reverted = snapshot.elected();

    assertThrows(IOException.class, () -> admit(choice, followed, reverted));
    assertNotNull(choice.conflict());
    admit(choice, followed, reverted.skippedPast(followed));
  }

  @Test
  void otherManagersGetTimeToOfferTheOwnHistory() {
    Side reverted = snapshot.elected().skippedPast(followed);

    assertThrows(
        IOException.class,
        () -> choice.admit(followed.history(), reverted.history(), "n1", /* others= */ true));
    assertNull(choice.conflict());
  }

  @Test
  void restartedNodeReturnsToLeftHistoryOnlyIfOperatorForcesIt(@TempDir Path folder)
      throws IOException {
    Path file = folder.resolve("left");
    Side reverted = snapshot.elected().skippedPast(followed);
    admit(new HistoryChoice(file), followed, reverted);
    await().until(() -> Files.exists(file));
    HistoryChoice restarted = new HistoryChoice(file);
    Side returned = followed.elected().skippedPast(reverted);

    IOException refusal =
        assertThrows(IOException.class, () -> admit(restarted, reverted, returned));
    assertTrue(String.valueOf(refusal.getMessage()).contains("that this node has left"));
    admit(restarted, reverted, returned.forced());
    // The same snapshot again is a new history too.
    admit(restarted, reverted, snapshot.elected().skippedPast(reverted));
  }

  @Test
  void nodeOfForcedClusterDoesNotReturnToTheOldOne() throws IOException {
    Side forced = followed.forced();
    admit(choice, followed, forced);

    assertThrows(
        IOException.class, () -> admit(choice, forced, followed.elected().skippedPast(forced)));
  }
}
