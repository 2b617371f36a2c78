package io.meshd.dataplane.tap;

import static io.meshd.dataplane.sys.bpf.Assembler.Register.ARG1;
import static io.meshd.dataplane.sys.bpf.Assembler.Register.ARG2;
import static io.meshd.dataplane.sys.bpf.Assembler.Register.ARG3;
import static io.meshd.dataplane.sys.bpf.Assembler.Register.ARG4;
import static io.meshd.dataplane.sys.bpf.Assembler.Register.KEPT1;
import static io.meshd.dataplane.sys.bpf.Assembler.Register.KEPT2;
import static io.meshd.dataplane.sys.bpf.Assembler.Register.KEPT3;
import static io.meshd.dataplane.sys.bpf.Assembler.Register.KEPT4;
import static io.meshd.dataplane.sys.bpf.Assembler.Register.RESULT;
import static io.meshd.dataplane.sys.bpf.Assembler.Register.STACK;
import static io.meshd.dataplane.sys.bpf.Assembler.Size.HALF;
import static io.meshd.dataplane.sys.bpf.Assembler.Size.WORD;
import static java.lang.foreign.ValueLayout.JAVA_BYTE;
import static java.lang.foreign.ValueLayout.JAVA_INT;
import static java.lang.foreign.ValueLayout.JAVA_LONG;

import io.meshd.dataplane.LightTraffic;
import io.meshd.dataplane.sys.Libc;
import io.meshd.dataplane.sys.bpf.Assembler;
import io.meshd.dataplane.sys.bpf.Assembler.Field;
import io.meshd.dataplane.sys.bpf.Assembler.Helper;
import io.meshd.dataplane.sys.bpf.Assembler.Is;
import io.meshd.dataplane.sys.bpf.Bpf;
import java.io.IOException;
import java.lang.foreign.Arena;
import java.lang.foreign.MemorySegment;
import java.time.Duration;

/**
 * The BPF programs that choose a frame's queue in a TAP ({@code TUNSETSTEERINGEBPF} in
 * linux/if_tun.h). The last queue is for {@link LightTraffic}. It gets ICMP, and the TCP flows that
 *
 * <ul>
 *   <li>are not bulk: they have not sent or received a large frame within {@link #BULK_HOLD}, and
 *   <li>have a bucket within the light loop's {@linkplain #share share}.
 * </ul>
 *
 * <p>All other frames take one of the main queues, by the hash of their socket, which fragments
 * have too. The kernel's own choice would move a flow to the queue of its last reply.
 *
 * <p>A frame that overtakes others on the other loops causes retransmissions. So a flow changes its
 * queue when it has nothing in flight: with a frame whose sequence number is the last one that was
 * acknowledged. A flow that does not pause leaves the light queue early, after {@link #PATIENCE}
 * frames, and its new loop {@linkplain #takeEarlyMove lets it wait}.
 *
 * <p>Flows are told apart by a hash of their two ports; those with one hash share an entry.
 *
 * <pre>
 * shared memory: 0 share (4) | 8 an entry for each hash
 * entry: 0 bulk until (8) | 8 acknowledged (4) | 12 on a main queue (1) | 13 moved early (1)
 * | 14 frames waited (2)
 * </pre>
 *
 * <p>Limit: In userspace, UDP waits behind the bulk transfers of its task or data loop, typically
 * for a millisecond. Workaround: Turn on the eBPF fast path.
 */
public final class QueueSteering implements AutoCloseable {
  private static final Duration BULK_HOLD = Duration.ofSeconds(1);

  /** Most downloads of up to a megabyte end or pause before, and so never wait. */
  private static final int PATIENCE = 16;

  private static final int HASH_BITS = 14;

  /** An odd number with bits all over (Knuth's multiplicative hashing). */
  private static final int HASH_FACTOR = 0x61c8_8647;

  private static final Field SHARE = Field.wordAt(0);
  private static final int ENTRIES = 8;
  private static final int ENTRY_BYTES = 16;
  private static final Field BULK_UNTIL = Field.longAt(ENTRIES);
  private static final Field ACKNOWLEDGED = Field.wordAt(ENTRIES + 8);
  private static final Field ON_MAIN = Field.byteAt(ENTRIES + 12);
  private static final Field MOVED_EARLY = Field.byteAt(ENTRIES + 13);
  private static final Field WAITED = Field.halfAt(ENTRIES + 14);
  private static final int BYTES = ENTRIES + (ENTRY_BYTES << HASH_BITS);

  // Of struct __sk_buff.
  private static final Field LENGTH = Field.wordAt(0);
  private static final Field SOCKET_HASH = Field.wordAt(68);

