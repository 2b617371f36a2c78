package io.meshd.cli.http;

import io.meshd.api.FixedText;
import io.meshd.cli.grammar.Failure;
import java.util.function.Supplier;

/** Changes objects that the daemon changes too, for example when a node reports its state. */
public final class VersionedChange {
  private static final int ATTEMPTS = 5;

  private VersionedChange() {}

  /**
   * Runs a change, and runs it again if the object was changed by somebody else since it was read.
   *
   * @param change reads the object, and sends it back with the version that it read
   */
  public static <T> T make(Supplier<T> change) {
    for (int attempt = 1; ; attempt++) {
      try {
        return change.get();
      } catch (Failure e) {
        if (attempt == ATTEMPTS || !e.text().contains(FixedText.OUT_OF_SEQUENCE.text())) {
          throw e;
        }
      }
    }
  }
}
