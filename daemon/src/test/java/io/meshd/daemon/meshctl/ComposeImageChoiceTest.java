package io.meshd.daemon.meshctl;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.meshd.api.Paths;
import io.meshd.api.http.ExecFrames;
import io.meshd.daemon.http.Exchange;
import io.meshd.daemon.http.Routes.Access;
import io.meshd.daemon.state.TaskRecord;
import java.io.OutputStream;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.ConcurrentHashMap;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/**
 * The version of an image that a deploy chooses. A version is a digit, with which its digest and
 * its ID end. {@code ComposeImagesTest} has a real Engine and registry.
 */
class ComposeImageChoiceTest extends ComposeOnSimulation {
  private static final String TAG = "image:latest";
  private static final String LOOKUP = "/distribution/{image}/json";

  /** The versions in the manager's Engine, by each of their references. */
  private final Map<String, Integer> stored = new ConcurrentHashMap<>();

  /** The version that has the tag in the registry. */
  private volatile int released = 1;

  @BeforeEach
  void serveImages() {
    hasEngine = true;
    images = this::inspect;
    serve(
        LOOKUP,
        exchange -> {
          String image = exchange.param("image");
          int version = image.equals(TAG) ? released : version(image);
          return Map.of("Descriptor", Map.of("digest", digest(version)));
        });
    server
        .routes()
        .add(
            Access.LOCAL,
            "POST",
            "/images/create",
            exchange -> {
              tag(released);
              exchange.respond(200, Map.of("status", "pulled"));
            });
  }

  private static String digest(int version) {
    return "sha256:" + "d".repeat(63) + version;
  }

  private static String id(int version) {
    return "sha256:" + "a".repeat(63) + version;
  }

  private static int version(String reference) {
    return Integer.parseInt(reference.substring(reference.length() - 1));
  }

  private @Nullable Object inspect(String reference) {
    Integer version = stored.get(reference);
    return version == null
        ? null
        : Map.of("Id", id(version), "RepoDigests", List.of("image@" + digest(version)));
  }

  private void tag(int version) {
    Stream.of(TAG, TAG + "@" + digest(version), id(version))
        .forEach(reference -> stored.put(reference, version));
  }

  private String versions(String... services) {
    return Stream.of(services)
        .map(service -> "" + version(spec("s_" + service).findPath("Image").asText()))
        .collect(Collectors.joining(" "));
  }

  private void assertWarnsOfFailedLookup(String project) {
    failing.add(LOOKUP);
    MeshctlResult result = compose(project);
    failing.clear();
    assertTrue(
        (result.orFail() + result.err()).matches("(?s).*cannot look up.*--with-registry-auth.*"),
        result::toString);
  }

  @Test
  void onePullPolicyUpgradesAllServicesOfAnImageAndAFailedLookupNone() {
    String project = "{a: {}, b: {pull_policy: always}}";
    compose(project).orFail();
    released = 2;
    assertWarnsOfFailedLookup(project);
    assertEquals("1 1", versions("a", "b"));
    compose(project).orFail();
    assertEquals("2 2", versions("a", "b"));
  }

  @Test
  void deployAfterAFailedLookupPinsTheTag() {
    assertWarnsOfFailedLookup("app: {scale: 0}");
    compose("app: {scale: 0}").orFail();
    assertEquals(TAG + "@" + digest(1), spec("s_app").findPath("Image").asText());
  }

  @Test
  void upgradeThatHasFailedHalfwayIsResumedAndOutlastsTheStack() {
    String project =
        """
        migrate: {command: [run=1s, exit=%d]}
        app: {scale: 0, depends_on: {migrate: {condition: service_completed_successfully}}}
        """;
    compose(project.formatted(0)).orFail();
    released = 2;
    compose(project.formatted(1), "--resolve-image always").assertFails("s_migrate");
    assertEquals("2 1", versions("migrate", "app"));
    assertEquals(2, stored.get(TAG));

    // The old version is now the one that was changed last.
    meshctl("service update -d --label-add touched=true s_app");
    released = 3;
    compose(project.formatted(0)).orFail();
    assertEquals("2 2", versions("migrate", "app"));

    meshctl("service rm s_migrate s_app");
    compose("app: {}").orFail();
    assertEquals("2", versions("app"));
  }

  @Test
  void servicesFollowTheTagOfTheProjectsNodeAndNeverMoveIt() {
    String project = "{a: {}, b: {}}";
    compose(project).orFail();
    released = 2;
    compose(project).orFail();
    assertEquals("1 1", versions("a", "b"));

    for (int version : List.of(2, 1)) {
      tag(version);
      compose(project).orFail();
      assertEquals(version + " " + version, versions("a", "b"));
      assertEquals(version, stored.get(TAG));
    }
  }

  @Test
  void oneOffTaskGetsAMovedTagOnlyFromTheFiles() {
    String project = "web: {pull_policy: never}";
    server
        .routes()
        .add(
            Access.LOCAL,
            "POST",
            Paths.TASK + "run",
            exchange -> {
              Exchange.Upgraded client = exchange.upgrade("application/octet-stream");
              new ExecFrames(client.out()).write(ExecFrames.EXIT, "0");
              client.in().transferTo(OutputStream.nullOutputStream());
            });
    tag(1);
    compose(project).orFail();
    tag(2);

    meshctl("service run s_web run=9s");
    assertEquals(1, versionOfOneOff());
    pass(60);
    run("service run --compose s_web run=9s", new ResolvedProject(project, "{}")).orFail();
    assertEquals(2, versionOfOneOff());
    assertEquals("1", versions("web"));
  }

  private int versionOfOneOff() {
    TaskRecord task = simulation.tasks(TaskRecord::oneOff).getFirst();
    return version(Objects.requireNonNull(task.spec().containerSpec().image()));
  }
}
