package io.meshd.daemon.cluster.history;

import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import org.junit.jupiter.api.Test;

class RivalTest {
  private final Side common = Side.begin();

  private static boolean replaces(Side rival, Side own) {
    return rival.seenFrom(own).replaces(own.state());
  }

  @Test
  void oldClusterWithoutUsersChangeGivesWayToForcedOrRestoredOne() {
    Side old = common.elected().changedByLeader();

    assertTrue(replaces(common.forced(), old));
    assertTrue(replaces(common.restored().elected(), old));
    assertFalse(replaces(old, common.forced()));
  }

  @Test
  void usersChangeKeepsOldClusterRunning() {
    assertFalse(replaces(common.forced(), common.elected().changedByUser()));
    // The old leader never stopped, or the backup is older than the change.
    assertFalse(replaces(common.forced(), common.changedByUser()));
    assertFalse(replaces(common.restored(), common.changedByUser().elected()));
  }

  @Test
  void neitherSideGivesWayIfBothOrNoneWereForced() {
    assertFalse(replaces(common.forced(), common.forced()));
    assertFalse(replaces(common.elected().changedByUser(), common.elected()));
  }

  @Test
  void managerWithoutLeaderKeepsOnlyChangesMadeAfterTheForce() {
    Side before = common.changedByUser();
    Side forced = common.forced();
    Side after = before.elected().changedByUser();

    assertFalse(forced.seenFrom(before).lacksLaterChangeOf(before.state().cached()));
    assertTrue(forced.seenFrom(after).lacksLaterChangeOf(after.state().cached()));
  }
}
