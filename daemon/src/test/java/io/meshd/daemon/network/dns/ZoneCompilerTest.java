package io.meshd.daemon.network.dns;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNotEquals;
import static org.junit.jupiter.api.Assertions.assertSame;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.fasterxml.jackson.databind.node.ObjectNode;
import io.meshd.api.Json;
import io.meshd.api.Networks;
import io.meshd.api.Services.NetworkAttachmentConfig;
import io.meshd.api.Services.PortConfig;
import io.meshd.api.Services.ServiceSpec;
import io.meshd.api.TaskExits;
import io.meshd.api.TaskState;
import io.meshd.api.settings.ComposeLabels;
import io.meshd.daemon.network.dns.TestQuery.Answer;
import io.meshd.daemon.state.Attachment;
import io.meshd.daemon.state.ClusterState;
import io.meshd.daemon.state.NetworkRecord;
import io.meshd.daemon.state.NodeRecord.NodeState;
import io.meshd.daemon.state.TaskRecord;
import io.meshd.daemon.state.TestCluster;
import io.meshd.daemon.state.format.Command;
import io.netty.handler.codec.dns.DnsRecordType;
import java.util.HashSet;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** Names compiled from the real state machine's state, queried with Netty's DNS codec. */
class ZoneCompilerTest {
  private final TestCluster cluster = TestCluster.of(2);

  @BeforeEach
  void twoNetworks() {
    cluster.done(TestCluster.createNetwork("neta", "mynet"));
    cluster.done(TestCluster.createNetwork("netb", "other"));
    service("web", null, List.of(new NetworkAttachmentConfig("neta", List.of("db"), null)));
    service("rr", "dnsrr", List.of(new NetworkAttachmentConfig("neta", List.of("many"), null)));
    service("far", null, List.of(new NetworkAttachmentConfig("netb", null, null)));
    cluster.tasks("web", "n1", "webtask1aaaaaaaaaaaaaaaaa", "webtask2aaaaaaaaaaaaaaaaa");
    cluster.tasks("rr", "n2", "rrtask1aaaaaaaaaaaaaaaaaa", "rrtask2aaaaaaaaaaaaaaaaaa");
    cluster.tasks("far", "n1", "fartask1aaaaaaaaaaaaaaaaa");
    for (String task : List.copyOf(cluster.state().tasks().keySet())) {
      cluster.report(TaskState.RUNNING, task);
    }
  }

  private void service(String name, @Nullable String mode, List<NetworkAttachmentConfig> networks) {
    var task = TestCluster.task(List.of("sleep", "1"), null, null, networks);
    var port = new PortConfig("http", "tcp", 80, null, "host");
    var spec = TestCluster.with(TestCluster.with(TestCluster.spec(name, 1), task), mode, port);
    cluster.done(TestCluster.createService(name, spec));
  }

  private DnsClient client(String task) {
    Attachment first = cluster.task(task).attachments().getFirst();
    return at("n1", first);
  }

  private DnsClient at(String node, Attachment attachment) {
    NetworkRecord network =
        Objects.requireNonNull(cluster.state().networks().get(attachment.networkId()));
    NetworkNames names =
        ZoneCompiler.compile(cluster.state(), node).stream()
            .filter(n -> n.gateway().equals(network.gateway()))
            .findAny()
            .orElseThrow();
    return Objects.requireNonNull(names.clients().get(ReverseNames.ipv4(attachment.address())));
  }

  private Answer ask(String name, DnsRecordType type) {
    return TestQuery.of(name, type).ask(client("webtask1aaaaaaaaaaaaaaaaa"));
  }

  private List<String> addresses(String name) {
    return ask(name, DnsRecordType.A).addresses();
  }

  private List<String> addressesOf(String... tasks) {
    return List.of(tasks).stream()
        .map(t -> cluster.task(t).attachments().getFirst().address())
        .sorted()
        .toList();
  }

  private String vip(String service) {
    return cluster.service(service).virtualIps().getFirst().addr().replaceFirst("/.*", "");
  }

  @Test
  void taskThatCannotBeCompiledFailsAlone() {
    ClusterState state = cluster.state();
    TaskRecord broken =
        cluster
            .task("rrtask1aaaaaaaaaaaaaaaaaa")
            .withAttachments(List.of(new Attachment("neta", "invalid", "")));
    state = state.with(state.nodes(), state.tasks().plus(broken.id(), broken), state.endpoints());

    DnsClient client =
        ZoneCompiler.compile(state, "n1").getFirst().clients().values().iterator().next();

    assertEquals(
        addressesOf("rrtask2aaaaaaaaaaaaaaaaaa"),
        TestQuery.of("rr", DnsRecordType.A).ask(client).addresses());
  }

