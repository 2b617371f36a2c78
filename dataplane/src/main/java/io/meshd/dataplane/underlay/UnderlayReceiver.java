package io.meshd.dataplane.underlay;

import io.meshd.dataplane.IpAddress;
import io.meshd.dataplane.sys.Libc;
import io.meshd.dataplane.sys.ZeroPages;
import io.meshd.dataplane.sys.bpf.ProducerCpu;
import io.meshd.dataplane.sys.socket.Iovecs;
import io.meshd.dataplane.sys.socket.MessageHeaders;
import io.meshd.dataplane.sys.socket.SocketOverruns;
import io.meshd.dataplane.sys.socket.UdpSocket;
import java.lang.foreign.MemorySegment;

/**
 * Receives messages in batches (recvmmsg); a message has one datagram or several that the kernel
 * joined (UDP_GRO). Owned by one loop. Received data is valid until the next {@link #receive}.
 */
public final class UnderlayReceiver {
  /** Most messages of one call. If a call returns fewer, the socket is empty (recvmmsg(2)). */
  public static final int MESSAGES = 8;

  /** Free bytes before each message, where the loop may write a header. */
  private static final int HEADROOM = 64;

  private static final int LARGEST = 65_536;
  private static final long STRIDE = HEADROOM + LARGEST;

  private final int descriptor;
  private final int vxlanPort;
  private final MemorySegment memory = ZeroPages.allocate(MESSAGES * STRIDE);
  private final Iovecs iovecs = new Iovecs(MESSAGES);
  private final OuterAddresses addresses;
  private final MessageHeaders messages;
  private final SocketOverruns overruns;

  UnderlayReceiver(UdpSocket socket, int vxlanPort, OuterAddresses addresses) {
    this.vxlanPort = vxlanPort;
    descriptor = socket.fd();
    overruns = new SocketOverruns(socket);
    this.addresses = addresses;
    messages = new MessageHeaders(MESSAGES, addresses.ipv6());
    for (int i = 0; i < MESSAGES; i++) {
      iovecs.set(i, memory.address() + at(i), LARGEST);
      messages.data(i, iovecs.address(i), 1);
    }
  }

  /**
   * Receives the next batch.
   *
   * @return number of messages, or {@code -errno}; EAGAIN if the socket is empty
   */
  public int receive() {
    for (int i = 0; i < MESSAGES; i++) {
      messages.prepareToReceive(i);
    }
    return Libc.recvmmsg(descriptor, messages.address(0), MESSAGES, 0);
  }

  /** Has the present socket report the CPU of its datagrams; returns false if it cannot. */
  public boolean reportTo(ProducerCpu producer) {
    return producer.watchSocket(descriptor, vxlanPort);
  }

  public MemorySegment memory() {
    return memory;
  }

  /** Offset of a message in {@link #memory}. The 64 bytes before it may be overwritten. */
  public long at(int message) {
    return message * STRIDE + HEADROOM;
  }

  public int length(int message) {
    return messages.received(message);
  }

  /** Length of each datagram in the message; the last one may be shorter. */
  public int datagramLength(int message) {
    return messages.receivedSegmentSize(message);
  }

  /** The ECN field of the message's outer IP headers; the kernel joins only equal ones. */
  public int ecn(int message) {
    return messages.receivedEcn(message);
  }

  /** The sender's key as a VTEP. */
  public int source(int message) {
    return addresses.source(messages, message);
  }

  /** The sender's address. Unlike its key, it stays valid when an unknown sender becomes known. */
  public IpAddress sourceAddress(int message) {
    return addresses.sourceAddress(messages, message);
  }

  /** The key that {@link #source} would now return for a message from this address. */
  public int key(IpAddress sender) {
    return addresses.key(sender);
  }

  /**
   * Messages that the kernel has dropped since the last call, because the socket was full. For one
   * thread, which need not be the owner.
   */
  public int overruns() {
    return overruns.next();
  }

  /** File descriptor of the socket. */
  public int descriptor() {
    return descriptor;
  }
}
