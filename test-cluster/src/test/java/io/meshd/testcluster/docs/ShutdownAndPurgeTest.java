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
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Order;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** The package on a machine with systemd and Docker: reboots, a late address, and the purge. */
@LongTier
@Scenario
@Tag("package")
class ShutdownAndPurgeTest {
  private static final String API = "curl -s --unix-socket /run/meshd/meshd.sock http://meshd";
  private static final String INTERRUPTED = "task: stopped by the node's shutdown";

  private final Cluster cluster = Cluster.up(ShutdownAndPurgeTest.class, "--nodes", "1", "--bare");

  @BeforeAll
  void install() throws IOException {
    cluster.script("lib/machine", "up", "m").orFail();
    String deb =
        cluster.script("../daemon/package/assemble").orFail().lines().findFirst().orElseThrow();
    Files.copy(Path.of(deb), cluster.state().resolve("machine-m/root/root/meshd.deb"));
    // A task writes whether it still reaches the node when it gets its signal, and exits with 0.
    run(
        """
        set -e
        mkdir -p /var/log/journal /etc/docker /out /image/bin
        journalctl --flush
        echo '{"storage-driver": "vfs", "exec-opts": ["native.cgroupdriver=cgroupfs"]}' \
          >/etc/docker/daemon.json
        systemctl unmask docker containerd
        systemctl enable --now docker
        cp --parents $(ldd /bin/busybox | grep -o '/[^ ]*') /image
        cp /bin/busybox /image/bin && ln -s busybox /image/bin/sh
        tar -C /image -c . | docker import - busybox
        dpkg --unpack /root/meshd.deb
        ln -sf /bin/true /usr/lib/meshd/make-caches
        dpkg --configure meshd
        meshctl swarm init --advertise-addr 192.0.2.10
        meshctl network create --driver overlay --attachable --subnet 10.7.0.0/24 net
        cat >/out/task <<'EOF'
        trap 'busybox ping -c 1 -W 5 192.0.2.10 && echo stopped >>/out/$1; exit 0' USR1
        echo started >>/out/$1
        while :; do busybox sleep 0.2; done
        EOF
        both='-d --network net --restart-condition on-failure --restart-delay 0s --stop-signal USR1'
        meshctl service create $both --name process --runtime process sh /out/task process
        meshctl service create $both --name container --no-resolve-image \
          --mount type=bind,src=/out,dst=/out --mount dst=/data,src=data busybox sh /out/task container
        """);
    awaitEvents("started");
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

  private void awaitEvents(String events) {
    for (String task : new String[] {"process", "container"}) {
      await().until(() -> tryRun("xargs </out/" + task).out().strip(), events::equals);
    }
    await().until(() -> count(API + "/tasks", "\"State\":\"running\""), count -> count == 2);
  }

  private int count(String script, String text) {
    return tryRun(script).out().split(text, -1).length - 1;
  }

  private void reboot() {
    cluster.script("lib/machine", "reboot", "m").orFail();
  }

  @Test
  @Order(1)
  void rebootStopsTasksWithTheirSignalAndTheyFail() {
    run("systemctl restart meshd meshd-tasks");
    awaitEvents("started");

    reboot();

    awaitEvents("started stopped started");
    assertEquals(2, count(API + "/tasks", INTERRUPTED));
    String journal = run("journalctl -o cat -t meshd -t meshd-tasks");
    assertTrue(journal.contains("the machine is shutting down"), journal);
    assertTrue(journal.contains("stopping 2 tasks for the shutdown"), journal);
  }

  @Test
  @Order(2)
  void rebootStopsTasksWithoutDaemon() {
    run("systemctl stop meshd");

    reboot();

    awaitEvents("started stopped started stopped started");
    assertEquals(4, count(API + "/tasks", INTERRUPTED));
  }

  @Test
  @Order(3)
  void statusNamesLateAddress() {
    String status = "systemctl show meshd --value -p StatusText";
    run("ip addr del 192.0.2.10/24 dev eth0 && systemctl restart meshd");
    assertEquals("waiting for address 192.0.2.10 (this node's address in the swarm)", run(status));

    run("ip addr add 192.0.2.10/24 dev eth0");
    await().until(() -> run(status).startsWith("API listening"));
    assertEquals("0", run("systemctl show meshd --value -p NRestarts"));
  }

  @Test
  @Order(4)
  void purgeRemovesTasksAndNetworksButKeepsUsersContainersAndVolumes() {
    String start = "docker run -d --stop-signal KILL --network net --name ";
    await().until(() -> tryRun(API + "/networks/net").out().contains("10.7.0.0"));
    run(start + "mine --label io.meshd.task=" + "a".repeat(25) + " busybox busybox sleep 1000");
    run(start + "stopped busybox busybox true");
    run("dpkg -r meshd");
    String since = run("journalctl -n 1 --show-cursor | sed -n 's/^-- cursor: //p'");

    String said = run("dpkg -P meshd 2>&1");

    assertTrue(said.contains("meshd: disconnected container mine from network net"), said);
    for (String task : new String[] {"process", "container"}) {
      assertEquals("stopped", run("tail -n 1 /out/" + task));
    }
    assertEquals("mine stopped", run("docker ps -a --format '{{.Names}}' | sort | xargs"));
    assertEquals("mine", run("docker ps --format '{{.Names}}'"));
    assertEquals("", run("docker network ls -q --filter driver=meshd"));
    assertEquals("data", run("docker volume ls -q"));
    run("docker rm -f mine stopped");
    String journal = run("journalctl -u docker --after-cursor '" + since + "'");
    assertFalse(journal.contains("Unable to"), journal);
    assertFalse(tryRun("pgrep perl || ls /run/docker/plugins/meshd.sock").ok());
  }
}