  // On the stack: the EtherType with ten bytes of the IP header, and the TCP header's beginning.
  private static final int HEADERS = -16;
  private static final Field ETHER_TYPE = Field.halfAt(HEADERS);
  private static final Field IPV4_VERSION_AND_LENGTH = Field.byteAt(HEADERS + 2);
  private static final Field IPV4_FRAGMENT = Field.halfAt(HEADERS + 8);
  private static final Field IPV4_PROTOCOL = Field.byteAt(HEADERS + 11);
  private static final Field IPV6_NEXT_HEADER = Field.byteAt(HEADERS + 8);
  private static final int TCP = -32;
  private static final Field PORTS = Field.wordAt(TCP);
  private static final Field SEQUENCE = Field.wordAt(TCP + 4);
  private static final Field FLAGS = Field.byteAt(TCP + 13);
  private static final int SYN = 2;

  private static final Assembler.Register PACKET = KEPT1;
  private static final Assembler.Register SHARED = KEPT2;
  private static final Assembler.Register ENTRY = KEPT3;

  /** 1 if the flow belongs on a main queue, else 0. */
  private static final Assembler.Register WANTED = KEPT4;

  private static final String MAIN = "main queue";
  private static final String LIGHT = "light queue";

  private final MemorySegment memory;
  private final int withOneMainQueue;
  private final int withAllMainQueues;

  private QueueSteering(MemorySegment memory, int withOneMainQueue, int withAllMainQueues) {
    this.memory = memory;
    this.withOneMainQueue = withOneMainQueue;
    this.withAllMainQueues = withAllMainQueues;
    share(LightTraffic.BUCKETS);
  }

  /**
   * @throws IOException if the kernel does not permit BPF
   */
  public static QueueSteering open(int mainLoops) throws IOException {
    int map = Bpf.sharedValue("meshd_bulk", BYTES);
    int one = -1;
    try {
      MemorySegment memory = Bpf.share(map, BYTES);
      one = load(map, 1);
      return new QueueSteering(memory, one, load(map, mainLoops));
    } catch (IOException e) {
      if (one >= 0) {
        Libc.close(one);
      }
      throw e;
    } finally {
      Libc.close(map);
    }
  }

  private static int load(int map, int mainQueues) throws IOException {
    Assembler a = new Assembler().set(PACKET, ARG1).shared(SHARED, map);
    readTcpHeader(a);
    findEntry(a);
    checkBulk(a);
    moveWhenSafe(a);
    a.label("ICMP")
        .load(ARG1, SHARED, SHARE)
        .jumpIf(ARG1, Is.EQUAL, 0, MAIN)
        .label(LIGHT)
        .set(RESULT, mainQueues)
        .exit()
        .label(MAIN)
        .load(RESULT, PACKET, SOCKET_HASH)
        .and(RESULT, 0xffff)
        .times(RESULT, mainQueues)
        .shiftRight(RESULT, Short.SIZE)
        .exit();
    try (Arena arena = Arena.ofConfined()) {
      return Bpf.socketFilter("meshd_queue", a.program(arena).toArray(JAVA_LONG));
    }
  }

  /** Goes on only with TCP. */
  private static void readTcpHeader(Assembler a) {
    read(a.set(ARG2, 12), HEADERS, 12);
    a.load(ARG1, STACK, ETHER_TYPE)
        .swap(ARG1, HALF)
        .load(ARG3, STACK, IPV6_NEXT_HEADER)
        .set(ARG2, 14 + 40)
        .jumpIf(ARG1, Is.EQUAL, 0x86dd, "protocol")
        .jumpIf(ARG1, Is.DIFFERENT, 0x0800, MAIN)
        .load(ARG1, STACK, IPV4_VERSION_AND_LENGTH)
        .jumpIf(ARG1, Is.DIFFERENT, 0x45, MAIN)
        .load(ARG1, STACK, IPV4_FRAGMENT)
        .swap(ARG1, HALF)
        .jumpIf(ARG1, Is.ANY_OF, 0x3fff, MAIN)
        .load(ARG3, STACK, IPV4_PROTOCOL)
        .set(ARG2, 14 + 20)
        .label("protocol")
        .jumpIf(ARG3, Is.EQUAL, 1, "ICMP")
        .jumpIf(ARG3, Is.EQUAL, 58, "ICMP")
        .jumpIf(ARG3, Is.DIFFERENT, 6, MAIN);
    read(a, TCP, 16);
  }

  /** Copies bytes from the offset in ARG2 to the stack. */
  private static void read(Assembler a, int to, int bytes) {
    a.set(ARG1, PACKET)
        .point(ARG3, to)
        .set(ARG4, bytes)
        .call(Helper.SKB_LOAD_BYTES)
        .jumpIf(RESULT, Is.DIFFERENT, 0, MAIN);
  }

