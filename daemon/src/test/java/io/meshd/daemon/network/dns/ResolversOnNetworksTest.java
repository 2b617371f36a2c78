package io.meshd.daemon.network.dns;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.meshd.daemon.host.linux.ScratchNamespaces;
import io.meshd.dataplane.sys.DescriptorKeeper;
import io.meshd.dataplane.sys.Netns;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/**
 * Resolvers of {@code --dns}: one on a network of the task, which only the task's namespace
 * reaches, and one that only the host namespace reaches.
 */
@Timeout(300)
@Tag("root")
class ResolversOnNetworksTest {
  private static final int PORT = 53;
  private static final String GATEWAY = "10.213.0.1";
  private static final String ASKER = "10.213.0.6";

  private final ScratchNamespaces namespaces = new ScratchNamespaces();
  private Path node;
  private Path task;
  private UdpResolver onNetwork;
  private UdpResolver onHost;
  private NameServer server;

  ResolversOnNetworksTest() throws IOException {}

  @BeforeEach
  void start() throws Exception {
    node = namespaces.make("node");
    for (String address : List.of(GATEWAY, ASKER)) {
      ScratchNamespaces.in(node, "ip", "addr", "add", address + "/32", "dev", "lo");
    }
    task = namespaces.make("task");
    ScratchNamespaces.in(task, "ip", "addr", "add", "10.213.0.5/32", "dev", "lo");
    onNetwork = Netns.call(task, () -> new UdpResolver("10.213.0.5"));
    onHost = new UdpResolver();
    server =
        NameServer.open(
            PORT,
            Netns.threadFactory(node),
            () -> List.of(onHost.name()),
            DescriptorKeeper.NONE,
            PatientLimits.VALUES);
  }

  @AfterEach
  void stop() throws Exception {
    server.close();
    onHost.close();
    onNetwork.close();
    namespaces.close();
  }

  private String dig(String name, String... resolvers) throws Exception {
    return dig(client(resolvers), name);
  }

  private DnsClient client(String... resolvers) {
    Zone zone = new Zone.Builder("mynet", "10.213.0.0/24").build();
    return new DnsClient("asker", List.of(zone), List.of(resolvers)).inTask(task);
  }

  private String dig(DnsClient client, String name) throws Exception {
    server.apply(List.of(new NetworkNames(GATEWAY, Map.of(ReverseNames.ipv4(ASKER), client))));
    return ScratchNamespaces.in(
            node, "dig", "-b", ASKER, "@" + GATEWAY, "+tries=1", "+timeout=30", name)
        .out();
  }

  @Test
  void asksResolverOnTaskNetworkFromTaskNamespace() throws Exception {
    String answer = dig("one.example.com", onNetwork.name());
    assertTrue(answer.contains("status: NOERROR"), answer);
    assertEquals(1, onNetwork.flags.size());
  }

  @Test
  void asksExternalResolverFromTaskNamespaceToo() throws Exception {
    DnsClient elsewhere = new DnsClient("asker", List.of(), List.of(onNetwork.name())).inTask(task);
    assertTrue(dig(elsewhere, "one.example.com").contains("NOERROR"));
  }

  /** A task that does not reach the resolver gets no other task's response either. */
  @Test
  void tasksShareNoResponses() throws Exception {
    DnsClient client = client(onNetwork.name());
    assertTrue(dig(client, "absent.example.com").contains("NXDOMAIN"));
    for (Path other : List.of(namespaces.make("other"), namespaces.folder().resolve("gone"))) {
      assertTrue(dig(client.inTask(other), "absent.example.com").contains("SERVFAIL"));
    }
    assertTrue(dig(client.inTask(null), "absent.example.com").contains("SERVFAIL"));
    assertTrue(dig(client, "absent.example.com").contains("NXDOMAIN"));
    assertEquals(2, onNetwork.flags.size());
  }

  @Test
  void isolatedTaskAsksNoResolverOutsideItsNetworks() throws Exception {
    assertTrue(dig(client().isolate(), "one.example.com").contains("SERVFAIL"));
    assertTrue(dig(client(onHost.name()).isolate(), "one.example.com").contains("SERVFAIL"));
    DnsClient both = client(onHost.name(), onNetwork.name()).isolate();
    assertTrue(dig(both, "one.example.com").contains("NOERROR"));
    assertEquals(List.of(0, 1), List.of(onHost.flags.size(), onNetwork.flags.size()));
  }

  /** A resolver of the task's own is asked by the task: SERVFAIL sends it to the next one. */
  @Test
  void leavesLoopbackResolverToTask() throws Exception {
    assertTrue(dig("one.example.com", "127.0.0.1").contains("SERVFAIL"));
    assertTrue(dig("one.example.com", "127.0.0.1", onNetwork.name()).contains("NOERROR"));
  }

  @Test
  void asksSecondResolverOnlyWhenFirstFails() throws Exception {
    assertTrue(dig("one.example.com", onHost.name(), onNetwork.name()).contains("NOERROR"));
    assertEquals(List.of(1, 0), List.of(onHost.flags.size(), onNetwork.flags.size()));
    assertTrue(dig("two.example.com", onNetwork.name(), onHost.name()).contains("NOERROR"));
    assertEquals(List.of(1, 1), List.of(onHost.flags.size(), onNetwork.flags.size()));
    // No server listens on this port.
    assertTrue(dig("three.example.com", "10.213.0.5#9", onHost.name()).contains("NOERROR"));
    assertEquals(List.of(2, 1), List.of(onHost.flags.size(), onNetwork.flags.size()));
  }
}