  @Test
  void allServiceNamesResolveToVirtualIp() {
    for (String name : List.of("web", "WEB", "db", "web.mynet", "Db.MyNet", "web.")) {
      assertEquals(List.of(vip("web")), addresses(name), name);
    }
    Answer answer = ask("web", DnsRecordType.A);
    assertEquals("NOERROR", answer.code());
    assertTrue(answer.authoritative());
    assertEquals(2, answer.ttl());
  }

  @Test
  void dnsrrAndTasksNamesResolveToReadyTasks() {
    List<String> rr = addressesOf("rrtask1aaaaaaaaaaaaaaaaaa", "rrtask2aaaaaaaaaaaaaaaaaa");
    assertEquals(rr, addresses("rr"));
    assertEquals(rr, addresses("many"));
    assertEquals(rr, addresses("tasks.rr"));
    List<String> web = addressesOf("webtask1aaaaaaaaaaaaaaaaa", "webtask2aaaaaaaaaaaaaaaaa");
    assertEquals(web, addresses("tasks.web"));
    assertEquals(web, addresses("tasks.db"));
    assertEquals(web, addresses("tasks.web.mynet"));
  }

  @Test
  void plainServiceHasItsNameBeforeItRunsAndWhileStoppedOnlyForItself() {
    ObjectNode spec = Json.MAPPER.valueToTree(cluster.service("rr").spec());
    spec.put("Name", "own").withObject("/EndpointSpec").remove("Ports");
    spec.withObject("/TaskTemplate/ContainerSpec/Labels").put(ComposeLabels.OWN_ADDRESS, "true");
    cluster.done(
        TestCluster.createService("own", Json.MAPPER.convertValue(spec, ServiceSpec.class)));
    cluster.tasks("own", "n1", "owntask");
    assertEquals(addressesOf("owntask"), addresses("own"));

    for (boolean staysStopped : List.of(false, true)) {
      String at = cluster.task("owntask").createdAt();
      var exits =
          new TaskExits(1, List.of(new TaskExits.Run(at, at, "failed", 1, false)), staysStopped);
      var status =
          new TaskRecord.Status(TaskState.STARTING, at, null, null, null, null).withExits(exits);
      cluster.done(new Command.ReportTasks(at, List.of(new Command.Report("owntask", status))));
      assertEquals(staysStopped ? List.of() : addressesOf("owntask"), addresses("own"));
      assertEquals(
          addressesOf("owntask"),
          TestQuery.of("own", DnsRecordType.A).ask(client("owntask")).addresses());
    }
  }

  @Test
  void tasksResolveByNameAndId() {
    List<String> first = addressesOf("webtask1aaaaaaaaaaaaaaaaa");
    assertEquals(first, addresses("web.1.webtask1aaaaaaaaaaaaaaaaa"));
    assertEquals(first, addresses("web.1.webtask1aaaaaaaaaaaaaaaaa.mynet"));
    assertEquals(first, addresses("webtask1aaaa"));
    cluster.done(
        new Command.ReportTasks(
            TestCluster.AT,
            List.of(
                new Command.Report(
                    "webtask1aaaaaaaaaaaaaaaaa",
                    new TaskRecord.Status(
                        TaskState.RUNNING,
                        TestCluster.AT,
                        null,
                        null,
                        null,
                        null,
                        null,
                        "0123456789abcdef",
                        null,
                        null)))));
    assertEquals(first, addresses("0123456789ab"), "a container's own hostname");
  }

  @Test
  void reportedContainerIdIsNoNameUnlessItIsHexadecimal() {
    var status =
        new TaskRecord.Status(
            TaskState.RUNNING,
            TestCluster.AT,
            null,
            null,
            null,
            null,
            null,
            "example.com",
            null,
            null);
    var report = new Command.Report("rrtask1aaaaaaaaaaaaaaaaaa", status);
    cluster.done(new Command.ReportTasks(TestCluster.AT, List.of(report)));

    assertEquals("OUTSIDE", ask("example.com", DnsRecordType.A).code());
  }

