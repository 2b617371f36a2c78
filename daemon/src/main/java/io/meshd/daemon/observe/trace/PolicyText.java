package io.meshd.daemon.observe.trace;

import io.meshd.dataplane.PolicyVerdict;
import io.meshd.dataplane.SeenFrame;
import org.jspecify.annotations.Nullable;

/** A policy's verdict in words, for traces and the list of dropped frames. */
public final class PolicyText {
  /** Precedes the service's name in the rule of a dropped egress packet. */
  public static final String ALLOW_TO = "allow-to of ";

  private PolicyText() {}

  /** Why an egress packet was dropped or reported. */
  public static String unlisted(String service, boolean audit) {
    return (audit ? "passes only in audit mode: " : "")
        + "the destination is not in io.meshd.allow-to of "
        + service;
  }

  /** The protected service and its rule or setting: {@code allow-from of shop_db}. */
  public static String rule(PolicyVerdict verdict) {
    return verdict.rule() + " of " + verdict.group();
  }

  /** Why a frame was dropped or reported; null if it was neither. */
  public static @Nullable String meaning(SeenFrame frame) {
    PolicyVerdict verdict = frame.policy();
    return verdict == null || frame.dropped() == null ? frame.meaning() : sentence(verdict);
  }

  static String sentence(PolicyVerdict verdict) {
    String refusal =
        "no rule allows this connection to %s, which is protected by io.meshd.%s"
            .formatted(verdict.group(), verdict.rule());
    return switch (verdict.outcome()) {
      case ALLOWED -> "allowed by rule " + rule(verdict);
      case AUDITED -> "passes only in audit mode: " + refusal;
      case DENIED -> refusal;
    };
  }
}
