package io.meshd.dataplane.lb;

import static io.meshd.dataplane.lb.FlowMemory.INT;
import static io.meshd.dataplane.lb.FlowMemory.INTS;
import static io.meshd.dataplane.lb.FlowMemory.LONG;
import static io.meshd.dataplane.lb.FlowMemory.LONGS;

import java.io.IOException;
import java.lang.foreign.MemorySegment;
import java.lang.invoke.VarHandle;
import java.nio.file.Path;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.locks.LockSupport;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * The balanced flows of a node, shared by all loops. A flow is found by its requests (network,
 * protocol, client, virtual IP, ports) and by its replies (network, protocol, backend, the address
 * it answers, ports).
 *
 * <p>Two chained hash tables index one array of records. Chains are guarded by stripes with a
 * version each. A search takes no lock: it reads the version of its chain's stripe, walks the
 * chain, copies the record, and starts again if the version has changed. To insert or remove, a
 * thread makes the versions of both stripes odd, the lower stripe first. A record's word has its
 * state and a generation that counts its uses. States change by compare-and-set of the whole word,
 * so that no thread changes a record that has become another flow. Nothing is allocated.
 *
 * <p>Longer than most classes, because this protocol can only be checked as a whole.
 */
public final class FlowTable implements AutoCloseable {
  /** No record. */
  static final int NONE = -1;

  static final int STATE_BITS = 0xff;

  /** The part of a record's word that has the mark. */
  private static final int MARK_BITS = 0xff00;

  private static final int MARK_SHIFT = 8;

  /** The mark of a flow that was reset before a backend accepted it. */
  private static final int REFUSED = 1 << MARK_SHIFT;

  private static final int GENERATION = 1 << 16;
  private static final int LONGEST_WALK = 4096;
  private static final int SPINS = 64;
  private static final int PAUSE_NANOS = 10_000;
  private static final int ANY_AGE = Integer.MIN_VALUE;
  private static final long NO_SEQUENCES = 0;

  /** Idle time after which a flow expires if one of its endpoints is no longer on the network. */
  static final int LEFT_SECONDS = 300;

  /** A client may always have this fraction of the table's capacity. */
  private static final int SMALL_PART = 1024;

  private static final int SMALL = 16;

  /** Records that are searched for a flow to evict. */
  private static final int EVICTION_SAMPLE = 256;

  /** Result of {@link #insert}. */
  public enum Insertion {
    DONE,
    /** Another thread has inserted the flow. */
    EXISTS,
    /** Its replies could not be told from another flow's. */
    REPLY_TAKEN,
    FULL
  }

  private final FlowMemory layout;
  private final MemorySegment m;
  private final int mask;
  private final AtomicInteger size = new AtomicInteger();
  private int expiryCursor;
  private final AtomicInteger evictionCursor = new AtomicInteger();
  private final ClientFlows clients = new ClientFlows();
  private volatile EndpointLookup endpoints = (vni, ip) -> true;

  private FlowTable(FlowMemory layout) {
    this.layout = layout;
    m = layout.memory;
    mask = layout.capacity - 1;
    if (layout.isAdopted()) {
      adopt();
    }
  }

  /**
   * Opens a table.
   *
   * @param file file that keeps the flows over a restart; null for memory of this process
   * @param capacity number of flows, rounded up to a power of two
   */
  public static FlowTable open(@Nullable Path file, int capacity) throws IOException {
    return new FlowTable(
        file == null ? FlowMemory.anonymous(capacity) : FlowMemory.map(file, capacity));
  }

  /** Number of flows, including ended ones that are kept for a while. */
  public int size() {
    return size.get();
  }

  /** Number of records ever used; all flows are below it. */
  int highWater() {
    return (int) INTS.getAcquire(m, FlowMemory.HIGH_WATER);
  }

  public int capacity() {
    return layout.room();
  }

  /** Sets the endpoints that exist. Flows of other endpoints expire early. */
  void use(EndpointLookup endpoints) {
    this.endpoints = endpoints;
  }

