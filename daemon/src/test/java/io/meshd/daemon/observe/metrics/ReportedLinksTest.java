package io.meshd.daemon.observe.metrics;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.meshd.daemon.state.ClusterState;
import io.meshd.daemon.state.NodeRecord;
import io.meshd.daemon.state.TestCluster;
import io.meshd.dataplane.IpAddress;
import io.meshd.dataplane.PathMtu;
import io.meshd.dataplane.PathQuality;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.SplittableRandom;
import java.util.function.Supplier;
import org.junit.jupiter.api.Test;

class ReportedLinksTest {
  @Test
  void largeClusterShowsItsWorstLinksAndKeepsItsChoice() {
    ClusterState state = TestCluster.of(100).state();
    Map<String, PathQuality> odd =
        Map.of(
            "host97", new PathQuality(Duration.ofMillis(1), 0.05),
            "host98", new PathQuality(Duration.ofMillis(300), 0.0),
            "host99", new PathQuality(Duration.ofSeconds(2), 0.0));
    SplittableRandom jitter = new SplittableRandom(1);
    Supplier<List<String>> scrape =
        () -> {
          List<PathMtu> paths = new ArrayList<>();
          for (NodeRecord node : state.nodes().values()) {
            PathQuality usual = new PathQuality(Duration.ofMillis(jitter.nextInt(1, 9)), 0.0);
            paths.add(
                new PathMtu(
                    IpAddress.parse(node.vtep()),
                    1500,
                    null,
                    odd.getOrDefault(node.hostname(), usual),
                    false));
          }
          return ReportedLinks.of(state, paths).stream().map(ReportedLinks.Link::peer).toList();
        };
    List<String> first = scrape.get();
    assertEquals(ReportedLinks.MOST, first.size());
    assertEquals(List.of("host99", "host97", "host98"), first.subList(0, 3));
    assertEquals(first, scrape.get());
  }
}
