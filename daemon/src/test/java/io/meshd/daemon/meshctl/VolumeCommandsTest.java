package io.meshd.daemon.meshctl;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.meshd.daemon.http.ApiException;
import io.meshd.daemon.state.NodeCondition;
import io.meshd.daemon.state.NodeRecord;
import io.meshd.daemon.state.ServiceRecord;
import io.meshd.daemon.state.SlotMove;
import io.meshd.daemon.state.format.Command;
import io.meshd.daemon.state.machine.RestoredState;
import io.meshd.daemon.state.machine.StateMachine;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.List;
import java.util.Objects;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/**
 * What {@code volume ls} and {@code rm} decide. host2 and host3 have the volume rows, and host1 has
 * no Engine. {@code ClusterVolumesTest} has real Engines.
 */
class VolumeCommandsTest extends MeshctlOnSimulation {
  private static final String ROWS = "--mount src=rows,dst=/rows";

  private volatile String volume = "rows";
  private volatile String driver = "local";
  private volatile String withoutTheCall = "";

  @Override
  protected InputStream fromNode(NodeRecord node, String path, Duration limit) throws IOException {
    if (node.hostname().equals(withoutTheCall)) {
      throw new IOException("page not found", new ApiException(404, "page not found"));
    }
    if (!path.contains("/volumes/list") && !path.contains("/volumes/remove")) {
      return super.fromNode(node, path, limit);
    }
    String list =
        "{\"volumes\":[{\"name\":\"%s\",\"driver\":\"%s\",\"copy\":true,\"users\":[]}],\"warnings\":[]}"
            .formatted(volume, driver);
    String response = path.contains("/list") ? list : "\"rows\"";
    return new ByteArrayInputStream(response.getBytes(StandardCharsets.UTF_8));
  }

  @BeforeEach
  void givenDatabaseOnHost2() {
    meshctl("node update --availability pause host1");
    meshctl("node update --availability pause host3");
    givenService("db", ROWS, "v1");
    meshctl("node update --availability active host3");
  }

  private void beginMoveToHost3() {
    String at = simulation.at();
    SlotMove move = new SlotMove("m", "n2", "n3", List.of("rows"), SlotMove.Phase.COPYING, at);
    machine.done(new Command.BeginMove(at, machine.service("db").id(), 1, move));
    pass(60);
  }

  private void endMove() {
    machine.done(new Command.EndMove(simulation.at(), machine.service("db").id(), 1, "m", false));
    pass(60);
  }

  private void assertListed(String... rows) {
    assertEquals(
        List.of(rows),
        meshctl("volume ls --format {{.Node}}/{{.Status}}/{{.Services}}").lines().toList());
  }

  private void assertHolds(String node) {
    run("volume rm --force rows --node " + node).assertFails("it holds service db");
  }

  @Test
  void bothVolumesOfAMoveStayUntilItHasEnded() {
    beginMoveToHost3();
    assertHolds("host2");
    assertHolds("host3");
    endMove();
    assertListed("host2/superseded/db", "host3/in_use/db");
    assertEquals("rows", meshctl("volume ls -q -f status=superseded"));
    assertEquals("rows", meshctl("volume rm --node host2 rows"));
  }

  @Test
  void copyThatAnotherServiceHasUsedIsNoLongerSuperseded() {
    beginMoveToHost3();
    endMove();
    givenService("other", ROWS + " --constraint node.hostname==host2", "v1");
    meshctl("service move --no-copy other host2"); // it waits until a person accepts that copy
    assertListed("host2/in_use/db,other", "host3/in_use/db");
    meshctl("service rm other");
    pass(60);
    run("volume rm --node host2 rows").assertFails("may have been used since", "--force");
  }

  @Test
  void restoredClusterCallsNoCopySuperseded() {
    beginMoveToHost3();
    endMove();
    StateMachine restored = new StateMachine();
    RestoredState.commands(machine.state(), simulation.at(), 1 << 20).forEach(restored::apply);
    ServiceRecord db = restored.state().services().values().iterator().next();
    assertFalse(Objects.requireNonNull(db.homes().get(1L)).superseded("n2", "rows"));
  }

  @Test
  void copiedVolumeThatTheServiceOnlyReadsIsSupersededToo() {
    meshctl("service rm db");
    meshctl("node update --availability pause host3");
    givenService("db", "--mount src=own,dst=/own " + ROWS + ",readonly", "v1");
    meshctl("node update --availability active host3");
    machine.done(new Command.ForgetVolumes(simulation.at(), "n2", List.of("rows")));
    beginMoveToHost3();
    endMove();
    assertEquals("rows", meshctl("volume rm --node host2 rows"));
  }

  @Test
  void volumeOfASlotThatWasScaledAwayNeedsForce() {
    meshctl("service rm db");
    String mount = "--mount src=rows{{.Task.Slot}},dst=/rows";
    givenService("db", "--replicas 2 --constraint node.hostname==host3 " + mount, "v1");
    volume = "rows2";
    run("volume rm --force --node host3 rows2").assertFails("it holds service db");
    meshctl("service scale db=1");
    run("volume rm --node host3 rows2").assertFails("--force");
    meshctl("volume rm --force --node host3 rows2");
  }

  @Test
  void olderNodeIsNamedAndCannotConfirmACopy() {
    beginMoveToHost3();
    endMove();
    withoutTheCall = "host3";
    describeNode(3, "meshd.log-format", "17");
    assertListed("host2/left_behind/db", "host3/in_use/db");
    String warnings = run("volume ls").err();
    assertTrue(warnings.contains("of host1") && warnings.contains("host3 is too old"), warnings);
    run("volume rm --node host2 rows").assertFails("copy on host3 cannot be confirmed");
  }

  @Test
  void volumeLeftWithoutACopyNeedsForceUnlessAPluginMayShareIt() {
    meshctl("service move --no-copy db host3");
    assertListed("host2/left_behind/db", "host3/in_use/db");
    run("volume rm --node host2 rows").assertFails("--force");
    meshctl("volume rm --node host2 --force rows");
    driver = "nas";
    run("volume rm --node host2 --force rows").assertFails("may store both in one place");
  }

  @Test
  void volumeOfARemovedServiceHoldsItsSuccessorBeforeThatHasRun() {
    meshctl("service rm db");
    pass(60);
    assertListed("host2/service_removed/", "host3/unknown/");
    meshctl("node update --availability drain host2");
    givenService("db", ROWS, "v1");
    assertHolds("host2");
    String warning = run("node rm --force host2").err();
    assertTrue(warning.contains("host2 has the data of db (local volume rows)"), warning);
    assertEquals("", run("node rm --force host3").err());
  }

  @Test
  void volumeStillHoldsAfterItsMachineHasJoinedAgain() {
    NodeRecord old = Objects.requireNonNull(machine.state().nodes().get("n2"));
    String at = simulation.at();
    machine.done(
        new Command.SetNodeStatus(at, "n2", NodeRecord.NodeState.DOWN, NodeCondition.LEFT.text()));
    meshctl("node rm host2");
    machine.done(
        new Command.UpsertNode(
            at, "n4", old.spec(), old.description(), old.vtep(), old.controlAddress()));
    returnNode(4);
    pass(60);
    assertHolds("host2");
  }
}
