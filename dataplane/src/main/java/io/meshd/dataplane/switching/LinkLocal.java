package io.meshd.dataplane.switching;

import io.meshd.dataplane.wire.FrameView;
import io.meshd.dataplane.wire.Ipv6Header;

/** The link-local IPv6 address of a MAC: fe80::/64 and its EUI-64 (RFC 4291 appendix A). */
final class LinkLocal {
  static final long PREFIX = 0xfe80_0000_0000_0000L;

  private static final long UNIVERSAL = 1L << 41;
  private static final long LOW = 0xffffffL;
  private static final long FILLER = 0xfffeL;

  private LinkLocal() {}

  static boolean isSource(FrameView frame) {
    return frame.isIpv6() && Ipv6Header.sourceHigh(frame.memory(), frame.network()) == PREFIX;
  }

  static boolean isDestination(FrameView frame) {
    return frame.isIpv6() && Ipv6Header.destinationHigh(frame.memory(), frame.network()) == PREFIX;
  }

  /** Low half of the MAC's link-local address; the high half is {@link #PREFIX}. */
  static long of(long mac) {
    long own = mac ^ UNIVERSAL;
    return ((own >>> 24) << 40) | (FILLER << 24) | (own & LOW);
  }

  /** The MAC whose link-local address has this low half; -1 if it has no EUI-64. */
  static long mac(long low) {
    long mac = ((low >>> 40) << 24) | (low & LOW);
    return (low >>> 24 & 0xffff) == FILLER ? mac ^ UNIVERSAL : -1;
  }
}
