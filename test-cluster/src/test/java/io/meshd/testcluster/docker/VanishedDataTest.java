package io.meshd.testcluster.docker;

import static io.meshd.testcluster.docker.ProjectDirectory.assertSays;
import static io.meshd.testcluster.harness.CommandWait.await;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import io.meshd.testcluster.harness.Cluster;
import io.meshd.testcluster.harness.LongTier;
import java.util.List;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/**
 * A node that has lost a held slot's volume or directory does not start the slot with a new one.
 * {@code LocalSlotsTest} has the rules.
 */
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
final class VanishedDataTest {
  private static final boolean LONG = Boolean.getBoolean("meshd.long");
  private static final String RECORD = "/var/lib/meshd/containers/used-sources";

  private final Cluster cluster = Cluster.up(VanishedDataTest.class, "--docker", "--nodes", "2");

  @AfterAll
  void down() {
    cluster.close();
  }

  private void create(String name, String volume) {
    createWith(name, "src=" + volume, "sh -c 'echo run >>/data/runs; exec sleep 100000'");
  }

  private void createWith(String name, String mount, String command) {
    cluster.sh(
        "n1",
        """
        meshctl service create -q --name %s --no-resolve-image --init --restart-delay 1s \\
          --constraint node.hostname==n2 --mount dst=/data,%s busybox %s
        """
            .formatted(name, mount, command));
  }

  private void awaitSays(String script, int exitCode, String... texts) {
    await().untilAsserted(() -> assertSays(cluster.run("n1", "sh", "-c", script), exitCode, texts));
  }

  private void awaitRuns(String service, int count) {
    await()
        .untilAsserted(
            () ->
                assertEquals(
                    count,
                    cluster
                        .sh("n1", "meshctl exec " + service + " cat /data/runs")
                        .lines()
                        .count()));
  }

  private void removeVolume(String name) {
    String script =
        "docker ps -aq -f volume=%1$s | xargs -r docker rm; docker volume rm %1$s".formatted(name);
    await().untilAsserted(() -> cluster.sh("n2", script));
  }

  private void restartWorker(String change) {
    String root = cluster.engine("n2", "info", "-f", "{{.DockerRootDir}}").orFail().strip();
    cluster.script("stop", "--docker", "n2").orFail();
    cluster.stop("n2");
    cluster.sh("n2", "set -e; cd '%s'; %s".formatted(root, change));
    cluster.script("start", "--docker", "n2").orFail();
    cluster.start("n2");
  }

  @Test
  void databaseAndItsBackupWaitForTheDiskWithTheVolumes() {
    create("db", "rows");

    restartWorker("mv volumes disk");

    String refusal = "the volume rows with the data of db.1 no longer exists";
    awaitSays("meshctl doctor", 1, refusal, "meshctl service move --no-copy db.1 n2");
    cluster.sh(
        "n1",
        "meshctl service create -d --name backup --no-resolve-image --mode replicated-job --mount src=rows,dst=/data,readonly busybox true");
    awaitSays("meshctl service ps --no-trunc backup", 0, "Rejected", refusal);
    assertEquals("", cluster.sh("n2", "docker volume ls -qf name=rows").strip());

    restartWorker("rm -r volumes; mv disk volumes");
    awaitRuns("db", 2);
    cluster.sh("n1", "meshctl service rm db backup");
  }

  @Test
  void serviceStartsAfreshWithANewVolumeOrAsANewService() {
    create("fresh", "notes");
    cluster.sh("n1", "meshctl service scale fresh=0");
    removeVolume("notes");
    cluster.sh("n1", "meshctl service scale -d fresh=1");
    awaitSays("meshctl service ps --no-trunc fresh", 0, "no longer exists");

    cluster.sh("n1", "meshctl service update -d --mount-add src=other,dst=/data fresh");
    awaitRuns("fresh", 1);
    assertSays(
        cluster.run("n1", "meshctl", "service", "rollback", "fresh"),
        1,
        "keeps running unchanged",
        "the volume notes");
    assertEquals("", cluster.sh("n2", "docker volume ls -qf name=notes").strip());

    cluster.sh("n2", "docker volume create notes");
    cluster.sh("n1", "meshctl service rollback -d fresh");
    await().untilAsserted(() -> cluster.sh("n2", "docker ps -qf volume=notes | grep ."));
    awaitRuns("fresh", 1);

    cluster.sh("n1", "meshctl service rm fresh");
    removeVolume("notes");
    create("fresh", "notes");
    awaitRuns("fresh", 1);
    cluster.sh("n1", "meshctl service rm fresh");
  }

