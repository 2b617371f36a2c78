package io.meshd.daemon.network.ingress;

import io.meshd.dataplane.sys.socket.DatagramPeer;
import io.meshd.ipam.AddressSet;
import java.util.List;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/** The clients that may use a published port. One thread changes the list; any thread asks. */
final class AllowList {
  final RefusedClients refused = new RefusedClients();

  private @Nullable List<String> entries;
  private volatile @Nullable AddressSet allowed;

  /**
   * @param wanted null for everybody
   * @return whether open connections have to be checked again
   */
  boolean replace(@Nullable List<String> wanted) {
    if (Objects.equals(wanted, entries)) {
      return false;
    }
    allowed = wanted == null ? null : AddressSet.parse(wanted);
    entries = wanted;
    return wanted != null;
  }

  boolean admits(Client client) {
    AddressSet now = allowed;
    return now == null || now.contains(client.address());
  }

  boolean admits(DatagramPeer client) {
    AddressSet now = allowed;
    return now == null || now.contains(UdpSession.address(client.remoteAddress()));
  }
}
