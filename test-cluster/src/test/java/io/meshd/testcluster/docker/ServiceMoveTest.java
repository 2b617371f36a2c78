package io.meshd.testcluster.docker;

import static io.meshd.testcluster.docker.MovedVolumes.assertRefused;
import static io.meshd.testcluster.harness.CommandWait.await;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNotEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.meshd.testcluster.docs.DocTerminal;
import io.meshd.testcluster.harness.Cluster;
import io.meshd.testcluster.harness.CommandResult;
import io.meshd.testcluster.harness.Scenario;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Base64;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.Order;
import org.junit.jupiter.api.Test;

/** Moves a service with its volumes between real Engines. {@code MoveRulesTest} has the rules. */
@Scenario
class ServiceMoveTest {
  private static final String FILES =
      """
      mkdir -p d/empty closed; echo one >d/f; echo two >closed/f; ln d/f hard; mkfifo fifo
      ln -s /etc/passwd absolute; ln -s ../nowhere dangling; chown -h 7:8 absolute
      head -c 3000000 /dev/urandom >random; echo >$(printf 'long%.0s' $(seq 50)); echo >é
      echo >setuid; chown 4000000:99 setuid d; chmod 4755 setuid; chmod 3770 d; chmod 500 closed
      echo >ancient; touch -d 1960-01-01 ancient; touch -d 2001-02-03 d/f d; chown 70:71 .; chmod 750 .
      mknod null c 1 3; mknod disk b 7 200; echo >"$(printf 'new\\nline\\377')"; echo >./-dash; : >empty
      truncate -s 64M sparse; echo data >>sparse; truncate -s 128M sparse; ln -P absolute linked
      mkdir shared; echo >shared/before; echo >capable; chown 5:6 capable
      /usr/bin/python3 - <<'END'
      import os, struct
      entries = [(1, 7, -1), (2, 5, 1), (2, 6, 4000000), (4, 5, -1), (16, 7, -1), (32, 0, -1)]
      acl = struct.pack('<I', 2) + b''.join(struct.pack('<HHi', *entry) for entry in entries)
      os.setxattr('random', 'system.posix_acl_access', acl)
      os.setxattr('shared', 'system.posix_acl_default', acl)
      open('shared/after', 'w').close()
      os.setxattr('capable', 'security.capability', struct.pack('<5I', 0x2000001, 1 << 10, 0, 0, 0))
      for path in '.', 'closed', 'closed/f', 'sparse':
          os.setxattr(path, 'user.a=b', b'binary\\0\\n')
          os.setxattr(path, 'user.empty', b'')
      for path in 'd', 'fifo', 'dangling':
          os.setxattr(path, 'trusted.note', b'kept', follow_symlinks=False)
      END
      """;

  /** Uses nothing that the copy uses. For a file, it lists where the first data and hole are. */
  private static final String LISTING =
      """
      /usr/bin/python3 - <<'END' | sort
      import hashlib, os, stat
      for path in ['.'] + [top + '/' + name for top, ds, fs in os.walk('.') for name in ds + fs]:
          s = os.lstat(path)
          row = [path, oct(s.st_mode), s.st_uid, s.st_gid, s.st_nlink, s.st_rdev, s.st_mtime_ns]
          for name in sorted(os.listxattr(path, follow_symlinks=False)):
              row += [name, os.getxattr(path, name, follow_symlinks=False)]
          if stat.S_ISLNK(s.st_mode):
              row += [os.readlink(path)]
          if stat.S_ISREG(s.st_mode) and s.st_size:
              with open(path, 'rb') as file:
                  row += [hashlib.sha256(file.read()).hexdigest()]
                  data = os.lseek(file.fileno(), 0, os.SEEK_DATA)
                  row += [data, os.lseek(file.fileno(), data, os.SEEK_HOLE)]
          print(ascii(row))
      END
      """;

  private final Cluster cluster = Cluster.up(ServiceMoveTest.class, "--docker");
  private final MovedVolumes moves = new MovedVolumes(cluster);

  @AfterAll
  void down() {
    cluster.close();
  }

