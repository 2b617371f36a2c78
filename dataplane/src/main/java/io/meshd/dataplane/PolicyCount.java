package io.meshd.dataplane;

/**
 * Frames to a protected group that no rule allowed, on this node, since the group is protected.
 *
 * @param network the network's name
 * @param rule the group's {@code protectedBy}
 * @param audited frames that passed only because of audit mode
 */
public record PolicyCount(String network, String group, String rule, long denied, long audited) {}
