package io.meshd.daemon.meshctl;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** What doctor says about an update that does not proceed. */
class BlockedUpdateTest extends MeshctlOnSimulation {
  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          --replicas 3 --replicas-max-per-node 1              | max replicas per node
          --replicas 3 -p published=80,target=80,mode=host    | host-mode port already in use
          --mode global -p published=80,target=80,mode=host   | host-mode port already in use
          """)
  void namesTheReasonAndAFixThatWorks(String flags, String reason) {
    givenService("web", "--update-order start-first " + flags, "v1");
    meshctl("service update -d --args v2 web");
    pass(20);
    assertFalse(findings().contains("cannot proceed"), findings());
    pass(15);
    String fix = "service update --update-order stop-first web";
    assertTrue(findings().contains(reason) && findings().contains(fix), findings());
    assertFalse(findings().contains("web.."), findings());
    meshctl(fix);
    assertEquals(List.of("v2", "v2", "v2"), runningScripts("web"));
    assertFalse(findings().contains("cannot proceed"), findings());
  }

  @Test
  void namesANewTaskThatNeverGetsHealthy() {
    givenService("web", "--update-order start-first", "v1");
    meshctl("service update -d --args start=never web");
    pass(610);
    assertTrue(findings().contains("its update cannot proceed: task web.1."), findings());
  }
}