  @Test
  @Order(1)
  void refusesWhatTheEnginesShowBeforeAnythingStops() {
    cluster.sh("n2", "docker volume create --label owner=shop rows");
    moves.createOn(
        "n2",
        "store",
        "--init --mount src=rows,dst=/rows --mount src=wal,dst=/wal busybox sleep 100000");
    moves.in("n2", "rows", FILES);
    String task = moves.meshctl("service ps -q store").orFail();

    cluster.sh("n3", "docker volume create wal");
    assertRefused(moves.meshctl("service move store n3"), "n3 has a volume wal already");
    cluster.sh("n3", "docker volume rm wal");

    cluster.sh("n2", "docker run -d --name backup --network none -v rows:/r:ro busybox sleep 999");
    assertRefused(
        moves.meshctl("service move store n3"), "container backup uses volume rows on n2");
    cluster.sh("n2", "docker rm -f backup");
    Path only = cluster.state().resolve("n2").resolve("only");
    cluster.sh("n2", "mkdir '%1$s' && mount --bind '%1$s' /mnt && mkdir /mnt/conf".formatted(only));
    cluster.sh("n2", "docker tag busybox localhost:1/app");
    moves.createOn(
        "n2",
        "app",
        "--init --mount src=app,dst=/a --mount type=bind,src=/mnt/conf,dst=/c,ro localhost:1/app sleep 100000");
    assertRefused(moves.meshctl("service move app n3"), "bind source /mnt/conf does not exist");
    cluster.sh("n3", "mount --bind '%s' /mnt".formatted(only));
    assertRefused(moves.meshctl("service move app n3"), "cannot get the image localhost:1/app");
    moves.meshctl("service rm app").orFail();

    assertEquals(task, moves.meshctl("service ps -q -f desired-state=running store").orFail());
  }

  @Test
  @Order(2)
  void sourceServesOnlyTheMovesTargetAndAKilledCommandCancels() throws Exception {
    cluster.sh("n2", "docker volume create private");
    Process copying = moves.startMove("store", "rows", "n2", "n3");

    assertEquals("", moves.nodeOf("store"));
    String id = moveId();
    assertEquals("200", fetch("n3", id, "wal"));
    assertEquals("403", fetch("n3", id, "private"));
    assertEquals("403", fetch("n3", "other", "wal"));
    assertEquals("403", fetch("n1", id, "wal"));
    String inTar = "docker exec $(docker ps -q -f label=meshd-move) /bin/";
    assertEquals("lo", cluster.sh("n3", inTar + "ls /sys/class/net"));
    // /dev and /proc are the container's own, and end with it.
    assertEquals(
        "/dev\n/proc\n/volume",
        cluster.sh("n3", inTar + "find / /etc/hosts -maxdepth 1 -writable ! -name pipe | sort"));
    MovedVolumes.kill(copying);
    moves.awaitUndone("store", "n2", "n3");

    Process interrupted = moves.startMove("store", "rows", "n2", "n3");
    MovedVolumes.interrupt(interrupted);
    assertNotEquals(0, interrupted.waitFor());
    String log = Files.readString(cluster.state().resolve("move.log"));
    assertTrue(log.contains("The move was cancelled, and store.1 stays on n2"), log);
    moves.awaitUndone("store", "n2", "n3");
  }

  @Test
  @Order(3)
  void cancelEndsTheCopyAndRemovesIt() throws InterruptedException {
    Process copying = moves.startMove("store", "rows", "n2", "n3");
    String id = moveId();

    assertEquals("", moves.meshctl("service move --cancel store").err());

    assertEquals(1, copying.waitFor());
    assertEquals("n2", moves.nodeOf("store"));
    assertEquals("", cluster.sh("n3", "docker volume ls -q"));
    assertEquals("403", fetch("n3", id, "wal"));
    moves.awaitNoHelpers("n2", "n3");
  }

