package io.meshd.daemon.cluster.control;

import io.meshd.api.FixedText;
import io.meshd.daemon.security.NodeIdentity;
import java.io.IOException;
import java.net.BindException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.channels.DatagramChannel;
import java.time.Duration;

/**
 * Notices that this machine has lost the node's address. Its heartbeats still reach the leader,
 * from another address, and are the only way to tell the cause. Not thread-safe.
 */
public final class OwnAddress {
  private static final Duration INTERVAL = Duration.ofSeconds(5);

  private final NodeIdentity identity;
  private long nextCheck = System.nanoTime();
  private boolean gone;

  public OwnAddress(NodeIdentity identity) {
    this.identity = identity;
  }

  /** Says that the address is gone, or else returns {@code other}. Does not block. */
  public String problemOr(String other) {
    // Behind NAT the address is the router's.
    if (!identity.translated() && (gone || System.nanoTime() - nextCheck >= 0)) {
      nextCheck = System.nanoTime() + INTERVAL.toNanos();
      gone = isGone();
    }
    return gone ? FixedText.ADDRESS_GONE.text(identity.vtep()) : other;
  }

  private boolean isGone() {
    try (DatagramChannel channel = DatagramChannel.open()) {
      channel.bind(new InetSocketAddress(InetAddress.ofLiteral(identity.vtep()), 0));
      return false;
    } catch (BindException e) {
      return !String.valueOf(e.getMessage()).contains("in use"); // that is a lack of free ports
    } catch (IOException _) {
      return gone; // cannot tell, for example without a free file descriptor
    }
  }
}
