package io.meshd.testcluster.swarm;

import static io.meshd.testcluster.harness.CommandWait.await;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.meshd.testcluster.harness.Cluster;
import io.meshd.testcluster.harness.LongTier;
import io.meshd.testcluster.harness.ServiceCommands;
import io.meshd.testcluster.harness.Task;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.MethodOrderer;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.TestMethodOrder;

/** A node with the real firewalld, systemd-networkd and NetworkManager, and the package's files. */
@LongTier
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
@TestMethodOrder(MethodOrderer.MethodName.class)
class HostProgramsTest {
  private static final String N1 = Cluster.address("n1");
  private static final Path SHIPPED =
      Cluster.folder().resolveSibling("daemon/package/root/usr/lib");

  /** With a read-only /sys, network managers do not wait for udev. */
  private static final String WITHOUT_UDEV =
      "unshare -m sh -c 'mount -o bind,remount,ro /sys; exec %s' >/run/manager.log 2>&1 & echo $!";

  private final Cluster cluster =
      Cluster.up(HostProgramsTest.class, "--nodes", "1", "--flow-cache", "all");
  private final ServiceCommands services = new ServiceCommands(cluster);
  private Task task;

  @BeforeAll
  void startTasks() {
    // All of this stays in the node's mount namespace.
    cluster.sh(
        "n1",
        """
        set -e
        mkdir /run/usr /run/usr-work /run/lib /run/lib-work /run/data /run/dbus
        mount --bind /var/lib/meshd /run/data
        mount -t overlay overlay -o lowerdir=/usr:%1$s/usr,upperdir=/run/usr,workdir=/run/usr-work /usr
        mount -t tmpfs tmpfs /var/log
        mount -t overlay overlay -o lowerdir=/var/lib,upperdir=/run/lib,workdir=/run/lib-work /var/lib
        mount --bind /run/data /var/lib/meshd
        [ -d /etc/firewalld ] || cp -r %1$s/etc/firewalld /etc/
        systemd-sysusers
        dbus-uuidgen --ensure=/etc/machine-id
        dbus-daemon --system --fork
        """
            .formatted(cluster.script("lib/host-programs").orFail().strip()));
    cluster.sh(
        "client",
        """
        dnsmasq -C /dev/null --no-resolv --listen-address=%1$s --bind-interfaces --pid-file \
          --address=/outside.test/%1$s
        busybox httpd -p %1$s:80 -h /etc
        """
            .formatted(Cluster.outside()));
    cluster.createNetwork("net");
    services.createPageServer(
        "web", "--network", "net", "-p", "8080:80", "-p", "published=8081,target=80,mode=host");
    task = services.awaitTask("web");
    await().until(this::hasEgress);
  }

  @AfterAll
  void down() {
    cluster.close();
  }

  @Test
  void firewalldLetsTasksOutAndNeighboursOnlyToPublishedPorts() {
    String firewalld = cluster.sh("n1", "firewalld --nofork --nopid >/dev/null 2>&1 & echo $!");
    // It has not read the package's zone, as when meshd is installed later.
    await().until(() -> firewallCmd("--zone=trusted --list-interfaces").contains("mesh_gwbridge"));
    assertOnlyTasksPass();
    firewallCmd("--reload");
    await().until(this::hasEgress);

    // An administrator's own binding must not conflict with the zone.
    firewallCmd("--permanent --zone=trusted --add-interface=mesh_bridge");
    cluster.sh("n1", "cp -r " + SHIPPED.resolve("firewalld") + " /usr/lib/");
    assertEquals("success", firewallCmd("--reload"));
    assertEquals("success", firewallCmd("--check-config"));
    assertOnlyTasksPass();
    assertEquals("mesh_bridge", firewallCmd("--zone=trusted --list-interfaces"));

    firewallCmd("--add-service=meshd");
    firewallCmd("--add-port=8080/tcp");
    cluster.awaitPage("n1", 8080);
    cluster.sh(
        "client", "for port in 2377 7946; do bash -c \"</dev/tcp/" + N1 + "/$port\" || exit; done");

    // The documented rule that closes the host to tasks.
    assertTrue(reaches(N1 + ":8080"));
    firewallCmd("--zone=meshd --add-rich-rule='rule priority=32767 reject'");
    assertFalse(reaches(N1 + ":8080"));
    assertTrue(hasEgress());
    stop(firewalld);
  }

  private void assertOnlyTasksPass() {
    await().until(this::hasEgress);
    cluster.awaitPage("n1", 8081);
    assertEquals("", cluster.page("n1", 8080));
    String own = services.address(task, "eth1");
    cluster.sh("client", "ip route replace " + own + " via " + N1);
    assertFalse(cluster.run("client", "curl", "-fsm", "1", own).ok());
  }

  @Test
  void networkManagerLeavesDevicesAlone() {
    cluster.sh("n1", "cp -r " + SHIPPED.resolve("NetworkManager") + " /usr/lib/");
    cluster.sh(
        "n1",
        """
        mkdir -p /etc/NetworkManager
        printf '[main]\\ndns=none\\n[keyfile]\\nunmanaged-devices=interface-name:eth0\\n' \
          >/etc/NetworkManager/NetworkManager.conf
        ip link add other0 type veth peer name other1
        """);
    String manager = cluster.sh("n1", WITHOUT_UDEV.formatted("NetworkManager --no-daemon"));
    assertUnmanaged("nmcli -t -f DEVICE,STATE device");
    stop(manager);
    cluster.sh("n1", "ip link delete other0");
  }

  @Test
  void networkdLeavesDevicesAlone() {
    cluster.sh("n1", "cp -r " + SHIPPED.resolve("systemd/network") + " /usr/lib/systemd/");
    cluster.sh(
        "n1",
        """
        install -d -o systemd-network -g systemd-network /run/systemd/netif
        mkdir -p /etc/systemd/network
        printf '[Match]\\nType=ether\\nName=!eth0\\n' >/etc/systemd/network/10-all.network
        ip link add other0 type veth peer name other1
        """);
    String manager = cluster.sh("n1", WITHOUT_UDEV.formatted("/lib/systemd/systemd-networkd"));
    assertUnmanaged("networkctl list --no-legend");
    stop(manager);
    cluster.sh("n1", "ip link delete other0");
  }

  /** {@code list}: a command that prints each device with its state. */
  private void assertUnmanaged(String list) {
    await()
        .untilAsserted(
            () -> {
              String all = cluster.run("n1", "sh", "-c", list).out();
              assertTrue(all.matches("(?s).*other0(?![^\n]*(unmanaged|pending)).*"), all);
              for (String device : List.of("mesh_bridge", "mesh_gwbridge", "mv", "mfcv", "mfct")) {
                assertTrue(all.matches("(?s).*\\b" + device + "[^\n]*unmanaged.*"), all);
              }
            });
    assertTrue(hasEgress());
  }

  private void stop(String pid) {
    cluster.sh("n1", "kill %1$s; while kill -0 %1$s; do sleep 0.1; done".formatted(pid.strip()));
  }

  private String firewallCmd(String arguments) {
    return cluster.run("n1", "sh", "-c", "firewall-cmd " + arguments).out().strip();
  }

  private boolean hasEgress() {
    return reaches("outside.test");
  }

  private boolean reaches(String server) {
    return services.exec(task, "curl", "-sm", "3", "-o", "/dev/null", server).ok();
  }
}
