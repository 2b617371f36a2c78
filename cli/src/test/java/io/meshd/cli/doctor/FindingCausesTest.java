package io.meshd.cli.doctor;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.meshd.api.Checkups.Checkup;
import io.meshd.api.Checkups.Finding;
import io.meshd.api.Checkups.Result;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/** A finding is written as its node, its code and its subject or the node that it is about. */
final class FindingCausesTest {
  private static final String SILENT =
      "n1 vxlan_unreachable n2, n1 gossip_unreachable n2, n1 control_unreachable n2";

  private static String text(String findings, boolean all) {
    List<Finding> list =
        Stream.of(findings.split(", ", -1))
            .map(
                line -> {
                  String[] words = line.split(" ", -1);
                  String check = words[1].replaceFirst("_.*", "");
                  return new Finding(
                      words[0],
                      check,
                      Result.ERROR,
                      words[1],
                      words[2].contains("/") ? words[2] : "node/" + words[2],
                      List.of(),
                      1,
                      "<" + line + ">",
                      null);
                })
            .toList();
    return CheckupText.of(new Checkup(List.of("n1"), list), all);
  }

  private static void assertShows(String expected, String findings) {
    List<String> rows =
        text(findings, false)
            .lines()
            .filter(row -> row.endsWith(">"))
            .map(row -> row.replaceAll(".*<|>", ""))
            .toList();
    assertEquals(expected, String.join(", ", rows));
  }

  @Test
  void silentNodeIsOneFindingAfterTheQuorum() {
    assertShows("n1 no_leader n1, n1 control_unreachable n2", SILENT + ", n1 no_leader n1");
    assertTrue(text(SILENT, false).contains("consequences: findings of gossip, vxlan (--all"));
    assertTrue(text(SILENT, true).contains("<n1 gossip_unreachable n2>"));
    assertFalse(text(SILENT, true).contains("consequences"));
  }

  @Test
  void blockedPortsStayWhileAnotherResponds() {
    String two = "n1 node_unreachable n1, n1 control_unreachable n2, n1 vxlan_unreachable n2";
    assertShows(two, two);
    String others = "n1 gossip_unreachable n3, n3 vxlan_unreachable n2";
    assertShows("n1 control_unreachable n2, " + others, SILENT + ", " + others);
  }

  @Test
  void causeOnEitherEndStandsForAllPorts() {
    assertShows("n1 address_missing n1", SILENT + ", n1 address_missing n1");
    assertShows("n2 node_unreachable n2", SILENT + ", n2 node_unreachable n2");
  }

  @Test
  void fullDiskStandsForTheWritesOfItsNode() {
    assertShows(
        "n1 disk_full disk/n1, n2 node_not_ready n2",
        "n1 node_not_ready n1, n1 loop_failing loop/state-cache, n1 disk_full disk/n1, n2 node_not_ready n2");
  }

  @Test
  void removedNodeKeepsItsOwnFaults() {
    assertShows(
        "n1 node_removed n1, n1 egress_broken n1, n1 loop_failing loop/firewall",
        "n1 peer_unresponsive n2, n1 egress_broken n1, n1 no_leader n1, n1 node_removed n1,"
            + " n1 loop_failing loop/heartbeat, n1 loop_failing loop/firewall, n1 node_missing n1");
  }
}
