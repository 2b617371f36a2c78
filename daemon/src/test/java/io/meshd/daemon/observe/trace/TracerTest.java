package io.meshd.daemon.observe.trace;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertInstanceOf;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.fasterxml.jackson.core.type.TypeReference;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.meshd.api.Json;
import io.meshd.api.Networks;
import io.meshd.api.Services;
import io.meshd.api.TaskState;
import io.meshd.api.Traces;
import io.meshd.daemon.cluster.control.ClusterAccess;
import io.meshd.daemon.cluster.control.NodeCall;
import io.meshd.daemon.rest.TestSwarm;
import io.meshd.daemon.state.NodeRecord;
import io.meshd.daemon.state.NodeRecord.NodeState;
import io.meshd.daemon.state.TestCluster;
import io.meshd.daemon.state.format.Command;
import java.io.IOException;
import java.time.Clock;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Which questions a trace asks the nodes. End-to-end tests cover the answers. */
class TracerTest {
  private final TestCluster cluster = TestCluster.of(2);
  private final List<Traces.Question> asked = new ArrayList<>();
  private @Nullable String missing;
  private Traces.@Nullable Frame sent;
  private @Nullable String egress;
  private boolean connects;

  @BeforeEach
  void tasksOnANetworkWithBothFamilies() {
    Networks.Ipam ipam =
        new Networks.Ipam(null, null, List.of(subnet("10.9.0.0/24"), subnet("fd00:9::/64")));
    cluster.done(
        TestCluster.createNetwork(
            "net",
            new Networks.CreateRequest(
                "net", "overlay", null, null, null, true, ipam, null, true, null, null, null,
                Map.of(), null)));
    cluster.done(TestCluster.createService("s", TestCluster.spec("web", 2, "net")));
    cluster.tasks("s", "n1", "t1", "t2");
  }

  private static Networks.IpamConfig subnet(String cidr) {
    return new Networks.IpamConfig(cidr, null, null, null);
  }

  private String ipv4(String task) {
    return cluster.task(task).attachments().getFirst().address();
  }

  private String ipv6(String task) {
    return Objects.requireNonNull(cluster.network("net").ipv6Of(ipv4(task)));
  }

  /** Traces a packet to port 80. */
  private Traces.Trace trace(String from, String to) throws InterruptedException {
    NodeCall.Document<Traces.Question, Traces.Found> nodes =
        new NodeCall.Document<>(
            new ClusterAccess(
                TestSwarm.leader(cluster),
                exchange -> {},
                (node, path, limit) -> {
                  throw new IOException("no node here");
                },
                Clock.systemUTC()),
            TraceRoutes.CALL,
            new TypeReference<>() {},
            question -> {
              asked.add(question);
              if (question instanceof Traces.Name) {
                return new Traces.Found(
                    new Traces.Names("dns.forward.sent", List.of()), null, null, null);
              }
              if (question instanceof Traces.Send && sent != null) {
                return new Traces.Found(null, sent, null, null);
              }
              if (question instanceof Traces.Egress) {
                return new Traces.Found(null, null, null, null, null, egress);
              }
              if (question instanceof Traces.Listen) {
                return new Traces.Found(null, null, null, new Traces.Server(missing, null, null));
              }
              if (question instanceof Traces.Connect && connects) {
                return new Traces.Found(null, null, null, null);
              }
              throw new IOException("no switch here");
            });
    return new Tracer(cluster.state(), nodes, to, 80, "tcp").trace(from);
  }

  @Test
  void asksSwitchesByIpv4AddressOfSameEndpoint() throws Exception {
    Traces.Trace trace = trace(ipv6("t1"), ipv6("t2"));
    assertEquals("web.1.t1", trace.source());
    assertEquals("[" + ipv6("t2") + "]:80/tcp", trace.destination());
    assertEquals(
        ipv6("t2") + " is the same endpoint as " + ipv4("t2"), trace.hops().getFirst().text());
    Traces.Send sent = assertInstanceOf(Traces.Send.class, asked.getFirst());
    assertEquals(ipv4("t1"), sent.source());
    assertEquals(ipv4("t2"), sent.destination());
  }

  @Test
  void unknownAddressIsNotResolvedAsName() throws Exception {
    Traces.Trace trace = trace("web.1", "2001:db8::1");
    assertEquals(Traces.Outcome.ENDS, trace.outcome());
    assertTrue(String.valueOf(trace.meaning()).contains("has no IPv6 egress"), trace.meaning());
    assertEquals(List.of(new Traces.Egress("t1", "2001:db8::1")), asked);
  }

  @Test
  void taskWithIpv6RouteHasEgress() throws Exception {
    egress = "fd00:a::2";
    assertEquals(Traces.Outcome.LEAVES, trace("web.1", "2001:db8::1").outcome());
    assertEquals(Traces.Outcome.ENDS, trace("web.1", "fd00:9::1:0:0").outcome());
  }

