package io.meshd.daemon.sim;

import static org.junit.jupiter.api.Assertions.assertEquals;

import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/**
 * What a change costs must not grow with the cluster. Counts what does not depend on the machine;
 * {@code test-cluster/bench changes} measures the rest.
 */
@Tag("slow")
class ChangeCostTest {
  private static final int NODES = 40;

  /** Version numbers get longer. */
  private static final int DIGITS = 50;

  @SuppressWarnings("NullAway.Init") // set before all tests
  private static SimulatedCluster small;

  @SuppressWarnings("NullAway.Init") // set before all tests
  private static SimulatedCluster large;

  @BeforeAll
  static void make() {
    small = new SimulatedCluster(NODES);
    large = new SimulatedCluster(2 * NODES);
  }

  @Test
  void workerGetsTheSameInALargerCluster() {
    assertSame(small.createService(), large.createService());
    assertSame(small.runTask(), large.runTask());
  }

  private static void assertSame(ChangeCost inSmall, ChangeCost inLarge) {
    assertEquals((double) inSmall.near().bytes(), (double) inLarge.near().bytes(), DIGITS);
    assertEquals(inSmall.near().wakes(), inLarge.near().wakes());
    // One network has changed, each time that the node was woken.
    assertEquals(inLarge.near().wakes(), inLarge.near().networks());
  }

  @Test
  void changeWakesOnlyWorkersThatItConcerns() {
    ChangeCost created = large.createService();
    assertEquals(1, created.near().wakes()); // for the service and its tasks together
    assertEquals(0, created.far().wakes());
    assertEquals(0, large.runTask().far().wakes());
  }
}
