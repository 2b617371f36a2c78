package io.meshd.daemon.raft;

import static org.junit.jupiter.api.Assertions.assertEquals;

import org.junit.jupiter.api.Test;

class RemovedMembersTest {

  /** A manager of any version learns of its removal by this text. */
  @Test
  void refusalKeepsItsWording() {
    assertEquals("this member was taken out", RemovedMembers.TAKEN_OUT);
  }
}