  @Test
  void outsideClientAsksPublishedPortWithItsOwnAddress() throws Exception {
    Traces.Trace trace = trace("2001:db8::7", "host1");
    assertEquals("client 2001:db8::7", trace.source());
    assertEquals(List.of(new Traces.Connect("tcp", 80, "2001:db8::7", "192.0.2.1")), asked);
  }

  /** The old records stay down until {@code node rm}. */
  @Test
  void nodeThatJoinedAgainIsAskedByItsNewRecord() throws Exception {
    NodeRecord node = Objects.requireNonNull(cluster.state().nodes().get("n1"));
    for (String old : List.of("a", "old")) {
      cluster.done(
          new Command.UpsertNode(
              TestCluster.AT,
              old,
              node.spec(),
              node.description(),
              node.vtep(),
              node.controlAddress()));
      cluster.done(new Command.SetNodeStatus(TestCluster.AT, old, NodeState.DOWN, null));
    }
    var _ = trace("client", "host1");
    assertEquals(1, asked.size(), "n1 is asked");
    TraceLookup lookup = new TraceLookup(cluster.state());
    assertEquals("n1", Objects.requireNonNull(lookup.node(node.address())).id());
    assertEquals("n1", Objects.requireNonNull(lookup.nodeOfVtep(node.vtep())).id());
  }

  @Test
  void globalTaskIsFoundByNodeAsServicePsShowsIt() {
    cluster.done(
        new Command.CreateTasks(
            TestCluster.AT,
            "s",
            List.of(new Command.NewTask("t3", 0, "n2", TaskState.RUNNING, null))));
    assertEquals("web.n2.t3", new TraceLookup(cluster.state()).source("web.n2").label());
  }

  /** A container on two networks has two endpoints with its name. */
  @Test
  void containerOnTwoNetworksIsOneSource() throws Exception {
    cluster.done(TestCluster.createNetwork("back", "back"));
    for (String network : List.of("back", "net")) {
      String endpoint = "on-" + network;
      var name = new Command.ContainerName(endpoint, "c0ffee", "proxy", List.of());
      cluster.done(new Command.AttachContainer(TestCluster.AT, endpoint, "n1", network, null));
      cluster.done(new Command.NameContainers(TestCluster.AT, "n1", List.of(name)));
    }
    assertEquals("proxy", trace("proxy", ipv4("t2")).source());
    Traces.Send first = assertInstanceOf(Traces.Send.class, asked.getFirst());
    assertEquals(new Traces.Owner("endpoint", "on-net"), first.owner());
    assertEquals("net", first.networkId());
    assertEquals("proxy", new TraceLookup(cluster.state()).source("c0ff").label());
  }

  @Test
  void taskHasTheNetworksThatItsContainerWasConnectedTo() throws Exception {
    cluster.done(TestCluster.createNetwork("back", "back"));
    cluster.connectContainer("t1", "extra", "back");
    String neighbour = cluster.network("back").gateway();

    for (String source : List.of("web.1", "web.1.t1", "container-t1")) {
      assertEquals("web.1.t1", trace(source, neighbour).source());
      Traces.Send first = assertInstanceOf(Traces.Send.class, asked.getLast());
      assertEquals(new Traces.Owner("endpoint", "extra"), first.owner());
    }

    asked.clear();
    var _ = trace("web.1", "x.test");
    assertEquals(
        List.of("10.9.0.1"),
        asked.stream().map(question -> ((Traces.Name) question).gateway()).toList());
  }

  @Test
  void onlyBackendIsNotOneOfTwo() {
    Traces.Candidate one =
        new Traces.Candidate("t1", null, "", 100, 100, 0, false, true, false, true);

    assertEquals(
        "the only backend",
        new BackendChoice(cluster.state(), "n1", false, "flows").explain(List.of(one)));
  }

  /** Hostnames such as n1 begin one ID in a thousand, and a cluster keeps many old tasks. */
  @Test
  void nameOfNodeCountsBeforeBeginningOfId() {
    cluster.tasks("s", "n2", "host1task");
    TraceLookup lookup = new TraceLookup(cluster.state());
    assertEquals("node host1", lookup.source("host1").label());
    assertEquals("web.1.host1task", lookup.source("host1t").label());
  }

  @ParameterizedTest
  @CsvSource({"inner, host_port_internal", "net, host_port_without_task"})
  void saysWhyHostModePortIsClosed(String network, String reason) throws Exception {
    connects = true;
    cluster.createInternalNetwork("inner");
    assertEquals("port_not_published", trace("client", "host1").reason());

    var port = new Services.PortConfig(null, "tcp", 80, 80, "host");
    cluster.done(
        TestCluster.createService(
            "db", TestCluster.with(TestCluster.spec("db", 1, network), "vip", port)));
    assertEquals(reason, trace("client", "host1").reason());
  }

