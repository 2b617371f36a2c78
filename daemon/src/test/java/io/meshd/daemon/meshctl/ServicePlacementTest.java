package io.meshd.daemon.meshctl;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.util.Collections;
import java.util.List;
import org.junit.jupiter.api.Test;

/**
 * Where the commands of {@code service} put tasks, and what they show of a task that has no node.
 */
class ServicePlacementTest extends MeshctlOnSimulation {
  @Test
  void globalServiceNamesTheNodeThatCannotRunIt() {
    String port = " -p mode=host,published=9100,target=9100";
    String replicas = "service ls --filter name=agent --format {{.Replicas}}";
    givenService("holder", "--constraint node.hostname==host2" + port, "");
    givenService("agent", "--mode global" + port, "");
    assertEquals("2/3", meshctl(replicas));
    run("service ps --no-trunc --format {{.Node}}:{{.Error}} agent")
        .assertPrints("host2:\"no suitable node (host-mode port already in use on 1 node)\"");
    meshctl("service rm holder");
    pass(10);
    assertEquals("3/3", meshctl(replicas));
  }

  @Test
  void changedConstraintReplacesOnlyTheTasksThatViolateIt() {
    givenService("web", "--replicas 2 --update-parallelism 0 --update-monitor 1s", "");
    assertEquals("1/1/0", spread("web"));
    String stays = meshctl("service ps -q -f node=host2 web");
    meshctl("service update -d --constraint-add node.hostname==host2 web");
    pass(10);
    assertEquals("0/2/0", spread("web"));
    List<String> moved = running("web");
    assertTrue(moved.contains(stays), moved.toString());

    String output = meshctl("service update --constraint-rm node.hostname==host2 web");
    assertTrue(output.endsWith("verify: Service converged"), output);
    assertEquals(moved, running("web"));
  }

  @Test
  void forcedUpdateReplacesEveryTaskAndKeepsTheSpread() {
    givenService("web", "--replicas 3 --update-parallelism 0", "");
    List<String> before = running("web");
    meshctl("service update --force web");
    assertEquals("1/1/1", spread("web"));
    assertTrue(Collections.disjoint(before, running("web")));
  }
}
