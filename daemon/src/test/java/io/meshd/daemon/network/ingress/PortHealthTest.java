package io.meshd.daemon.network.ingress;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNull;

import io.meshd.daemon.network.ingress.IngressPort.Balancing;
import io.meshd.daemon.network.ingress.PortProblem.Cause;
import io.meshd.dataplane.sys.Errno;
import java.util.List;
import java.util.Objects;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** When the outcome of connections makes a port with two tasks unhealthy, in virtual time. */
class PortHealthTest {
  private static final long TENTH = 100_000_000;
  private static final List<IngressPort.Backend> TWO =
      List.of(TestPorts.backend("a", "10.0.0.2", 80), TestPorts.backend("b", "10.0.0.3", 80));

  private final BackendPool pool = new BackendPool();
  private final PortHealth health = new PortHealth(pool);
  private long now = System.nanoTime();

  @BeforeEach
  void publish() {
    pool.replace(TWO, Balancing.DEFAULT);
    health.set("8080/tcp", null, false);
  }

  @Test
  void oneFailingTaskLeavesPortHealthy() {
    during(30, () -> pool.backends().getFirst().failed(Errno.ECONNREFUSED, now));

    assertNull(cause());
    assertEquals(TWO.subList(1, 2), health.verdict(_ -> false, now).usable());
  }

  @Test
  void portFailsWhileAllTasksKeepFailingAndRecoversWithoutTraffic() {
    during(6, () -> failAll(Errno.ETIMEDOUT));
    assertNull(cause());
    during(2, () -> failAll(Errno.ETIMEDOUT));
    assertEquals("port 8080/tcp reaches none of its tasks: connections to them time out", text());

    during(10, () -> {});
    assertNull(cause());
  }

  @Test
  void oneSuccessMakesPortHealthy() {
    during(8, () -> failAll(Errno.ECONNREFUSED));
    assertEquals(Cause.NO_SERVER, cause());

    pool.backends().getLast().answered();
    assertNull(cause());
  }

  @Test
  void refusalsDoNotCountWithoutEjection() {
    pool.replace(TWO, new Balancing(false, false, 0, false));
    during(30, () -> failAll(Errno.ECONNREFUSED));
    assertNull(cause());

    during(1, () -> failAll(Errno.ETIMEDOUT));
    assertEquals(Cause.UNREACHABLE, cause());
  }

  @Test
  void shortageCountsWhileMostConnectionsFail() {
    during(5, () -> connect(1, 2));
    assertNull(cause());
    connect(100, 0);
    assertNull(cause(), "a single burst");

    during(3, () -> connect(3, 1));
    assertEquals(
        "port 8080/tcp fails most connections: this node has run out of source ports", text());
    during(10, () -> {});
    assertNull(cause());
  }

  private void connect(int failures, int successes) {
    for (int i = 0; i < failures; i++) {
      health.shortage().failed(Shortage.resourceOf(Errno.EADDRNOTAVAIL), now);
    }
    for (int i = 0; i < successes; i++) {
      health.shortage().succeeded();
    }
  }

  private void failAll(int errno) {
    pool.backends().forEach(backend -> backend.failed(errno, now));
  }

  private void during(int seconds, Runnable eachTenth) {
    for (int i = 0; i < 10 * seconds; i++) {
      eachTenth.run();
      now += TENTH;
    }
  }

  private @Nullable Cause cause() {
    PortProblem problem = health.verdict(_ -> false, now).problem();
    return problem == null ? null : problem.cause();
  }

  private String text() {
    return Objects.requireNonNull(health.verdict(_ -> false, now).problem()).text();
  }
}