  @Test
  void taskOnInternalNetworksHasNoWayOut() throws Exception {
    cluster.createInternalNetwork("inner");
    cluster.done(TestCluster.createService("db", TestCluster.spec("db", 1, "inner")));
    cluster.tasks("db", "n1", "t4");
    assertEquals("no_way_out", trace("t4", "198.51.100.1").reason());
    assertEquals(Traces.Outcome.LEAVES, trace("t1", "198.51.100.1").outcome());
  }

  @Test
  void traceEndsAtTaskWithoutListener() throws Exception {
    assertEquals(Traces.Outcome.ARRIVES, trace("t1", ipv4("t1")).outcome());
    assertEquals(List.of(new Traces.Listen("t1", "tcp", 80, ipv4("t1"), null)), asked);
    missing = "nobody listens on :80 in this task";
    Traces.Trace trace = trace("t1", ipv4("t1"));
    assertEquals(Traces.Outcome.ENDS, trace.outcome());
    assertEquals("not_listening", trace.reason());
    assertEquals(missing, trace.meaning());
    assertEquals("server", trace.hops().getLast().step());
  }

  @Test
  void traceEndsAtSilentPath() throws Exception {
    sent = acrossTo("192.0.2.2", false, 1.0);
    Traces.Trace trace = trace("t1", ipv4("t2"));
    assertEquals(Traces.Outcome.ENDS, trace.outcome());
    assertEquals("path_silent", trace.reason());
    assertEquals(
        "192.0.2.2 does not respond to host1 on UDP 4789: allow the port in both directions"
            + " between the nodes",
        trace.meaning());
    assertEquals(
        "to host2 (192.0.2.2), in plaintext, path MTU 1500, 100 % loss",
        trace.hops().getLast().text());
    sent = acrossTo("192.0.2.2", true, 0.041);
    trace = trace("t1", ipv4("t2"));
    assertEquals("node_silent", trace.reason(), "host2 is asked next");
    assertEquals(
        "to host2 (192.0.2.2), in plaintext, path MTU 1500, round trip 31 ms, 4 % loss",
        trace.hops().get(1).text());
    sent = acrossTo("192.0.2.2", true, 0);
    assertEquals(
        "to host2 (192.0.2.2), in plaintext, path MTU 1500, round trip 31 ms, 0 % loss",
        trace("t1", ipv4("t2")).hops().get(1).text());
  }

  @Test
  void traceNamesLostSourcePorts() throws Exception {
    sent = acrossTo("192.0.2.2", true, 0, 65_400, 65_532);
    assertEquals(
        "the path to host2 loses the UDP source ports 65400, 65532, so meshd sends from others",
        trace("t1", ipv4("t2")).hops().get(2).text());
  }

  @Test
  void externalNameNeedsOneOfTheTasksOwnResolvers() throws Exception {
    sent = acrossTo("192.0.2.2", false, 1.0);
    startWithResolvers("one", ipv6("t2"));
    startWithResolvers("two", ipv4("t2"), "198.51.100.53");

    assertEquals("path_silent", trace("one.1", "x.test").reason());
    Traces.Send query = assertInstanceOf(Traces.Send.class, asked.getLast());
    assertEquals(ipv4("t2"), query.destination());
    assertEquals(53, query.destinationPort());
    assertEquals(TraceRun.UDP, query.protocol());
    assertEquals(Traces.Outcome.LEAVES, trace("two.1", "x.test").outcome());
    assertEquals(Traces.Outcome.LEAVES, trace("t1", "x.test").outcome());
  }

  private void startWithResolvers(String name, String... resolvers) {
    ObjectNode spec = Json.MAPPER.valueToTree(TestCluster.spec(name, 1, "net"));
    spec.withObject("/TaskTemplate/ContainerSpec/DNSConfig")
        .set("Nameservers", Json.MAPPER.valueToTree(resolvers));
    cluster.done(
        TestCluster.createService(
            name, Json.MAPPER.convertValue(spec, Services.ServiceSpec.class)));
    cluster.tasks(name, "n1", name + "1");
  }

  private static Traces.Frame acrossTo(
      String vtep, boolean answers, double loss, Integer... lostPorts) {
    return new Traces.Frame(
        "net",
        4097,
        false,
        null,
        null,
        false,
        null,
        "10.9.0.2",
        "10.9.0.3",
        List.of(),
        List.of(vtep),
        1500,
        answers,
        loss,
        answers ? 31_400L : null,
        lostPorts.length == 0 ? null : List.of(lostPorts),
        "",
        null,
        null,
        null,
        null,
        null);
  }
}
