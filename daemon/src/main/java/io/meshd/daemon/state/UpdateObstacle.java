package io.meshd.daemon.state;

import io.meshd.api.FixedText;
import io.meshd.api.Services;
import org.jspecify.annotations.Nullable;

/**
 * Why an update has stopped no task. Every release stores that only in the update's message, and
 * only this class reads it from there.
 *
 * @param text the end of the message, from the sentence of its kind on
 */
public record UpdateObstacle(Kind kind, String text) {
  public enum Kind {
    /** The new task cannot run on the node with its data. */
    NO_FIT(FixedText.NO_FIT_WITH_DATA),
    /** A node cannot pull the new image. */
    NO_IMAGE(FixedText.PULL_FAILED);

    private final FixedText sentence;

    Kind(FixedText sentence) {
      this.sentence = sentence;
    }
  }

  /** Null if the update has none. */
  public static @Nullable UpdateObstacle of(Services.@Nullable UpdateStatus update) {
    String message = update == null ? null : update.message();
    if (message == null) {
      return null;
    }
    for (Kind kind : Kind.values()) {
      int start = message.indexOf(kind.sentence.text());
      if (start >= 0) {
        return new UpdateObstacle(kind, message.substring(start));
      }
    }
    return null;
  }
}
