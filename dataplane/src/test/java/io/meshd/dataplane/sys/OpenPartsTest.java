package io.meshd.dataplane.sys;

import static org.junit.jupiter.api.Assertions.assertEquals;

import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;

class OpenPartsTest {

  @Test
  void startsInOrderAndClosesOnceInReverseDespiteErrors() {
    List<String> steps = new ArrayList<>();
    OpenParts parts = new OpenParts();
    parts.add(() -> steps.add("close a"), _ -> steps.add("start a"));
    parts.add(
        () -> {
          throw new IllegalStateException("cannot close");
        });
    parts.add(() -> steps.add("close b"), _ -> steps.add("start b"));

    parts.start();
    parts.close();
    parts.close();

    assertEquals(List.of("start a", "start b", "close b", "close a"), steps);
  }
}
