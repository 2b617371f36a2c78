package io.meshd.daemon.observe.doctor;

import io.meshd.api.Checkups;
import io.meshd.daemon.observe.doctor.check.Clocks;
import java.util.List;

@FunctionalInterface
public interface SelfExamination {
  /**
   * Blocks for some seconds.
   *
   * @param alone whether no other node is examined now; then this one asks all others
   */
  List<Checkups.Finding> examine(Clocks clocks, boolean alone) throws InterruptedException;
}
