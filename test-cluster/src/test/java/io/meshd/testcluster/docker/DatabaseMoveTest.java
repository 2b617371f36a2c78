package io.meshd.testcluster.docker;

import static io.meshd.testcluster.harness.CommandWait.await;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.meshd.testcluster.docs.RecipeImages;
import io.meshd.testcluster.harness.Cluster;
import io.meshd.testcluster.harness.CommandResult;
import io.meshd.testcluster.harness.LongTier;
import java.util.List;
import org.junit.jupiter.api.Test;

/** Moves a real PostgreSQL of 1 GB, also after killing the command and each daemon. */
@LongTier
class DatabaseMoveTest {
  private static final String ROWS =
      """
      create table t (n int, body text);
      alter table t alter body set storage plain;
      insert into t select n, repeat(md5(n::text), 125) from generate_series(1, 250000) n
      """;

  private static final String CHECKSUM =
      "select count(*), md5(string_agg(md5(body), '' order by n)) from t";

  @Test
  void databaseArrivesUnchangedAfterEachInterruption() throws InterruptedException {
    // Other tests' daemons lack the optimizing compiler, and so encrypt ten times slower.
    try (Cluster cluster = Cluster.up(getClass(), "--docker", "--env", "MESHD_OPTS=-Xms96m")) {
      MovedVolumes moves = new MovedVolumes(cluster);
      new RecipeImages(cluster).loadShop();
      cluster.sh("n1", "echo secret | meshctl secret create password -");
      moves.createOn(
          "n2",
          "db",
          "--secret password -e POSTGRES_PASSWORD_FILE=/run/secrets/password --stop-signal SIGINT"
              + " --stop-grace-period 2m --mount src=rows,dst=/var/lib/postgresql/data postgres:17");
      await().untilAsserted(() -> sql(cluster, "n2", "select 1").orFail());
      sql(cluster, "n2", ROWS).orFail();
      sql(cluster, "n2", "vacuum freeze").orFail();
      String size = sql(cluster, "n2", "select pg_relation_size('t')").orFail();
      assertTrue(Long.parseLong(size) >= 1_000_000_000, size);
      String checksum = sql(cluster, "n2", CHECKSUM).orFail();

      String from = "n2";
      for (String victim : List.of("nothing", "command", "source", "target", "leader")) {
        String to = from.equals("n2") ? "n3" : "n2";
        if (!victim.equals("nothing")) {
          interrupt(moves, victim, from, to);
        }
        moves.meshctl("service move db " + to).orFail();

        await(victim).untilAsserted(() -> sql(cluster, to, "select 1").orFail());
        assertEquals(checksum, sql(cluster, to, CHECKSUM).orFail(), victim);
        assertEquals(tableFiles(moves, from), tableFiles(moves, to), victim);
        moves.awaitNoHelpers("n2", "n3");
        moves.remove(from, "rows");
        from = to;
      }
    }
  }

  /** Interrupts a move, and waits until the database runs on its old node again. */
  private static void interrupt(MovedVolumes moves, String victim, String from, String to)
      throws InterruptedException {
    Process command = moves.startMove("db", "rows", from, to);
    if (victim.equals("command")) {
      MovedVolumes.kill(command);
    } else {
      String node = victim.equals("source") ? from : victim.equals("target") ? to : "n1";
      moves.cluster().kill(node);
      assertEquals(1, command.waitFor(), victim);
      moves.cluster().start(node);
      List.of("n1", "n2", "n3").forEach(moves::awaitReady);
    }
    moves.awaitUndone("db", from, to);
    moves.in(from, "rows", "rm zz");
  }

  /** The checksums of the table's files, which reading the frozen table does not change. */
  private static String tableFiles(MovedVolumes moves, String node) {
    return moves.in(node, "rows", "find base -size +100M | sort | xargs cksum");
  }

  private static CommandResult sql(Cluster cluster, String node, String statements) {
    String psql = "docker run --rm --network container:$(docker ps -q -f volume=rows) shop-app ";
    String program = cluster.script("lib/conda-unpack", "postgresql=17").orFail() + "/bin/psql";
    return cluster.run(
        node, "sh", "-c", psql + program + " -qAt -h 127.0.0.1 -U postgres -c \"$0\"", statements);
  }
}