  @Test
  void tasksResolveByTemplatedHostname() {
    var networks = List.of(new NetworkAttachmentConfig("neta", null, null));
    var task = TestCluster.task(List.of("sleep", "1"), null, null, networks);
    var named = task.containerSpec().filled("h{{.Task.Slot}}", List.of(), List.of());
    var spec = TestCluster.with(TestCluster.spec("named", 2), task.with(named, task.runtime()));
    cluster.done(TestCluster.createService("named", spec));
    cluster.tasks("named", "n2", "namedtask1aaaaaaaaaaaaaaa", "namedtask2aaaaaaaaaaaaaaa");
    assertEquals(addressesOf("namedtask1aaaaaaaaaaaaaaa"), addresses("h1"));
    assertEquals(addressesOf("namedtask2aaaaaaaaaaaaaaa"), addresses("h2.mynet"));
    assertEquals(List.of(), addresses("h{{.Task.Slot}}"));
  }

  @Test
  void omitsDrainingTasksAndDeadNodes() {
    cluster.done(
        new Command.SetDesiredState(
            TestCluster.AT, List.of("rrtask1aaaaaaaaaaaaaaaaaa"), TaskState.SHUTDOWN));
    assertEquals(addressesOf("rrtask2aaaaaaaaaaaaaaaaaa"), addresses("rr"));
    cluster.status(2, NodeState.DOWN);
    Answer none = ask("rr", DnsRecordType.A);
    assertEquals("NOERROR", none.code());
    assertEquals(List.of(), none.addresses());
  }

  @Test
  void drainingTaskKeepsTheNameUntilItsReplacementIsKnownToBeReady() {
    String old = "rrtask1aaaaaaaaaaaaaaaaaa";
    String replacement = "rrtask3aaaaaaaaaaaaaaaaaa";
    cluster.done(
        new Command.SetDesiredState(
            TestCluster.AT, List.of(old, "rrtask2aaaaaaaaaaaaaaaaaa"), TaskState.SHUTDOWN));
    assertEquals(List.of(), addresses("rr"));

    cluster.tasks("rr", "n1", replacement);
    assertEquals(addressesOf(old), addresses("rr"));

    cluster.report(TaskState.RUNNING, replacement);
    assertEquals(addressesOf(replacement), addresses("rr"));
  }

  @Test
  void tasksOnRestartingNodeAreUsedOnlyWithoutOthers() {
    cluster.status(2, NodeState.DISCONNECTED);
    assertEquals(2, addresses("rr").size());
    cluster.tasks("rr", "n1", "rrtask3aaaaaaaaaaaaaaaaaa");
    cluster.report(TaskState.RUNNING, "rrtask3aaaaaaaaaaaaaaaaaa");
    assertEquals(addressesOf("rrtask3aaaaaaaaaaaaaaaaaa"), addresses("rr"));
  }

  @Test
  void namesOfOtherNetworksAreForwarded() {
    assertEquals("OUTSIDE", ask("far", DnsRecordType.A).code());
    assertEquals("OUTSIDE", ask("far", DnsRecordType.AAAA).code());
    assertEquals("OUTSIDE", ask("far.other", DnsRecordType.A).code());
    Answer there = TestQuery.of("web", DnsRecordType.A).ask(client("fartask1aaaaaaaaaaaaaaaaa"));
    assertEquals("OUTSIDE", there.code());
  }

  /** Questions for the outside would carry data out of the networks. */
  @Test
  void taskOnlyOnInternalNetworksResolvesOnlyNamesThere() {
    var request =
        new Networks.CreateRequest(
            "secret", null, null, null, null, null, null, true, null, null, null, null, null, null);
    cluster.done(TestCluster.createNetwork("netc", request));
    var secret = new NetworkAttachmentConfig("netc", null, null);
    service("vault", null, List.of(secret));
    service("door", null, List.of(secret, new NetworkAttachmentConfig("neta", null, null)));
    cluster.tasks("vault", "n1", "vaulttask1aaaaaaaaaaaaaaa");
    cluster.tasks("door", "n1", "doortask1aaaaaaaaaaaaaaaa");
    DnsClient vault = client("vaulttask1aaaaaaaaaaaaaaa");
    assertEquals(1, TestQuery.of("door", DnsRecordType.A).ask(vault).addresses().size());
    assertEquals("SERVFAIL", TestQuery.of("example.com", DnsRecordType.A).ask(vault).code());
    assertEquals("SERVFAIL", TestQuery.of("web", DnsRecordType.A).ask(vault).code());
    DnsClient door = client("doortask1aaaaaaaaaaaaaaaa");
    assertEquals("OUTSIDE", TestQuery.of("example.com", DnsRecordType.A).ask(door).code());
  }

