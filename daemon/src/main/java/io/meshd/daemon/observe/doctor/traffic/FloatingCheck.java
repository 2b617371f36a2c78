package io.meshd.daemon.observe.doctor.traffic;

import io.meshd.api.FindingCode;
import io.meshd.daemon.network.floating.FloatingStatus;
import io.meshd.daemon.observe.doctor.check.Check;
import io.meshd.daemon.observe.doctor.check.Notes;
import java.util.List;

/** Names the holder of each floating address, or why it has none. */
public record FloatingCheck(List<FloatingStatus> floating) implements Check {
  @Override
  public void run(Notes notes) {
    for (FloatingStatus status : floating) {
      String fix = status.fix();
      if (fix == null) {
        notes.about("address", status.address()).ok(status.text());
      } else {
        notes
            .about("address", status.address())
            .error(FindingCode.FLOATING_ADDRESS_FAILED, status.text(), fix);
      }
    }
  }
}
