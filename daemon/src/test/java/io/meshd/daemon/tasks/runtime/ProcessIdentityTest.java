package io.meshd.daemon.tasks.runtime;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNotNull;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

@Timeout(300)
class ProcessIdentityTest {
  /** Docker takes {@code --stop-signal} in all these forms. */
  @Test
  void signalHasPrefixAndCaseOfUsersChoice() throws Exception {
    for (String name : List.of("SIGUSR1", "sigusr1", "usr1", "10")) {
      Process process = new ProcessBuilder("sleep", "1000").start();
      ProcessIdentity identity = ProcessIdentity.of((int) process.pid());
      assertNotNull(identity);
      identity.signal(name);
      assertEquals(128 + 10, process.waitFor(), name);
    }
  }

  /** The kernel cuts a name after 15 bytes, also within a character. */
  @Test
  void processWhoseNameIsNotUtf8IsAlive() throws Exception {
    String script = "printf '\\303' >/proc/$$/comm; echo; read line";
    Process process = new ProcessBuilder("sh", "-c", script).start();
    try {
      assertEquals('\n', process.getInputStream().read());
      ProcessIdentity identity = ProcessIdentity.of((int) process.pid());
      assertNotNull(identity);
      assertTrue(identity.alive());

      process.destroyForcibly().waitFor();
      assertFalse(identity.alive());
    } finally {
      process.destroyForcibly();
    }
  }
}
