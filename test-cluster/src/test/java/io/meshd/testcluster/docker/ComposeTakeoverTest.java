package io.meshd.testcluster.docker;

import static io.meshd.testcluster.docker.ProjectDirectory.assertSays;
import static io.meshd.testcluster.harness.CommandWait.await;
import static org.junit.jupiter.api.Assertions.assertEquals;

import io.meshd.testcluster.docs.RecipeImages;
import io.meshd.testcluster.harness.Cluster;
import io.meshd.testcluster.harness.LongTier;
import io.meshd.testcluster.harness.Scenario;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.Order;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** A web application with PostgreSQL moves from Compose to three nodes, and is updated there. */
@Scenario
@LongTier
@Tag("newest-clients")
class ComposeTakeoverTest {
  private static final String PROJECT =
      """
      x-app: &app
        image: shop-app
        init: true
        environment: {PGHOST: db, PGUSER: postgres, PGPASSWORD: "${PASSWORD}", VERSION: "${VERSION}", PATH: "${BIN}:/bin"}
        depends_on: {migrate: {condition: service_completed_successfully}}
      services:
        db:
          image: postgres:17
          restart: always
          stop_signal: SIGINT
          environment: {POSTGRES_PASSWORD_FILE: /run/secrets/password}
          secrets: [password]
          volumes: ["rows:/var/lib/postgresql/data"]
          healthcheck: {test: "pg_dump -U postgres -s", interval: 2s, retries: 100}
        migrate:
          <<: *app
          command: [psql, -c, "${MIGRATION}"]
          depends_on: {db: {condition: service_healthy}}
        web:
          <<: *app
          command: httpd -f -h /www
          volumes: ["./www:/www/cgi-bin:ro", "uploads:/uploads"]
        worker:
          <<: *app
          command: sh -c 'echo $$VERSION >>/uploads/seen; exec sleep 100000'
          volumes: ["uploads:/uploads"]
        proxy:
          image: busybox
          init: true
          command: nc -ll -p 80 -e nc web 80
          ports: ["8080-8082:80"]
          deploy: {replicas: 3}
      volumes: {rows: {}, uploads: {}}
      secrets: {password: {environment: PASSWORD}}
      """;

  private static final String VISIT =
      """
      #!/bin/sh
      echo
      echo v$VERSION $(psql -qAt -c 'insert into visits default values returning *') $(cat /uploads/seen)
      """;

  private static final String CREATE = "create table if not exists visits (n serial)";

  private final Cluster cluster =
      Cluster.up(ComposeTakeoverTest.class, "--docker", "--managers", "3");
  private final ProjectDirectory project = ProjectDirectory.create(cluster, "shop");

  @AfterAll
  void down() {
    cluster.close();
  }

  private void release(int version, String migration) {
    String postgres = cluster.script("lib/conda-unpack", "postgresql=17").orFail();
    project.write(
        ".env",
        "PASSWORD=gulliver\nVERSION=%d\nMIGRATION=%s\nBIN=%s/bin\n"
            .formatted(version, migration, postgres));
  }

  private String visit(String node) {
    return cluster
        .sh("client", "curl -fsS -m60 " + Cluster.address(node) + ":8080/cgi-bin/visit")
        .strip();
  }

  @Test
  @Order(1)
  void takesOverTheData() {
    new RecipeImages(cluster).loadShop();
    project.write("compose.yaml", PROJECT);
    project.write("visit", VISIT);
    release(1, CREATE);
    project.sh("install -D visit www/visit; docker-compose up -d");
    await()
        .untilAsserted(
            () ->
                project.sh(
                    "docker-compose exec -T web sh -c 'test -s /uploads/seen && netstat -ltn | grep :80'"));
    assertEquals("v1 1 1", visit("n1"));
    project.sh("docker-compose down");
    project.write(
        "loose.yaml",
        "services: {db: {deploy: {placement: {constraints: [node.role == manager]}}}}");
    assertSays(
        project.deploy("n1", "-c compose.yaml -c loose.yaml"),
        1,
        "volume shop_rows is on this node",
        "node.hostname == n1");

    assertSays(project.deploy("n1", ""), 0, "shop_db is tied to n1", "shop_worker is tied to n1");
    assertEquals("v1 2 1 1", visit("n3"));
    assertEquals(
        "n1 n2 n3",
        project.sh("meshctl service ps --format '{{.Node}}' shop_proxy | sort | xargs"));
  }

