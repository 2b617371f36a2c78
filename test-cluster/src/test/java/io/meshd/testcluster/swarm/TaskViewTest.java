package io.meshd.testcluster.swarm;

import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.meshd.testcluster.harness.Cluster;
import io.meshd.testcluster.harness.CommandResult;
import io.meshd.testcluster.harness.ServiceCommands;
import io.meshd.testcluster.harness.SharesCluster;
import io.meshd.testcluster.harness.Task;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;

/** A task's interfaces and what it reaches through them; exec, logs, ps and inspect of tasks. */
@SharesCluster
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
class TaskViewTest {
  private final Cluster cluster = Cluster.shared(TaskViewTest.class);
  private final ServiceCommands services = new ServiceCommands(cluster);

  @BeforeAll
  void createServices() {
    // Only n1 and n2 take tasks.
    cluster.meshctl(List.of("node", "update", "--availability", "pause", "n3"));
    cluster.createNetwork("net", "--attachable");
    services.startPageServer(
        "onnet", "--network", "net", "--replicas", "2", "-p", "8080:80", "-e", "COLOUR=green");
    services.startIdle("plain", "--replicas", "2");
    services.startPageServer("published", "--replicas", "2", "-p", "8081:80");
    services.start(
        "talker", List.of(), "sh", "-c", "echo to stdout; echo to stderr >&2; sleep 1000000");
    services.awaitConverged("onnet", "plain", "published", "talker");
  }

  @AfterAll
  void down() {
    cluster.close();
  }

  @Test
  void taskOnOverlayHasEth0ThereAndEth1ForNat() {
    Task task = services.awaitRunning("onnet", 2).getFirst();
    assertEquals(List.of("lo", "eth0", "eth1"), devices(task));
    Interface eth0 = device(task, "eth0");
    assertTrue(eth0.address().matches("10\\.0\\.1\\.\\d+/24"), eth0.toString());
    assertEquals("10.0.1.255", eth0.broadcast());
    assertEquals(macOf(eth0.address()), eth0.mac());
    assertEquals(1450, eth0.mtu());
    Interface eth1 = device(task, "eth1");
    assertTrue(eth1.address().matches("172\\.18\\.0\\.\\d+/16"), eth1.toString());
    assertEquals(macOf(eth1.address()), eth1.mac());
    assertEquals(1500, eth1.mtu());
    assertTrue(services.sh(task, "ip route show default").contains("via 172.18.0.1 dev eth1"));
    assertTrue(services.sh(task, "ip -o addr show dev lo").contains("127.0.0.1/8"));
  }

  @Test
  void taskWithoutNetworkHasOnlyNodeBridge() {
    Task task = services.awaitRunning("plain", 2).getFirst();
    assertEquals(List.of("lo", "eth0"), devices(task));
    Interface eth0 = device(task, "eth0");
    assertTrue(eth0.address().matches("172\\.17\\.0\\.\\d+/16"), eth0.toString());
    assertEquals(1500, eth0.mtu());
    // An interface that has just come up may lose the first packet.
    await().until(() -> reaches(task, "172.17.0.1"));
    assertFalse(reaches(task, "10.0.0.8"));
    assertFalse(
        reaches(task, services.address(services.awaitRunning("onnet", 2).getFirst(), "eth0")));
    assertEquals("", virtualIps("plain"));
    // Tasks on the same node's bridge answer each other.
    Task neighbour = services.awaitTask("talker");
    Task beside = Task.on(neighbour.node(), services.awaitRunning("plain", 2));
    String address = services.address(neighbour, "eth0");
    await().until(() -> reaches(beside, address));
  }

  private String virtualIps(String service) {
    String format = "{{range .Endpoint.VirtualIPs}}{{.Addr}} {{end}}";
    return services.inspect(service, format);
  }

  @Test
  void taskWithOnlyPublishedPortIsOnIngress() {
    List<Task> tasks = services.awaitRunning("published", 2);
    Task task = tasks.getFirst();
    assertEquals(List.of("lo", "eth0", "eth1"), devices(task));
    String vip = virtualIps("published");
    assertTrue(vip.matches("10\\.0\\.0\\.\\d+/24"), vip);
    // On ingress a task talks only with nodes.
    assertFalse(reaches(task, services.address(tasks.getLast(), "eth0")));
    assertFalse(reaches(task, vip.replaceFirst("/.*", "")));
    assertTrue(device(task, "eth0").address().matches("10\\.0\\.0\\.\\d+/24"));
    assertTrue(device(task, "eth1").address().matches("172\\.18\\.0\\.\\d+/16"));
    for (String node : List.of("n1", "n2")) {
      cluster.awaitPage(node, 8081);
    }
  }

