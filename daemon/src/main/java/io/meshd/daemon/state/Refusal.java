package io.meshd.daemon.state;

import io.meshd.api.FixedText;

/** Refuses a command: its draft is dropped. The message is for the user. */
public final class Refusal extends RuntimeException {
  private static final long serialVersionUID = 1L;
  private final Outcome.Reason reason;

  public Refusal(Outcome.Reason reason, String message) {
    super(message, null, false, false);
    this.reason = reason;
  }

  public static Refusal invalid(String message) {
    return new Refusal(Outcome.Reason.INVALID_ARGUMENT, message);
  }

  public static void requireSameVersion(long one, long other) {
    if (one != other) {
      throw outOfSequence();
    }
  }

  public static Refusal notFound(String kind, String reference) {
    return new Refusal(Outcome.Reason.NOT_FOUND, kind + " " + reference + " not found");
  }

  public static Refusal alreadyExists(String message) {
    return new Refusal(Outcome.Reason.ALREADY_EXISTS, message);
  }

  public static Refusal precondition(String message) {
    return new Refusal(Outcome.Reason.FAILED_PRECONDITION, message);
  }

  public static Refusal outOfSequence() {
    return new Refusal(Outcome.Reason.OUT_OF_SEQUENCE, FixedText.OUT_OF_SEQUENCE.text());
  }

  public Outcome.Refused outcome() {
    return new Outcome.Refused(reason, String.valueOf(getMessage()));
  }
}
