package io.meshd.testcluster.docs;

import static io.meshd.testcluster.harness.CommandWait.await;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.meshd.testcluster.harness.Cluster;
import io.meshd.testcluster.harness.CommandResult;
import io.meshd.testcluster.harness.LongTier;
import io.meshd.testcluster.harness.Scenario;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Order;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/**
 * Reboots of a machine with systemd, on which dockerd starts beside meshd. {@link PackageTest} has
 * the short form.
 */
@LongTier
@Scenario
@Tag("package")
class BootOrderTest {
  private static final String RUNNING =
      "docker ps --format '{{.Names}}' | sed 's/[-_.].*//' | sort | xargs";
  private static final String ALL = "attached plain restricted shop shop";
  private static final String DOCKERD = "systemctl show --value -p MainPID docker";

  private final Cluster cluster = Cluster.up(BootOrderTest.class, "--nodes", "1", "--bare");

  @BeforeAll
  void install() throws IOException {
    cluster.script("lib/machine", "up", "m").orFail();
    copy(cluster.script("../daemon/package/assemble").orFail(), "root/meshd.deb");
    copy(cluster.script("lib/docker-image", "busybox").orFail(), "root/busybox.tar");
    // allow-to needs Engine 28. Its runc finds its libraries only at the same path.
    Path engine = Path.of(cluster.script("lib/engine", "sid").orFail().strip());
    try (Stream<Path> files = Files.walk(engine)) {
      for (Path file : files.filter(Files::isRegularFile).toList()) {
        copy(file.toString(), file.toString().substring(1));
      }
    }
    run("for to in /usr/bin /usr/sbin; do ln -sf " + engine + "/[cdr]* $to; done");
    // At each start, dockerd's unit lists what exists, and the restricted task tries to call out.
    run(
        """
        set -e
        mkdir -p /etc/docker /out /etc/systemd/system/docker.service.d
        echo '{"storage-driver": "vfs", "exec-opts": ["native.cgroupdriver=cgroupfs"]}' \
          >/etc/docker/daemon.json
        cat >/etc/systemd/system/docker.service.d/test.conf <<'EOF'
        [Service]
        ExecStartPre=-sh -c '{ nft list tables; find /run -type s; } >/out/before-docker'
        ExecStartPost=-sh /out/after-docker
        EOF
        systemctl unmask docker containerd
        systemctl enable --now docker
        docker load -i /root/busybox.tar
        dpkg --unpack /root/meshd.deb
        ln -sf /bin/true /usr/lib/meshd/make-caches
        dpkg --configure meshd
        meshctl swarm init --advertise-addr 192.0.2.10
        meshctl network create --driver overlay --attachable --subnet 10.7.0.0/24 net
        meshctl service create -d --no-resolve-image --name restricted --network net --init \
          --label io.meshd.allow-to=none --mount type=bind,src=/out,dst=/out --restart-delay 0s \
          --publish mode=host,published=8080,target=80,allow=198.51.100.1 busybox sh -c \
          'ping -c 1 -W 1 192.0.2.10 && echo open >>/out/egress || echo denied >>/out/egress
           exec httpd -f'
        cat >/root/shop.yml <<'EOF'
        services:
          db: {image: busybox, init: true, command: [httpd, -f], restart: always}
          web: {image: busybox, init: true, command: [httpd, -f], restart: always, depends_on: [db]}
        EOF
        meshctl stack deploy --compose -c /root/shop.yml shop
        own='docker run -d --restart always --stop-signal KILL'
        $own --name attached --network net --ip 10.7.0.50 busybox sleep 9999
        $own --name plain -v /run/meshd/meshd.sock:/api busybox sleep 9999
        """);
    awaitAll();
  }

  private void copy(String from, String to) throws IOException {
    Path file = Path.of(from.lines().findFirst().orElseThrow());
    Path target = cluster.state().resolve("machine-m/root").resolve(to);
    Files.createDirectories(target.resolveSibling(""));
    Files.copy(file, target, StandardCopyOption.COPY_ATTRIBUTES);
  }

  @AfterAll
  void down() {
    cluster.close();
  }

  private CommandResult tryRun(String script) {
    return cluster.script("lib/machine", "exec", "m", "sh", "-c", script);
  }

  private String run(String script) {
    return tryRun(script).orFail().strip();
  }

  private void reboot() {
    run(": >/out/egress");
    cluster.script("lib/machine", "reboot", "m").orFail();
  }

  private void awaitAll() {
    await().until(() -> run(RUNNING), ALL::equals);
    await().until(() -> tryRun("test -s /out/egress").ok());
    assertEquals("denied", run("sort -u /out/egress"));
    run("nft list table inet meshd_allow");
    await().until(() -> tryRun("docker exec attached ping -c 1 -W 1 tasks.restricted").ok());
  }

  private void assertDockerFoundRulesAndSockets() {
    String found = run("cat /out/before-docker") + "\n";
    for (String part : new String[] {"inet meshd", "inet meshd_underlay", "plugins/meshd.sock"}) {
      assertTrue(found.contains(part + "\n"), part + " is missing in " + found);
    }
    run("docker exec plain test -S /api");
  }

  @Test
  @Order(1)
  void everythingReturnsWithItsRestrictions() {
    reboot();

    assertDockerFoundRulesAndSockets();
    awaitAll();
    assertFalse(run("journalctl -b -u meshd").contains("was waiting for an address"));
  }

  @Test
  @Order(2)
  void restartAndStopOfDaemonLeaveDockerAlone() {
    String dockerd = run(DOCKERD);

    run("systemctl restart meshd && systemctl stop meshd && systemctl start meshd");

    run("meshctl node ls && systemctl is-active meshd-early.target");
    assertEquals(dockerd, run(DOCKERD));
  }

  /** meshd blocks on a named pipe in place of one of its files, until dockerd has started. */
  @Test
  @Order(3)
  void dockerStartsWhileDaemonHangs() {
    run(
        """
        set -e
        systemctl stop meshd
        cd /var/lib/meshd
        mv seen-version /out && mkfifo seen-version
        cat >/out/after-docker <<'EOF'
        { systemctl is-active meshd; docker ps --format '{{.Names}}'; } >/out/during-hang
        exec 3>/var/lib/meshd/seen-version
        cat /out/seen-version >&3
        mv /out/seen-version /var/lib/meshd
        rm /out/after-docker
        EOF
        """);

    reboot();

    assertEquals("activating plain", run("xargs </out/during-hang"));
    // As after a power cut, the stopped daemon has not seen the task with the allow-list end.
    run("grep meshd_allow /out/before-docker");
    assertDockerFoundRulesAndSockets();
    awaitAll();
  }

  @Test
  @Order(4)
  void dockerStartsBesideLockedManager() {
    run("meshctl swarm update --autolock=true && meshctl swarm unlock-key -q >/root/key");

    reboot();

    assertDockerFoundRulesAndSockets();
    assertEquals("plain", run(RUNNING));
    run("meshctl swarm unlock </root/key && meshctl swarm update --autolock=false");
    awaitAll();
  }

  @Test
  @Order(5)
  void dockerStartsIfDaemonFails() {
    run("docker rm -f plain && docker run -d --restart always --name plain busybox sleep 9999");
    run("cp /etc/meshd/meshd.yaml /root && echo 'data-dri: /x' >>/etc/meshd/meshd.yaml");

    reboot();

    assertEquals("active", run("systemctl is-active docker"));
    assertEquals("plain", run(RUNNING));
    assertFalse(tryRun("systemctl start meshd").ok());
    run("cp /root/meshd.yaml /etc/meshd");
    awaitAll();
  }
}
