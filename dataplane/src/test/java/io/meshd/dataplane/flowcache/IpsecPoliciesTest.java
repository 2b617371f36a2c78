package io.meshd.dataplane.flowcache;

import static org.awaitility.Awaitility.await;

import io.meshd.dataplane.TestNamespaces;
import io.meshd.dataplane.sys.netlink.NetlinkWatch;
import java.util.List;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

@Tag("root")
class IpsecPoliciesTest {
  @Test
  void reportsEachChangeWithoutPolling() throws Exception {
    AtomicInteger changes = new AtomicInteger();
    try (TestNamespaces namespaces = new TestNamespaces()) {
      String host = namespaces.add("host");
      try (NetlinkWatch _ =
          IpsecPolicies.watch(TestNamespaces.path(host), changes::incrementAndGet)) {
        for (String change : List.of("add", "del")) {
          int before = changes.get();
          TestNamespaces.ip(host, List.of("xfrm policy " + change + " dst 10.99.0.1 dir in"));
          await().until(() -> changes.get() > before);
        }
      }
    }
  }
}