  @Test
  void clientOnTwoNetworksSeesBothAndPrefersTheOneItAsksOn() {
    service(
        "both",
        null,
        List.of(
            new NetworkAttachmentConfig("neta", null, null),
            new NetworkAttachmentConfig("netb", null, null)));
    cluster.tasks("both", "n1", "bothtask1aaaaaaaaaaaaaaaa");
    var attachments = cluster.task("bothtask1aaaaaaaaaaaaaaaa").attachments();
    for (int i = 0; i < 2; i++) {
      DnsClient client = at("n1", attachments.get(i));
      assertEquals(
          List.of(vip("far")), TestQuery.of("far", DnsRecordType.A).ask(client).addresses());
      assertEquals(
          List.of(vip("web")), TestQuery.of("web", DnsRecordType.A).ask(client).addresses());
      String own = cluster.service("both").virtualIps().get(i).addr().replaceFirst("/.*", "");
      assertEquals(List.of(own), TestQuery.of("both", DnsRecordType.A).ask(client).addresses());
    }
  }

  /** A client on both networks must not be sent where the service has no task yet. */
  @Test
  void serviceIsFoundWhereItsTasksAreWhileItsNetworkIsReplaced() {
    service(
        "client",
        null,
        List.of(
            new NetworkAttachmentConfig("neta", null, null),
            new NetworkAttachmentConfig("netb", null, null)));
    cluster.tasks("client", "n1", "clienttask1aaaaaaaaaaaaaa");
    var first = cluster.task("clienttask1aaaaaaaaaaaaaa").attachments().getLast();
    String before = vip("web");
    List<String> tasks = addressesOf("rrtask1aaaaaaaaaaaaaaaaaa", "rrtask2aaaaaaaaaaaaaaaaaa");
    for (String service : List.of("web", "rr")) {
      var moved = List.of(new NetworkAttachmentConfig("netb", null, null));
      var task = TestCluster.task(List.of("sleep", "1"), null, null, moved);
      cluster.done(
          cluster.update(service, TestCluster.with(cluster.service(service).spec(), task)));
    }
    for (String name : List.of("web", "db")) {
      assertEquals(List.of(before), addresses(name, at("n1", first)), name);
      assertEquals(List.of(before), addresses(name), name);
    }
    for (String name : List.of("rr", "many", "tasks.rr")) {
      assertEquals(tasks, addresses(name, at("n1", first)), name);
    }
    // The only answer for clients that are not on the old network.
    assertEquals(List.of(vip("web")), addresses("web", client("fartask1aaaaaaaaaaaaaaaaa")));

    cluster.tasks("web", "n2", "webtask3aaaaaaaaaaaaaaaaa");
    cluster.report(TaskState.RUNNING, "webtask3aaaaaaaaaaaaaaaaa");
    assertEquals(List.of(vip("web")), addresses("web", at("n1", first)));
    assertEquals(List.of(before), addresses("web"));
  }

  private static List<String> addresses(String name, DnsClient client) {
    return TestQuery.of(name, DnsRecordType.A).ask(client).addresses();
  }

  @Test
  void mailAndMissingAddressTypesAreEmpty() {
    for (DnsRecordType type : List.of(DnsRecordType.AAAA, DnsRecordType.MX, DnsRecordType.PTR)) {
      Answer answer = ask("web", type);
      assertEquals("NOERROR", answer.code());
      assertEquals(-1, answer.ttl(), "a record of type " + type);
    }
  }

  @Test
  void otherRecordTypesAreForwardedUnlessTaskHasNoExternalDns() {
    DnsClient isolated = client("webtask1aaaaaaaaaaaaaaaaa").isolate();
    for (DnsRecordType type :
        List.of(DnsRecordType.SOA, DnsRecordType.NS, DnsRecordType.TXT, DnsRecordType.SRV)) {
      assertEquals("OUTSIDE", ask("db", type).code(), type.name());
      assertEquals("NOERROR", TestQuery.of("db", type).ask(isolated).code(), type.name());
    }
    assertEquals("NXDOMAIN", TestQuery.of("_81._tcp.db", DnsRecordType.SRV).ask(isolated).code());
  }

