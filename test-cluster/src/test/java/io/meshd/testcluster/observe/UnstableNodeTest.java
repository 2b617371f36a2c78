package io.meshd.testcluster.observe;

import static io.meshd.testcluster.harness.CommandWait.await;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.fasterxml.jackson.databind.JsonNode;
import io.meshd.testcluster.harness.Cluster;
import io.meshd.testcluster.harness.LongTier;
import io.meshd.testcluster.harness.Scenario;
import io.meshd.testcluster.harness.ServiceCommands;
import java.io.IOException;
import java.util.List;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Order;
import org.junit.jupiter.api.Test;

/** The faults of {@link VerdictTest} that take long, or disturb other steps. */
@LongTier
@Scenario
class UnstableNodeTest {
  private final Cluster cluster = Cluster.up(UnstableNodeTest.class, "--managers", "2");
  private OperatorViews views;

  @BeforeAll
  void startServiceAndBrowser() throws IOException {
    new ServiceCommands(cluster).createPageServer("web", "--mode", "global", "-p", "8080:80");
    views = new OperatorViews(cluster, "n2");
  }

  @AfterAll
  void down() {
    views.close();
    cluster.close();
  }

  @Test
  @Order(1)
  void slowLinkIsAWarningWhileItLasts() {
    cluster.link("n3", "rtt=600");
    views.awaitEverywhere(List.of(views.awaitFinding("warning link_slow node/n3")));
    views.awaitValue("document.querySelectorAll('#ways line.warn').length", "2");
    cluster.link("n3", "");
    views.awaitNo("warning link_slow .*");
  }

  @Test
  @Order(2)
  void nodeThatKeepsDroppingOutStaysAWarning() {
    for (int i = 0; i < 3; i++) {
      cluster.cutNetwork("n3");
      await().until(views::list, list -> list.toString().contains("it ran tasks of web"));
      cluster.healNetwork("n3");
      views.awaitNo("error .* node/n3");
    }
    JsonNode flapping = views.awaitFinding("warning node_flapping node/n3");
    assertTrue(
        flapping.path("Text").asText().contains("times within an hour"), flapping.toString());
    views.awaitEverywhere(List.of(flapping));
  }

  @Test
  @Order(3)
  void lackOfEphemeralPortsIsNotBlamedOnAFirewall() {
    String range = "/proc/sys/net/ipv4/ip_local_port_range";
    String before = cluster.sh("n3", "cat " + range).strip();
    // The node's namespace has one port left, on which gossip listens.
    cluster.sh("n3", "echo 7946 7946 >" + range);
    String said = cluster.meshctl("n3", "doctor", "--local").out();
    cluster.sh("n3", "echo " + before + " >" + range);
    assertTrue(said.contains("no free ephemeral port"), said);
    assertFalse(said.matches("(?s).*(allow (TCP|UDP)|firewall rejects|INPUT chain).*"), said);
  }

  @Test
  @Order(4)
  void demotedNodeMarksItsOldData() {
    cluster.meshctl(List.of("node", "demote", "n2"));
    views.awaitOld("This node is a worker");
  }
}