  /**
   * Whether an endpoint has as many flows as there are free records, counting those of the clients
   * that it routes for. So one greedy endpoint gets half, two get a third each, and others always
   * find room (dynamic thresholds, Choudhury and Hahne, 1998).
   */
  boolean hasUsedShare(int vni, int endpoint) {
    return hasAtLeast(vni, endpoint, layout.room() - size.get());
  }

  /** The same rule among the clients of a router, for what is left of the router's share. */
  boolean hasUsedShareOfRouter(int vni, int client, int router) {
    return hasAtLeast(vni, client, layout.room() - size.get() - clients.of(vni, router));
  }

  private boolean hasAtLeast(int vni, int address, int flows) {
    int few = Math.max(SMALL, layout.room() / SMALL_PART);
    return clients.of(vni, address) >= Math.max(few, flows);
  }

  private void count(BalancedFlow flow, int change) {
    size.addAndGet(change);
    clients.add(flow.vni, flow.client, change);
    if (flow.router != 0) {
      clients.add(flow.vni, flow.router, change);
    }
  }

  /** Finds the flow of a client's frame. */
  public boolean findRequest(
      BalancedFlow flow, int vni, int protocol, int client, int vip, int ports) {
    int network = vni << 8 | protocol;
    int hash = hash(network, client, vip, ports);
    long stripe = FlowMemory.stripe(hash & mask);
    for (int spins = 0; ; spins++) {
      int version = (int) INTS.getAcquire(m, stripe);
      if ((version & 1) == 0) {
        int found = walkRequests(hash, network, client, vip, ports);
        if (found != NONE) {
          copy(found, flow);
        }
        VarHandle.acquireFence();
        if ((int) INTS.getOpaque(m, stripe) == version) {
          return found != NONE;
        }
      }
      pause(spins);
    }
  }

  /**
   * Finds the flow of a backend's frame.
   *
   * @param peer address that the backend answers: the client's, or in a hairpin the virtual IP
   * @param ports the frame's ports, swapped: the client's in the upper 16 bits
   */
  public boolean findReply(
      BalancedFlow flow, int vni, int protocol, int backend, int peer, int ports) {
    int network = vni << 8 | protocol;
    int hash = hash(network, backend, peer, ports);
    long stripe = FlowMemory.stripe(hash & mask);
    for (int spins = 0; ; spins++) {
      int version = (int) INTS.getAcquire(m, stripe);
      if ((version & 1) == 0) {
        int found = walkReplies(hash, network, backend, peer, ports);
        if (found != NONE) {
          copy(found, flow);
        }
        VarHandle.acquireFence();
        if ((int) INTS.getOpaque(m, stripe) == version) {
          return found != NONE;
        }
      }
      pause(spins);
    }
  }

  private int walkRequests(int hash, int network, int client, int vip, int ports) {
    int next = m.get(INT, requestHead(hash));
    for (int steps = 0; next != 0 && steps < LONGEST_WALK; steps++) {
      long at = layout.record(next - 1);
      if (m.get(INT, at + FlowMemory.CLIENT) == client
          && m.get(INT, at + FlowMemory.PORTS) == ports
          && m.get(INT, at + FlowMemory.VIP) == vip
          && m.get(INT, at + FlowMemory.NETWORK) == network) {
        return next - 1;
      }
      next = m.get(INT, at + FlowMemory.NEXT_REQUEST);
    }
    return NONE;
  }

  private int walkReplies(int hash, int network, int backend, int peer, int ports) {
    int next = m.get(INT, replyHead(hash));
    for (int steps = 0; next != 0 && steps < LONGEST_WALK; steps++) {
      long at = layout.record(next - 1);
      if (m.get(INT, at + FlowMemory.BACKEND) == backend
          && m.get(INT, at + FlowMemory.PORTS) == ports
          && m.get(INT, at + FlowMemory.NETWORK) == network
          && peer(at) == peer) {
        return next - 1;
      }
      next = m.get(INT, at + FlowMemory.NEXT_REPLY);
    }
    return NONE;
  }

