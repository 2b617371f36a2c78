package io.meshd.daemon.observe.findings;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.meshd.api.Checkups.Finding;
import io.meshd.daemon.observe.doctor.check.ExaminedNode;
import io.meshd.daemon.state.TestCluster;
import io.meshd.dataplane.IpAddress;
import io.meshd.dataplane.PathMtu;
import io.meshd.dataplane.PathQuality;
import java.time.Duration;
import java.util.List;
import java.util.Set;
import org.junit.jupiter.api.Test;

class LinkTrendsTest {
  private static final IpAddress PEER = IpAddress.parse("192.0.2.2");

  private final ExaminedNode here = new ExaminedNode("n1", TestCluster.of(2).state(), false, false);
  private final LinkTrends trends = new LinkTrends();
  private Set<IpAddress> silent = Set.of();
  private Set<String> dead = Set.of();
  private long nanos;

  /** Takes a sample for each loss, five seconds apart, and returns the codes. */
  private List<String> after(int millis, double... losses) {
    for (double loss : losses) {
      nanos += Duration.ofSeconds(5).toNanos();
      PathQuality quality = new PathQuality(Duration.ofMillis(millis), loss);
      trends.sample(
          here.others(),
          List.of(new PathMtu(PEER, 1500, null, quality, false)),
          silent,
          dead,
          nanos);
    }
    return trends.findings(here, 4789, 7946).stream().map(Finding::code).toList();
  }

  @Test
  void slowLinkCountsAfterTenSecondsAndEndsImmediately() {
    assertEquals(List.of(), after(600, 0, 0));
    assertEquals(List.of("link_slow"), after(600, 0));
    assertEquals(List.of(), after(1, 0));
  }

  @Test
  void oneBurstOfLossIsNoFinding() {
    assertEquals(List.of(), after(1, 0.1, 0.2, 0.2, 0.2, 0.2, 0.2, 0.2, 0.2, 0.2, 0.2, 0.2, 0.1));
  }

  @Test
  void continuingLossCountsUntilItStops() {
    assertEquals(List.of("packet_loss"), after(1, 0.02, 0.02, 0.04, 0.04, 0.03, 0.03, 0.05, 0.02));
    assertEquals(List.of(), after(1, 0.02, 0.02, 0.02, 0.02, 0.02));
    assertEquals(List.of("packet_loss"), after(1, 0.03));
  }

  @Test
  void silenceIsNotCalledLoss() {
    silent = Set.of(PEER);
    dead = Set.of("n2");
    assertEquals(
        List.of("gossip_unreachable", "vxlan_unreachable"),
        after(1, 0.2, 0.3, 0.4, 0.5, 0.6, 0.7, 0.8, 0.9));
  }
}
