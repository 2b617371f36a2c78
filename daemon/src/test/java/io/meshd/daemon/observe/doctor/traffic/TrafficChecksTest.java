package io.meshd.daemon.observe.doctor.traffic;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;
import static org.junit.jupiter.api.Assertions.fail;

import io.meshd.api.Checkups.Finding;
import io.meshd.api.Checkups.Result;
import io.meshd.api.FindingCode;
import io.meshd.api.TaskState;
import io.meshd.daemon.host.link.HostSubnets;
import io.meshd.daemon.host.socket.ListeningSockets;
import io.meshd.daemon.host.socket.PortHolder;
import io.meshd.daemon.network.dns.LimitedClient;
import io.meshd.daemon.network.ingress.BindError;
import io.meshd.daemon.network.ingress.PortProblem;
import io.meshd.daemon.network.ingress.PortStatus;
import io.meshd.daemon.observe.doctor.check.Notes;
import io.meshd.daemon.observe.doctor.check.OnlyFinding;
import io.meshd.daemon.state.ClusterState;
import io.meshd.daemon.state.Ipv6Subnet;
import io.meshd.daemon.state.NetworkRecord;
import io.meshd.daemon.state.TestCluster;
import io.meshd.dataplane.BackendFlows;
import java.io.IOException;
import java.net.InetAddress;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.EnumSource;

/** How checks judge measurements that a test cannot produce on the machine. */
class TrafficChecksTest {
  private final Notes notes = new Notes("n1", "check");

  @Test
  void growingDropCounterIsAWarningAndQuietOneANote() {
    DropCheck.judge(
        Map.of("dropped.unknown_vtep", 7L, "dropped.spoofed_ip", 1L),
        Map.of("dropped.unknown_vtep", 9L, "dropped.bad_tag", 0L, "dropped.spoofed_ip", 5L),
        notes);
    assertEquals(Result.WARNING, OnlyFinding.of(notes).result());
    assertTrue(
        OnlyFinding.of(notes).text().startsWith("dropped.unknown_vtep increased by 2"),
        OnlyFinding.of(notes).text());
    Notes later = new Notes("n1", "check");
    DropCheck.judge(Map.of("dropped.unknown_vtep", 9L), Map.of("dropped.unknown_vtep", 9L), later);
    assertEquals(Result.NOTE, later.findings().getFirst().result());
    Notes none = new Notes("n1", "check");
    DropCheck.judge(Map.of(), Map.of(), none);
    assertEquals(Result.OK, none.findings().getFirst().result());
  }

  @ParameterizedTest
  @CsvSource({
    "5, WARNING, '70 were refused, most recently 5 s ago'",
    "600, NOTE, '70 were refused, most recently 10 minutes ago'",
  })
  void namesClientWithTooManyQueries(int seconds, Result result, String words) {
    Duration ago = Duration.ofSeconds(seconds);
    new NamesCheck(List.of(new LimitedClient("mail.1.x", 70, ago))).run(notes);
    assertEquals(result, OnlyFinding.of(notes).result());
    assertTrue(
        OnlyFinding.of(notes).text().startsWith("mail.1.x has too many concurrent external"),
        OnlyFinding.of(notes).text());
    assertTrue(OnlyFinding.of(notes).text().endsWith(words), OnlyFinding.of(notes).text());
  }

  @ParameterizedTest
  @CsvSource({"3, 6, WARNING", "3, 5, OK", "5, 5, OK"})
  void warnsOfStrayProbesOnlyWhenManyArrive(long before, long after, Result result) {
    String stray = "dropped.stray_probe";
    DropCheck.judge(Map.of(stray, before), Map.of(stray, after), notes);
    assertEquals(result, OnlyFinding.of(notes).result());
  }

  @ParameterizedTest
  @CsvSource({
    "10.0.0.0/8, subnet 10.0.1.0/24 of network net overlaps with the route 10.0.0.0/8 dev eth0",
    "fd00:9::7, subnet fd00:9::/64 of network net overlaps with the route fd00:9::7 dev eth0",
    "fd00:8::/64, no overlay subnet overlaps with a route of this node (networks checked: 1)",
  })
  void comparesSubnetsWithRoutesOfSameFamily(String route, String text) {
    NetworkRecord network =
        new NetworkRecord(
            "net",
            1,
            TestCluster.AT,
            "net",
            4097,
            "10.0.1.0/24",
            null,
            "10.0.1.1",
            false,
            false,
            false,
            Map.of(),
            Map.of(),
            null,
            new Ipv6Subnet("fd00:9::/64", null, "fd00:9::1"),
            null,
            null);
    SubnetCheck.judge(List.of(network), List.of(new HostSubnets.Route(route, "eth0")), notes);
    assertTrue(OnlyFinding.of(notes).text().startsWith(text), OnlyFinding.of(notes).text());
  }

  @Test
  void portOfMeshdItselfCannotBeFreed() {
    BindError error = new BindError(4789, "udp", "web", "in use", BindError.Clients.ALL);
    PortCheck.judge(List.of(error), Set.of("4789/udp"), notes);
    assertEquals(
        "meshd needs this port itself: publish service web on another port",
        OnlyFinding.of(notes).mend());
  }

  @ParameterizedTest
  @CsvSource({
    "65400, udp, true, meshd sends VXLAN from the highest UDP ports",
    "9323, tcp, true, meshd needs this port itself",
    "65400, tcp, false, stop that process"
  })
  void advisesToStopOnlyOtherProcesses(int port, String protocol, boolean own, String fix) {
    PortHolder holder = new PortHolder(ProcessHandle.current().pid() + (own ? 0 : 1), "java");
    BindError error =
        new BindError(port, protocol, "web", "in use by " + holder, BindError.Clients.ALL);
    PortCheck.judge(List.of(error), Set.of(), notes);
    assertTrue(
        String.valueOf(OnlyFinding.of(notes).mend()).startsWith(fix), OnlyFinding.of(notes).mend());
  }

