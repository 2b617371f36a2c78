package io.meshd.dataplane.loop;

import static java.lang.foreign.ValueLayout.JAVA_BYTE;
import static java.lang.foreign.ValueLayout.JAVA_INT;
import static java.lang.foreign.ValueLayout.JAVA_LONG;
import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.meshd.dataplane.LightTraffic;
import io.meshd.dataplane.sys.Errno;
import io.meshd.dataplane.sys.Libc;
import io.meshd.dataplane.tap.QueueSteering;
import io.meshd.dataplane.tap.VirtioNetHeader;
import io.meshd.dataplane.wire.EthernetHeader;
import io.meshd.dataplane.wire.TcpHeader;
import io.meshd.dataplane.wire.TestFrames;
import java.io.IOException;
import java.lang.foreign.Arena;
import java.lang.foreign.MemorySegment;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.Executors;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** A flow changes its queue, by the kernel's run of the steering program (BPF_PROG_TEST_RUN). */
@Tag("root")
class MovingFlowsTest {
  private static final int TEST_RUN = 10;
  private static final int MAIN = 0;
  private static final int LIGHT = 1;
  private static final int SEGMENT = 1000;
  private static final int TCP_AT = 34;

  /** Of the replies to {@link TestFrames.Tcp}. */
  private static final int REPLY_PORTS = (80 << 16) | 40_000;

  private final ScheduledExecutorService loop = Executors.newSingleThreadScheduledExecutor();
  private final List<Integer> forwarded = new CopyOnWriteArrayList<>();
  private QueueSteering steering;
  private MovingFlows moving;

  /** Wraps around during a test. */
  private int sequence = -10 * SEGMENT;

  @BeforeEach
  void open() throws IOException {
    steering = QueueSteering.open(1);
    moving = new MovingFlows(steering, loop, (_, frames) -> frames.forEach(this::forward));
  }

  @AfterEach
  void close() {
    loop.shutdownNow();
    steering.close();
  }

  private void forward(MemorySegment frame) {
    forwarded.add(TcpHeader.sequence(frame, VirtioNetHeader.LENGTH + TCP_AT));
  }

  @Test
  void flowWithNothingInFlightMovesImmediatelyInBothDirections() throws IOException {
    assertEquals(LIGHT, queueOf(next()));
    steering.share(0);
    assertEquals(LIGHT, queueOf(next()));
    acknowledge(sequence);
    byte[] first = next();
    assertEquals(MAIN, queueOf(first));
    assertFalse(holds(first));

    steering.share(LightTraffic.BUCKETS);
    for (int i = 0; i < 100; i++) {
      assertEquals(MAIN, queueOf(next()));
    }
    acknowledge(sequence);
    assertEquals(LIGHT, queueOf(next()));
  }

  @Test
  void flowThatNeverPausesWaitsOnItsNewLoopUntilItsEarlierFramesAreAcknowledged() throws Exception {
    CompletableFuture<List<Integer>> released = new CompletableFuture<>();
    int first =
        loop.submit(
                () -> {
                  int held = moveEarly();
                  assertTrue(holds(next()));
                  assertFalse(holds(TestFrames.udp(1, 2, 3, 4, 10)));
                  assertEquals(List.of(), forwarded);
                  acknowledge(held);
                  var _ =
                      loop.schedule(
                          () -> released.complete(List.copyOf(forwarded)),
                          1,
                          TimeUnit.MILLISECONDS);
                  return held;
                })
            .get();
    assertEquals(List.of(first, first + SEGMENT), released.get());
    assertFalse(loop.submit(() -> holds(next())).get());
  }

  @Test
  void flowGoesOnWithoutAnAcknowledgment() throws Exception {
    int first = loop.submit(this::moveEarly).get();
    await().until(() -> forwarded.equals(List.of(first)));
  }

  @Test
  void flowThatExceedsTheMemoryLimitGoesOnInOrder() throws Exception {
    int first =
        loop.submit(
                () -> {
                  int held = moveEarly();
                  while (forwarded.isEmpty()) {
                    assertTrue(holds(next()));
                  }
                  return held;
                })
            .get();
    assertTrue(forwarded.size() * SEGMENT <= 4 << 20);
    for (int i = 0; i < forwarded.size(); i++) {
      assertEquals(first + i * SEGMENT, forwarded.get(i));
    }
  }

  @Test
  void udpAndFragmentsTakeAMainQueueAndPingsTheLightOne() throws IOException {
    assertEquals(MAIN, queueOf(TestFrames.udp(1, 2, 3, 4, 10)));
    byte[] ping = TestFrames.icmpEcho(1, 2, 3, 4, 8);
    assertEquals(LIGHT, queueOf(ping));
    ping[EthernetHeader.LENGTH + 6] |= 0x20; // more fragments
    assertEquals(MAIN, queueOf(ping));
  }

  /** Sends until a frame takes the main queue, and returns its sequence number. */
  private int moveEarly() throws IOException {
    steering.delivering(REPLY_PORTS, sequence - 1, /* large= */ true);
    for (int i = 0; i < 100; i++) {
      byte[] frame = next();
      if (queueOf(frame) == MAIN) {
        assertTrue(holds(frame));
        return sequence - SEGMENT;
      }
    }
    throw new AssertionError("a bulk flow stays on the light queue");
  }

  private void acknowledge(int upTo) {
    steering.delivering(REPLY_PORTS, upTo, /* large= */ false);
  }

  private byte[] next() {
    sequence += SEGMENT;
    return new TestFrames.Tcp(
            1, 2, 3, 4, 0, true, sequence - SEGMENT, TcpHeader.ACK, 0, new byte[SEGMENT])
        .bytes();
  }

  private boolean holds(byte[] frame) {
    MemorySegment read = Arena.ofAuto().allocate(VirtioNetHeader.LENGTH + frame.length);
    MemorySegment.copy(frame, 0, read, JAVA_BYTE, VirtioNetHeader.LENGTH, frame.length);
    return moving.take(0, read, 0, (int) read.byteSize());
  }

  /** A test run removes an Ethernet header, which a TAP does not. */
  private int queueOf(byte[] frame) throws IOException {
    try (Arena arena = Arena.ofConfined()) {
      MemorySegment data = arena.allocate(EthernetHeader.LENGTH + frame.length);
      MemorySegment.copy(frame, 0, data, JAVA_BYTE, EthernetHeader.LENGTH, frame.length);
      MemorySegment attributes = arena.allocate(80, 8);
      attributes.set(JAVA_INT, 0, steering.program(false));
      attributes.set(JAVA_INT, 8, (int) data.byteSize());
      attributes.set(JAVA_LONG, 16, data.address());
      Errno.check(Libc.bpf(TEST_RUN, attributes), "cannot run a BPF program");
      return attributes.get(JAVA_INT, 4);
    }
  }
}
