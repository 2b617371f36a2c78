package io.meshd.daemon.state;

import io.meshd.api.Services;
import org.jspecify.annotations.Nullable;

/**
 * The label that a service names in {@code endpoint-prefer-same}. Nodes with the same value are one
 * site, and a node without a value is at none. As in placement constraints, the letter case of a
 * value makes no difference.
 *
 * @param name the key of a node label, or a label as {@link NodeLabels} takes it
 */
public record SiteLabel(String name) {
  /** Null if the service prefers no site. */
  public static @Nullable SiteLabel of(Services.Balancing balancing) {
    return balancing.preferSame() == null ? null : new SiteLabel(balancing.preferSame());
  }

  /** False for a list, or a label with a value. */
  public boolean isValid() {
    return name.matches("[A-Za-z0-9_./:-]{1,512}");
  }

  /** Empty for a node without the label. */
  public String siteOf(NodeRecord node) {
    return NodeLabels.value(NodeLabels.isLabel(name) ? name : NodeLabels.NODE + name, node);
  }

  public boolean isSameSite(@Nullable NodeRecord one, NodeRecord other) {
    String site = one == null ? "" : siteOf(one);
    return !site.isEmpty() && site.equalsIgnoreCase(siteOf(other));
  }
}
