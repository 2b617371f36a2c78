package io.meshd.dataplane.underlay;

import io.meshd.dataplane.vxlan.VxlanOverhead;

/**
 * Groups the datagrams of a batch into few messages. The kernel's cost is mostly per message, but
 * all datagrams of a message except the last must have one size (UDP_SEGMENT, udp(7)). So shorter
 * ones are padded to the size of the longest.
 *
 * <ul>
 *   <li>A datagram joins the message that needs the least padding for it. A message has at most
 *       {@link #PADDING_PER_DATAGRAM} bytes of padding times the number of its datagrams.
 *   <li>It never joins a message before the last one of its flow. So flows keep their order if the
 *       messages of a route are sent in the order of their numbers.
 *   <li>The pieces of a frame stay together, so that the receiver can coalesce them.
 *   <li>A frame that must not be padded shares no message. Its receiver may have the eBPF fast
 *       path, where single datagrams overtake a message that a virtual link delivers unsegmented.
 * </ul>
 *
 * <p>Datagrams and messages are numbered from 0. Owned by one loop.
 *
 * <p>Limit: Under load, padding adds on average up to 64 bytes to a datagram between nodes.
 * Unencrypted traffic to a node with {@code flow-cache: kernel} is not batched in that way, and so
 * costs more CPU time. Workaround: Use the same {@code flow-cache} on all nodes.
 */
final class MessagePlan {
  /** Less than 5 % of a full datagram at an MTU of 1500. */
  static final int PADDING_PER_DATAGRAM = 64;

  static final int CAPACITY = 256;
  static final int NONE = -1;

  private static final int FLOW_BITS = 10;
  private static final int NO_FIT = Integer.MAX_VALUE;

  // By datagram.
  private final int[] lengthOf = new int[CAPACITY];
  private final int[] nextOf = new int[CAPACITY];
  private final int[] bucketOf = new int[CAPACITY];

  private final Message[] messages = new Message[CAPACITY];

  /** The last message of each flow, by its hash. A collision only restricts the choice. */
  private final short[] lastMessageOf = new short[1 << FLOW_BITS];

  private int maxSegments = VxlanOverhead.MAX_SEGMENTS;
  private int datagramCount;
  private int messageCount;

  /** What all datagrams of a message have in common. VTEP and lane are its route. */
  static final class Envelope {
    int vtep;
    int lane;
    int ecn;
    boolean sealed;
    boolean paddable;

    private boolean sameRoute(Envelope other) {
      return vtep == other.vtep && lane == other.lane;
    }

    private boolean same(Envelope other) {
      return sameRoute(other)
          && ecn == other.ecn
          && sealed == other.sealed
          && paddable == other.paddable;
    }

    private void set(Envelope other) {
      vtep = other.vtep;
      lane = other.lane;
      ecn = other.ecn;
      sealed = other.sealed;
      paddable = other.paddable;
    }
  }

  /** A list of datagrams, which {@link #finish} may leave empty. */
  static final class Message {
    final Envelope envelope = new Envelope();
    int first;
    int last;
    int count;

    /** Length of the longest datagram. */
    int size;

    private int bytes;

    /** The padding that it would have if another datagram followed. */
    private int gaps() {
      return count * size - bytes;
    }
  }

  MessagePlan() {
    for (int i = 0; i < CAPACITY; i++) {
      messages[i] = new Message();
    }
  }

  /** Sets whether messages get more than one datagram, from the next datagram on. */
  void grouping(boolean grouping) {
    maxSegments = grouping ? VxlanOverhead.MAX_SEGMENTS : 1;
  }

  /**
   * Adds the first datagram of a frame.
   *
   * @param pieces the number of the frame's datagrams
   */
  void add(Envelope envelope, int flow, int length, int pieces) {
    int bucket = ((flow + 127 * envelope.vtep) * 0x9e3779b1) >>> (Integer.SIZE - FLOW_BITS);
    int best = NONE;
    int least = NO_FIT;
    for (int m = lastMessageOf[bucket]; envelope.paddable && m < messageCount && least > 0; m++) {
      if (messages[m].envelope.same(envelope)) {
        int cost = cost(messages[m], length, pieces);
        if (cost < least) {
          least = cost;
          best = m;
        }
      }
    }
    place(best == NONE ? open(envelope) : best, bucket, length);
  }

