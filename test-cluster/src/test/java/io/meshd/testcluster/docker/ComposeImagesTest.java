package io.meshd.testcluster.docker;

import static io.meshd.testcluster.docker.ProjectDirectory.assertSays;
import static io.meshd.testcluster.harness.CommandWait.await;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;

import io.meshd.testcluster.harness.Cluster;
import io.meshd.testcluster.harness.LongTier;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;

/**
 * The versions of images that {@code stack deploy --compose} chooses. Where the spec shows the
 * choice, services have no replicas, so that a deploy need not wait.
 */
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
@Tag("newest-clients")
class ComposeImagesTest {
  private static final String REGISTRY = "127.0.0.1:5000";
  private static final String API = "curl -fsS -u ann:gulliver " + REGISTRY + "/v2/";
  private static final String MANIFEST = "application/vnd.docker.distribution.manifest";
  private static final String LOGIN = "--with-registry-auth";
  private static final String BUILD = "DOCKER_HOST=unix:///run/docker.sock docker-compose build";

  private final Cluster cluster = Cluster.up(ComposeImagesTest.class, "--docker", "--nodes", "1");
  private final ProjectDirectory registry = ProjectDirectory.create(cluster, "registry");
  private final String own = registry.sh("docker version -f {{.Server.Arch}}");
  private final String foreign = own.equals("amd64") ? "arm64" : "amd64";
  private final Process server = startRegistry();

  private Process startRegistry() {
    registry.sh("htpasswd -Bbn ann gulliver >users");
    registry.write(
        "registry.yml",
        "{version: 0.1, storage: {inmemory: {}}, http: {addr: '%s'}, auth: {htpasswd: {realm: test, path: %s/users}}}"
            .formatted(REGISTRY, registry.path()));
    return cluster.background(
        registry.path().resolve("log"),
        "n1",
        "docker-registry",
        "serve",
        registry.path() + "/registry.yml");
  }

  @BeforeAll
  void logIn() {
    await().untilAsserted(() -> registry.sh(API));
    registry.sh("echo gulliver | docker login -u ann --password-stdin " + REGISTRY);
    registry.sh("docker create --name seed busybox");
  }

  @AfterAll
  void down() {
    server.destroy();
    cluster.close();
  }

  /** {@code services}: a YAML map, in which IMAGE stands for the project's own repository. */
  private ProjectDirectory project(String name, String services) {
    ProjectDirectory project = ProjectDirectory.create(cluster, name);
    write(project, services);
    return project;
  }

  private static void write(ProjectDirectory project, String services) {
    project.write("compose.yaml", "services: " + services.replace("IMAGE", image(project)));
  }

  private static String image(ProjectDirectory project) {
    return REGISTRY + "/" + project.path().getFileName();
  }

  /** Publishes a version under its number and as latest, and leaves the node's images alone. */
  private static void release(ProjectDirectory project, int version) {
    project.sh(
        """
        docker commit -c 'ENV VERSION=%1$d' -c 'VOLUME /data/' seed %2$s:%1$d
        docker push %2$s:%1$d; docker rmi %2$s:%1$d
        %3$s%4$s/manifests/%1$d -o manifest -H Accept:%5$s.v2+json,application/vnd.oci.image.manifest.v1+json
        %3$s%4$s/manifests/latest -T manifest -H "Content-Type:$(jq -r .mediaType manifest)"
        """
            .formatted(version, image(project), API, project.path().getFileName(), MANIFEST));
  }

  /** The versions that the manager's Engine has under the services' references. */
  private static String versions(ProjectDirectory project, String... services) {
    return project.sh(
        """
        for image in $(meshctl service inspect -f {{.Spec.TaskTemplate.ContainerSpec.Image}} %s); do
          docker image inspect -f {{.Config.Env}} $image | grep -o 'VERSION=.' | cut -d= -f2
        done | xargs
        """
            .formatted(String.join(" ", services)));
  }

  private static String platforms(ProjectDirectory project) {
    return project.sh(
        "meshctl service inspect -f '{{range .Spec.TaskTemplate.Placement.Platforms}}{{.Architecture}} {{end}}' %s_app"
            .formatted(project.path().getFileName()));
  }

