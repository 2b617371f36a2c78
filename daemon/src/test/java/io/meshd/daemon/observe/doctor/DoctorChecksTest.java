package io.meshd.daemon.observe.doctor;

import static java.util.Objects.requireNonNull;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNotNull;
import static org.junit.jupiter.api.Assertions.assertTrue;
import static org.junit.jupiter.api.Assertions.fail;

import io.meshd.api.Checkups.Finding;
import io.meshd.api.Checkups.Result;
import io.meshd.api.FindingCode;
import io.meshd.api.Json;
import io.meshd.api.Services.PortConfig;
import io.meshd.daemon.cluster.control.NodeRequests;
import io.meshd.daemon.host.disk.DurableFiles;
import io.meshd.daemon.host.link.HostSubnets;
import io.meshd.daemon.host.linux.DescriptorLimit;
import io.meshd.daemon.host.socket.ListeningSockets;
import io.meshd.daemon.host.socket.PortHolder;
import io.meshd.daemon.network.dns.LimitedClient;
import io.meshd.daemon.network.ingress.BindError;
import io.meshd.daemon.network.ingress.PortProblem;
import io.meshd.daemon.network.ingress.PortStatus;
import io.meshd.daemon.state.ClusterState;
import io.meshd.daemon.state.Command;
import io.meshd.daemon.state.Ipv6Subnet;
import io.meshd.daemon.state.NetworkRecord;
import io.meshd.daemon.state.NodeRecord;
import io.meshd.daemon.state.TaskRecord;
import io.meshd.daemon.state.TaskState;
import io.meshd.daemon.state.TestCluster;
import io.meshd.dataplane.BackendFlows;
import io.meshd.dataplane.IpAddress;
import io.meshd.dataplane.PathMtu;
import io.meshd.dataplane.PathQuality;
import java.io.IOException;
import java.net.InetAddress;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.EnumSource;

/** How checks judge measurements that a test cannot produce on the machine. */
class DoctorChecksTest {
  private static final Instant BEGIN = Instant.parse("2026-01-01T00:00:00Z");
  private static final Instant END = BEGIN.plus(Duration.ofDays(90));

  private final Notes notes = new Notes("n1", "check");

  private Finding only() {
    assertEquals(1, notes.findings().size(), notes.findings().toString());
    Finding finding = notes.findings().getFirst();
    assertEquals("n1", finding.node());
    if (finding.result().faulty()) {
      assertNotNull(finding.mend());
    }
    return finding;
  }

  @Test
  void listsCorruptFilesThatWereSetAside(@TempDir Path data) throws IOException {
    Path bridges = Files.createFile(data.resolve("bridges.json"));
    Path task = Files.createDirectories(data.resolve("tasks/t1"));
    CorruptFileFindings.report(data, notes);
    assertEquals(List.of(), notes.findings());

    DurableFiles.setAside(bridges, bridges);
    DurableFiles.setAside(Files.createFile(task.resolve("task.json")), task);
    CorruptFileFindings.report(data, notes);
    assertEquals(Result.NOTE, only().result());
    assertTrue(only().text().endsWith(": bridges.json.corrupt, tasks/t1.corrupt"), only().text());
  }

  /** Programs of the released version read Mend, and so do its nodes. */
  @Test
  void findingHasFixUnderBothNames() throws IOException {
    Finding finding =
        Finding.of(
            "n1",
            "disk",
            Result.ERROR,
            FindingCode.DISK_FULL,
            "node/n1",
            List.of(),
            "full",
            "free some space");
    String json = Json.MAPPER.writeValueAsString(finding);
    assertEquals("free some space", Json.MAPPER.readTree(json).path("Mend").asText());
    assertEquals("free some space", Json.MAPPER.readTree(json).path("Fix").asText());
    assertEquals(finding, Json.MAPPER.readValue(json, Finding.class));
  }

  @ParameterizedTest
  @CsvSource({
    "6.1.0-13-amd64, OK",
    "6.18.44, OK",
    "7.0, WARNING",
    "7.0.12-1, WARNING",
    "7.1.4, WARNING",
    "7.1.5, OK",
    "7.2.0-rc1, OK",
    "17.0.1, OK",
    "strange, OK",
  })
  void warnsOfKernelsThatCorruptDatagramBatches(String release, Result result) {
    new KernelCheck(release).run(notes);
    assertEquals(result, only().result());
  }

  @Test
  void namesOnlyThePathThatLosesBatches() {
    List<NodeRecord> nodes = List.copyOf(TestCluster.of(2).state().nodes().values());
    NodeRecord broken = nodes.getLast();
    List<PathMtu> paths =
        nodes.stream()
            .map(
                node ->
                    new PathMtu(
                        IpAddress.parse(node.vtep()),
                        1500,
                        Duration.ZERO,
                        PathQuality.UNKNOWN,
                        node.equals(broken)))
            .toList();
    UdpOffloadCheck.judge(nodes, paths, notes);
    assertEquals(Result.WARNING, only().result());
    assertTrue(only().text().contains(broken.hostname() + " (" + broken.vtep() + ")"));
  }

  @ParameterizedTest
  @CsvSource({
    "-1, ERROR, not valid before",
    "0, OK, valid for another 90 days",
    "45, OK, 45 days",
    "50, WARNING, expires in 40 days",
    "89, WARNING, expires in 24 hours",
    "91, ERROR, expired at",
  })
  void reportsCertificateThatWasNotRenewed(int day, Result result, String words) {
    CertificateCheck.judge(
        BEGIN, BEGIN.plus(Duration.ofDays(45)), END, BEGIN.plus(Duration.ofDays(day)), notes);
    assertEquals(result, only().result());
    assertTrue(only().text().contains(words), only().text());
  }