  private int peer(long at) {
    int client = m.get(INT, at + FlowMemory.CLIENT);
    return client == m.get(INT, at + FlowMemory.BACKEND) ? m.get(INT, at + FlowMemory.VIP) : client;
  }

  private void copy(int index, BalancedFlow flow) {
    long at = layout.record(index);
    int network = m.get(INT, at + FlowMemory.NETWORK);
    flow.index = index;
    flow.word = m.get(INT, at + FlowMemory.WORD);
    flow.vni = network >>> 8;
    flow.protocol = network & 0xff;
    flow.client = m.get(INT, at + FlowMemory.CLIENT);
    flow.router = m.get(INT, at + FlowMemory.ROUTER);
    flow.vip = m.get(INT, at + FlowMemory.VIP);
    flow.backend = m.get(INT, at + FlowMemory.BACKEND);
    flow.ports = m.get(INT, at + FlowMemory.PORTS);
    flow.load = m.get(INT, at + FlowMemory.LOAD);
    flow.sinceMillis = m.get(INT, at + FlowMemory.SINCE);
    flow.tried = m.get(LONG, at + FlowMemory.TRIED);
    flow.seenSeconds = m.get(INT, at + FlowMemory.SEEN);
  }

  /** Inserts a complete flow and sets its record number. */
  public Insertion insert(BalancedFlow flow, int nowSeconds) {
    int index = allocate();
    if (index == NONE) {
      return Insertion.FULL;
    }
    int network = flow.vni << 8 | flow.protocol;
    int request = hash(network, flow.client, flow.vip, flow.ports);
    int reply = hash(network, flow.backend, flow.peer(), flow.ports);
    lock(request, reply);
    Insertion result = Insertion.DONE;
    if (walkRequests(request, network, flow.client, flow.vip, flow.ports) != NONE) {
      result = Insertion.EXISTS;
    } else if (walkReplies(reply, network, flow.backend, flow.peer(), flow.ports) != NONE) {
      result = Insertion.REPLY_TAKEN;
    } else {
      write(index, flow, nowSeconds);
      link(index, request, reply);
    }
    unlock(request, reply);
    if (result == Insertion.DONE) {
      count(flow, 1);
    } else {
      free(index);
    }
    return result;
  }

  private void write(int index, BalancedFlow flow, int nowSeconds) {
    long at = layout.record(index);
    m.set(INT, at + FlowMemory.CLIENT, flow.client);
    m.set(INT, at + FlowMemory.ROUTER, flow.router);
    m.set(INT, at + FlowMemory.VIP, flow.vip);
    m.set(INT, at + FlowMemory.BACKEND, flow.backend);
    m.set(INT, at + FlowMemory.PORTS, flow.ports);
    m.set(INT, at + FlowMemory.NETWORK, flow.vni << 8 | flow.protocol);
    m.set(INT, at + FlowMemory.SEEN, nowSeconds);
    m.set(INT, at + FlowMemory.SINCE, flow.sinceMillis);
    m.set(INT, at + FlowMemory.LOAD, flow.load);
    m.set(LONG, at + FlowMemory.TRIED, flow.tried);
    m.set(LONG, at + FlowMemory.SEQUENCES, NO_SEQUENCES);
    int generation = m.get(INT, at + FlowMemory.WORD) & -GENERATION;
    flow.index = index;
    flow.word = (generation + GENERATION) | (flow.word & STATE_BITS);
    // Written last: if the process dies before, the record is still free.
    INTS.setRelease(m, at + FlowMemory.WORD, flow.word);
  }

  private void link(int index, int request, int reply) {
    long at = layout.record(index);
    m.set(INT, at + FlowMemory.NEXT_REQUEST, m.get(INT, requestHead(request)));
    m.set(INT, at + FlowMemory.NEXT_REPLY, m.get(INT, replyHead(reply)));
    m.set(INT, requestHead(request), index + 1);
    m.set(INT, replyHead(reply), index + 1);
  }

