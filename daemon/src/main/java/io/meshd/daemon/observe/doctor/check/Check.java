package io.meshd.daemon.observe.doctor.check;

import java.io.IOException;

/**
 * One check of the doctor, or a few that need the same measurement. Each is a record of its inputs,
 * made for one examination.
 */
@FunctionalInterface
public interface Check {
  /**
   * Adds the findings to {@code notes}; ends within seconds.
   *
   * @throws IOException when the check fails; the message says why
   */
  void run(Notes notes) throws IOException, InterruptedException;
}