  @Test
  void copyThatIsRemovedBeforeItsFirstUseHasVanished() {
    create("idle", "archive");
    cluster.sh("n1", "meshctl service scale idle=0 && meshctl service move -q idle n1");
    cluster.sh("n1", "docker volume rm archive && meshctl service scale -d idle=1");
    awaitSays("meshctl service ps --no-trunc idle", 0, "Rejected", "no longer exists");
    cluster.sh("n1", "meshctl service rm idle");
  }

  @Test
  @LongTier
  void taskThatMountsTheDiskItselfStartsWithoutIt() {
    cluster.sh("n2", "cd /var/lib; mkdir pool pool.disk; mount --bind pool.disk pool");
    createWith("media", "type=bind,src=/var/lib/pool", "sleep 100000");
    cluster.sh("n1", "meshctl service scale media=0");
    cluster.sh(
        "n2", "umount -l /var/lib/pool; mount --make-rshared $(findmnt -no TARGET -T /var/lib)");
    createWith("mounter", "type=bind,src=/var/lib/pool,bind-propagation=rshared", "sleep 100000");
    cluster.sh("n1", "meshctl service rm media mounter");
  }

  @Test
  void keptContainerWaitsForItsDirectory() {
    ProjectDirectory project = ProjectDirectory.create(cluster, "shop");
    project.write(
        "compose.yaml",
        """
        services:
          db:
            image: busybox
            init: true
            container_name: db
            restart: always
            command: [sh, -c, 'echo run >>/data/runs; exec sleep 100000']
            volumes: [/var/lib/disk/db:/data]
        """);
    project.deploy("n1", "").orFail();

    project.sh("mv /var/lib/disk /var/lib/away; kill -9 $(docker inspect -f {{.State.Pid}} db)");
    awaitSays("meshctl doctor", 1, "the directory /var/lib/disk/db with the data of shop_db.1");
    assertSays(
        project.run("n1", "meshctl service run --compose shop_db true"), 1, "no longer exists");

    project.sh("mv -T /var/lib/away /var/lib/disk");
    awaitRuns("shop_db", 2);

    project.sh("docker stop db; mv /var/lib/disk /var/lib/away");
    project.sh("! docker start db && test ! -e /var/lib/disk");
    project.sh("mv -T /var/lib/away /var/lib/disk; docker start db");
    awaitRuns("shop_db", 3);
    project.sh("meshctl stack rm shop");
  }

