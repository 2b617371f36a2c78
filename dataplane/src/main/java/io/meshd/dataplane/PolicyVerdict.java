package io.meshd.dataplane;

/**
 * What a {@link NetworkPolicy} says about a packet to a protected group.
 *
 * @param group name of the receiver's group
 * @param rule the name of the rule that allows it, or else the group's {@code protectedBy}
 */
public record PolicyVerdict(Outcome outcome, String group, String rule) {
  /** Label of a {@link SeenFrame} among the drops that was only reported, and passed. */
  public static final String AUDIT_LABEL = "policy_audit";

  public enum Outcome {
    /** A rule allows it. */
    ALLOWED,
    /** No rule allows it, but the group is in audit mode. */
    AUDITED,
    DENIED
  }
}