  /**
   * Removes a flow that was found.
   *
   * @return whether it was still there; of several threads only one gets true
   */
  public boolean remove(BalancedFlow flow) {
    return removeMatching(flow, -GENERATION);
  }

  /** Removes a flow only if it still has the state that it was read with. */
  boolean removeIfCurrent(BalancedFlow flow) {
    return removeMatching(flow, ~MARK_BITS);
  }

  private boolean removeMatching(BalancedFlow flow, int wordBits) {
    int network = flow.vni << 8 | flow.protocol;
    int request = hash(network, flow.client, flow.vip, flow.ports);
    int reply = hash(network, flow.backend, flow.peer(), flow.ports);
    long at = layout.record(flow.index);
    lock(request, reply);
    boolean there = retire(at, flow, wordBits);
    if (there) {
      unlink(requestHead(request), FlowMemory.NEXT_REQUEST, flow.index + 1);
      unlink(replyHead(reply), FlowMemory.NEXT_REPLY, flow.index + 1);
    }
    unlock(request, reply);
    if (there) {
      count(flow, -1);
      free(flow.index);
    }
    return there;
  }

  /**
   * Frees the record unless these bits of its word changed, and copies its last state to the flow.
   */
  private boolean retire(long at, BalancedFlow flow, int wordBits) {
    int word;
    do {
      word = (int) INTS.getVolatile(m, at + FlowMemory.WORD);
      if (((word ^ flow.word) & wordBits) != 0 || (word & STATE_BITS) == 0) {
        return false;
      }
    } while (!INTS.compareAndSet(m, at + FlowMemory.WORD, word, word & -GENERATION));
    flow.word = word;
    return true;
  }

  private void unlink(long head, long next, int number) {
    long at = head;
    while (m.get(INT, at) != number) {
      at = layout.record(m.get(INT, at) - 1) + next;
    }
    m.set(INT, at, m.get(INT, layout.record(number - 1) + next));
  }

  /**
   * Records a frame of the flow and changes its state.
   *
   * @param tcpFlags flags of a TCP segment; -1 for another protocol
   * @return the state before the frame; the flow has the one after it
   */
  public FlowState track(BalancedFlow flow, boolean fromClient, int tcpFlags, int nowSeconds) {
    long at = layout.record(flow.index);
    if (m.get(INT, at + FlowMemory.SEEN) != nowSeconds) {
      m.set(INT, at + FlowMemory.SEEN, nowSeconds);
    }
    FlowState before = flow.state();
    FlowState after = after(before, fromClient, tcpFlags);
    while (after != before) {
      int mark = before == FlowState.SYN_SENT && after == FlowState.RESET ? REFUSED : 0;
      int word = (flow.word & -GENERATION) | mark | after.code();
      if (INTS.compareAndSet(m, at + FlowMemory.WORD, flow.word, word)) {
        flow.word = word;
        return before;
      }
      int now = (int) INTS.getVolatile(m, at + FlowMemory.WORD);
      if ((now & -GENERATION) != (flow.word & -GENERATION) || (now & STATE_BITS) == 0) {
        return before; // the flow was removed meanwhile
      }
      flow.word = now;
      before = flow.state();
      after = after(before, fromClient, tcpFlags);
    }
    return before;
  }

  /** Whether the backend has accepted the connection, or replied to a datagram. */
  static boolean wasAnswered(BalancedFlow flow) {
    FlowState state = flow.state();
    return state == FlowState.RESET
        ? (flow.word & MARK_BITS) != REFUSED
        : state != FlowState.SYN_SENT && state != FlowState.UNREPLIED;
  }

  private static FlowState after(FlowState state, boolean fromClient, int tcpFlags) {
    return tcpFlags < 0 ? state.afterDatagram(fromClient) : state.afterTcp(fromClient, tcpFlags);
  }

