package io.meshd.dataplane.sys.socket;

import io.meshd.dataplane.LightTraffic;

/**
 * Says which of the loops' sockets gets a VXLAN datagram. The source port chooses a main socket by
 * its remainder; the kernel's own hash would spread few ports unevenly. {@link LightTraffic} goes
 * to the socket behind the main ones, as far as its share reaches.
 *
 * @param mainSockets at least 1
 * @param lightBuckets the light socket's share; 0 if there is none
 */
public record SocketChoice(int mainSockets, int lightBuckets) {
  /** The first socket gets all. */
  public static final SocketChoice FIRST = new SocketChoice(1, 0);

  /** The socket of a source port other than that of light traffic. */
  public int ofPort(int port) {
    return port % mainSockets;
  }

  public int ofLightBucket(int bucket) {
    return bucket < lightBuckets ? mainSockets : bucket % mainSockets;
  }

  /** The same as a program of classic BPF: an array of struct sock_filter (linux/filter.h). */
  long[] program(boolean ipv6) {
    int header = -0x10_0000; // SKF_NET_OFF
    return new long[] {
      instruction(0x28, 0, header + (ipv6 ? 40 : 20)), // A = the source port
      instruction(0x15, 4 << 8, LightTraffic.SOURCE_PORT), // if A != k, skip 4
      instruction(0x30, 0, header + (ipv6 ? 23 : 15)), // A = the source address's last byte
      instruction(0x54, 0, LightTraffic.BUCKETS - 1), // A &= k
      instruction(0x35, 1, lightBuckets), // if A >= k, skip 1
      instruction(0x06, 0, mainSockets), // return k
      instruction(0x94, 0, mainSockets), // A %= k
      instruction(0x16, 0, 0) // return A
    };
  }

  /** {@code jumps}: the distance if true in the low byte, and if false in the high one. */
  private static long instruction(int code, int jumps, int k) {
    return code | (long) jumps << 16 | (long) k << 32;
  }
}
