package io.meshd.daemon.observe.doctor.check;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNotNull;

import io.meshd.api.Checkups.Finding;

/** The single finding of node n1, which must name a fix if it is a fault. */
public final class OnlyFinding {
  private OnlyFinding() {}

  public static Finding of(Notes notes) {
    assertEquals(1, notes.findings().size(), notes.findings().toString());
    Finding finding = notes.findings().getFirst();
    assertEquals("n1", finding.node());
    if (finding.result().faulty()) {
      assertNotNull(finding.mend());
    }
    return finding;
  }
}
