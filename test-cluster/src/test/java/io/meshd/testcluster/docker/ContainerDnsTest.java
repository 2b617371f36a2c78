package io.meshd.testcluster.docker;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;

import io.meshd.testcluster.harness.Cluster;
import io.meshd.testcluster.harness.CommandWait;
import io.meshd.testcluster.harness.ServiceCommands;
import io.meshd.testcluster.harness.SharesCluster;
import java.util.List;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;

/** DNS in containers, of tasks and of users, beside a dockerd with stock settings. */
@SharesCluster(SharesCluster.Shape.DOCKER)
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
class ContainerDnsTest {
  /** A shell function for containers: prints a name's address, or "none". It sends one query. */
  private static final String ASK =
      "ask() { nslookup -type=a -retry=1 -timeout=60 $@ | sed -n 's/^Address: //p' | grep ."
          + " || echo none; }; ";

  private static final String EXTERNAL = "198.51.100.7";
  private static final String SLEEPER = "--stop-signal KILL busybox sleep 1000000";

  private final Cluster cluster = Cluster.shared(ContainerDnsTest.class);
  private Process resolver;
  private String vip;

  @BeforeAll
  void networksAndExternalResolver() {
    resolver =
        cluster.interactive(
            "client",
            "dnsmasq",
            "--no-daemon",
            "--conf-file=/dev/null",
            "--no-resolv",
            "--bind-interfaces",
            "--listen-address=" + Cluster.outside(),
            "--txt-record=alias.test,spf",
            "--address=/outside.test/" + EXTERNAL);
    cluster.createNetwork("front", "--attachable");
    cluster.createNetwork("back", "--attachable", "--internal");
    cluster.meshctl(
        List.of("service create -d --name db --replicas 0 --network back sleep 1".split(" ", -1)));
    String format = "{{(index .Endpoint.VirtualIPs 0).Addr}}";
    vip = cluster.meshctl(List.of("service", "inspect", "-f", format, "db")).split("/", -1)[0];
    CommandWait.await("the external resolver")
        .until(() -> cluster.run("n1", "dig", "+short", "outside.test").out().contains(EXTERNAL));
  }

  @AfterAll
  void down() {
    resolver.destroy();
    cluster.close();
  }

  private String sh(String script) {
    return cluster.sh("n1", script).strip();
  }

  /** Creates a container that runs a script in which {@code ask} is defined. */
  private void create(String name, String options, String script) {
    String quoted = "'" + (ASK + script).replace("'", "'\\''") + "'";
    sh("docker create --name %s %s busybox sh -c %s".formatted(name, options, quoted));
  }

  /** Starts a container by the Engine's own socket, and returns the lines that it prints. */
  private List<String> start(String name) {
    return cluster.engine("n1", "start", "--attach", name).orFail().lines().toList();
  }

  /** Asks from a running container's network namespace. */
  private String dig(String container, String words) {
    String pid = "$(docker inspect -f '{{.State.Pid}}' " + container + ")";
    return sh("nsenter -t " + pid + " -n dig +short +tries=1 +time=60 " + words);
  }

  /** With ndots, the Engine's DNS server would forward no name without a dot. */
  @Test
  void firstQueryResolvesServiceOfSecondOverlay() {
    create(
        "first",
        "--network front --dns-option ndots:1 --dns " + Cluster.outside(),
        "ask db; ask outside.test; grep -c ffff: /etc/hosts; true");
    sh("docker network connect back first");
    assertEquals(List.of(vip, EXTERNAL, "0"), start("first"));
  }

  /** An alias replaces only the addresses of its domain. */
  @Test
  void taskWithNdotsResolvesServiceAndPublicRecordsOfAlias() {
    String script =
        ASK
            + "until ask db | grep ^10; do sleep 0.1; done; ask outside.test;"
            + " nslookup -type=txt -timeout=60 alias.test | grep -o spf; echo end";
    sh(
        ("docker service create -d --no-resolve-image --name asker --constraint node.hostname==n1"
                + " --restart-condition none --network back --network name=front,alias=alias.test"
                + " --dns-option ndots:1 busybox sh -c '%s'")
            .formatted(script.replace("'", "'\\''")));
    String log =
        CommandWait.await("the task's output")
            .until(
                () -> cluster.meshctl("n1", "service", "logs", "--raw", "asker").out(),
                out -> out.contains("end"));
    assertEquals(List.of(vip, EXTERNAL, "spf", "end"), log.lines().toList());
  }

  /** The second address is the one that earlier versions needed in the Engine's "dns" setting. */
  @Test
  void internalNetworkHasNoExternalDnsFromTheFirstQuery() {
    create("inside", "--network back", "ask outside.test 169.254.53.53; ask outside.test; ask db");
    assertEquals(List.of("none", "none", vip), start("inside"));
    sh("docker network create own && docker network connect own inside");
    assertEquals(List.of(EXTERNAL, EXTERNAL, vip), start("inside"));
  }

  @Test
  void connectedContainerResolvesServicesBesideNamesOfItsBridge() {
    sh("docker network create local && docker run -d --name late --network local " + SLEEPER);
    String own = dig("late", "@127.0.0.11 late");
    assertFalse(own.isEmpty());
    sh("docker network connect back late");
    assertEquals(
        List.of(vip, vip, own, EXTERNAL),
        dig("late", "@127.0.0.11 db db +tcp late.local outside.test").lines().toList());
    sh("docker network disconnect back late");
    assertEquals(own, dig("late", "@127.0.0.11 db late"));
    String hosts = sh("docker exec late cat /etc/hosts");
    assertFalse(hosts.contains(vip.substring(0, vip.lastIndexOf('.') + 1)), hosts);
  }

  /** The resolver's policy admits the task and the container, and it logs their own addresses. */
  @Test
  void taskAndContainerAskResolverServiceWithTheirOwnAddresses() {
    ServiceCommands services = new ServiceCommands(cluster);
    cluster.createNetwork("mail", "--attachable", "--subnet", "10.50.0.0/24");
    services.create(
        "resolver",
        List.of(
            "--network",
            "mail",
            "--vip",
            "10.50.0.254",
            "--constraint",
            "node.hostname!=n1",
            "--allow-from",
            "mailer:53/udp",
            "--allow-from",
            "container/manual:53/udp"),
        ServiceCommands.nameServer("--address=/inside.test/192.0.2.78"));
    String options = " --network mail --dns 10.50.0.254 " + SLEEPER;
    sh(
        "docker service create -d --no-resolve-image --name mailer --constraint node.hostname==n1"
            + options);
    sh("docker run -d --name manual" + options);
    services.awaitTask("mailer");
    for (String container : List.of(sh("docker ps -q -f name=mailer"), "manual")) {
      CommandWait.await(container)
          .until(() -> dig(container, "@127.0.0.11 inside.test").equals("192.0.2.78"));
      String own =
          sh("docker inspect -f '{{.NetworkSettings.Networks.mail.IPAddress}}' " + container);
      CommandWait.await(own)
          .until(
              () ->
                  sh("meshctl service logs resolver 2>&1")
                      .lines()
                      .anyMatch(line -> line.endsWith("from " + own)));
    }
  }

  @Test
  void hostNetworkHasExternalDnsAlsoWithTheEarlierSetting() {
    create("agent", "--network host", "ask outside.test; ask outside.test 169.254.53.53");
    assertEquals(List.of(EXTERNAL, EXTERNAL), start("agent"));
  }
}