  @ParameterizedTest
  @EnumSource(BindError.Clients.class)
  void portIsAnErrorOnlyWhereOrdinaryClientsMissIt(BindError.Clients clients) {
    PortCheck.judge(
        List.of(new BindError(443, "tcp", "web", "port 443/tcp", clients)), Set.of(), notes);
    boolean missed = clients == BindError.Clients.ALL;
    assertEquals(missed ? Result.ERROR : Result.NOTE, OnlyFinding.of(notes).result());
    assertEquals(missed, OnlyFinding.of(notes).mend() != null);
  }

  @Test
  void hostModePortOfTaskOnInternalNetworkIsAnError() {
    TestCluster cluster = TestCluster.of(1);
    cluster.createInternalNetwork("inner");
    cluster.done(
        TestCluster.createService(
            "db",
            TestCluster.with(
                TestCluster.spec("db", 1, "inner"), "vip", TestCluster.hostPort(53, 53))));
    cluster.tasks("db", "n1", "t1");
    cluster.report(TaskState.RUNNING, "t1");

    new HostPortCheck(cluster.state(), "n1").run(notes);

    assertTrue(OnlyFinding.of(notes).is(FindingCode.HOST_PORT_INTERNAL));
    assertEquals(List.of("53/udp"), OnlyFinding.of(notes).ports());
  }

  @Test
  void warnsOfPublishedPortWithoutListener() {
    TestCluster cluster = TestCluster.of(2);
    cluster.done(
        TestCluster.createService(
            "web",
            TestCluster.with(TestCluster.spec("web", 1), "vip", TestCluster.port(8080, 80))));
    cluster.tasks("web", "n1", "t1");
    cluster.report(TaskState.RUNNING, "t1");
    new ServerCheck(cluster.state(), "n2", _ -> fail("not asked")).run(notes);
    assertEquals(
        "this node's tasks listen on all their published ports (0)", OnlyFinding.of(notes).text());
    Notes here = new Notes("n1", "servers");
    new ServerCheck(cluster.state(), "n1", _ -> Optional.of(new ListeningSockets(List.of())))
        .run(here);
    Finding finding = here.findings().getFirst();
    assertEquals(Result.WARNING, finding.result());
    assertEquals(
        "task web.1.t1: nothing is listening on :80 in this task, but published port 8080/tcp forwards to it",
        finding.text());
  }

  @Test
  void deadPortIsAnErrorUnlessAnotherOfItsServiceWorks() {
    PortProblem refusing = new PortProblem(PortProblem.Cause.NO_SERVER, "no server");
    List<PortStatus> ports =
        List.of(
            port("80/tcp", "web", refusing),
            port("20/tcp", "ftp", refusing),
            port("21/tcp", "ftp", null));

    new PortHealthCheck(ports, ClusterState.empty(), Instant.now()).run(notes);

    assertEquals(
        List.of("ERROR service web: no server", "WARNING service ftp: no server"),
        notes.findings().stream().map(each -> each.result() + " " + each.text()).toList());
  }

  @Test
  void virtualIpFailsOnlyOnPortsThatAllTasksFail() {
    TestCluster cluster = TestCluster.of(1);
    cluster.done(TestCluster.createService("db", TestCluster.spec("db", 2)));
    cluster.tasks("db", "n1", "t1", "t2");
    cluster.report(TaskState.RUNNING, "t1", "t2");

    VirtualIpCheck.judge(
        List.of(
            new BackendFlows("t1", 0, 9, 9, true, List.of("80/tcp", "81/tcp")),
            new BackendFlows("t2", 0, 9, 9, true, List.of("80/tcp"))),
        cluster.state(),
        notes);

    assertEquals(
        "service db: all its tasks refuse or ignore connections to port 80/tcp of its virtual IP",
        OnlyFinding.of(notes).text());
  }

  /** Such as an FTP server, which opens a port for each transfer. */
  @Test
  void portsThatServerOpensWhenNeededAreOneNote() throws IOException {
    TestCluster cluster = TestCluster.of(1);
    cluster.done(
        TestCluster.createService(
            "ftp",
            TestCluster.with(
                TestCluster.spec("ftp", 1),
                "vip",
                TestCluster.port(21, 21),
                TestCluster.port(3000, 3000),
                TestCluster.port(3001, 3001),
                TestCluster.port(8080, 80))));
    cluster.tasks("ftp", "n1", "t1");
    cluster.report(TaskState.RUNNING, "t1");
    ListeningSockets sockets =
        new ListeningSockets(
            List.of(
                new ListeningSockets.Server("tcp", InetAddress.ofLiteral("0.0.0.0"), 21),
                new ListeningSockets.Server("tcp", InetAddress.ofLiteral("127.0.0.1"), 80)));
    new ServerCheck(cluster.state(), "n1", _ -> Optional.of(sockets)).run(notes);
    assertEquals(
        List.of(Result.WARNING, Result.NOTE),
        notes.findings().stream().map(Finding::result).toList());
    assertEquals(
        "task ftp.1.t1 is not listening on 2 of its 4 published ports, such as 3000/tcp",
        notes.findings().getLast().text());
  }

  private static PortStatus port(String name, String service, @Nullable PortProblem problem) {
    PortStatus.Usage none = new PortStatus.Usage(0, 0, 0, 0);
    List<PortStatus.BackendStats> one = List.of(new PortStatus.BackendStats("t1", none, 0, false));
    return new PortStatus(name, service, none, one, true, true, problem);
  }
}
