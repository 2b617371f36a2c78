package io.meshd.daemon.meshctl;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.meshd.daemon.state.ClusterState;
import io.meshd.daemon.state.view.NodeSecrets;
import io.meshd.daemon.tasks.reconcile.NeededImages;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.junit.jupiter.api.Test;

/** Which images the project's node keeps for the deploys of a Compose project. */
class NeededImagesTest extends ComposeOnSimulation {
  private final List<Set<String>> results = new ArrayList<>();
  private final NeededImages needed = new NeededImages("n1", results::add);

  private static String id(String digit) {
    return "sha256:" + digit.repeat(64);
  }

  private ClusterState deployed(String digit) {
    images = reference -> Map.of("Id", reference.startsWith("sha256:") ? reference : id(digit));
    compose("web: {}").orFail();
    return machine.state();
  }

  @Test
  void needsTheImagesOfTheSpecAndItsPredecessor() {
    needed.onCurrent(0);
    List.of("1", "2", "3").forEach(digit -> needed.onState(deployed(digit)));
    meshctl("stack rm s");
    needed.onState(machine.state());
    assertEquals(
        List.of(Set.of(id("1")), Set.of(id("1"), id("2")), Set.of(id("2"), id("3")), Set.of()),
        results);
  }

  @Test
  void releasesNothingByAnOldStateOrAWorkers() {
    ClusterState old = deployed("1");
    ClusterState current = deployed("2");
    needed.onState(old);
    needed.onCurrent(current.version());
    needed.onState(NodeSecrets.without(current));
    assertEquals(List.of(), results);
    needed.onState(current);
    assertEquals(List.of(Set.of(id("1"), id("2"))), results);
  }
}
