package io.meshd.testcluster.faults;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.meshd.testcluster.docker.ProjectDirectory;
import io.meshd.testcluster.harness.Cluster;

/**
 * The part of a {@link SoakRound} that has data: a Compose project that is updated, rolled back and
 * stopped, and a service that moves with its volume. Both are removed with their volumes.
 */
final class SoakData {
  private static final String COMPOSE_FILE =
      """
      services:
        db:
          image: busybox
          init: true
          command: sh -c 'echo $RELEASE >>/rows/releases; exec sleep 100000'
          volumes: [rows:/rows]
        app:
          image: busybox
          init: true
          command: sleep 100000
          depends_on: [db]
      volumes: {rows: {}}
      """;

  private static final String PROJECT =
      """
      RELEASE=one meshctl stack deploy --compose $NAME >&2
      RELEASE=two meshctl stack deploy --compose $NAME >&2
      meshctl stack rollback $NAME >&2
      meshctl stack stop $NAME >&2
      meshctl stack start $NAME >&2
      meshctl stack logs $NAME >&2
      meshctl exec ${NAME}_db cat /rows/releases | xargs
      meshctl stack rm $NAME >&2
      """;

  private static final String MOVE =
      """
      meshctl service create -q --no-resolve-image --name $NAME --init --mount src=$NAME,dst=/rows \\
        --constraint node.hostname==n3 busybox sh -c 'echo start >>/rows/starts; exec sleep 100000' >&2
      meshctl service move -q $NAME n4 >&2
      meshctl exec $NAME cat /rows/starts | xargs
      meshctl service rm $NAME >&2
      """;

  private final Cluster cluster;
  private final ProjectDirectory project;

  SoakData(Cluster cluster) {
    this.cluster = cluster;
    project = ProjectDirectory.create(cluster, "project");
    project.write("compose.yaml", COMPOSE_FILE);
  }

  /** Creates and removes the project and the service, whose names end with that number. */
  void work(int number) {
    assertEquals("one two one one", run("shop" + number, PROJECT));
    assertEquals("start start", run("store" + number, MOVE));
  }

  /** Call it when the containers of that round are gone. */
  void removeVolumes(int number) {
    cluster.sh(
        "n1",
        """
        set -e
        meshctl volume rm --force --node n3 shop%1$d_rows store%1$d
        meshctl volume rm --force --node n4 store%1$d
        meshctl node update --label-rm meshd.compose.project.shop%1$d n3
        """
            .formatted(number));
  }

  private String run(String name, String script) {
    return project.run("n3", "NAME=" + name + "\n" + script).orFail().strip();
  }
}
