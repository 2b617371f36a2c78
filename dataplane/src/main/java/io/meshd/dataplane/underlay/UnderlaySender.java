package io.meshd.dataplane.underlay;

import io.meshd.dataplane.switching.LoopCounters;
import io.meshd.dataplane.underlay.MessagePlan.Envelope;
import io.meshd.dataplane.underlay.MessagePlan.Message;
import io.meshd.dataplane.vxlan.VxlanOverhead;
import io.meshd.dataplane.wire.SealedHeader;
import io.meshd.dataplane.wire.VxlanHeader;
import java.lang.foreign.Arena;
import java.lang.foreign.MemorySegment;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * Collects VXLAN datagrams and sends them with one system call for each source port, or lane.
 *
 * <ol>
 *   <li>{@link #begin} names a frame's receiver and flow, which chooses the lane
 *   <li>{@link #prepare} and {@link #add} collect each of its datagrams, and {@link MessagePlan}
 *       gives it a place in a message
 *   <li>{@link #flush} pads the datagrams with zeros, then seals those of encrypted networks, and
 *       has {@link MessageWriter} send them. {@link SendingPorts} gives a lane another socket for a
 *       VTEP that its port does not reach
 * </ol>
 *
 * <p>Owned by one loop.
 *
 * <p>Limit: In userspace, one task's bulk traffic to a node has two to four source ports, and a
 * node's requests have one until they fill most of a CPU. They take at most that many ECMP paths or
 * receive queues. Workaround: Turn on the eBPF fast path.
 */
public final class UnderlaySender {
  /** Bytes for one header: VXLAN, Ethernet, and IPv4 and TCP with all options, rounded up. */
  public static final int HEADER_ROOM = 160;

  private static final int CAPACITY = MessagePlan.CAPACITY;
  private static final int SEALED_BYTES = 512 * 1024;

  private static final MemorySegment ZEROS =
      Arena.ofAuto().allocate((long) VxlanOverhead.MAX_SEGMENTS * MessagePlan.PADDING_PER_DATAGRAM);

  private final int[] sockets;
  private final SendingPorts ports;
  private final boolean offload;
  private final MessagePlan plan = new MessagePlan();
  private final MessageWriter writer;
  private final MemorySegment headers = Arena.ofAuto().allocate((long) CAPACITY * HEADER_ROOM, 64);

  // By datagram.
  private final int[] headerLengthOf = new int[CAPACITY];
  private final MemorySegment[] memoryOf = new MemorySegment[CAPACITY];
  private final long[] payloadOf = new long[CAPACITY];
  private final int[] payloadLengthOf = new int[CAPACITY];

  // The current frame.
  private final Envelope envelope = new Envelope();
  private int flow;
  private int piecesLeft;
  private boolean batched;
  private boolean planned;

  private @Nullable Sealing sealing;
  private @Nullable MemorySegment sealed;
  private long sealedUsed;

  /** Encrypts frames once their padding is known. */
  @FunctionalInterface
  public interface Sealing {
    /**
     * Seals a frame in place.
     *
     * @param at where the {@link SealedHeader} goes; the frame and space for the tag follow
     * @param length bytes of the frame with its padding
     * @return false if the frame was counted as dropped, and must not be sent
     */
    boolean seal(int lane, int vni, int vtep, MemorySegment memory, long at, int length);
  }

  /** {@code offload}: false if every datagram is to be a message of its own. */
  UnderlaySender(
      int[] sockets,
      SendingPorts ports,
      int port,
      boolean offload,
      OuterAddresses addresses,
      LoopCounters counters) {
    this.offload = offload;
    this.sockets = sockets;
    this.ports = ports;
    writer = new MessageWriter(port, addresses, counters);
  }

  /** To be called before the first frame of an encrypted network. */
  public void sealWith(Sealing sealing) {
    this.sealing = sealing;
  }

  public int lanes() {
    return sockets.length;
  }

  public int lane(int flowHash) {
    return Math.floorMod(flowHash, sockets.length);
  }

  /** Memory for headers, to be written at the offset that {@link #prepare} returns. */
  public MemorySegment headers() {
    return headers;
  }

  /**
   * Begins a frame for one VTEP.
   *
   * @param ecn the field of the outer IP header
   * @param pieces the number of its datagrams; all have one length, but the last may be shorter
   * @param paddable whether its datagrams may be padded, and others to their length
   * @param batchable whether the path carries messages of several datagrams
   */
  public void begin(
      int vtep,
      int flowHash,
      int ecn,
      int pieces,
      boolean seal,
      boolean paddable,
      boolean batchable) {
    batched = offload && batchable;
    envelope.vtep = vtep;
    envelope.lane = lane(flowHash);
    envelope.ecn = ecn;
    envelope.sealed = seal;
    envelope.paddable = paddable && batched;
    flow = flowHash;
    piecesLeft = pieces;
    planned = false;
  }

  /**
   * Makes space for the frame's next datagram; may flush.
   *
   * @return offset in {@link #headers()} of {@link #HEADER_ROOM} bytes for its header
   */
  public long prepare() {
    if (plan.datagramCount() == CAPACITY) {
      flush();
    }
    return headerAt(plan.datagramCount());
  }

  /**
   * Adds the prepared datagram, which begins with a plain VXLAN header also if it is to be sealed.
   *
   * @param headerLength bytes of it in {@link #headers()}; may be 0
   * @param memory has the rest, which must not change before the flush
   */
  public void add(int headerLength, MemorySegment memory, long payload, int payloadLength) {
    int datagram = plan.datagramCount();
    headerLengthOf[datagram] = headerLength;
    memoryOf[datagram] = memory;
    payloadOf[datagram] = payload;
    payloadLengthOf[datagram] = payloadLength;
    int length = headerLength + payloadLength + (envelope.sealed ? SealedHeader.OVERHEAD : 0);
    if (planned) {
      plan.addPiece(length);
    } else {
      plan.add(envelope, flow, length, piecesLeft);
      planned = batched; // otherwise each piece opens a message, as a frame without padding does
    }
    piecesLeft--;
  }

  /** Sends all collected datagrams. Their memory may be reused afterwards. */
  public void flush() {
    if (plan.datagramCount() == 0) {
      return;
    }
    try {
      plan.finish();
      for (int lane = 0; lane < sockets.length; lane++) {
        int socket = sockets[lane];
        for (int m = 0; m < plan.messageCount(); m++) {
          Message message = plan.message(m);
          if (message.envelope.lane == lane && message.count > 0) {
            int wanted = ports.socketFor(message.envelope.vtep, sockets[lane]);
            if (wanted != socket) {
              send(socket);
              socket = wanted;
            }
            write(message, socket);
          }
        }
        send(socket);
      }
    } finally { // a batch that fails must not fail the next one
      writer.clear();
      plan.clear();
      plan.grouping(writer.maySegment());
      planned = false;
    }
  }

  private void write(Message message, int socket) {
    Envelope to = message.envelope;
    if (to.sealed && sealedUsed + (long) message.count * message.size > SEALED_BYTES) {
      send(socket);
    }
    for (int d = message.first; d != MessagePlan.NONE; d = plan.next(d)) {
      if (to.sealed) {
        writeSealed(to, d, plan.padding(message, d));
      } else {
        writePlain(d, plan.padding(message, d));
      }
    }
    writer.endMessage(to.vtep, to.ecn, message.size);
  }

  private void writePlain(int datagram, int padding) {
    Objects.checkFromIndexSize(0, padding, ZEROS.byteSize()); // the kernel would read beyond them
    writer.part(headers.address() + headerAt(datagram), headerLengthOf[datagram]);
    writer.part(memoryOf[datagram].address() + payloadOf[datagram], payloadLengthOf[datagram]);
    writer.part(ZEROS.address(), padding);
    writer.endDatagram();
  }

  /** Seals a copy of the datagram. The sealed header is longer, and overwrites the plain one. */
  private void writeSealed(Envelope to, int datagram, int padding) {
    if (sealed == null) {
      sealed = Arena.ofAuto().allocate(SEALED_BYTES, 64);
    }
    MemorySegment copy = sealed;
    long at = sealedUsed + SealedHeader.LENGTH - VxlanHeader.LENGTH;
    int header = headerLengthOf[datagram];
    int payload = payloadLengthOf[datagram];
    MemorySegment.copy(headers, headerAt(datagram), copy, at, header);
    MemorySegment.copy(memoryOf[datagram], payloadOf[datagram], copy, at + header, payload);
    MemorySegment.copy(ZEROS, 0, copy, at + header + payload, padding);
    int frame = header + payload + padding - VxlanHeader.LENGTH;
    int vni = VxlanHeader.vni(copy, at);
    if (Objects.requireNonNull(sealing).seal(to.lane, vni, to.vtep, copy, sealedUsed, frame)) {
      int length = SealedHeader.LENGTH + frame + SealedHeader.TAG_LENGTH;
      writer.part(copy.address() + sealedUsed, length);
      writer.endDatagram();
      sealedUsed += length;
    }
  }

  private void send(int socket) {
    writer.send(socket);
    sealedUsed = 0;
  }

  private static long headerAt(int datagram) {
    return (long) datagram * HEADER_ROOM;
  }
}