  @Test
  void dockersNameServerAddressAnswers() {
    Task task = services.awaitRunning("onnet", 2).getFirst();
    String vip = services.sh(task, "dig +short onnet");
    assertTrue(vip.startsWith("10.0.1."), vip);
    for (String transport : List.of("+notcp", "+tcp")) {
      assertEquals(vip, services.sh(task, "dig +short " + transport + " @127.0.0.11 onnet"));
    }
    // Without an overlay too: the node's server answers, which knows no names of networks.
    Task plain = services.awaitRunning("plain", 2).getFirst();
    assertTrue(services.sh(plain, "dig @127.0.0.11 localhost").contains("status: "));
  }

  @Test
  void outgoingTrafficHasNodeAddress() throws Exception {
    Path log = cluster.state().resolve("outside.log");
    Process server =
        cluster.background(
            log, "client", "busybox", "httpd", "-f", "-vv", "-p", "192.0.2.1:8000", "-h", "/etc");
    try {
      for (String service : List.of("onnet", "plain", "published")) {
        Task task = services.awaitRunning(service, 2).getFirst();
        await()
            .until(
                () ->
                    services
                        .exec(task, "curl", "-fs", "-m", "3", "http://192.0.2.1:8000/hostname")
                        .out()
                        .equals("client"));
        String seen = Files.readString(log);
        assertTrue(seen.contains(Cluster.address(task.node())), service + " was seen as " + seen);
        assertFalse(seen.contains("172.1"), seen);
      }
    } finally {
      server.destroy();
    }
  }

  @Test
  void taskReachesPublishedPortOfEveryNode() {
    Task task = services.awaitRunning("onnet", 2).getFirst();
    for (String node : List.of("n1", "n2")) {
      cluster.awaitPage(node, 8080);
      String url = "http://" + Cluster.address(node) + ":8080/";
      assertFalse(services.exec(task, "curl", "-fsS", "-m", "60", url).orFail().isEmpty(), node);
    }
  }

  @Test
  void tasksDoNotReachEachOtherOverEth1() {
    List<Task> tasks = services.awaitRunning("onnet", 2);
    Task here = tasks.getFirst();
    services.running("published").stream()
        .filter(other -> other.node().equals(here.node()))
        .forEach(other -> assertFalse(reaches(here, services.address(other, "eth1"))));
  }

  @Test
  void execRunsInTaskAndReturnsExitCode() {
    Task task = services.awaitRunning("onnet", 2).getFirst();
    assertEquals("green", services.sh(task, "echo $COLOUR"));
    assertEquals(7, services.exec(task, "sh", "-c", "exit 7").exitCode());
    CommandResult both = services.exec(task, "sh", "-c", "echo out; echo err >&2");
    assertEquals("out", both.out());
    assertEquals("err", both.err());
    // exec also takes the name that docker ps shows.
    String byName =
        cluster.meshctl(task.node(), "exec", task.name() + "." + task.id(), "hostname").orFail();
    assertFalse(byName.isEmpty());
  }

  /**
   * The command writes more than a pipe holds, and waits for a file that the test creates later.
   */
  @Test
  void detachedExecRunsOnWithoutClient() {
    Task task = services.awaitRunning("onnet", 2).getFirst();
    String file = services.sh(task, "mktemp -u");
    String script =
        "cat; head -c 1000000 /dev/zero; until rm $0.go; do sleep 0.1; done; touch $0.done";
    cluster.meshctl(task.node(), List.of("exec", "-d", task.id(), "sh", "-c", script, file));
    services.exec(task, "touch", file + ".go").orFail();
    await().until(() -> services.exec(task, "rm", file + ".done").ok());
  }

  @Test
  void execProvidesTerminal() {
    Task task = services.awaitRunning("onnet", 2).getFirst();
    // The input stays open: its end would end the session.
    String said =
        cluster.sh(
            task.node(),
            "keys=$(mktemp -u); mkfifo $keys; exec 3<>$keys; rm $keys; script -qec 'stty rows 33"
                + " cols 77; meshctl exec -it "
                + task.id()
                + " sh -c \"tty; stty size\"' /dev/null <&3");
    assertTrue(said.matches("(?s).*/dev/pts/\\d+\\s+33 77"), said);
    assertEquals(
        "the input device is not a TTY",
        cluster.run(task.node(), "meshctl", "exec", "-it", task.id(), "true").err());
  }