  @Test
  void deployPullsTheImageAndThenKnowsItsVolumes() {
    ProjectDirectory project = project("pulled", "{app: {image: IMAGE, scale: 0}}");
    release(project, 1);
    project.deploy("n1", "--dry-run " + LOGIN).orFail();
    // The pull that times out has its own image, because the Engine may still complete it.
    ProjectDirectory late = project("timedout", "{app: {image: IMAGE, scale: 0}}");
    release(late, 1);
    assertSays(late.deploy("n1", "--timeout 1ns " + LOGIN), 1, "was not pulled within 1ns");
    assertEquals("", late.sh("meshctl service ls -qf name=timedout"));

    release(project, 2);
    assertSays(
        project.run(
            "n1", "meshctl stack deploy --compose -d -c - " + LOGIN + " pulled <compose.yaml"),
        0,
        "Pulling image " + image(project) + ":latest");
    assertEquals(
        "/data",
        project.sh(
            "meshctl service inspect pulled_app | jq -r '.[].Spec.TaskTemplate.ContainerSpec.Mounts[].Target'"));
    assertEquals("2", versions(project, "pulled_app"));

    project.sh("docker rmi -f $(docker images -q " + image(project) + ")");
    assertSays(project.deploy("n1", "-d"), 0, "WARNING: cannot pull image");
    write(project, "{app: {image: IMAGE, scale: 0, pull_policy: never}}");
    assertFalse(project.deploy("n1", "-d " + LOGIN).orFail().contains("Pulling"));
  }

  @Test
  @LongTier
  void onePullPolicyUpgradesAllServicesOfAnImageAndAFailedLookupNone() {
    ProjectDirectory project =
        project(
            "shared",
            "{a: {image: IMAGE, scale: 0}, b: {image: IMAGE, scale: 0, pull_policy: always}}");
    release(project, 1);
    project.deploy("n1", "-d " + LOGIN).orFail();
    release(project, 2);
    assertSays(project.deploy("n1", "-d"), 0, "cannot look up image", LOGIN);
    assertEquals("1 1", versions(project, "shared_a", "shared_b"));
    project.deploy("n1", "-d " + LOGIN).orFail();
    assertEquals("2 2", versions(project, "shared_a", "shared_b"));
  }

  @Test
  @LongTier
  void upgradeThatHasFailedHalfwayIsResumedAndOutlastsTheStack() {
    String services =
        """
        {migrate: {image: IMAGE, command: '%s'},
         app: {image: IMAGE, scale: 0, depends_on: {migrate: {condition: service_completed_successfully}}}}
        """;
    ProjectDirectory project = project("resumed", services.formatted("true"));
    release(project, 1);
    project.deploy("n1", "-d " + LOGIN).orFail();
    release(project, 2);
    write(project, services.formatted("false"));
    assertSays(project.deploy("n1", "--resolve-image always " + LOGIN), 1, "resumed_migrate");
    assertEquals("2 1", versions(project, "resumed_migrate", "resumed_app"));
    assertSays(project.run("n1", "docker image inspect " + image(project)), 0, "VERSION=2");

    // The old version is now the one that was changed last.
    project.sh("meshctl service update -d --label-add touched=true resumed_app");
    release(project, 3);
    write(project, services.formatted("true"));
    project.deploy("n1", "-d").orFail();
    assertEquals("2 2", versions(project, "resumed_migrate", "resumed_app"));

    project.sh("meshctl service rm resumed_migrate resumed_app");
    write(project, "{app: {image: IMAGE, scale: 0}}");
    project.deploy("n1", "-d " + LOGIN).orFail();
    assertEquals("2", versions(project, "resumed_app"));
  }

  @Test
  void deployWithTheForgottenLoginPinsTheTag() {
    ProjectDirectory project = project("retried", "{app: {image: IMAGE, scale: 0}}");
    release(project, 1);
    assertSays(project.deploy("n1", "-d"), 0, "cannot look up image", LOGIN);
    project.deploy("n1", "-d " + LOGIN).orFail();
    assertSays(project.run("n1", "meshctl service inspect retried_app"), 0, ":latest@sha256:");
    assertEquals("1", versions(project, "retried_app"));
  }

  @Test
  @LongTier
  void servicesFollowTheTagOfTheProjectsNodeAndNeverMoveIt() {
    ProjectDirectory project =
        project("moved", "{a: {image: IMAGE, scale: 0}, b: {image: IMAGE, scale: 0}}");
    release(project, 1);
    project.deploy("n1", "-d " + LOGIN).orFail();
    release(project, 2);
    project.deploy("n1", "-d " + LOGIN).orFail();
    assertEquals("1 1", versions(project, "moved_a", "moved_b"));

    project.sh("docker tag %s earlier; docker-compose pull".formatted(image(project)));
    project.deploy("n1", "-d").orFail();
    assertEquals("2 2", versions(project, "moved_a", "moved_b"));
    project.sh("docker tag earlier " + image(project));
    project.deploy("n1", "-d").orFail();
    assertEquals("1 1", versions(project, "moved_a", "moved_b"));
    assertSays(project.run("n1", "docker image inspect " + image(project)), 0, "VERSION=1");
  }