  @ParameterizedTest
  @CsvSource({"1024, 100, WARNING", "20000, 100, OK", "20000, 19000, ERROR"})
  void judgesDescriptorLimitAndUse(long limit, long open, Result result) {
    DescriptorCheck.judge(limit, open, notes);
    assertEquals(result, only().result());
  }

  @Test
  void readsLimitOfThisProcess() throws IOException {
    assertTrue(DescriptorLimit.read(Files.readString(Path.of("/proc/self/limits"))) > 100);
    assertEquals(
        Long.MAX_VALUE,
        DescriptorLimit.read("Max open files            unlimited            unlimited   files"));
  }

  @Test
  void growingDropCounterIsAWarningAndQuietOneANote() {
    DropCheck.judge(
        Map.of("dropped.unknown_vtep", 7L, "dropped.spoofed_ip", 1L),
        Map.of("dropped.unknown_vtep", 9L, "dropped.bad_tag", 0L, "dropped.spoofed_ip", 5L),
        notes);
    assertEquals(Result.WARNING, only().result());
    assertTrue(only().text().startsWith("dropped.unknown_vtep increased by 2"), only().text());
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
    assertEquals(result, only().result());
    assertTrue(
        only().text().startsWith("mail.1.x has too many concurrent external"), only().text());
    assertTrue(only().text().endsWith(words), only().text());
  }

  @ParameterizedTest
  @CsvSource({"3, 6, WARNING", "3, 5, OK", "5, 5, OK"})
  void warnsOfStrayProbesOnlyWhenManyArrive(long before, long after, Result result) {
    String stray = "dropped.stray_probe";
    DropCheck.judge(Map.of(stray, before), Map.of(stray, after), notes);
    assertEquals(result, only().result());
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
    assertTrue(only().text().startsWith(text), only().text());
  }

  @Test
  void portOfMeshdItselfCannotBeFreed() {
    BindError error = new BindError(4789, "udp", "web", "in use", BindError.Clients.ALL);
    PortCheck.judge(List.of(error), Set.of("4789/udp"), notes);
    assertEquals(
        "meshd needs this port itself: publish service web on another port", only().mend());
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
    assertTrue(String.valueOf(only().mend()).startsWith(fix), only().mend());
  }

  @Test
  void notesDataPathPortThatClientsCanGet() {
    new DataPortCheck(32_767).run(notes);
    new DataPortCheck(32_768).run(notes);
    assertEquals(Result.NOTE, only().result());
    assertTrue(only().text().startsWith("the data path port 32768"), only().text());
  }

  @ParameterizedTest
  @EnumSource(BindError.Clients.class)
  void portIsAnErrorOnlyWhereOrdinaryClientsMissIt(BindError.Clients clients) {
    PortCheck.judge(
        List.of(new BindError(443, "tcp", "web", "port 443/tcp", clients)), Set.of(), notes);
    boolean missed = clients == BindError.Clients.ALL;
    assertEquals(missed ? Result.ERROR : Result.NOTE, only().result());
    assertEquals(missed, only().mend() != null);
  }

  @Test
  void checksHostModePortsOnNodesOfTheirTasks() {
    TestCluster cluster = TestCluster.of(2);
    cluster.done(TestCluster.createService("web", TestCluster.spec("web", 1)));
    cluster.tasks("web", "n2", "t1");
    TaskRecord.Status running =
        new TaskRecord.Status(
            TaskState.RUNNING,
            TestCluster.AT,
            null,
            null,
            null,
            null,
            List.of(
                new PortConfig(null, "tcp", 80, 8080, "host"),
                new PortConfig(null, "udp", 53, 5353, "host"),
                new PortConfig(null, "tcp", 80, 8081, "host", "127.0.0.1", null)),
            null,
            null,
            null);
    cluster.done(
        new Command.ReportTasks(TestCluster.AT, List.of(new Command.Report("t1", running))));
    assertEquals(Map.of(), hostMode(cluster.state(), "n1"));
    assertEquals(Map.of("8080/tcp", "t1", "5353/udp", "t1"), hostMode(cluster.state(), "n2"));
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

    assertTrue(only().is(FindingCode.HOST_PORT_INTERNAL));
    assertEquals(List.of("53/udp"), only().ports());
  }

  private static Map<String, String> hostMode(ClusterState state, String node) {
    return FirewallCheck.hostMode(state, requireNonNull(state.nodes().get(node)));
  }

  /** An FTP server on port 21 with a closed port of its passive range, beside a dead task. */
  @ParameterizedTest
  @CsvSource({
    "3000, false, OK",
    "3000, , ERROR",
    "8080, false, ERROR",
    "9090, false, ERROR",
  })
  void hostModePortsThatServerOpensWhenNeededAreNoFault(
      int port, @Nullable Boolean answer, Result result) {
    FirewallCheck.judge(
        requireNonNull(TestCluster.of(1).state().nodes().get("n1")),
        "n2",
        Map.of("21/tcp", "ftp", "3000/tcp", "ftp", "8080/tcp", "dead"),
        List.of(
            new NodeRequests.Answer<>(21, true, null),
            new NodeRequests.Answer<>(
                port, answer, answer == null ? new IOException("silence") : null)),
        notes);
    assertEquals(result, notes.findings().getFirst().result(), notes.findings().toString());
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
    assertEquals("this node's tasks listen on all their published ports (0)", only().text());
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
        only().text());
  }

  private static PortStatus port(String name, String service, @Nullable PortProblem problem) {
    PortStatus.Usage none = new PortStatus.Usage(0, 0, 0, 0);
    List<PortStatus.BackendStats> one = List.of(new PortStatus.BackendStats("t1", none, 0, false));
    return new PortStatus(name, service, none, one, true, true, problem);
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
}
