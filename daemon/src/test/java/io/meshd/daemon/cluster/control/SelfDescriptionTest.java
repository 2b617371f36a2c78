package io.meshd.daemon.cluster.control;

import static org.awaitility.Awaitility.await;

import io.meshd.api.Nodes;
import io.meshd.daemon.state.NodeRecord;
import java.nio.file.Path;
import java.time.Duration;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

@Timeout(300)
@Tag("slow")
class SelfDescriptionTest {
  /** A node whose name changes in place of its Docker Engine. */
  private static final class Machine implements SelfDescription.Source {
    private final AtomicInteger readings = new AtomicInteger();
    private final AtomicLong changes = new AtomicLong();
    private volatile String hostname = "first";

    @Override
    public Nodes.NodeDescription read() {
      readings.incrementAndGet();
      return TestManager.description(hostname);
    }

    @Override
    public long changes() {
      return changes.get();
    }
  }

  @Test
  void machineIsReadAfterChangesOnly(@TempDir Path folder) throws Exception {
    Machine machine = new Machine();
    try (TestManager manager = TestManager.create(folder)) {
      String self = manager.identity.nodeId();
      try (SelfDescription description =
          new SelfDescription(
              self,
              machine,
              manager.credentials,
              manager.proposer::state,
              now -> manager.routes.describe(self, now))) {
        description.start();
        await().until(() -> hostname(manager, self).equals("first"));
        AtomicInteger before = new AtomicInteger();
        await()
            .during(Duration.ofSeconds(3))
            .until(() -> before.getAndSet(machine.readings.get()) == machine.readings.get());
        machine.hostname = "second";
        machine.changes.incrementAndGet();
        await().until(() -> hostname(manager, self).equals("second"));
      }
    }
  }

  private static String hostname(TestManager manager, String nodeId) {
    NodeRecord node = manager.proposer.state().nodes().get(nodeId);
    return node == null ? "" : node.description().hostname();
  }
}