  @Test
  @Order(2)
  void failedMigrationStartsTheOldVersionAgain() {
    release(2, "alter table mistyped add shop int");
    assertSays(project.deploy("n1", ""), 1, "shop_migrate", "deploy again: shop_web, shop_worker");
    await()
        .untilAsserted(
            () ->
                assertEquals(
                    "1 1 1",
                    project.sh(
                        "meshctl exec shop_web sh -c 'netstat -ltn | grep -q :80 && xargs </uploads/seen'")));
    assertEquals("v1 3 1 1 1", await().until(() -> visit("n2"), _ -> true));
  }

  @Test
  @Order(3)
  void anotherManagerUpdatesItOnTheSameNode() {
    release(2, "alter table visits add shop int default 7");
    project.sh("mkdir copy; cp -r .env compose.yaml www copy");
    assertSays(project.deploy("n2", "-c copy/compose.yaml"), 1, "changed bind source");
    assertSays(project.deploy("n2", ""), 0, "shop_db is tied to n1");
    assertEquals("v2 4|7 1 1 1 2", visit("n2"));
    project.sh("meshctl stack rm shop");
    assertSays(project.deploy("n2", ""), 1, "puts the project's data on n1");
  }

  @Test
  @Order(4)
  void tagThatMovesInItsRegistryUpgradesNothingUnasked() {
    ProjectDirectory tagged = ProjectDirectory.create(cluster, "tagged");
    tagged.write(
        "registry.yml", "{version: 0.1, storage: {inmemory: {}}, http: {addr: '127.0.0.1:5000'}}");
    tagged.write(
        "compose.yaml",
        "services: {db: {image: '127.0.0.1:5000/db', init: true, command: sleep 100000, volumes: [/data]}}");
    Process registry =
        cluster.background(
            tagged.path().resolve("log"),
            "n1",
            "docker-registry",
            "serve",
            tagged.path() + "/registry.yml");
    try {
      await().untilAsserted(() -> tagged.sh("curl -fsS 127.0.0.1:5000/v2/"));
      tagged.sh(
          "docker create --name seed busybox; for v in 1 2; do docker commit -c \"ENV VERSION=$v\" seed 127.0.0.1:5000/db:$v; docker push 127.0.0.1:5000/db:$v; docker rmi 127.0.0.1:5000/db:$v; done");
      moveLatest(tagged, 1);
      tagged.sh("docker-compose pull");
      moveLatest(tagged, 2);
      assertEquals("1", deployedVersion(tagged, ""));
      assertEquals("2", deployedVersion(tagged, "--resolve-image always"));
      moveLatest(tagged, 1);
      assertEquals("2", deployedVersion(tagged, ""));
      tagged.sh("meshctl service rm tagged_db");
      assertEquals("2", deployedVersion(tagged, ""));
    } finally {
      registry.destroy();
    }
  }

  private static void moveLatest(ProjectDirectory project, int version) {
    project.sh(
        """
        url=127.0.0.1:5000/v2/db/manifests
        curl -fsS -o manifest -H Accept:application/vnd.docker.distribution.manifest.v2+json,application/vnd.oci.image.manifest.v1+json $url/%d
        curl -fsS -T manifest -H "Content-Type: $(jq -r .mediaType manifest)" $url/latest
        """
            .formatted(version));
  }

  private static String deployedVersion(ProjectDirectory project, String flags) {
    project.deploy("n1", flags).orFail();
    return project.sh("meshctl exec tagged_db sh -c 'echo $VERSION'");
  }
}
