package io.meshd.daemon.observe.doctor.check;

import io.meshd.api.Checkups;
import io.meshd.daemon.state.NodeRecord;
import java.io.IOException;

/** Asks another node's :2377 for the time. */
@FunctionalInterface
public interface Clocks {
  /**
   * @param padding extra characters in the answer, 1 Mi at most
   * @throws IOException when the node does not answer; the message says why
   */
  Checkups.Time ask(NodeRecord node, int padding) throws IOException, InterruptedException;
}
