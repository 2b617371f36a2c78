package io.meshd.daemon.network.floating;

import io.meshd.dataplane.sys.netlink.Link;
import java.io.IOException;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/** Sends and receives one address's {@link NeighborFrames} on one link. Not thread-safe. */
final class NeighborSocket implements AutoCloseable {
  private final NeighborFrames frames;
  private final PacketSocket discovery;
  private final PacketSocket messages;

  /** Whether MACs that claimed the address are this node's: its other links respond too. */
  private final Map<String, Boolean> ownMacs = new HashMap<>();

  /** {@code device}: the link's index. */
  NeighborSocket(int device, NeighborFrames frames) throws IOException {
    this.frames = frames;
    discovery =
        new PacketSocket(device, frames.etherType(), frames.suffixOffset(), frames.suffix());
    try {
      messages =
          new PacketSocket(device, NeighborFrames.MESSAGE, NeighborFrames.PAYLOAD, frames.suffix());
    } catch (IOException e) {
      discovery.close();
      throw e;
    }
  }

  /** Asks the machine with this MAC whether it has the address; null asks all machines. */
  void probe(@Nullable String mac) {
    discovery.send(mac == null ? frames.probe() : frames.poll(mac));
  }

  void announce() {
    discovery.send(frames.announcement());
  }

  void broadcast(String message) {
    messages.send(frames.message(message));
  }

  /** The messages that have arrived since the last call. */
  List<String> messages() {
    return messages.receive().stream().map(NeighborFrames::text).toList();
  }

  /** The MAC of another machine that has claimed the address since the last call, or null. */
  @Nullable String claimant() {
    String found = null;
    for (byte[] frame : discovery.receive()) {
      String mac = frames.claimant(frame);
      if (mac != null && !isOwn(mac)) {
        found = mac;
      }
    }
    return found;
  }

  private boolean isOwn(String mac) {
    if (ownMacs.size() > 64) {
      ownMacs.clear();
    }
    try {
      Boolean own = ownMacs.get(mac);
      if (own == null) {
        own = Link.list(null).stream().anyMatch(link -> link.mac().equals(mac));
        ownMacs.put(mac, own);
      }
      return own;
    } catch (IOException e) {
      return false; // asked again at the next frame
    }
  }

  @Override
  public void close() {
    discovery.close();
    messages.close();
  }
}
