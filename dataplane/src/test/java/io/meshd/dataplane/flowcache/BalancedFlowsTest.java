package io.meshd.dataplane.flowcache;

import static java.lang.foreign.ValueLayout.JAVA_INT;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.meshd.dataplane.DataplaneConfig;
import io.meshd.dataplane.flowcache.Fields.FlowKey;
import io.meshd.dataplane.lb.BalancedFlow;
import io.meshd.dataplane.lb.FlowState;
import io.meshd.dataplane.sys.bpf.Bpf;
import java.lang.foreign.Arena;
import java.lang.foreign.MemorySegment;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

@Tag("root")
class BalancedFlowsTest {
  private static final int CLIENT = 0x0a000103;
  private static final int VIP = 0x0a000102;

  /** Else its next datagrams would go to the last backend, and the switch chooses another. */
  @Test
  void kernelForgetsAnIdleFlowWithTheSwitch() throws Exception {
    BalancedFlow flow = new BalancedFlow();
    flow.begin(4097, 17, CLIENT, VIP, 0x9c40_0035, FlowState.REPLIED);
    try (Programs programs = new Programs(16, 1);
        Arena arena = Arena.ofConfined()) {
      MemorySegment request = arena.allocate(FlowKey.BYTES, 8);
      request.set(JAVA_INT, FlowKey.VNI.offset(), Wire.order(4097 << Byte.SIZE));
      request.set(JAVA_INT, FlowKey.SOURCE.offset(), Wire.order(CLIENT));
      request.set(JAVA_INT, FlowKey.DESTINATION.offset(), Wire.order(VIP));
      request.set(JAVA_INT, FlowKey.PORTS.offset(), Wire.order(0x9c40_0035));
      request.set(JAVA_INT, FlowKey.PROTOCOL.offset(), 17);
      programs.flows.seen(flow, 1, 2);
      assertEquals(0, Bpf.remove(programs.flows.map(), request));
      programs.flows.seen(flow, 1, 2);
      programs.flows.removed(flow);
      assertTrue(Bpf.remove(programs.flows.map(), request) < 0);
    }
  }

  @Test
  void kernelHoldsAsManyFlowsAsTheSwitch() throws Exception {
    int capacity = Boolean.getBoolean("meshd.long") ? DataplaneConfig.DEFAULT_FLOWS : 50_000;
    BalancedFlow flow = new BalancedFlow();
    try (Programs programs = new Programs(capacity, 1)) {
      for (int i = 0; i < capacity; i++) {
        flow.begin(4097, 17, CLIENT + i, VIP, 0x9c40_0035, FlowState.REPLIED);
        programs.flows.seen(flow, 1, 2);
      }
      for (int i = 0; i < capacity; i += 97) {
        flow.begin(4097, 17, CLIENT + i, VIP, 0x9c40_0035, FlowState.REPLIED);
        assertTrue(programs.flows.carriedNanos(flow) > 0, "flow " + i);
      }
    }
  }

  /** While one thread lists flows, the loops need the lock for each new connection. */
  @Test
  void flowsAreListedWithoutLockOfLoops() throws Exception {
    BalancedFlow flow = new BalancedFlow();
    flow.begin(4097, 17, CLIENT, VIP, 0x9c40_0035, FlowState.REPLIED);
    try (Programs programs = new Programs(16, 1)) {
      programs.flows.seen(flow, 1, 2);
      synchronized (programs.flows) {
        CompletableFuture<Long> listed =
            CompletableFuture.supplyAsync(() -> programs.flows.carriedNanos(flow));
        assertTrue(listed.get(60, TimeUnit.SECONDS) > 0);
      }
    }
  }
}
