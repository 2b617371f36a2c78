package io.meshd.daemon.network.ingress;

import static org.junit.jupiter.api.Assertions.assertEquals;

import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** A loop is written as its connections, with s if it is saturated and b if it has bulk. */
class LoopPlacementTest {
  private record Loop(int number, int size, boolean isSaturated, boolean hasBulk)
      implements LoopPlacement.Load {}

  private static List<Loop> loops(String words) {
    List<Loop> loops = new ArrayList<>();
    for (String word : words.split(" ", -1)) {
      int size = Integer.parseInt(word.replaceAll("\\D", ""));
      loops.add(new Loop(loops.size(), size, word.contains("s"), word.contains("b")));
    }
    return loops;
  }

  @ParameterizedTest(name = "{0}")
  @CsvSource({
    "the first loop while it has capacity,   15 0 0,     2, 0",
    "then the lightest,                      16 9 3,     0, 2",
    "not a saturated loop,                   5s 9 7,     0, 2",
    "not a loop with bulk,                   5s 1b 70,   1, 2",
    "the accepting loop unless clearly busier, 5s 12 9,  1, 1",
    "the lightest if none is free,           90s 40s 9b, 0, 2",
    "the only loop,                          500sb,      0, 0"
  })
  void newConnectionGoesTo(String rule, String loops, int accepting, int expected) {
    List<Loop> all = loops(loops);
    assertEquals(expected, LoopPlacement.forNew(all, all.get(accepting)).number(), rule);
  }

  @ParameterizedTest(name = "{0}")
  @CsvSource({
    "the lightest other loop,            0 9 3,    2",
    "a loop without bulk,                0 9 1b,   1",
    "a loop with bulk that has capacity, 0 1sb 4b, 2",
    "none if all others are saturated,   0 1s 1s,  -1",
    "none if there is no other,          9,        -1"
  })
  void leavingConnectionGoesTo(String rule, String loops, int expected) {
    Loop chosen = LoopPlacement.forLeaving(loops(loops));
    assertEquals(expected, chosen == null ? -1 : chosen.number(), rule);
  }
}
