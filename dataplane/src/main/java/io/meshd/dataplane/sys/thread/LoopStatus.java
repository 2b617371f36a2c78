package io.meshd.dataplane.sys.thread;

import java.time.Instant;
import org.jspecify.annotations.Nullable;

/**
 * How a {@link ControlLoop} is doing.
 *
 * @param problem a sentence without its subject, such as "cannot X: Y"; empty if the state is OK
 * @param lastSuccess null if no pass has succeeded yet
 */
public record LoopStatus(String name, State state, String problem, @Nullable Instant lastSuccess) {
  /** A loop whose passes have failed for less than ten seconds is OK. */
  public enum State {
    OK,
    FAILING,
    /** One pass has not ended within its time limit. */
    STUCK
  }
}
