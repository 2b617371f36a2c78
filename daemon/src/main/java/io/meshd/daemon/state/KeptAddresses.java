package io.meshd.daemon.state;

import io.meshd.api.Services;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The slot addresses that meshd has allocated to a plain Compose service. Every task of that slot
 * gets them, and they stay reserved while it has none. Further replicas get any addresses.
 *
 * @param slot 1, unless the service's only task, and so its data, was in another
 * @param attachments one for each of the service's overlays
 */
public record KeptAddresses(long slot, List<Attachment> attachments) {

  public @Nullable Attachment on(String networkId) {
    return attachments.stream()
        .filter(at -> at.networkId().equals(networkId))
        .findFirst()
        .orElse(null);
  }

  /** Whether this virtual IP is to become the slot's address. */
  public boolean includes(Services.VirtualIp vip) {
    Attachment at = on(vip.networkId());
    return at != null && vip.addr().startsWith(at.address() + "/");
  }
}
