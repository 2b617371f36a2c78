package io.meshd.testcluster.swarm;

import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assertions.assertAll;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.meshd.testcluster.harness.Cluster;
import io.meshd.testcluster.harness.CommandResult;
import io.meshd.testcluster.harness.ServiceCommands;
import io.meshd.testcluster.harness.SharesCluster;
import java.io.IOException;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.function.Executable;

/** Commands that must fail: each with one exact sentence and exit code, and without any change. */
@SharesCluster
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
class BadInputTest {
  private static final int FAILED = 1;
  private static final int USAGE = 125;
  private static final String DAEMON = "Error response from daemon: ";
  private static final String INVALID = DAEMON + "rpc error: code = InvalidArgument desc = ";
  private static final String EXISTS = DAEMON + "rpc error: code = AlreadyExists desc = ";
  private static final String PRECONDITION =
      DAEMON + "rpc error: code = FailedPrecondition desc = ";

  private static final String WORKER =
      "This node is not a swarm manager. Worker nodes can't be used to view or modify cluster"
          + " state. Please run this command on a manager node or promote the current node to a"
          + " manager.";

  private static final String NETWORK_ON_WORKER =
      "Cannot create a multi-host network from a worker node. Please create the network from a"
          + " manager node.";

  /**
   * A meshctl command line that must fail.
   *
   * @param error first line of its error text, in which ID stands for any ID
   */
  private record Refusal(String line, int exitCode, String error) {}

  private final Cluster cluster = Cluster.shared(BadInputTest.class);

  @BeforeAll
  void createNetworkAndService() {
    cluster.createNetwork("net");
    new ServiceCommands(cluster)
        .create("web", List.of("--network", "net", "-p", "8080:80"), Cluster.pageServer(), "80");
  }

  @AfterAll
  void down() {
    cluster.close();
  }

  @Test
  void refusesUnknownCommandsAndFlags() {
    assertRefused(
        new Refusal("frobnicate", USAGE, "meshctl: unknown command: meshctl frobnicate"),
        new Refusal(
            "network frobnicate", USAGE, "meshctl: unknown command: meshctl network frobnicate"),
        new Refusal(
            "network create", USAGE, "meshctl: 'meshctl network create' requires 1 argument"),
        new Refusal("network create --bogus x", USAGE, "unknown flag: --bogus"),
        new Refusal("service create --replicas", USAGE, "flag needs an argument: --replicas"),
        new Refusal(
            "service rm", USAGE, "meshctl: 'meshctl service rm' requires at least 1 argument"));
  }

  @Test
  void refusesInvalidNetworks() {
    String create = "network create --driver overlay ";
    assertRefused(
        new Refusal(create + "net", FAILED, DAEMON + "network with name net already exists"),
        new Refusal(
            create + "not/a/name", FAILED, INVALID + "name must be valid as a DNS name component"),
        new Refusal(
            create + "--subnet 10.0.1.0/25 other",
            FAILED,
            INVALID
                + "Pool overlaps with other one on this address space: subnet 10.0.1.0/25 of"
                + " network other overlaps with subnet 10.0.1.0/24 of network net"),
        new Refusal(
            create + "--subnet 10.9.9.0/24 --gateway 10.8.8.1 other",
            FAILED,
            "no matching subnet for gateway 10.8.8.1"),
        new Refusal("network rm nosuch", FAILED, DAEMON + "network nosuch not found"),
        new Refusal("network inspect nosuch", FAILED, DAEMON + "network nosuch not found"),
        new Refusal("network rm net", FAILED, PRECONDITION + "network ID is in use by service ID"));
  }

  @Test
  void refusesInvalidServices() {
    String create = "service create --runtime process -d ";
    assertRefused(
        new Refusal(
            create + "--name web sleep 1",
            FAILED,
            EXISTS + "name conflicts with an existing object: service web already exists"),
        new Refusal(
            create + "--name a.b sleep 1",
            FAILED,
            INVALID + "name must be valid as a DNS name component"),
        new Refusal(
            create + "-p 8080:81 sleep 1",
            FAILED,
            INVALID + "port '8080' is already in use by service 'web' (ID) as an ingress port"),
        new Refusal(
            create + "-p 9000:80 -p 9000:81 sleep 1",
            FAILED,
            INVALID + "EndpointSpec: duplicate published ports provided"),
        new Refusal(
            create + "--endpoint-mode dnsrr -p 9000:80 sleep 1",
            FAILED,
            INVALID
                + "EndpointSpec: port published with ingress mode can't be used with dnsrr mode"),
        new Refusal(
            create + "--network nosuch sleep 1", FAILED, DAEMON + "network nosuch not found"),
        new Refusal(
            create + "--network ingress sleep 1",
            FAILED,
            INVALID + "Service cannot be explicitly attached to the ingress network \"ingress\""),
        new Refusal("service rm nosuch", FAILED, DAEMON + "service nosuch not found"),
        new Refusal("service inspect nosuch", FAILED, "Error: no such service: nosuch"),
        new Refusal("service ps nosuch", FAILED, "no such service: nosuch"),
        new Refusal("service logs nosuch", FAILED, "no such task or service: nosuch"),
        new Refusal(
            "service scale nosuch=2",
            FAILED,
            "nosuch: Error response from daemon: service nosuch not found"),
        new Refusal("service scale web", USAGE, "invalid scale specifier 'web'."),
        new Refusal(
            "service update --publish-add 9000:80 nosuch",
            FAILED,
            DAEMON + "service nosuch not found"),
        new Refusal("service publish 9000:80 nosuch", FAILED, DAEMON + "service nosuch not found"),
        new Refusal(
            "service publish 9000:eighty web",
            USAGE,
            "invalid port \"9000:eighty\": invalid containerPort: eighty"),
        new Refusal(
            "service publish 70000:80 web",
            USAGE,
            "invalid port \"70000:80\": invalid hostPort: 70000"));
  }

