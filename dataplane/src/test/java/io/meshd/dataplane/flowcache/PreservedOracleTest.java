package io.meshd.dataplane.flowcache;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.meshd.dataplane.ForwardingSpec;
import io.meshd.dataplane.flowcache.OfflineNode.Output;
import java.io.IOException;
import java.time.Duration;
import java.util.HashMap;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.SplittableRandom;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/**
 * Sends the same random frames with clients' addresses, most of them forged, through the BPF
 * programs and through the switch, while random networks replace each other. The programs leave
 * every refusal to the switch, so the two agree if the switch forwards all that the programs do, to
 * the same place and with the same bytes. {@code -Dmeshd.seed} selects other frames.
 */
@Tag("root")
class PreservedOracleTest {
  private static final long SEED = Long.getLong("meshd.seed", 1);
  private static final int NETWORKS = Boolean.getBoolean("meshd.long") ? 1000 : 100;
  private static final int VTEP = PreservedTraffic.vtep(PreservedTraffic.OWN);

  private final SplittableRandom random = new SplittableRandom(SEED);

  // Frames that were not forged, by their kind.
  private final Map<String, Integer> valid = new HashMap<>();
  private final Map<String, Integer> inKernel = new HashMap<>();
  private int refused;

  @Test
  void programsForwardWhatTheSwitchDoesAndNothingElse() throws IOException {
    try (OfflineNode node = new OfflineNode(VTEP, true)) {
      run(node, NETWORKS);
    }
    assertEquals(24, valid.size(), "paths, families, protocols and directions: " + valid);
    // The switch keeps encrypted networks, routers, and the SYNs of protected tasks.
    valid.forEach(
        (kind, all) ->
            assertTrue(inKernel.getOrDefault(kind, 0) > 0.6 * all, inKernel + " of " + valid));
    assertTrue(refused > 100 * NETWORKS, refused + " refused");
  }

  /** The map holds the first network's addresses, but only some of its targets and slices. */
  @Test
  void addressThatDoesNotFitIntoTheMapIsNoClient() throws IOException {
    try (OfflineNode node = new OfflineNode(VTEP, new Programs(16, 48))) {
      for (int i = 0; i < NETWORKS / 5; i++) {
        PreservedTraffic traffic = new PreservedTraffic(random);
        for (ForwardingSpec.Network network : List.of(traffic.network, traffic.withClients())) {
          node.forgetOthers(network, String.valueOf(traffic.slot)::equals);
          node.useInSwitch(network);
          node.learn();
          compare(node, traffic.slot, traffic, 100, true);
        }
      }
    }
    assertFalse(inKernel.isEmpty());
  }

  @Test
  void programsForwardNothingAfterTheLease() throws IOException {
    Programs programs = new Programs(16, 1 << 10);
    try (OfflineNode node = new OfflineNode(VTEP, programs)) {
      programs.shared.lease(Duration.ZERO);
      run(node, 5);
    }
    assertEquals(Map.of(), inKernel);
  }

  /** Also compares between the steps of each change of the tables. */
  private void run(OfflineNode node, int networks) throws IOException {
    PreservedTraffic before = new PreservedTraffic(random);
    for (int i = 0; i < networks; i++) {
      PreservedTraffic traffic = new PreservedTraffic(random);
      node.forgetOthers(traffic.network, String.valueOf(traffic.slot)::equals);
      compare(node, traffic.slot, traffic, 20, false);
      node.useInSwitch(traffic.network);
      compare(node, traffic.slot, before, 20, false);
      node.learn();
      compare(node, traffic.slot, before, 20, false);
      compare(node, traffic.slot, traffic, 240, true);
      before = traffic;
    }
  }

  /**
   * @param settled whether frames and tables are of the same network
   */
  private void compare(
      OfflineNode node, int slot, PreservedTraffic traffic, int frames, boolean settled)
      throws IOException {
    for (int i = 0; i < frames; i++) {
      PreservedTraffic.Frame frame = traffic.frame();
      int forgeries = random.nextInt(4) == 0 ? 0 : 1 + random.nextInt(3) / 2;
      for (int j = 0; j < forgeries; j++) {
        frame.forge();
      }
      byte[] bytes = frame.bytes();
      Output kernel = node.throughPrograms(frame.vtep, bytes);
      Output expected = node.throughSwitch(frame.vtep, slot, bytes);
      if (kernel != null) {
        assertEquals(
            expected,
            kernel,
            () ->
                "seed %d, %s, from VTEP %x or port %d: %s"
                    .formatted(
                        SEED, frame.kind, frame.vtep, slot, HexFormat.of().formatHex(bytes)));
      }
      if (expected == null) {
        refused++;
      } else if (settled && forgeries == 0) {
        valid.merge(frame.kind, 1, Integer::sum);
        if (kernel != null) {
          inKernel.merge(frame.kind, 1, Integer::sum);
        }
      }
    }
  }
}
