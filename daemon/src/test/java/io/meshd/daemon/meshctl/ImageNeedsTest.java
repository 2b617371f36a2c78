package io.meshd.daemon.meshctl;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.meshd.daemon.rest.image.ImageNeeds;
import io.meshd.daemon.state.format.Command;
import java.util.List;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Which images the leader keeps a node's cleanup from removing. */
class ImageNeedsTest extends ReleaseOnSimulation {
  private static final String ID = "sha256:" + "1a".repeat(32);
  private static final String DIGEST = "sha256:" + "2b".repeat(32);
  private static final String DATA = "--mount src=rows,dst=/rows --constraint node.hostname==host2";

  private void create(String name, String flags, String image) {
    meshctl("service create -d --no-resolve-image --name %s %s %s".formatted(name, flags, image));
    pass(60);
  }

  private void update(String name, String flags) {
    meshctl("service update -d --no-resolve-image %s %s".formatted(flags, name));
    pass(90);
  }

  private void remove(String name) {
    meshctl("service rm " + name);
    pass(60);
  }

  private boolean needs(String... names) {
    return ImageNeeds.isNeeded(machine.state(), ID, List.of(names), simulation.now());
  }

  /** Those of app:1 to app:9 that are needed. */
  private List<Integer> versions() {
    return IntStream.rangeClosed(1, 9).filter(n -> needs("app:" + n)).boxed().toList();
  }

  @ParameterizedTest
  @CsvSource({
    "nginx, nginx:latest, true",
    "docker.io/library/nginx:1, nginx:1, true",
    "index.docker.io/team/app, team/app:latest, true",
    "library/nginx:1, nginx:1, true",
    "host:5000/app, host:5000/app:latest, true",
    "nginx:1@DIGEST, nginx@DIGEST, true",
    "mirror/nginx@DIGEST, nginx@DIGEST, true",
    "nginx@ID, other:1, true",
    "ID, other:1, true",
    "sha256:1a1a1a1a1a1a, other:1, true",
    "nginx:1@DIGEST, nginx:1, false",
    "nginx:1, nginx:10, false",
    "host:5000/app, app:latest, false"
  })
  void referenceMatchesInEverySpelling(String ofSpec, String ofImage, boolean needed) {
    create("web", "--replicas 0", ofSpec.replace("DIGEST", DIGEST).replace("ID", ID));
    assertEquals(needed, needs(ofImage.replace("DIGEST", DIGEST)));
  }

  @Test
  void presentAndPreviousSpecAreNeeded() {
    create("web", "--replicas 1", "app:1");
    update("web", "--image app:2");
    update("web", "--image app:3");
    assertEquals(List.of(2, 3), versions());
    remove("web");
    assertEquals(List.of(), versions());
  }

  @Test
  void mountedImageIsNeeded() {
    create("web", "--replicas 0 --mount type=image,src=app:2,dst=/files", "app:1");
    assertEquals(List.of(1, 2), versions());
  }

  @Test
  void specThatAStackRollbackRestoresIsNeeded() {

    for (int version = 1; version <= 3; version++) {
      givenStack(
          "web: {Script: v1, TaskTemplate: {ContainerSpec: {Image: 'app:%d'}}}".formatted(version));
    }
    update("s_web", "--force");
    update("s_web", "--replicas 2");
    assertEquals(List.of(2, 3), versions());
  }

  @Test
  void taskThatFailedUpdatesHaveLeftIsNeeded() {
    create("web", "--update-order start-first", "app:1");
    update("web", "--image app:2 --args rejected");
    update("web", "--image app:3");
    assertEquals(List.of(1, 2, 3), versions());
  }

  @Test
  void lastImageOfARemovedServiceIsNeededAsLongAsItsVolume() {
    create("db", DATA, "app:1");
    update("db", "--image app:2");
    remove("db");
    assertEquals(List.of(2), versions());
    assertFalse(machine.state().nodes().toString().contains("app:2"), "workers get the nodes");

    create("db", DATA, "app:3");
    remove("db");
    create("backup", DATA, "app:4");
    remove("backup");
    assertEquals(List.of(3, 4), versions());

    machine.done(new Command.ForgetVolumes(simulation.at(), "n2", List.of("rows")));
    assertEquals(List.of(), versions());
  }

  @Test
  void serviceWithDataNeedsAllItsVersionsWhileItsUpdateFails() {
    create("db", DATA, "app:1");
    update("db", "--image app:2 --args exit=1");
    update("db", "--image app:3");
    assertTrue(needs("app:1") && needs("app@" + DIGEST));
    assertFalse(needs("other:1"));
    update("db", "--image app:4 --args v1");
    assertEquals(List.of(3, 4), versions());
  }

  @ParameterizedTest
  @CsvSource({"stack stop s, stack start -d s", "service scale s_db=0, service scale -d s_db=1"})
  void stopAndStartAfterFailedUpdatesKeepAllVersions(String stop, String start) {
    create("s_db", DATA + " --label com.docker.stack.namespace=s", "app:1");
    update("s_db", "--image app:2 --args exit=1");
    update("s_db", "--image app:3");
    for (String command : List.of(stop, start)) {
      meshctl(command);
      pass(30);
      assertTrue(needs("app:1"), command);
    }
  }

  @Test
  void crashLoopIsNoProofThatAVersionWorks() {
    create("db", DATA, "app:1");
    update("db", "--image app:2 --args exit=1");
    update("db", "--image app:3");
    meshctl("service scale db=0");
    scriptNewTasks("run=20s exit=1");
    meshctl("service scale -d db=1");
    for (int second = 0; second < 120; second += 3) {
      pass(3);
      assertTrue(needs("app:1"), "after " + second + " s");
    }
  }

  @Test
  void completedJobWithDataNeedsNoOlderVersions() {
    create("backup", DATA + " --mode replicated-job", "app:1 run=1s");
    update("backup", "--image app:2");
    update("backup", "--image app:3");
    assertEquals(List.of(2, 3), versions());
  }

  @Test
  void imageThatWroteTheDataOutlastsFailedUpgrades() {
    create("db", DATA, "app:1");
    update("db", "--image app:2 --args exit=1");
    remove("db");
    create("db", DATA, "app:3 exit=1");
    remove("db");
    assertEquals(List.of(1, 2, 3), versions());
    create("db", DATA, "app:4");
    remove("db");
    assertEquals(List.of(4), versions());
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      value = {
        "--mount type=bind,src=/rows,dst=/rows | true",
        "--mount src=rows,dst=/rows --mode global | true",
        "--mount src=rows,dst=/rows --replicas 2 | true",
        "--mount src=rows,dst=/rows,volume-opt=type=nfs | true",
        "--mount src=rows,dst=/rows,readonly | false",
        "--mount dst=/rows | false",
        "--mount type=bind,src=/run/docker.sock,dst=/socket --mode global | false",
        "--mount src=rows,dst=/rows --label io.meshd.disposable-data=true | false"
      })
  void lastImageIsNeededIfTheServiceHasWrittenData(String flags, boolean needed) {
    create("db", flags, "app:1");
    remove("db");
    assertEquals(needed, needs("app:1"));
  }
}