  /** Whether the flow still exists, in the state that it was read with. */
  public boolean isCurrent(BalancedFlow flow) {
    int word = (int) INTS.getVolatile(m, layout.record(flow.index) + FlowMemory.WORD);
    return ((word ^ flow.word) & ~MARK_BITS) == 0;
  }

  /**
   * Records that the flow was reported to the eBPF fast path. The mark identifies the generation of
   * its copy there. A change of the flow's state clears it, so that the flow is reported again.
   *
   * @param mark 1 to 255
   * @return false if the flow has it already, or has changed since it was read
   */
  public boolean mark(BalancedFlow flow, int mark) {
    int word = (flow.word & ~MARK_BITS) | (mark << MARK_SHIFT);
    if (word == flow.word
        || !INTS.compareAndSet(m, layout.record(flow.index) + FlowMemory.WORD, flow.word, word)) {
      return false;
    }
    flow.word = word;
    return true;
  }

  /**
   * Notes the sequence numbers that both ends of a connection have reached. Once a second is
   * enough, and leaves the record in the caches of all loops.
   */
  public void reached(BalancedFlow flow, int client, int backend) {
    long numbers = (long) client << 32 | (backend & 0xffffffffL);
    m.set(LONG, layout.record(flow.index) + FlowMemory.SEQUENCES, numbers);
  }

  /** Forgets the sequence numbers: those of the next connection are not known yet. */
  public void beginSequences(BalancedFlow flow) {
    m.set(LONG, layout.record(flow.index) + FlowMemory.SEQUENCES, NO_SEQUENCES);
  }

  /**
   * Whether the receiver of a RST will ignore it, as it does if the number lies before its window
   * (RFC 5961 section 3.2): the RST is late, or of an earlier connection with the same ports.
   */
  public boolean isStaleReset(BalancedFlow flow, boolean fromClient, int sequence) {
    long numbers = m.get(LONG, layout.record(flow.index) + FlowMemory.SEQUENCES);
    int reached = (int) (fromClient ? numbers >>> 32 : numbers);
    return numbers != NO_SEQUENCES && sequence - reached < 0;
  }

  /**
   * Removes idle flows among the next records; to be called by one thread at a time.
   *
   * @param flow buffer that {@code removed} gets the flows in
   * @param removed called for each removed flow, with its last state
   */
  public void expire(
      int nowSeconds, int records, BalancedFlow flow, Consumer<BalancedFlow> removed) {
    int end = highWater();
    for (int i = 0; i < Math.min(records, end); i++) {
      expiryCursor = expiryCursor + 1 < end ? expiryCursor + 1 : 0;
      long at = layout.record(expiryCursor);
      FlowState state = FlowState.of((int) INTS.getAcquire(m, at + FlowMemory.WORD) & STATE_BITS);
      int port = m.get(INT, at + FlowMemory.PORTS) & 0xffff;
      if (state != FlowState.FREE
          && nowSeconds - m.get(INT, at + FlowMemory.SEEN)
              > Math.min(LEFT_SECONDS, state.idleSeconds(port))) {
        removeChecked(expiryCursor, nowSeconds, flow, removed);
      }
    }
  }

  /**
   * Makes room: removes the oldest evictable flow among the next records.
   *
   * @return whether a flow was removed
   */
  public boolean evict(BalancedFlow flow, Consumer<BalancedFlow> removed) {
    int end = highWater();
    int oldest = NONE;
    int oldestSeen = Integer.MAX_VALUE;
    for (int i = 0; i < Math.min(EVICTION_SAMPLE, end); i++) {
      int index = evictionCursor.getAndUpdate(h -> h + 1 < end ? h + 1 : 0);
      long at = layout.record(index);
      FlowState state = FlowState.of((int) INTS.getAcquire(m, at + FlowMemory.WORD) & STATE_BITS);
      int seen = m.get(INT, at + FlowMemory.SEEN);
      if (state.isEvictable() && seen < oldestSeen) {
        oldest = index;
        oldestSeen = seen;
      }
    }
    return oldest != NONE && removeChecked(oldest, ANY_AGE, flow, removed);
  }

