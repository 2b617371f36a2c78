package io.meshd.daemon.observe.doctor;

import io.meshd.api.FindingCode;
import io.meshd.daemon.network.floating.FloatingStatus;

/** Names the holder of each floating address, or why it has none. */
final class FloatingCheck implements Check {
  @Override
  public void run(CheckContext context, Notes notes) {
    for (FloatingStatus status : context.floating()) {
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
