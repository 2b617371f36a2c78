package io.meshd.testcluster.managers;

import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.meshd.testcluster.harness.Cluster;
import io.meshd.testcluster.harness.CommandResult;
import io.meshd.testcluster.harness.PortClient;
import io.meshd.testcluster.harness.ServiceCommands;
import io.meshd.testcluster.harness.SharesCluster;
import io.meshd.testcluster.harness.Task;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Comparator;
import java.util.List;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;

/** An operator's procedures: audit log, backup and restore, certificate expiry. */
@SharesCluster
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
class OperatingTest {
  private final Cluster cluster = Cluster.shared(OperatingTest.class);
  private static final List<String> NODES = List.of("n1", "n2", "n3");
  private final ServiceCommands services = new ServiceCommands(cluster);

  @AfterAll
  void down() {
    cluster.close();
  }

  @Test
  void auditLogNamesUserAndNodeOfEachChange() throws IOException {
    for (String node : List.of("n2", "n3")) {
      String end = " address=" + Cluster.address(node);
      assertTrue(
          auditLines().stream()
              .anyMatch(line -> line.contains(" verb=join kind=node ") && line.endsWith(end)),
          node);
    }

    cluster.createNetwork("asked", "--attachable");
    String worker = cluster.meshctl(List.of("node", "inspect", "--format", "{{.ID}}", "n2"));
    cluster.sh("n2", "ip netns add asking");
    String endpoint =
        cluster.meshctl(
            "n2",
            List.of("endpoint", "attach", "--network", "asked", "--netns", "/run/netns/asking"));
    String attached = lastAuditLine(" verb=attach kind=endpoint ");
    assertTrue(attached.contains(" audit: accepted version="), attached);
    assertTrue(
        attached.endsWith(" uid=0 node=%s role=worker address=10.99.0.2".formatted(worker)),
        attached);
    assertTrue(
        cluster.meshctl("n3", "endpoint", "detach", endpoint).err().contains("is on another node"));
    cluster.meshctl("n2", List.of("endpoint", "detach", endpoint));
    assertFalse(cluster.meshctl("n1", "service", "rm", "nobody").ok());
    String refused = lastAuditLine(" name=nobody ");
    assertTrue(refused.contains(" audit: refused version="), refused);
    assertTrue(
        refused.contains(
            " verb=remove kind=service name=nobody reason=\"service nobody not found\""),
        refused);
    cluster.meshctl("n1", "network", "rm", "asked").orFail();
    String removed = lastAuditLine(" verb=remove kind=network name=asked ");
    assertTrue(removed.contains(" uid=0 user=root node="), removed);
  }

  @Test
  void backupRestoresManagerOnEmptyDisk() throws IOException {
    cluster.meshctl(List.of("network", "create", "--driver", "overlay", "kept"));
    services.create(
        "web",
        List.of(
            "--network kept --replicas 2 -p 8080:80 --constraint node.role==worker".split(" ", -1)),
        Cluster.pageServer(),
        "80");
    services.awaitConverged("web");
    List<String> before = serviceAddresses();

    Path file = cluster.state().resolve("backup");
    assertTrue(
        cluster
            .meshctl("n2", "swarm", "backup", file.toString())
            .err()
            .startsWith("Error response from daemon: This node is not a swarm manager. "));
    cluster.meshctlReading("sesame", "n1", "secret", "create", "kept", "-").orFail();
    cluster.meshctl(List.of("swarm", "backup", file.toString()));
    // The secret is base64 in the state, which a file that is only compressed would show.
    assertEquals(
        "",
        cluster.sh(
            "n1",
            "{ cat %1$s; tail -c +49 %1$s | gunzip 2>/dev/null; } | grep -aoE 'c2VzYW1l|PRIVATE KEY' || true"
                .formatted(file)));
    assertEquals("rw-------", PosixFilePermissions.toString(Files.getPosixFilePermissions(file)));
    String swarm = cluster.meshctl(List.of("info", "--format", "{{.Swarm.Cluster.ID}}"));
    assertEquals(
        "Error response from daemon: This node is already part of a swarm. Use \"meshctl swarm"
            + " leave\" to leave this swarm and join another one.",
        restore(file).err());
    // Changes after the backup give the workers a newer state than the backup has.
    for (int i = 0; i < 5; i++) {
      cluster.meshctl(List.of("network", "create", "--driver", "overlay", "lost" + i));
    }

    cluster.cutPower("n1");
    emptyFolder(cluster.state().resolve("n1/data"));
    cluster.start("n1");
    byte[] content = Files.readAllBytes(file);
    Path damaged = cluster.state().resolve("bad");
    Files.write(damaged, Arrays.copyOf(content, content.length - 9));
    assertTrue(
        restore(damaged).err().startsWith("Error response from daemon: the backup is truncated"));
    content[content.length / 2] ^= 1;
    Files.write(damaged, content);
    assertEquals(
        "Error response from daemon: the backup is corrupt: its checksum does not match",
        restore(damaged).err());
    assertEquals(
        "inactive", cluster.meshctl(List.of("info", "--format", "{{.Swarm.LocalNodeState}}")));
    assertFalse(Files.exists(cluster.state().resolve("n1/data/raft")), "nothing was begun");
    new PortClient(cluster, 8080).pages("n2", 1); // workers go on meanwhile

    assertTrue(restore(file).orFail().startsWith("Swarm restored: current node ("));
    assertEquals(swarm, cluster.meshctl(List.of("info", "--format", "{{.Swarm.Cluster.ID}}")));
    await()
        .atMost(Duration.ofSeconds(90))
        .untilAsserted(
            () ->
                assertEquals(
                    "n1 Ready\nn2 Ready\nn3 Ready",
                    cluster.meshctl(
                        List.of("node", "ls", "--format", "{{.Hostname}} {{.Status}}"))));
    services.awaitConverged("web");
    assertEquals(before, serviceAddresses());
    for (String node : List.of("n1", "n2", "n3")) {
      await().atMost(Duration.ofSeconds(90)).until(() -> !cluster.page(node, 8080).isEmpty());
      await().atMost(Duration.ofSeconds(90)).until(() -> overlayNames(node).equals("kept"));
    }
    cluster.meshctl(List.of("secret", "rm", "kept"));
    // Nodes still join with the token they would have joined with, and changes go on.
    cluster.meshctl(List.of("network", "create", "--driver", "overlay", "after"));
    assertTrue(lastAuditLine(" verb=restore ").contains(" audit: accepted version="));
    assertEquals(
        2,
        auditLines().stream()
            .filter(l -> l.contains("verb=restore kind=swarm reason=\"the backup"))
            .count());
  }