  /**
   * Makes room among the flows of one client or router: removes the next evictable one, which is
   * old, as the search goes round.
   */
  boolean evictOf(int vni, int address, BalancedFlow flow, Consumer<BalancedFlow> removed) {
    int end = highWater();
    for (int i = 0; i < Math.min(EVICTION_SAMPLE, end); i++) {
      int index = evictionCursor.getAndUpdate(h -> h + 1 < end ? h + 1 : 0);
      long at = layout.record(index);
      if ((m.get(INT, at + FlowMemory.CLIENT) == address
              || m.get(INT, at + FlowMemory.ROUTER) == address)
          && m.get(INT, at + FlowMemory.NETWORK) >>> 8 == vni
          && FlowState.of((int) INTS.getAcquire(m, at + FlowMemory.WORD) & STATE_BITS).isEvictable()
          && removeChecked(index, ANY_AGE, flow, removed)) {
        return true;
      }
    }
    return false;
  }

  /** Removes a chosen record after a second check, since it may have become another flow. */
  private boolean removeChecked(
      int index, int nowSeconds, BalancedFlow flow, Consumer<BalancedFlow> removed) {
    int before = (int) INTS.getAcquire(m, layout.record(index) + FlowMemory.WORD);
    copy(index, flow);
    VarHandle.acquireFence();
    FlowState state = flow.state();
    boolean taken =
        (int) INTS.getOpaque(m, layout.record(index) + FlowMemory.WORD) == before
            && (nowSeconds == ANY_AGE
                ? state.isEvictable()
                : state != FlowState.FREE && isExpired(flow, nowSeconds - flow.seenSeconds))
            && removeIfCurrent(flow);
    if (taken) {
      removed.accept(flow);
    }
    return taken;
  }

  private boolean isExpired(BalancedFlow flow, int idleSeconds) {
    EndpointLookup now = endpoints;
    return idleSeconds > flow.state().idleSeconds(flow.ports & 0xffff)
        || (idleSeconds > LEFT_SECONDS
            && !(now.has(flow.vni, flow.client) && now.has(flow.vni, flow.backend)));
  }

  /** Visits every flow that exists during the whole call; any thread, at any time. */
  public void each(BalancedFlow flow, Consumer<BalancedFlow> visitor) {
    int end = highWater();
    for (int i = 0; i < end; i++) {
      long word = layout.record(i) + FlowMemory.WORD;
      int before = (int) INTS.getAcquire(m, word);
      if ((before & STATE_BITS) == 0) {
        continue;
      }
      copy(i, flow);
      VarHandle.acquireFence();
      int after = (int) INTS.getOpaque(m, word);
      if ((after & -GENERATION) == (before & -GENERATION) && (after & STATE_BITS) != 0) {
        visitor.accept(flow);
      }
    }
  }

  /** Changes the flow's backend number; only before the loops run. */
  void load(BalancedFlow flow, int load) {
    m.set(INT, layout.record(flow.index) + FlowMemory.LOAD, load);
  }

  /** Rebuilds the index from the records of an earlier process. */
  private void adopt() {
    layout.clearIndex();
    int end = highWater();
    BalancedFlow flow = new BalancedFlow();
    for (int i = 0; i < end; i++) {
      copy(i, flow);
      int network = flow.vni << 8 | flow.protocol;
      int request = hash(network, flow.client, flow.vip, flow.ports);
      int reply = hash(network, flow.backend, flow.peer(), flow.ports);
      if (flow.state() == FlowState.FREE
          || walkRequests(request, network, flow.client, flow.vip, flow.ports) != NONE) {
        m.set(INT, layout.record(i) + FlowMemory.WORD, flow.word & -GENERATION);
        free(i);
      } else {
        m.set(INT, layout.record(i) + FlowMemory.WORD, flow.word & ~MARK_BITS);
        beginSequences(flow); // an older daemon does not keep them
        link(i, request, reply);
        count(flow, 1);
      }
    }
  }