  @Test
  @Order(4)
  void failedCopiesLeaveNothingAndConcurrentCommandsCopyEverything() throws InterruptedException {
    Process copying = moves.startMove("store", "rows", "n2", "n3");
    cluster.kill("n3");
    assertEquals(1, copying.waitFor());
    cluster.start("n3");
    moves.awaitReady("n3");
    moves.awaitUndone("store", "n2", "n3");
    // tar can read a path beyond PATH_MAX, but cannot create it.
    moves.in("n2", "rows", "rm zz; c=$(printf '%0249d/' $(seq 10)); mkdir -p a/$c b/$c; mv b a/$c");
    assertRefused(moves.meshctl("service move -d store n3"), "too long", "store.1 stays on n2");
    moves.awaitUndone("store", "n2", "n3");
    moves.in("n2", "rows", "rm -r a");
    String listing = moves.in("n2", "rows", LISTING);
    assertTrue(listing.contains("trusted.note") && listing.contains("67108864"), listing);

    CompletableFuture<CommandResult> other =
        CompletableFuture.supplyAsync(
            () -> cluster.meshctl("n1", "service", "move", "store", "n3"),
            Thread::startVirtualThread);
    List<CommandResult> both = List.of(moves.meshctl("service move store.1 n3"), other.join());

    String last = "store.1 is on n3 now. The old copy stays on n2; remove it with `";
    assertTrue(both.stream().anyMatch(one -> one.ok() && one.out().contains(last)), both::toString);
    assertEquals("n3", moves.nodeOf("store"));
    assertEquals(listing, moves.in("n3", "rows", LISTING));
    assertEquals(listing, moves.in("n2", "rows", LISTING));
    assertEquals("shop", cluster.sh("n3", "docker volume inspect -f '{{.Labels.owner}}' rows"));
    moves.awaitNoHelpers("n2", "n3");
    assertAudited("n1", "verb=move kind=service name=store");
    assertAudited("n2", "verb=send kind=volume name=rows");
    assertAudited("n3", "verb=receive kind=volume name=\"rows,wal\"");
  }

  @Test
  @Order(5)
  void refusalNamesTheCommandThatRemovesAnOldCopy() {
    for (String volume : List.of("rows", "wal")) {
      assertRefused(
          moves.meshctl("service move store n2"), "`meshctl volume rm --node n2 " + volume + "`");
      moves.remove("n2", volume);
      assertFalse(cluster.engine("n2", "volume", "inspect", volume).ok());
    }
  }

  @Test
  @Order(6)
  void recipesMoveAVolumeAndADirectory() {
    DocTerminal terminal = new DocTerminal(cluster, cluster.state());
    terminal.type("docs/reference/RECIPES.md", "n1# meshctl service move store n1");
    assertEquals(
        "one", cluster.sh("n1", "docker exec $(docker ps -q -f volume=rows) cat /rows/hard"));

    for (String node : List.of("n1", "n2")) {
      Path own = cluster.state().resolve(node).resolve("srv");
      cluster.sh(node, "mkdir '%1$s' && mount --bind '%1$s' /srv".formatted(own));
    }
    cluster.sh("n2", "mkdir /srv/wiki && echo hello >/srv/wiki/page");
    moves.createOn(
        "n2", "wiki", "--init --mount type=bind,src=/srv/wiki,dst=/w busybox sleep 100000");
    terminal.type("docs/reference/RECIPES.md", "n1# meshctl service scale wiki=0");
    assertEquals("hello", cluster.sh("n1", "docker exec $(docker ps -q -f name=wiki) cat /w/page"));
  }

  private String moveId() {
    return cluster.sh("n3", "docker volume inspect -f '{{index .Labels \"meshd.move\"}}' rows");
  }

  /** The status with which n2 responds to a node that asks for a volume. */
  private String fetch(String node, String moveId, String volume) {
    String version =
        cluster.sh(
            "n1",
            "curl -fsS --unix-socket /run/meshd/meshd.sock http://meshd/mesh/v1/state | jq .Version");
    byte[] request =
        "{\"moveId\":\"%s\",\"volumes\":[\"%s\"],\"version\":%s,\"chunked\":true}"
            .formatted(moveId, volume, version)
            .getBytes(StandardCharsets.UTF_8);
    return cluster.sh(
        node,
        "curl -sk -o /dev/null -w '%%{http_code}' --cert /var/lib/meshd/node.pem 'https://%s:2377/mesh/v1/local/volumes/send?ask=%s'"
            .formatted(
                Cluster.address("n2"),
                Base64.getUrlEncoder().withoutPadding().encodeToString(request)));
  }

  private void assertAudited(String node, String text) {
    await()
        .until(
            () -> Files.readString(cluster.state().resolve(node).resolve("meshd.log")),
            log -> log.contains(text));
  }
}