  @Test
  void refusesInvalidPortsAndBalancing() {
    String create = "service create --runtime process -d ";
    String flag = "\" for \"-p, --publish\" flag: ";
    assertRefused(
        new Refusal(
            create + "-p 9000:0 sleep 1",
            USAGE,
            "invalid argument \"9000:0" + flag + "invalid containerPort: 0"),
        new Refusal(
            create + "-p 65536:80 sleep 1",
            USAGE,
            "invalid argument \"65536:80" + flag + "invalid hostPort: 65536"),
        new Refusal(
            create + "-p 9000-9002:80-81 sleep 1",
            USAGE,
            "invalid argument \"9000-9002:80-81"
                + flag
                + "invalid ranges specified for container and host Ports: 80-81 and 9000-9002"),
        new Refusal(
            create + "-p 9000:80/sctp sleep 1",
            FAILED,
            INVALID + "EndpointSpec: protocol sctp is not supported: use tcp or udp"),
        new Refusal(
            create + "-p published=9000,target=53,protocol=udp,client-address=proxy-v2 sleep 1",
            FAILED,
            INVALID
                + "EndpointSpec: client address mode proxy-v2 requires tcp: the PROXY header is"
                + " sent at the start of a connection, and udp has no connections"),
        new Refusal(
            create + "-p published=9000,target=80,mode=host,client-address=preserve sleep 1",
            FAILED,
            INVALID
                + "EndpointSpec: client address mode preserve can't be used with a port published"
                + " in host mode"),
        new Refusal(
            create + "-p published=9000,target=80,ip=10.0.0.300 sleep 1",
            USAGE,
            "invalid argument \"published=9000,target=80,ip=10.0.0.300"
                + flag
                + "invalid ip value (10.0.0.300): must be an IPv4 address"),
        new Refusal(
            create + "--endpoint-affinity cookie sleep 1",
            FAILED,
            "invalid value \"cookie\" for --endpoint-affinity: must be one of none, client-ip"),
        new Refusal(
            create + "--endpoint-weight nosuch=10 sleep 1",
            FAILED,
            DAEMON + "node nosuch not found"),
        new Refusal(
            create + "--endpoint-weight n1=1001 sleep 1",
            FAILED,
            INVALID + "EndpointSpec: invalid endpoint weight 1001 of node n1: use 0 to 1000"),
        new Refusal(
            "service update --endpoint-mode dnsrr web",
            FAILED,
            INVALID
                + "EndpointSpec: port published with ingress mode can't be used with dnsrr mode"),
        new Refusal(
            "service rollback web",
            FAILED,
            PRECONDITION + "service ID does not have a previous spec"));
  }

  @Test
  void refusesInvalidSwarmAndNodeCommands() {
    assertRefused(
        new Refusal("swarm unlock", FAILED, "Error: swarm is not locked"),
        new Refusal(
            "swarm unlock-key --rotate", FAILED, "cannot rotate because autolock is not turned on"),
        new Refusal("swarm unlock-key", FAILED, "no unlock key is set"),
        new Refusal(
            "swarm update --cert-expiry 59m",
            FAILED,
            DAEMON
                + "rpc error: code = InvalidArgument desc = minimum certificate expiry time is:"
                + " 1h0m0s"),
        new Refusal(
            "swarm update --dispatcher-heartbeat=-1s",
            FAILED,
            DAEMON
                + "rpc error: code = InvalidArgument desc = heartbeat time period cannot be a negative"
                + " duration"),
        new Refusal(
            "swarm init",
            FAILED,
            DAEMON
                + "This node is already part of a swarm. Use \"meshctl swarm leave\" to leave this"
                + " swarm and join another one."),
        new Refusal(
            "swarm join --token SWMTKN-1-x-y 10.99.0.1:2377",
            FAILED,
            DAEMON
                + "This node is already part of a swarm. Use \"meshctl swarm leave\" to leave this"
                + " swarm and join another one."),
        new Refusal("node inspect nosuch", FAILED, DAEMON + "node nosuch not found"),
        new Refusal("node rm nosuch", FAILED, DAEMON + "node nosuch not found"));
  }