  @Test
  void addressesHavePtrRecords() {
    Answer vip = ask(ReverseNames.name(ReverseNames.ipv4(vip("web"))), DnsRecordType.PTR);
    assertEquals(List.of("web.mynet."), vip.pointers());
    String task = addressesOf("webtask1aaaaaaaaaaaaaaaaa").getFirst();
    assertEquals(
        List.of("web.1.webtask1aaaaaaaaaaaaaaaaa.mynet."),
        ask(ReverseNames.name(ReverseNames.ipv4(task)), DnsRecordType.PTR).pointers());
    assertEquals("NXDOMAIN", ask("250.1.0.10.in-addr.arpa", DnsRecordType.PTR).code());
    assertEquals("OUTSIDE", ask("1.2.0.192.in-addr.arpa", DnsRecordType.PTR).code());
    assertEquals("OUTSIDE", ask("300.1.0.10.in-addr.arpa", DnsRecordType.PTR).code());
  }

  @Test
  void portsHaveSrvRecords() {
    for (String name : List.of("_80._tcp.web", "_http._tcp.WEB", "_http._tcp.web.mynet")) {
      assertEquals(List.of("web.mynet:80"), ask(name, DnsRecordType.SRV).ports(), name);
    }
    assertEquals(2, ask("_http._tcp.rr", DnsRecordType.SRV).ports().size());
    for (String name : List.of("_81._tcp.web", "_http._udp.web", "_81._tcp.db.mynet")) {
      assertEquals("OUTSIDE", ask(name, DnsRecordType.SRV).code(), name);
    }
    assertEquals("OUTSIDE", ask("_ldap._tcp.example.com", DnsRecordType.SRV).code());
  }

  @Test
  void endpointResolvesByNameAndService() {
    cluster.done(
        new Command.AttachEndpoint(
            TestCluster.AT, "end", "n2", "mynet", "rr", "printer", "/run/netns/x", null));
    Attachment attachment =
        Objects.requireNonNull(cluster.state().endpoints().get("end")).attachment();
    assertEquals(List.of(attachment.address()), addresses("printer"));
    assertTrue(addresses("rr").contains(attachment.address()));
    DnsClient there = at("n2", attachment);
    assertEquals(List.of(vip("web")), TestQuery.of("web", DnsRecordType.A).ask(there).addresses());
  }

  /** As by {@code stack rm}, which removes the services and then their network. */
  @Test
  void endingTasksKeepTheirNamesWithoutTheirNetwork() {
    CompiledZones zones = new CompiledZones("n1");
    NetworkRecord other = cluster.network("other");
    int address =
        ReverseNames.ipv4(
            cluster.task("fartask1aaaaaaaaaaaaaaaaa").attachments().getFirst().address());
    assertEquals(2, ZoneCompiler.compile(cluster.state(), "n1", zones).size());
    cluster.done(new Command.RemoveService(TestCluster.AT, "far"));
    cluster.done(new Command.RemoveNetwork(TestCluster.AT, "other"));
    NetworkNames kept =
        ZoneCompiler.compile(cluster.state(), "n1", zones).stream()
            .filter(names -> names.gateway().equals(other.gateway()))
            .findAny()
            .orElseThrow();
    DnsClient ending = Objects.requireNonNull(kept.clients().get(address));
    assertEquals("OUTSIDE", TestQuery.of("example.com", DnsRecordType.A).ask(ending).code());
    assertEquals(1, TestQuery.of("fartask1aaaa", DnsRecordType.A).ask(ending).addresses().size());
    cluster.report(TaskState.COMPLETE, "fartask1aaaaaaaaaaaaaaaaa");
    assertEquals(1, ZoneCompiler.compile(cluster.state(), "n1", zones).size());
  }

  @Test
  void containersResolveByNameAliasAndShortId() {
    String id = "0123456789abcdef0123456789abcdef";
    for (String network : List.of("mynet", "other")) {
      String endpoint = "on-" + network;
      cluster.done(new Command.AttachContainer(TestCluster.AT, endpoint, "n2", network, null));
      cluster.done(
          new Command.NameContainers(
              TestCluster.AT,
              "n2",
              List.of(new Command.ContainerName(endpoint, id, "my_app", List.of("app")))));
    }
    cluster.done(new Command.AttachContainer(TestCluster.AT, "unnamed", "n2", "mynet", null));
    Attachment mine = attachment("on-mynet");
    for (String name : List.of("my_app", "MY_APP.mynet", "app", "app.mynet", "0123456789ab")) {
      assertEquals(List.of(mine.address()), addresses(name), name);
    }
    assertEquals("OUTSIDE", ask("unnamed", DnsRecordType.A).code());
    // A client that asks on one of its networks also finds names of the other.
    assertEquals(
        List.of(vip("web")),
        TestQuery.of("web", DnsRecordType.A).ask(at("n2", attachment("on-other"))).addresses());
  }