  /**
   * Opens more terminals than the node has processors: if each held the carrier of a virtual
   * thread, none would be left.
   */
  @Test
  void idleTerminalsDoNotHoldUpDaemon() {
    Task task = services.awaitRunning("onnet", 2).getFirst();
    String idle = "meshctl exec -it " + task.id() + " sh -c \"echo up; sleep 1000000\"";
    List<Process> terminals = new ArrayList<>();
    try {
      for (int i = 0; i <= Runtime.getRuntime().availableProcessors(); i++) {
        Path said = cluster.state().resolve("terminal" + i);
        terminals.add(cluster.background(said, task.node(), "script", "-qec", idle, "/dev/null"));
        awaitLines(said, 1);
      }
      assertTrue(psNames(task.node()).contains(task.name() + "." + task.id()));
    } finally {
      terminals.forEach(Process::destroy);
    }
  }

  @Test
  void execReachesOtherNodesOnlyFromAManager() {
    for (Task task : services.awaitRunning("onnet", 2)) {
      assertEquals("green", cluster.meshctl(List.of("exec", task.id(), "printenv", "COLOUR")));
      CommandResult result = cluster.meshctl("n3", "exec", task.id(), "true");
      assertEquals(1, result.exitCode());
      assertTrue(result.err().contains(task.node()), result.err());
    }
  }

  @Test
  void logsShowBothStreamsOfTasksOnAnyNode() {
    String other = services.awaitTask("talker").node().equals("n1") ? "n2" : "n1";
    services.start(
        "elsewhere",
        List.of("--constraint", "node.hostname==" + other),
        "sh",
        "-c",
        "echo to stdout; echo to stderr >&2; sleep 1000000");
    for (String service : List.of("talker", "elsewhere")) {
      await()
          .until(
              () -> {
                CommandResult logs = cluster.meshctl("n1", "service", "logs", service);
                return logs.out().contains("to stdout") && logs.err().contains("to stderr");
              });
      String timed = cluster.meshctl(List.of("service", "logs", "-t", "--since", "1h", service));
      assertTrue(timed.matches("20\\S+Z " + service + "\\.1\\..* to stdout"), timed);
      assertEquals("", cluster.meshctl(List.of("service", "logs", "--until", "1h", service)));
    }
  }

  @Test
  void followedLogIncludesLaterTasks() {
    services.start("growing", List.of(), "sh", "-c", "echo begun; sleep 1000000");
    Path said = cluster.state().resolve("followed");
    Process reader = cluster.background(said, "n1", "meshctl", "service", "logs", "-f", "growing");
    try {
      awaitLines(said, 1);
      cluster.meshctl(List.of("service", "scale", "-d", "growing=2"));
      awaitLines(said, 2);
    } finally {
      reader.destroy();
    }
  }

  private static void awaitLines(Path file, int count) {
    await().untilAsserted(() -> assertEquals(count, Files.readAllLines(file).size()));
  }

  @Test
  void psShowsOnlyTasksOfThisNode() {
    Task task = services.awaitRunning("onnet", 2).getFirst();
    String other = task.node().equals("n1") ? "n2" : "n1";
    String name = task.name() + "." + task.id();
    assertTrue(psNames(task.node()).contains(name));
    String head = cluster.meshctl(task.node(), "ps").orFail().lines().toList().getFirst();
    assertTrue(head.matches("CONTAINER ID +IMAGE +COMMAND +CREATED +STATUS +PORTS +NAMES"), head);
    assertFalse(psNames(other).contains(name));
  }

  @Test
  void attachedNamespaceReachesTasks() {
    cluster.sh("n2", "ip netns add mine && ip -n mine link set lo up");
    cluster.meshctl(
        "n2", List.of("endpoint", "attach", "--network", "net", "--netns", "/run/netns/mine"));
    Task peer = Task.on("n1", services.awaitRunning("onnet", 2));
    String address = services.address(peer, "eth0");
    await()
        .until(
            () ->
                cluster
                    .run("n2", "ip", "netns", "exec", "mine", "ping", "-c", "1", "-W", "1", address)
                    .ok());
    String id =
        cluster
            .meshctl("n2", "endpoint", "ls", "--format", "{{.ID}}")
            .orFail()
            .lines()
            .toList()
            .getFirst();
    cluster.meshctl("n2", List.of("endpoint", "detach", id));
    await().until(() -> !cluster.run("n2", "ip", "-n", "mine", "link", "show", "eth0").ok());
  }