  @Test
  void workerRefusesClusterCommands() {
    for (String line :
        List.of(
            "node ls",
            "node update --availability drain n1",
            "service ls",
            "service create --runtime process -d sleep 1",
            "service publish 8081:80 web",
            "service scale web=2",
            "service rm web",
            "swarm update --task-history-limit 1",
            "swarm join-token worker")) {
      CommandResult result = cluster.meshctl("n2", line.split(" ", -1));
      assertTrue(result.err().endsWith(DAEMON + WORKER), line + ": " + result.err());
      assertEquals(FAILED, result.exitCode(), line);
    }
    assertEquals(
        DAEMON + NETWORK_ON_WORKER,
        cluster.meshctl("n2", "network", "create", "--driver", "overlay", "other").err());
  }

  @Test
  void refusesUnknownTasksAndEndpoints() {
    assertRefused(
        new Refusal("exec nosuch true", FAILED, DAEMON + "No such container: nosuch"),
        new Refusal(
            "endpoint attach --network nosuch --netns /proc/self/ns/net",
            FAILED,
            DAEMON + "network nosuch not found"),
        new Refusal(
            "endpoint attach --network net --netns /proc/self/ns/net",
            FAILED,
            DAEMON + "network net not manually attachable"),
        new Refusal("endpoint detach nosuch", FAILED, DAEMON + "endpoint nosuch not found"));
  }

  @Test
  void refusesPortOfOtherProcess() throws IOException {
    ServiceCommands services = new ServiceCommands(cluster);
    services.startIdle("held");
    Process server =
        cluster.background(
            cluster.state().resolve("server.log"),
            "n2",
            "sh",
            "-c",
            "echo $$ >/run/server.pid; exec busybox httpd -f -p 8095");
    try {
      String pid =
          await()
              .until(
                  () -> cluster.run("n2", "sh", "-c", "ss -Hltnp 'sport = :8095'").out(),
                  said -> said.contains("pid="))
              .replaceFirst("(?s).*pid=(\\d+).*", "$1");
      String error =
          PRECONDITION
              + "port 8095/tcp on node n2 is already in use by busybox (PID %s)".formatted(pid);
      List<String> before = configuration();
      awaitRefusal(
          new Refusal("service publish 8095:80 held", FAILED, error),
          "service unpublish 8095 held");
      awaitRefusal(
          new Refusal(
              "service create --runtime process -d --name other -p 8095:80 sleep 9", FAILED, error),
          "service rm other");
      assertEquals(before, configuration());
    } finally {
      cluster.sh("n2", "kill $(cat /run/server.pid)");
      server.destroy();
      services.remove("held");
    }
  }

  /**
   * Repeats a command until it is refused. While the node with the other process is too busy to
   * answer the manager within a second, the command is accepted, and undone here.
   */
  private void awaitRefusal(Refusal refusal, String undo) {
    await(refusal.line())
        .until(
            () -> {
              CommandResult result = cluster.meshctl("n1", refusal.line().split(" ", -1));
              if (result.ok()) {
                cluster.meshctl(List.of(undo.split(" ", -1)));
                return false;
              }
              assertEquals(refusal.error(), result.err().lines().findFirst().orElse(""));
              return true;
            });
    assertAll(check("n2", refusal));
  }

  /**
   * Runs each command on a manager and on a worker, which gives the same error or says that it is
   * no manager. The cluster's configuration must stay the same.
   */
  private void assertRefused(Refusal... all) {
    List<String> before = configuration();
    assertAll(
        Stream.of(all).flatMap(refusal -> Stream.of("n1", "n2").map(node -> check(node, refusal))));
    assertEquals(before, configuration());
  }

  /** Whether a worker runs this command itself. */
  private static boolean isLocal(Refusal refusal) {
    return refusal.line().matches("(exec|endpoint|swarm (init|join)) .*");
  }

  private Executable check(String node, Refusal refusal) {
    return () -> {
      CommandResult result = cluster.meshctl(node, refusal.line().split(" ", -1));
      String said = result.err().lines().findFirst().orElse("");
      boolean refusedAsWorker = said.contains(WORKER) || said.contains(NETWORK_ON_WORKER);
      if (node.equals("n1")
          || refusal.exitCode() == USAGE
          || isLocal(refusal)
          || !refusedAsWorker) {
        assertEquals(
            refusal.error(),
            refusal.error().contains("ID") ? said.replaceAll("\\b[a-z0-9]{25}\\b", "ID") : said,
            refusal.line());
      }
      assertEquals(refusal.exitCode(), result.exitCode(), refusal.line());
      assertTrue(!result.err().contains("\tat "), result.err());
    };
  }

  /** Returns what users have configured, without what changes by itself (replicas, node status). */
  private List<String> configuration() {
    return Stream.of(
            List.of("network", "ls"),
            List.of(
                "service", "ls", "--format", "{{.ID}} {{.Name}} {{.Mode}} {{.Image}} {{.Ports}}"),
            List.of("service", "inspect", "web", "--format", "{{json .Spec}} {{json .Endpoint}}"),
            List.of("node", "ls", "--format", "{{.ID}} {{.Hostname}} {{.Availability}}"),
            List.of("endpoint", "ls"))
        .map(cluster::meshctl)
        .toList();
  }
}