  private int allocate() {
    long head = (long) LONGS.getVolatile(m, FlowMemory.FREE_HEAD);
    while ((int) head != 0) {
      int index = (int) head - 1;
      int next = (int) INTS.getOpaque(m, layout.record(index) + FlowMemory.NEXT_REPLY);
      if (LONGS.compareAndSet(m, FlowMemory.FREE_HEAD, head, tagged(head, next))) {
        return index;
      }
      head = (long) LONGS.getVolatile(m, FlowMemory.FREE_HEAD);
    }
    int mark = (int) INTS.getVolatile(m, FlowMemory.HIGH_WATER);
    while (mark < layout.capacity && layout.reserve(mark)) {
      if (INTS.compareAndSet(m, FlowMemory.HIGH_WATER, mark, mark + 1)) {
        return mark;
      }
      mark = (int) INTS.getVolatile(m, FlowMemory.HIGH_WATER);
    }
    return NONE;
  }

  private void free(int index) {
    long head;
    do {
      head = (long) LONGS.getVolatile(m, FlowMemory.FREE_HEAD);
      INTS.setOpaque(m, layout.record(index) + FlowMemory.NEXT_REPLY, (int) head);
    } while (!LONGS.compareAndSet(m, FlowMemory.FREE_HEAD, head, tagged(head, index + 1)));
  }

  /**
   * A new head of the free list. Its upper half counts changes, so that an old head that came back
   * is not taken for unchanged.
   */
  private static long tagged(long head, int number) {
    return ((head >>> 32) + 1) << 32 | number;
  }

  private void lock(int hashA, int hashB) {
    long a = FlowMemory.stripe(hashA & mask);
    long b = FlowMemory.stripe(hashB & mask);
    lock(Math.min(a, b));
    if (a != b) {
      lock(Math.max(a, b));
    }
  }

  private void lock(long stripe) {
    for (int spins = 0; ; spins++) {
      int version = (int) INTS.getVolatile(m, stripe);
      if ((version & 1) == 0 && INTS.compareAndSet(m, stripe, version, version + 1)) {
        VarHandle.fullFence();
        return;
      }
      pause(spins);
    }
  }

  private void unlock(int hashA, int hashB) {
    long a = FlowMemory.stripe(hashA & mask);
    long b = FlowMemory.stripe(hashB & mask);
    INTS.setRelease(m, a, m.get(INT, a) + 1);
    if (a != b) {
      INTS.setRelease(m, b, m.get(INT, b) + 1);
    }
  }

  /**
   * Waits for another thread. After some spins it sleeps, so that the other can run on few
   * processors: with real-time priority (SCHED_RR) yielding would not let it.
   */
  private static void pause(int spins) {
    if (spins < SPINS) {
      Thread.onSpinWait();
    } else {
      LockSupport.parkNanos(PAUSE_NANOS);
    }
  }

  private long requestHead(int hash) {
    return layout.requestHeads + 4L * (hash & mask);
  }

  private long replyHead(int hash) {
    return layout.replyHeads + 4L * (hash & mask);
  }

  /**
   * The hash of a flow's key. Its low bits number the chain, and the low bits of that its stripe.
   */
  private static int hash(int network, int a, int b, int ports) {
    long h = ((a & 0xffffffffL) | (long) b << 32) * 0x9e3779b97f4a7c15L;
    h ^= h >>> 32;
    h = (h + ((ports & 0xffffffffL) | (long) network << 32)) * 0xd6e8feb86659fd93L;
    h ^= h >>> 32;
    h *= 0xd6e8feb86659fd93L;
    return (int) (h >>> 32);
  }

  @Override
  public void close() {
    layout.close();
  }
}