  @Test
  void shorterCertificateExpiryReachesEveryNodeWithoutRestart() {
    for (String node : NODES) {
      assertTrue(certificateIsValid(node, Duration.ofDays(80)));
    }
    String daemons = daemonPids();
    cluster.meshctl(List.of("swarm", "update", "--cert-expiry", "1h"));
    for (String node : NODES) {
      await()
          .alias(node)
          .atMost(Duration.ofSeconds(90))
          .until(() -> !certificateIsValid(node, Duration.ofMinutes(61)));
      assertTrue(certificateIsValid(node, Duration.ofMinutes(58)));
    }
    assertEquals(daemons, daemonPids());
    cluster.meshctl("n2", "endpoint", "ls").orFail();
    cluster.meshctl(List.of("swarm", "update", "--cert-expiry", "2160h"));
  }

  /** The networks of this class that a node knows. */
  private String overlayNames(String node) {
    return cluster
        .meshctl(node, "network", "ls", "--filter", "driver=overlay", "--format", "{{.Name}}")
        .orFail()
        .lines()
        .filter(name -> name.matches("kept|lost.*"))
        .collect(Collectors.joining(" "));
  }

  private String daemonPids() {
    return NODES.stream()
        .map(node -> cluster.sh(node, "pgrep -of [i]o.meshd.daemon.Meshd"))
        .collect(Collectors.joining(" "));
  }

  /**
   * Whether the certificate that a node presents on :2377 is still valid after {@code later}. A
   * busy node breaks off handshakes, so this asks until there is a certificate.
   */
  private boolean certificateIsValid(String node, Duration later) {
    String ask =
        "timeout 60 openssl s_client -connect %s:2377 </dev/null 2>/dev/null | openssl x509 -noout -checkend %d"
            .formatted(Cluster.address(node), later.toSeconds());
    return await("a certificate of " + node)
        .until(() -> cluster.run("client", "sh", "-c", ask).out(), said -> !said.isEmpty())
        .equals("Certificate will not expire");
  }

  private CommandResult restore(Path file) {
    return cluster.meshctl("n1", "swarm", "restore", file.toString());
  }

  /** The endpoint of {@code web} with its virtual IP, and each task with its node and address. */
  private List<String> serviceAddresses() {
    List<String> all = new ArrayList<>();
    all.add(
        cluster.meshctl(List.of("service", "inspect", "--format", "{{json .Endpoint}}", "web")));
    for (Task task : services.awaitRunning("web", 2)) {
      all.add(task.id() + " " + task.node() + " " + services.address(task, "eth0"));
    }
    all.sort(null);
    return all;
  }

  private static void emptyFolder(Path folder) throws IOException {
    try (Stream<Path> all = Files.walk(folder)) {
      for (Path path : all.sorted(Comparator.reverseOrder()).toList()) {
        if (!path.equals(folder)) {
          Files.delete(path);
        }
      }
    }
  }

  private String lastAuditLine(String part) throws IOException {
    return auditLines().stream().filter(line -> line.contains(part)).toList().getLast();
  }

  private List<String> auditLines() throws IOException {
    return Files.readAllLines(cluster.state().resolve("n1/meshd.log")).stream()
        .filter(line -> line.contains(" audit: "))
        .toList();
  }
}
