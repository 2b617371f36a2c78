package io.meshd.daemon.network.dns;

import java.util.function.IntSupplier;

/** The name server's time limits for tests of other things. */
final class PatientLimits {
  /** Longer than a resolver that answers needs, even on a busy machine. */
  static final int ATTEMPT_MILLIS = 90_000;

  static final TimeLimits VALUES = with(() -> ATTEMPT_MILLIS);

  private PatientLimits() {}

  /** {@code attemptMillis}: for tests in which some questions get no answer. */
  static TimeLimits with(IntSupplier attemptMillis) {
    return new TimeLimits(attemptMillis, 600_000, 600);
  }
}