  @Test
  void buildHasAnUnderscoreInCompatibilityMode() {
    ProjectDirectory project = project("compatible", "{app: {build: ., scale: 0}}");
    project.write(".env", "COMPOSE_COMPATIBILITY=true");
    project.write("Dockerfile", "FROM busybox\nENV VERSION=1");
    project.write(".dockerignore", "*");
    project.sh(BUILD);
    project.deploy("n1", "-d").orFail();
    assertEquals("1", versions(project, "compatible_app"));
  }

  @Test
  void serviceHasTheRegistrysPlatformsUnlessItNamesOne() {
    ProjectDirectory project =
        project("both", "{app: {image: IMAGE, platform: linux/" + foreign + "}}");
    release(project, 1);
    project.sh(
        """
        jq -n --arg type $(jq -r .mediaType manifest) --arg size $(wc -c <manifest) --arg hash $(sha256sum manifest | cut -c-64) '
          {schemaVersion: 2, mediaType: "%1$s.list.v2+json", manifests: [("amd64", "arm64") |
            {mediaType: $type, size: ($size | tonumber), digest: ("sha256:" + $hash),
             platform: {os: "linux", architecture: .}}]}' >index
        %2$sboth/manifests/latest -T index -H Content-Type:%1$s.list.v2+json
        docker pull %3$s
        """
            .formatted(MANIFEST, API, image(project)));
    assertSays(project.deploy("n1", "--dry-run " + LOGIN), 1, "app.platform: needs " + foreign);

    write(project, "{app: {image: IMAGE, scale: 0, platform: linux/" + foreign + "}}");
    project.deploy("n1", "-d " + LOGIN).orFail();
    assertEquals(foreign, platforms(project));
    write(project, "{app: {image: IMAGE, scale: 0}}");
    project.deploy("n1", "-d").orFail();
    assertEquals("amd64 arm64", platforms(project));
  }

  /** The image only claims the other platform, so the test needs no emulator. */
  @Test
  void foreignImageOfTheProjectsNodeRuns() {
    ProjectDirectory project =
        project(
            "emulated",
            "{app: {image: foreign, platform: linux/%s, command: /bin/true}}".formatted(foreign));
    project.sh(
        """
        docker export seed >layer.tar
        jq -n --arg hash $(sha256sum layer.tar | cut -c-64) '{os: "linux", architecture: "%s",
          config: {}, rootfs: {type: "layers", diff_ids: ["sha256:" + $hash]}}' >config.json
        jq -n '[{Config: "config.json", RepoTags: ["foreign:latest"], Layers: ["layer.tar"]}]' >manifest.json
        tar -c layer.tar config.json manifest.json | docker load
        """
            .formatted(foreign));
    assertSays(project.deploy("n1", ""), 0, "1/1 complete");
  }

  @Test
  void buildIsDeployedUnderComposesNameAndAgainWhenItChanges() {
    ProjectDirectory project =
        project("source", "{app: {build: ., scale: 0}, named: {build: ., image: IMAGE, scale: 0}}");
    String deploy = "meshctl stack deploy --compose -d built";
    assertSays(
        project.run("n1", deploy),
        1,
        "services.app.build: image source-app:latest is missing",
        "services.named.build",
        "run `docker compose build`");
    for (String version : new String[] {"1", "2"}) {
      project.write("Dockerfile", "FROM busybox\nENV VERSION=" + version);
      project.write(".dockerignore", "*");
      project.sh(BUILD);
      project.sh(deploy);
      assertEquals(version + " " + version, versions(project, "built_app", "built_named"));
    }
    project.sh("docker commit -c 'ENV VERSION=3' seed built-app");
    assertSays(project.run("n1", deploy), 0, "has both built-app and source-app");
    assertEquals("3 2", versions(project, "built_app", "built_named"));
  }

  @Test
  @LongTier
  void olderBuildOnTheNodeDoesNotUndoAnUpgradeFromTheRegistry() {
    ProjectDirectory project = project("pushed", "{app: {build: ., image: IMAGE, scale: 0}}");
    project.sh("docker commit -c 'ENV VERSION=1' seed " + image(project));
    project.deploy("n1", "-d").orFail();
    release(project, 2);
    project.deploy("n1", "-d --resolve-image always " + LOGIN).orFail();
    project.deploy("n1", "-d").orFail();
    assertEquals("2", versions(project, "pushed_app"));
  }
}