  /** n3 has {@code flow-cache: kernel}. */
  @Test
  void nodeItselfJoinsTheOverlayByItsFirstProcess() {
    String address = services.address(Task.on("n1", services.awaitRunning("onnet", 2)), "eth0");
    String routes = cluster.sh("n3", "ip route show default");
    cluster.meshctl(
        "n3", List.of("endpoint attach --network net --name host --pid 1".split(" ", -1)));
    try {
      await().until(() -> cluster.run("n3", "curl", "-fsm", "5", address).ok());
      assertEquals(routes, cluster.sh("n3", "ip route show default"));
    } finally {
      cluster.meshctl("n3", List.of("endpoint", "detach", "host"));
    }
    await().until(() -> !cluster.sh("n3", "ip route").contains("10.0.1.0/24"));
  }

  @Test
  void attachReturnsWithInterfaceAndEndpointGoesWithItsNamespace() {
    cluster.sh("n2", "ip netns add busy && ip -n busy link add eth0 type bridge");
    cluster.meshctl(
        "n2",
        List.of(
            "endpoint attach --network net --name busy --netns /run/netns/busy".split(" ", -1)));
    String device = cluster.sh("n2", "ip -n busy -4 -o address show up dev eth1");
    List<String> list =
        List.of("endpoint", "ls", "--format", "{{.Name}} {{.Interface}} {{.Address}}");
    String address = device.replaceFirst(".* inet (\\S+) .*", "$1").strip();
    assertEquals("busy eth1 " + address, cluster.meshctl(list));
    cluster.sh("n2", "ip netns delete busy");
    await().untilAsserted(() -> assertEquals("", cluster.meshctl(list)));
  }

  @Test
  void attachThatGetsNoInterfaceFailsAndLeavesNothing() {
    Map.of("/etc/hostname", "is not a network namespace", "/proc/1/ns/uts", "has no interface: ")
        .forEach(
            (path, error) -> {
              String printed =
                  cluster
                      .meshctl("n2", "endpoint", "attach", "--network", "net", "--netns", path)
                      .err();
              assertTrue(printed.contains(error), printed);
              assertEquals("", cluster.meshctl(List.of("endpoint", "ls", "-q")));
            });
  }

  @Test
  void networkInspectShowsTasksOfThisNode() {
    for (Task task : services.awaitRunning("onnet", 2)) {
      String format =
          "{{range .Containers}}{{.Name}} {{.IPv4Address}} {{.MacAddress}}{{println}}{{end}}";
      String attached =
          cluster.meshctl(task.node(), "network", "inspect", "--format", format, "net").orFail();
      String address = services.addressWithPrefix(task, "eth0");
      assertTrue(
          attached
              .lines()
              .toList()
              .contains(task.name() + "." + task.id() + " " + address + " " + macOf(address)),
          attached);
    }
  }

  private List<String> psNames(String node) {
    return cluster.meshctl(node, "ps", "--format", "{{.Names}}").orFail().lines().toList();
  }

  private boolean reaches(Task task, String address) {
    return services.exec(task, "ping", "-c", "1", "-W", "1", address).ok();
  }

  private List<String> devices(Task task) {
    return services
        .sh(task, "ip -o link show")
        .lines()
        .map(line -> line.replaceFirst("^\\d+: ([^:@]+).*", "$1"))
        .toList();
  }

  private Interface device(Task task, String name) {
    String link = services.sh(task, "ip -o link show dev " + name);
    String address = services.sh(task, "ip -4 -o addr show dev " + name);
    return new Interface(
        group(address, "inet ([0-9./]+)"),
        group(address, "brd ([0-9.]+)"),
        group(link, "link/ether ([0-9a-f:]+)"),
        Integer.parseInt(group(link, "mtu (\\d+)")));
  }

  private static String group(String text, String pattern) {
    Matcher matcher = Pattern.compile(pattern).matcher(text);
    assertTrue(matcher.find(), pattern + " in " + text);
    return matcher.group(1);
  }

  /** Returns the MAC that Docker gives an address: 02:42, then the address in hex. */
  private static String macOf(String address) {
    StringBuilder mac = new StringBuilder("02:42");
    for (String part : Pattern.compile("\\.").split(address.replaceFirst("/.*", ""), -1)) {
      mac.append(String.format(":%02x", Integer.parseInt(part)));
    }
    return mac.toString();
  }

  private record Interface(String address, String broadcast, String mac, int mtu) {}
}
