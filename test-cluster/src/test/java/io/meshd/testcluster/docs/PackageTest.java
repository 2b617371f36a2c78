package io.meshd.testcluster.docs;

import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNotEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.meshd.api.Version;
import io.meshd.testcluster.harness.Cluster;
import io.meshd.testcluster.harness.CommandResult;
import io.meshd.testcluster.harness.LongTier;
import io.meshd.testcluster.harness.Scenario;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.time.Duration;
import java.util.List;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Order;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/**
 * The Debian package on a Debian with systemd that has never had meshd or a JVM: installed, used,
 * restarted, removed and purged. With {@code -Dmeshd.long=true} the daemon also hangs once, and the
 * package is installed again after its removal.
 */
@Scenario
@Tag("package")
class PackageTest {
  private static final Duration TIMEOUT = Duration.ofSeconds(90);
  private static final String ASSEMBLE = "../daemon/package/assemble";
  private static final String PAGE = "http://192.0.2.10:8080/";
  private static final String SERVER_SCRIPT =
      "cd $(mktemp -d) && echo here > index.html && exec busybox httpd -f -p 80";

  private static final boolean LONG = Boolean.getBoolean("meshd.long");

  private final Cluster cluster = Cluster.up(PackageTest.class, "--nodes", "1", "--bare");
  private Path deb = Path.of("");