  /** Adds the frame's next datagram. It is as long as the first, or is the last and shorter. */
  void addPiece(int length) {
    int bucket = bucketOf[datagramCount - 1];
    int m = lastMessageOf[bucket];
    place(fitsLast(messages[m], length) ? m : open(messages[m].envelope), bucket, length);
  }

  /** The padding that a frame adds to a message, or {@link #NO_FIT}. */
  private int cost(Message message, int length, int pieces) {
    int size = Math.max(message.size, length);
    int count = message.count + pieces;
    if (pieces > 1 && (length != message.size || !holds(count, count * size))) {
      return NO_FIT;
    }
    int gaps = count * size - message.bytes - pieces * length;
    int inThisBatch = message.count + Math.min(pieces, CAPACITY - datagramCount);
    if (!holds(count, count * size) || gaps > inThisBatch * PADDING_PER_DATAGRAM) {
      return NO_FIT;
    }
    int unpaddedEnd = message.size - lengthOf[message.last];
    return gaps - message.gaps() + unpaddedEnd;
  }

  private boolean fitsLast(Message message, int length) {
    return length <= message.size
        && holds(message.count + 1, message.count * message.size + length);
  }

  private boolean holds(int datagrams, int bytes) {
    return datagrams <= maxSegments && bytes <= VxlanOverhead.LARGEST_BATCH;
  }

  private int open(Envelope envelope) {
    Message message = messages[messageCount];
    message.envelope.set(envelope);
    message.count = 0;
    message.size = 0;
    message.bytes = 0;
    return messageCount++;
  }

  private void place(int m, int bucket, int length) {
    int datagram = datagramCount++;
    lengthOf[datagram] = length;
    nextOf[datagram] = NONE;
    bucketOf[datagram] = bucket;
    lastMessageOf[bucket] = (short) m;
    append(messages[m], datagram);
  }

  private void append(Message message, int datagram) {
    if (message.count++ == 0) {
      message.first = datagram;
    } else {
      nextOf[message.last] = datagram;
    }
    message.last = datagram;
    message.size = Math.max(message.size, lengthOf[datagram]);
    message.bytes += lengthOf[datagram];
  }

  /**
   * Moves datagrams that stayed alone to the end of their route's previous message, where they need
   * no padding. Done earlier, that would close the message to datagrams of its own size.
   */
  void finish() {
    for (int m = 1; m < messageCount; m++) {
      Message lone = messages[m];
      int previous = lone.count == 1 && lone.envelope.paddable ? previousOnRoute(m) : NONE;
      if (previous != NONE) {
        Message before = messages[previous];
        if (before.envelope.same(lone.envelope)
            && fitsLast(before, lone.size)
            && before.gaps() <= (before.count + 1) * PADDING_PER_DATAGRAM) {
          append(before, lone.first);
          lone.count = 0;
        }
      }
    }
  }

  private int previousOnRoute(int m) {
    for (int i = m - 1; i >= 0; i--) {
      if (messages[i].count > 0 && messages[i].envelope.sameRoute(messages[m].envelope)) {
        return i;
      }
    }
    return NONE;
  }

  int datagramCount() {
    return datagramCount;
  }

  int messageCount() {
    return messageCount;
  }

  Message message(int number) {
    return messages[number];
  }

  /** The next datagram of the same message, or {@link #NONE}. */
  int next(int datagram) {
    return nextOf[datagram];
  }

  /** Bytes of padding behind a datagram of this message. */
  int padding(Message message, int datagram) {
    return datagram == message.last ? 0 : message.size - lengthOf[datagram];
  }

  void clear() {
    for (int i = 0; i < datagramCount; i++) {
      lastMessageOf[bucketOf[i]] = 0;
    }
    datagramCount = 0;
    messageCount = 0;
  }
}
