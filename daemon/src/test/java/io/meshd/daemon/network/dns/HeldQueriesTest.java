package io.meshd.daemon.network.dns;

import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.meshd.daemon.state.ClusterState;
import io.meshd.daemon.state.TestCluster;
import java.time.Duration;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.CountDownLatch;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

class HeldQueriesTest {
  private final HeldQueries held = new HeldQueries();

  private boolean covers(String name) {
    return held.covers(Objects.requireNonNull(DomainName.parse(name)));
  }

  @Test
  void holdsOnlyNamesThatLeadToTasks() {
    TestCluster cluster = TestCluster.of(1);
    cluster.done(TestCluster.createService("a", TestCluster.spec("web", 1)));
    cluster.done(
        TestCluster.createService("b", TestCluster.with(TestCluster.spec("DB", 1), "dnsrr")));
    held.begin(cluster.state(), Duration.ofDays(1));
    for (String name : List.of("tasks.web", "db", "db.mynet", "_80._tcp.db")) {
      assertTrue(covers(name), name);
    }
    for (String name : List.of("web", "mydb", "example.com")) {
      assertFalse(covers(name), name);
    }
  }

  @Test
  @Timeout(60)
  void releasesQueriesAtTheLimit() throws InterruptedException {
    held.begin(ClusterState.empty(), Duration.ofMillis(50));
    CountDownLatch responded = new CountDownLatch(1);
    held.hold(responded::countDown);
    responded.await();
    assertFalse(covers("tasks.web"));
  }
}