  @Test
  void containerThatDockerStartsWithoutItsDiskIsKilled() {
    ProjectDirectory project = ProjectDirectory.create(cluster, "mail");
    project.write(
        "compose.yaml",
        """
        services:
          spool:
            image: busybox
            init: true
            container_name: spool
            command: [sh, -c, 'echo run >>/data/runs; exec sleep 100000']
            volumes: [/var/lib/spool:/data]
        """);
    project.sh("cd /var/lib; mkdir spool mails; mount --bind mails spool");
    project.deploy("n1", "").orFail();

    project.sh("docker stop spool; umount /var/lib/spool; docker start spool");
    awaitSays("meshctl service ps --no-trunc mail_spool", 0, "no longer mounted");
    assertEquals("", cluster.sh("n1", "docker ps -qf name=spool").strip());

    project.sh("mount --bind /var/lib/mails /var/lib/spool; docker start spool");
    awaitRuns("mail_spool", 2);
    project.sh("meshctl stack rm mail");
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          below | type=bind,src=/var/lib/below/db | umount -l below | was on a disk that is no longer mounted
          bound | src=bound,volume-opt=type=none,volume-opt=o=bind,volume-opt=device=/var/lib/bound/db | umount -l bound | no longer mounted
          file  | type=bind,src=/var/lib/file/app.db,bind-create-src | rm file/app.db | the file /var/lib/file/app.db
          """)
  void updateStopsNoTaskForAVanishedSource(String name, String mount, String loss, String reason) {
    assumeTrue(LONG || name.equals("bound"), "needs -Dmeshd.long=true");
    cluster.sh(
        "n2",
        "cd /var/lib; mkdir -p %1$s/db %1$s.disk/db; mount --bind %1$s.disk %1$s; touch %1$s/app.db"
            .formatted(name));
    createWith(name, mount, "sleep 100000");
    cluster.sh("n2", "cd /var/lib; " + loss);

    assertSays(
        cluster.run("n1", "meshctl", "service", "update", "--force", name),
        1,
        "keeps running unchanged",
        reason);
    cluster.sh(
        "n1",
        "meshctl service update -d --label-add a=b %1$s && meshctl exec %1$s true".formatted(name));

    cluster.sh(
        "n1",
        "meshctl service update -q --force --replicas 0 %1$s && meshctl service scale -d %1$s=1"
            .formatted(name));
    awaitSays("meshctl service ps --no-trunc " + name, 0, "Rejected", reason);
    cluster.sh("n1", "meshctl service move -d --no-copy %s n2".formatted(name));
    awaitSays("meshctl exec %s echo runs".formatted(name), 0, "runs");
    cluster.sh("n1", "meshctl service rm " + name);
  }

  @Test
  @LongTier
  void corruptRecordLetsNoSlotStartEmpty() {
    create("ledger", "entries");
    cluster.sh("n1", "meshctl service scale ledger=0");
    removeVolume("entries");
    cluster.sh("n2", "echo '{' >" + RECORD);

    cluster.sh("n1", "meshctl service scale -d ledger=1");
    awaitSays("meshctl service ps --no-trunc ledger", 0, RECORD + ".unreadable is corrupt");

    cluster.sh("n2", "rm " + RECORD + ".unreadable");
    awaitRuns("ledger", 1);
    cluster.sh("n1", "meshctl service rm ledger");
  }

  @Test
  void renamedServiceWaitsForTheRemovedWriter() {
    String hold = "until [ -e /data/release ]; do sleep 0.1; done; echo stop >>/data/runs; exit";
    createWith(
        "before",
        "src=renamed --stop-grace-period 1h",
        "sh -c 'trap \"%s\" TERM; while sleep 0.1; do :; done'".formatted(hold));
    createWith("beside", "src=renamed", "sleep 100000");
    cluster.sh("n1", "meshctl service rm before beside");

    cluster.sh(
        "n1",
        "meshctl service create -d --name after --no-resolve-image --init --mount src=renamed,dst=/data busybox sleep 100000");
    awaitSays(
        "meshctl service ps -q after | xargs docker -H unix:///run/meshd/meshd.sock inspect",
        0,
        "waiting for before.1");

    cluster.sh("n2", "touch $(docker volume inspect -f {{.Mountpoint}} renamed)/release");
    awaitRuns("after", 1);
    cluster.sh("n1", "meshctl service rm after");
  }

  @Test
  void rollbackToAFormerNodeNeedsItsVolume() {
    create("moved", "former");
    cluster.sh(
        "n1",
        "meshctl service update -d --constraint-rm node.hostname==n2 --constraint-add node.hostname==n1 --mount-add src=later,dst=/data moved");
    awaitSays("meshctl service inspect -f '{{json .LocalVolumes}}' moved", 0, "later", "n1");
    removeVolume("former");

    assertSays(
        cluster.run("n1", "meshctl", "service", "rollback", "-d", "moved"),
        1,
        "return to n2, but former no longer exists");

    cluster.sh("n2", "docker volume create former");
    cluster.sh("n1", "meshctl service rollback -d moved");
    await().untilAsserted(() -> cluster.sh("n2", "docker ps -qf volume=former | grep ."));
    cluster.sh("n1", "meshctl service rm moved");
  }

  @Test
  void acceptedVolumeIsProtectedAlthoughItsSlotOnlyReadsIt() {
    createWith("reader", "src=pages", "sleep 100000");
    cluster.sh(
        "n1", "meshctl service update -q --replicas 0 --mount-add src=pages,dst=/data,ro reader");

    // The volume exists at the first move, and is missing at the second.
    List<String> starts = List.of("true", "meshctl service scale reader=1");
    for (String start : LONG ? starts : starts.subList(0, 1)) {
      cluster.sh(
          "n1",
          "meshctl service move -q --no-copy reader n2 && %s && meshctl service scale reader=0"
              .formatted(start));
      removeVolume("pages");
      cluster.sh("n1", "meshctl service scale -d reader=1");
      awaitSays("meshctl service ps --no-trunc reader", 0, "Rejected", "pages with the data of");
      cluster.sh("n1", "meshctl service scale reader=0");
    }
    cluster.sh("n1", "meshctl service rm reader");
  }
}