  /** Hashes as {@link #entry} does, and sets WANTED by the flow's bucket. */
  private static void findEntry(Assembler a) {
    a.load(ARG1, STACK, PORTS)
        .swap(ARG1, WORD)
        .times(ARG1, HASH_FACTOR)
        .shiftRight(ARG1, Integer.SIZE - HASH_BITS)
        .and(ARG1, (1 << HASH_BITS) - 1)
        .set(ARG2, ARG1)
        .shiftLeft(ARG2, Integer.numberOfTrailingZeros(ENTRY_BYTES))
        .set(ENTRY, SHARED)
        .plus(ENTRY, ARG2)
        .shiftRight(ARG1, HASH_BITS - Integer.numberOfTrailingZeros(LightTraffic.BUCKETS))
        .load(ARG2, SHARED, SHARE)
        .set(WANTED, 0)
        .jumpIf(ARG1, Is.LESS, ARG2, "has a bucket")
        .set(WANTED, 1)
        .label("has a bucket");
  }

  private static void checkBulk(Assembler a) {
    a.call(Helper.KTIME_GET_NS)
        .load(ARG1, PACKET, LENGTH)
        .jumpIf(ARG1, Is.NOT_GREATER, LightTraffic.LARGE_FRAME, "small")
        .set(ARG1, RESULT)
        .plus(ARG1, Math.toIntExact(BULK_HOLD.toNanos()))
        .store(ENTRY, BULK_UNTIL, ARG1)
        .label("small")
        .load(ARG1, ENTRY, BULK_UNTIL)
        .jumpIf(RESULT, Is.NOT_LESS, ARG1, "checked")
        .set(WANTED, 1)
        .label("checked");
  }

  private static void moveWhenSafe(Assembler a) {
    a.load(RESULT, ENTRY, ON_MAIN)
        .jumpIf(RESULT, Is.EQUAL, WANTED, "chosen")
        .load(ARG1, STACK, FLAGS)
        .jumpIf(ARG1, Is.ANY_OF, SYN, "move")
        .load(ARG1, STACK, SEQUENCE)
        .swap(ARG1, WORD)
        .load(ARG2, ENTRY, ACKNOWLEDGED)
        .jumpIf(ARG1, Is.EQUAL, ARG2, "move")
        .jumpIf(WANTED, Is.EQUAL, 0, "chosen")
        .load(ARG1, ENTRY, WAITED)
        .jumpIf(ARG1, Is.NOT_LESS, PATIENCE, "move early")
        .plus(ARG1, 1)
        .store(ENTRY, WAITED, ARG1)
        .jump("chosen")
        .label("move early")
        .store(ENTRY, MOVED_EARLY, 1)
        .label("move")
        .store(ENTRY, ON_MAIN, WANTED)
        .store(ENTRY, WAITED, 0)
        .set(RESULT, WANTED)
        .label("chosen")
        .jumpIf(RESULT, Is.DIFFERENT, 0, MAIN)
        .jump(LIGHT);
  }

  /** The program of a TAP with one main queue, or with one for each main loop. */
  public int program(boolean allMainLoops) {
    return allMainLoops ? withAllMainQueues : withOneMainQueue;
  }

  /** Gives the light queues the flows of so many of the {@link LightTraffic#BUCKETS}. */
  public void share(int buckets) {
    memory.set(JAVA_INT, SHARE.offset(), buckets);
  }

  /**
   * Tells of a TCP frame before it is written to a TAP. A large one makes the replies bulk, so that
   * a stream's ACKs do not wake the light loop. Any thread may call it.
   *
   * @param ports the source's in the upper half
   */
  public void delivering(int ports, int acknowledgment, boolean large) {
    long entry = entry(Integer.rotateLeft(ports, Short.SIZE)); // of the replies
    memory.set(JAVA_INT, entry + ACKNOWLEDGED.offset(), acknowledgment);
    if (large) {
      // The JDK's clock is the programs': both read CLOCK_MONOTONIC.
      memory.set(JAVA_LONG, entry + BULK_UNTIL.offset(), System.nanoTime() + BULK_HOLD.toNanos());
    }
  }

  /** Whether the flow has left the light queue with frames in flight; true once for each move. */
  public boolean takeEarlyMove(int ports) {
    long at = entry(ports) + MOVED_EARLY.offset();
    if (memory.get(JAVA_BYTE, at) == 0) {
      return false;
    }
    memory.set(JAVA_BYTE, at, (byte) 0);
    return true;
  }

  /** The sequence number up to which the flow's frames were last acknowledged. */
  public int acknowledged(int ports) {
    return memory.get(JAVA_INT, entry(ports) + ACKNOWLEDGED.offset());
  }

  private static long entry(int ports) {
    return (long) ((ports * HASH_FACTOR) >>> (Integer.SIZE - HASH_BITS)) * ENTRY_BYTES;
  }

  /** Closes the descriptors; TAPs keep their programs. */
  @Override
  public void close() {
    Libc.close(withOneMainQueue);
    Libc.close(withAllMainQueues);
  }
}
