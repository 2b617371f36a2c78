package io.meshd.daemon.network.dns;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.meshd.api.Networks;
import io.meshd.api.Services;
import io.meshd.api.Services.NetworkAttachmentConfig;
import io.meshd.daemon.state.TestCluster;
import io.meshd.daemon.state.format.Command;
import io.netty.handler.codec.dns.DnsRecordType;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;

/** Two stacks with the same service names on one shared network, as behind a common proxy. */
class ContainerZonesTest {
  private static final String CONTAINER = "0123456789abcdef0123456789abcdef";
  private static final Path SANDBOX = Path.of("/run/docker/netns/0123456789ab");

  private final TestCluster cluster = TestCluster.of(1);

  /** Docker joins a container's networks in any order, and the first one gets its questions. */
  @Test
  void containerGetsSameAnswerFromEachOfItsNetworks() {
    for (String network : List.of("own", "shared")) {
      cluster.done(TestCluster.createNetwork(network, network));
      var api = new NetworkAttachmentConfig(network, List.of("api"), null);
      create(network + "-api", TestCluster.task(List.of("serve"), null, null, List.of(api)));
      String endpoint = "on-" + network;
      var name = new Command.ContainerName(endpoint, CONTAINER, "compose", List.of());
      cluster.done(new Command.AttachContainer(TestCluster.AT, endpoint, "n1", network, null));
      cluster.done(new Command.NameContainers(TestCluster.AT, "n1", List.of(name)));
    }
    Services.TaskSpec web = TestCluster.spec("web", 1, "shared", "own").taskTemplate();
    create("web", web.with(TestCluster.container("busybox", null), null));
    cluster.tasks("web", "n1", "webtask1aaaaaaaaaaaaaaaaa");
    String own = cluster.service("own-api").virtualIps().getFirst().addr().replaceFirst("/.*", "");
    int clients = 0;
    for (NetworkNames names : ZoneCompiler.compile(cluster.state(), "n1")) {
      for (DnsClient client : names.clients().values()) {
        clients++;
        TestQuery query = TestQuery.of("api", DnsRecordType.A);
        assertEquals(List.of(own), query.ask(client).addresses(), client.name());
      }
    }
    assertEquals(4, clients);
  }

  @Test
  void containerHasAllItsNetworksBeforeTheClusterKnowsItsName() {
    for (String network : List.of("first", "second")) {
      cluster.done(TestCluster.createNetwork(network, network));
      cluster.done(new Command.AttachContainer(TestCluster.AT, "e" + network, "n1", network, null));
    }
    create("api", TestCluster.spec("api", 1, "second").taskTemplate());
    Map<String, Path> sandboxes = Map.of("efirst", SANDBOX, "esecond", SANDBOX);
    List<String> codes =
        ZoneCompiler.compile(cluster.state(), "n1", new CompiledZones("n1"), sandboxes).stream()
            .flatMap(names -> names.clients().values().stream())
            .map(client -> TestQuery.of("api", DnsRecordType.A).ask(client).code())
            .toList();
    assertEquals(List.of("NOERROR", "NOERROR"), codes);
  }

  @Test
  void taskContainerHasOneResolverForItsOwnAndConnectedNetworks() {
    for (String network : List.of("own", "added")) {
      cluster.done(TestCluster.createNetwork(network, network));
      create(network + "-api", TestCluster.spec("api", 1, network).taskTemplate());
    }
    Services.TaskSpec web = TestCluster.spec("web", 1, "own").taskTemplate();
    create("web", web.with(TestCluster.container("busybox", null), null));
    String task = "webtask1aaaaaaaaaaaaaaaaa";
    cluster.tasks("web", "n1", task);
    cluster.done(new Command.AttachContainer(TestCluster.AT, "e1", "n1", "added", null));
    Map<String, Path> sandboxes = Map.of(task, SANDBOX, "e1", SANDBOX);
    List<DnsClient> clients =
        ZoneCompiler.compile(cluster.state(), "n1", new CompiledZones("n1"), sandboxes).stream()
            .flatMap(names -> names.clients().values().stream())
            .toList();
    assertEquals(2, clients.size());
    for (DnsClient client : clients) {
      assertEquals(SANDBOX, client.sandbox());
      for (String name : List.of("own-api", "added-api")) {
        assertEquals(
            "NOERROR", TestQuery.of(name, DnsRecordType.A).ask(client.beforeEngine()).code());
      }
    }
  }

  /** Its node says whether a container is on other networks than the cluster's too. */
  @Test
  void containerOnlyOnInternalNetworkLearnsNoOutsideNames() {
    var secret =
        new Networks.CreateRequest(
            "secret", null, null, null, null, null, null, true, true, null, null, null, null, null);
    cluster.done(TestCluster.createNetwork("secret", secret));
    cluster.done(new Command.AttachContainer(TestCluster.AT, "e1", "n1", "secret", null));
    var name = new Command.ContainerName("e1", CONTAINER, "box", List.of());
    cluster.done(new Command.NameContainers(TestCluster.AT, "n1", List.of(name)));
    assertEquals("OUTSIDE", askOutside(false));
    assertEquals("SERVFAIL", askOutside(true));
  }

  private String askOutside(boolean isolated) {
    List<NetworkNames> names =
        ZoneCompiler.compile(cluster.state(), "n1", new CompiledZones("n1"), Map.of("e1", SANDBOX));
    DnsClient client = names.getFirst().clients().values().iterator().next();
    return TestQuery.of("example.com", DnsRecordType.A).ask(client.confirm(_ -> isolated)).code();
  }

  private void create(String name, Services.TaskSpec task) {
    var spec = TestCluster.with(TestCluster.spec(name, 1), task);
    cluster.done(TestCluster.createService(name, spec));
  }
}
