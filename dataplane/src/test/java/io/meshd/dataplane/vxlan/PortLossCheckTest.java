package io.meshd.dataplane.vxlan;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.util.ArrayDeque;
import java.util.Deque;
import java.util.List;
import java.util.SplittableRandom;
import java.util.function.IntPredicate;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Runs the check on simulated paths with traffic, in virtual time. */
class PortLossCheckTest {
  private static final long SECOND = 1_000_000_000L;
  private static final int PORTS = 16;
  private static final int IN_USE = 4;

  private record Answer(long at, int port, int answerPort) {}

  private final SplittableRandom random = new SplittableRandom(7);
  private final Deque<Answer> answers = new ArrayDeque<>();
  private long now;
  private PortLossCheck check = new PortLossCheck(PORTS, IN_USE, random, now);
  private IntPredicate lostThere = _ -> false;
  private IntPredicate lostBack = _ -> false;
  private double loss;
  private long roundTrip;

  /** Probes of one tick that a queue takes; it drops the others. */
  private int queue = Integer.MAX_VALUE;

  private int queued;
  private int sent;

  private void run(long seconds) {
    for (long end = now + seconds * SECOND; now < end; now += SECOND / 10) {
      check.refresh(now);
      tick();
    }
  }

  private void tick() {
    queued = 0;
    check.advance(now, this::send);
    while (!answers.isEmpty() && answers.getFirst().at <= now) {
      Answer answer = answers.removeFirst();
      check.answered(answer.port, answer.answerPort);
    }
  }

  private boolean send(int port, int answerPort) {
    sent++;
    if (queued++ < queue
        && !lostThere.test(port)
        && !lostBack.test(answerPort % PORTS)
        && random.nextDouble() >= loss) {
      answers.add(new Answer(now + roundTrip, port, answerPort));
    }
    return true;
  }

  private static List<Integer> ports(IntPredicate which) {
    return IntStream.range(0, PORTS).filter(which).boxed().toList();
  }

  @Test
  void healthyPathGetsOneProbeFromEachPortInUse() {
    run(25);
    assertEquals(10 * IN_USE, sent);
    assertEquals(0, check.changes());
  }

  @Test
  void findsEachQuarterInEitherDirectionWithinEightSeconds() {
    for (int n = 0; n < 4 * 5 * 3; n++) {
      int there = n % 4;
      int back = n / 4 % 5;
      check = new PortLossCheck(PORTS, IN_USE, random, now);
      lostThere = _ -> false;
      lostBack = _ -> false;
      run(1 + n / 20);
      lostThere = port -> port % 4 == there;
      lostBack = port -> port % 4 == back;
      run(8);
      assertEquals(ports(lostThere), ports(check::isLost));
      assertEquals(ports(lostThere.negate()), ports(check::works));
    }
  }

  @Test
  void findsTheOnlyPortThatWorks() {
    lostThere = port -> port != 9;
    lostBack = port -> port != 3;
    run(60);
    assertEquals(ports(lostThere), ports(check::isLost));
  }

  @Test
  void lossOnTheWayBackBlamesNoPort() {
    lostBack = port -> port % 2 == 0;
    run(60);
    assertEquals(0, check.changes());
    assertTrue(now - check.checkedAt() <= PortLossCheck.INTERVAL);
  }

  @Test
  void portsReturnWhenTheyAreAnsweredAgain() {
    lostThere = port -> port % 4 == 0;
    run(10);
    lostThere = _ -> false;
    run(5);
    assertFalse(check.suspectsPorts());
  }

  @ParameterizedTest
  @ValueSource(doubles = {0.02, 0.2, 0.5, 0.8, 0.95})
  void randomLossMovesNothingInHours(double share) {
    loss = share;
    run(6 * 3600);
    assertEquals(0, check.changes());
  }

  @Test
  void findsLostPortsAmongRandomLoss() {
    loss = 0.2;
    lostThere = port -> port % 4 == 1;
    run(10);
    assertEquals(ports(lostThere), ports(check::isLost));
  }

  @Test
  void outagesAndFullQueuesMoveNothing() {
    for (int i = 0; i < 500; i++) {
      loss = i % 2;
      run(1 + random.nextInt(6));
    }
    loss = 0;
    queue = 3;
    run(3600);
    assertEquals(0, check.changes());
  }

  @Test
  void answersThatTakeLongerThanARoundCount() {
    roundTrip = 2 * SECOND;
    run(60);
    assertEquals(0, check.changes());
    lostThere = port -> port % 4 == 2;
    run(30);
    assertEquals(ports(lostThere), ports(check::isLost));
  }

  @Test
  void idlePeerThatIsGoneIsProbedRarely() {
    loss = 1;
    run(10);
    sent = 0;
    for (long end = now + 10 * PortLossCheck.SILENT_INTERVAL; now < end; now += SECOND / 10) {
      check.doubt(now);
      tick();
    }
    assertEquals(10 * PORTS, sent);
  }
}