  @BeforeAll
  void assembleIt() throws IOException {
    cluster.script("lib/machine", "up", "m").orFail();
    deb = Path.of(cluster.script(ASSEMBLE).orFail().lines().findFirst().orElseThrow());
    Path root = cluster.state().resolve("machine-m/root/root");
    Files.copy(deb, root.resolve("meshd.deb"), StandardCopyOption.REPLACE_EXISTING);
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

  @Test
  @Order(1)
  @LongTier // compresses both archives a second time
  void packagesAreReproducible() throws IOException {
    Path tree = deb.resolveSibling("tree");
    Path again = cluster.state().resolve("again");
    cluster.script(ASSEMBLE, "--archive", tree.toString(), again.toString()).orFail();
    for (String name : List.of(deb.getFileName().toString(), tarName())) {
      assertEquals(-1, Files.mismatch(deb.resolveSibling(name), again.resolve(name)), name);
    }
  }

  private String tarName() {
    return deb.getFileName()
        .toString()
        .replaceFirst("meshd_(.*)_(.*)\\.deb", "meshd-$1-linux-$2.tar.gz");
  }

  @Test
  @Order(2)
  void installationStartsAndEnablesDaemon() {
    // The AOT training has a time limit, and must not share one session's CPU time with the build.
    String said = run("setsid --wait dpkg -i /root/meshd.deb 2>&1");
    assertFalse(said.contains("could not create all AOT caches"), said);
    assertEquals("meshd version " + Version.TEXT, run("meshd --version"));
    assertEquals("meshctl version " + Version.TEXT, run("meshctl --version"));
    assertTrue(run("meshctl version").contains(Version.TEXT));
    assertEquals("active\nenabled", run("systemctl is-active meshd; systemctl is-enabled meshd"));
    assertEquals("root meshd 660", run("stat -c '%U %G %a' /run/meshd/meshd.sock"));
    assertEquals("700", run("stat -c %a /var/lib/meshd"));
    assertEquals(
        "StatusText=API listening on /run/meshd/meshd.sock",
        run("systemctl show meshd -p StatusText"));
    run("test -s /var/cache/meshd/meshd.aot && test -s /var/cache/meshd/meshctl.aot");
    // The JVM caches classes of old and of signed JARs only after CacheableJar has rewritten them.
    String cached = " source: shared objects file";
    assertTrue(
        run("MESHCTL_OPTS=-Xlog:class+load meshctl --version")
            .contains("picocli.CommandLine" + cached));
    assertTrue(
        run("MESHD_OPTS=-Xlog:class+load meshd --version")
            .contains("org.bouncycastle.asn1.ASN1Object" + cached));
    run("test -s /usr/share/man/man1/meshctl-service-create.1.gz");
    // The JVM would also start with a cache that lacks the training's notes, and say nothing.
    String compiled = run("MESHD_OPTS='-Xbatch -XX:+PrintCompilation' meshd --check");
    assertEquals("1", firstLevel(compiled, "java.util.HashMap::putVal"), "without counters");
    assertEquals(
        "3", firstLevel(compiled, "jdk.internal.util.Preconditions::checkIndex"), "with counters");
  }

  /** Machine code from another CPU would crash the JVM at every start. */
  @Test
  @Order(3)
  void aotCachesHoldNoMachineCode() {
    String options = "_OPTS=-Xlog:aot+codecache+init=debug ";
    assertEquals("meshd version " + Version.TEXT, run("MESHD" + options + "meshd --version"));
    assertEquals("meshctl version " + Version.TEXT, run("MESHCTL" + options + "meshctl --version"));
  }

  @Test
  @Order(3)
  void crashesOverwriteOneReport() {
    String crash = "MESHD_OPTS=-XX:AbortVMOnException=Exception meshd --no-such-flag";
    run(
        "ulimit -c 0; mkdir /root/crashes && cd /root/crashes && for i in 1 2; do ! "
            + crash
            + "; done");
    assertEquals("", run("ls /root/crashes"));
    assertEquals("1", run("grep -c 'A fatal error has been detected' /var/cache/meshd/crash.log"));
    assertEquals("600", run("stat -c %a /var/cache/meshd/crash.log"));
  }

  /** The level at which the JVM compiled a method first, by the output of PrintCompilation. */
  private static String firstLevel(String compiled, String method) {
    Matcher line = Pattern.compile(" ([1-4]) +" + Pattern.quote(method) + " ").matcher(compiled);
    return line.find() ? line.group(1) : "never";
  }

  @Test
  @Order(3)
  void packageDependsOnLibcOfItsRuntime() {
    run(
        "libc=$(dpkg-query -W -f '${Depends}' meshd | sed 's/.*libc6 (>= \\([0-9.]*\\)).*/\\1/');"
            + " cd /usr/lib/meshd/runtime/lib/server;"
            + " for needed in $(grep -aohE 'GLIBC_2[.][0-9]+' libjvm.so | sort -u);"
            + " do dpkg --compare-versions ${needed#GLIBC_} le $libc || exit 1; done");
  }

  @Test
  @Order(3)
  void aptUpgradesToLaterBuild() {
    String version = run("dpkg-query -W -f '${Version}' meshd");
    assertEquals(Version.TEXT, version);
    run("dpkg --compare-versions 0.1.0~snapshot le " + version);
    String later = version.replaceFirst("\\+.*", "+99991231235959.0123456789");
    run(
        "mkdir -p /root/later/DEBIAN && dpkg-deb -f /root/meshd.deb | sed 's/^Version:.*/Version: "
            + later
            + "/' > /root/later/DEBIAN/control && dpkg-deb -b /root/later /root/later.deb");
    String plan = run("apt-get install --simulate /root/later.deb");
    assertTrue(plan.contains("Inst meshd [" + version + "] (" + later), plan);
  }

  @Test
  @Order(3)
  void packageHasLicensesAndSbomOfItsLibraries() throws IOException {
    String docs = "cd /usr/share/doc/meshd && ";
    String sbom = run(docs + "cat sbom.cdx.json");
    String index = run(docs + "cat licenses/README");
    for (String jar : run("ls /usr/lib/meshd/lib | grep -v ^meshd-").lines().toList()) {
      String name = jar.replaceFirst("-[0-9].*", "");
      assertTrue(sbom.contains("/" + name + "@") && index.contains(":" + name + " "), jar);
    }
    assertTrue(sbom.contains("\"openjdk\""));
    run(
        docs
            + "grep -q INRIA licenses/org.ow2.asm/LICENSE && test -s licenses/io.netty/NOTICE.txt");
    assertEquals(2, Files.readAllLines(deb.resolveSibling("SHA256SUMS")).size());
  }

  @Test
  @Order(3)
  void packageHasThePagesThatThisAndEarlierConfigurationsName() {
    run(
        "cd /usr/share/doc/meshd/docs && ls -L NETWORKING.md OBSERVING.md SECURITY.md"
            + " $(grep -o '/usr/share/doc/[A-Za-z/]*[.]md' /etc/meshd/meshd.yaml)");
  }

  /** docs/reference/SECURITY.md has the score and the reasons why it is not lower. */
  @Test
  @Order(3)
  void systemdUnitIsValidAndSandboxed() {
    assertEquals(
        "",
        run(
            "systemd-analyze verify --man=no meshd.service meshd-tasks.service meshd-early.target 2>&1"));
    run("systemd-analyze security --offline=true --threshold=65 meshd.service");
  }

  @Test
  @Order(4)
  void singleNodeServesUnderSystemdUnit() {
    run("echo 'flow-cache: kernel' >> /etc/meshd/meshd.yaml && systemctl restart meshd");
    run("meshctl swarm init --advertise-addr 192.0.2.10");
    run("meshctl network create --driver overlay net");
    run("meshctl secret create key /etc/hostname");
    run(
        "meshctl service create -d --runtime process --name web --network net --publish 8080:80"
            + " --secret key sh -c '"
            + SERVER_SCRIPT
            + "'");
    run(
        "meshctl service create -d --runtime process --name other --user daemon --network net"
            + " sleep 1000");
    awaitPage();
    await().atMost(TIMEOUT).until(() -> !taskId("other").isEmpty());
    assertEquals("daemon", run("meshctl exec " + taskId("other") + " id -un"));
    assertTrue(run("meshctl exec " + taskId("other") + " ping -c 1 -W 60 web").contains(" 0% "));
    assertTrue(run("tc filter show dev eth0 ingress").contains("meshd_underlay"));
  }

  private String taskId(String service) {
    return run("meshctl ps --filter name=" + service + " --format '{{.ID}}'");
  }

  private void awaitPage() {
    await()
        .atMost(TIMEOUT)
        .until(() -> tryRun("curl -fs -m 2 " + PAGE).out().strip().equals("here"));
  }

  @Test
  @Order(5)
  void tasksSurviveRestartOfDaemon() {
    String before = run("pgrep -xf 'busybox httpd -f -p 80'");
    String meshd = mainPid();
    assertEquals("active", run("systemctl is-active meshd-tasks"));
    run("systemctl restart meshd meshd-tasks");
    awaitPage();
    assertEquals(before, run("pgrep -xf 'busybox httpd -f -p 80'"));
    assertNotEquals(meshd, mainPid());
  }

  /**
   * The sockets wait 10 s for the next daemon, so its start gets more CPU time than the daemons of
   * other tests. See {@code StartPriority}.
   */
  @Test
  @Order(5)
  void publishedConnectionSurvivesCrash() {
    String response =
        run(
            """
            timeout 120 setsid --wait bash -ec 'exec 3<>/dev/tcp/192.0.2.10/8080
              main() { systemctl show meshd --value -p MainPID; }
              favour() { { echo -15 >/proc/$1/autogroup; } 2>/dev/null || true; }
              favour self
              until [ -e /run/meshd/connections/sockets.json ]; do sleep 0.1; done
              old=$(main)
              kill -KILL $old
              while [ -e /proc/$old ]; do sleep 0.1; done
              printf "GET / HTTP/1.0\\r\\n\\r\\n" >&3
              until read -t 0 <&3; do favour 1; favour $(main); sleep 0.1; done
              cat <&3
              systemctl start meshd'
            """);

    assertTrue(response.endsWith("here"), response);
  }

  @Test
  @Order(5)
  void invalidConfigFailsReloadButKeepsDaemon() {
    String meshd = mainPid();
    run("cp /etc/meshd/meshd.yaml /root && echo 'data-dri: /x' >> /etc/meshd/meshd.yaml");
    assertFalse(tryRun("systemctl reload meshd").ok());
    assertEquals(meshd, mainPid());
    await()
        .atMost(TIMEOUT)
        .until(
            () ->
                tryRun("journalctl -u meshd -p err -o cat").out().contains("unknown key data-dri"));
    run("cp /root/meshd.yaml /etc/meshd && systemctl reload meshd");
    assertNotEquals(meshd, mainPid());
    awaitPage();
  }

  /**
   * In the first boot, meshd's start waits for Docker's; in the second, it fails. See also {@link
   * BootOrderTest}.
   */
  @Test
  @Order(5)
  void dockerStartsBesideOrWithoutDaemonAndStopsBeforeIt() {
    run(
        """
        set -e
        cd /etc/systemd/system
        mkdir meshd.service.d docker.service.d
        cat >meshd.service.d/order.conf <<'EOF'
        [Service]
        ExecStartPost=sh -c 'until systemctl -q is-active docker; do sleep 0.1; done'
        EOF
        cat >docker.service.d/order.conf <<'EOF'
        [Service]
        ExecStartPre=-sh -c 'nft list table inet meshd_underlay && test -S /run/meshd/meshd.sock \\
          && test -S /run/docker/plugins/meshd.sock && echo guarded >>/root/order'
        ExecStopPost=-sh -c 'systemctl is-active meshd >>/root/order'
        EOF
        systemctl unmask docker containerd
        systemctl enable docker
        """);

    cluster.script("lib/machine", "reboot", "m").orFail();

    assertEquals("0", run("systemctl show meshd --value -p NRestarts"));
    String dockerd = run("pidof dockerd");
    run("systemctl restart meshd");
    assertEquals(dockerd, run("pidof dockerd"));

    run("rm -r /etc/systemd/system/meshd.service.d && cp /etc/meshd/meshd.yaml /root");
    run("echo 'data-dri: /x' >>/etc/meshd/meshd.yaml");
    cluster.script("lib/machine", "reboot", "m").orFail();

    assertEquals("guarded active", run("head -n 2 /root/order | xargs"));
    assertEquals("active", run("systemctl is-active docker"));
    run("cp /root/meshd.yaml /etc/meshd && systemctl stop docker.socket docker containerd");
    awaitPage();
    run("systemctl restart meshd");
  }

  private String mainPid() {
    return run("systemctl show meshd --value -p MainPID");
  }

  @Test
  @Order(6)
  @LongTier // ServiceManagerTest has the watchdog without systemd
  void watchdogRestartsHungDaemon() {
    run(
        "mkdir -p /run/systemd/system/meshd.service.d && printf '[Service]\\nWatchdogSec=4\\n'"
            + " > /run/systemd/system/meshd.service.d/quick.conf && systemctl daemon-reload"
            + " && systemctl restart meshd");
    String hung = mainPid();
    run("kill -STOP " + hung);
    await()
        .atMost(TIMEOUT)
        .until(
            () ->
                tryRun("systemctl is-active meshd").out().strip().equals("active")
                    && !mainPid().equals(hung));
    assertEquals("1", run("systemctl show meshd --value -p NRestarts"));
    awaitPage();
  }

  @Test
  @Order(7)
  void removalKeepsConfigDataAndTasks() {
    run("echo '# mine' >> /etc/meshd/meshd.yaml");
    String before = run("pgrep -xf 'busybox httpd -f -p 80'");
    run("dpkg -r meshd");
    assertFalse(tryRun("pgrep -x meshd").ok());
    assertFalse(tryRun("ls /usr/lib/meshd /usr/sbin/meshd /var/cache/meshd").ok());
    run("grep -q '# mine' /etc/meshd/meshd.yaml && test -d /var/lib/meshd");
    assertEquals(before, run("pgrep -xf 'busybox httpd -f -p 80'"));
    if (LONG) {
      run("dpkg -i /root/meshd.deb");
      awaitPage();
      assertEquals(before, run("pgrep -xf 'busybox httpd -f -p 80'"));
      run("grep -q '# mine' /etc/meshd/meshd.yaml");
    }
  }

  @Test
  @Order(8)
  void purgeLeavesNothing() {
    run("dpkg -P meshd");
    assertEquals(
        "",
        run(
            "find / -xdev -iname '*meshd*' ! -path '/root/*' ! -path '/proc/*' ! -path"
                + " '/var/log/*'"));
    assertFalse(tryRun("getent group meshd").ok());
    assertFalse(tryRun("pgrep -xf 'busybox httpd -f -p 80'").ok());
    assertEquals("", run("ip -br link | grep -e mesh -e mfc || true"));
    assertFalse(run("tc qdisc show dev eth0").contains("clsact"));
    assertEquals("", run("nft list tables | grep mesh || true"));
    // Field 5 is the mount point. The source of a mount may be a checkout that is called meshd.
    assertEquals("", run("cut -d' ' -f5 /proc/self/mountinfo | grep meshd || true"));
  }
}