  private Attachment attachment(String endpoint) {
    return Objects.requireNonNull(cluster.state().endpoints().get(endpoint)).attachment();
  }

  @Test
  void ingressNetworkHasNoNames() {
    var spec = TestCluster.with(TestCluster.spec("pub", 1), null, TestCluster.port(8080, 80));
    cluster.done(TestCluster.createService("pub", spec));
    cluster.tasks("pub", "n1", "pubtask1aaaaaaaaaaaaaaaaa");
    cluster.report(TaskState.RUNNING, "pubtask1aaaaaaaaaaaaaaaaa");
    DnsClient client = client("pubtask1aaaaaaaaaaaaaaaaa");
    for (String name : List.of("pub", "tasks.pub", "web", "pubtask1aaaa")) {
      assertTrue(TestQuery.of(name, DnsRecordType.A).ask(client).addresses().isEmpty(), name);
    }
    assertEquals("OUTSIDE", TestQuery.of("pub", DnsRecordType.A).ask(client).code());
    assertEquals("OUTSIDE", TestQuery.of("example.com", DnsRecordType.A).ask(client).code());
  }

  @Test
  void onlyLocalTasksMayAsk() {
    for (NetworkNames names : ZoneCompiler.compile(cluster.state(), "n1")) {
      assertFalse(names.clients().isEmpty());
      for (String task : List.of("rrtask1aaaaaaaaaaaaaaaaaa", "rrtask2aaaaaaaaaaaaaaaaaa")) {
        assertFalse(names.clients().containsKey(ReverseNames.ipv4(addressesOf(task).getFirst())));
      }
    }
    assertEquals("REFUSED", TestQuery.of("web", DnsRecordType.A).ask(null).code());
    assertEquals("REFUSED", TestQuery.of("example.com", DnsRecordType.A).ask(null).code());
    assertEquals("REFUSED", ask("web", DnsRecordType.AXFR).code());
  }

  @Test
  void truncatesManyAddressesAndShufflesThem() {
    Zone.Builder zone = new Zone.Builder("mynet", "10.0.0.0/16");
    List<Integer> hundred = java.util.stream.IntStream.range(1, 101).boxed().toList();
    zone.name("rr", hundred);
    DnsClient client = new DnsClient("asker", List.of(zone.build()), List.of());
    Set<List<String>> seen = new HashSet<>();
    for (int i = 0; i < 50; i++) {
      Answer cut = TestQuery.of("rr", DnsRecordType.A).ask(client);
      assertTrue(cut.truncated());
      assertEquals(30, cut.addresses().size());
      assertEquals(30, new HashSet<>(cut.addresses()).size());
      seen.add(cut.addresses());
    }
    assertNotEquals(1, seen.size());
    Answer more = new TestQuery("rr", DnsRecordType.A, 4096).ask(client);
    assertTrue(more.truncated());
    assertEquals((1232 - 12 - 8 - 11) / 16, more.addresses().size());
  }

  @Test
  void changeOfOneServiceKeepsNamesOfOthersAndUpdatesSharedAlias() {
    CompiledZones zones = new CompiledZones("n1");
    NameRecords web = find(zones, "web");
    service("more", "dnsrr", List.of(new NetworkAttachmentConfig("neta", List.of("many"), null)));
    cluster.tasks("more", "n2", "moretask");
    assertEquals(2, ((NameRecords.Addresses) find(zones, "many")).addresses().length);
    cluster.report(TaskState.RUNNING, "moretask");
    assertEquals(3, ((NameRecords.Addresses) find(zones, "many")).addresses().length);
    cluster.report(TaskState.FAILED, "rrtask1aaaaaaaaaaaaaaaaaa");
    assertEquals(2, ((NameRecords.Addresses) find(zones, "many")).addresses().length);
    assertSame(web, find(zones, "web"));
  }

  private NameRecords find(CompiledZones zones, String name) {
    Zone zone = Objects.requireNonNull(zones.of(cluster.state(), Set.of("neta")).get("neta"));
    return Objects.requireNonNull(zone.find(Objects.requireNonNull(DomainName.parse(name))));
  }
}
