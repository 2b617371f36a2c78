package io.meshd.daemon.host.linux;

import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.util.concurrent.atomic.AtomicBoolean;
import org.junit.jupiter.api.Test;

class ErrorListTest {
  @Test
  void refusedThreadIsReportedAndStopsNoOtherStep() {
    ErrorList problems = new ErrorList();
    AtomicBoolean ran = new AtomicBoolean();

    problems.attempt(() -> Thread.ofPlatform().stackSize(1L << 60).start(() -> {}));
    problems.attempt(() -> ran.set(true));

    assertTrue(ran.get());
    assertThrows(LinuxException.class, problems::throwIfAny);
  }
}
