package io.meshd.dataplane.loop;

import io.meshd.dataplane.TapAttachment;
import io.meshd.dataplane.flowcache.FlowCache;
import io.meshd.dataplane.flowcache.VethPorts;
import io.meshd.dataplane.switching.ForwardingTables;
import io.meshd.dataplane.sys.netlink.Link;
import io.meshd.dataplane.tap.TapDevice;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.BitSet;
import java.util.Deque;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The TAPs of the switch's ports: opens them or takes them over, gives each a slot, and removes
 * them. When a TAP disappears, for example with its namespace, its port stays without TAP and the
 * log says so. Callers hold the data plane's lock.
 */
final class PortTaps implements AutoCloseable {
  private static final Logger LOG = LoggerFactory.getLogger(PortTaps.class);

  /**
   * Time for adding queues, or removing ports, in one turn of the periodic checks. With the last
   * port, for which the kernel may need long, the turn still ends before the next one is due.
   */
  private static final long TURN_NANOS = Duration.ofMillis(250).toNanos();

  /** What a port is for, which decides its device. */
  enum Kind {
    /** A TAP with one queue. */
    PLAIN,
    /** A task or another endpoint: a veth if the kernel may forward its frames, else a TAP. */
    ENDPOINT,
    /** As an endpoint, but all main loops read it. It ends with its last descriptor. */
    NODE
  }

  private final KeptTaps kept;
  private final DataLoops loops;
  private final FlowCache flowCache;
  private final Object lock;
  private final Runnable swapTables;

  private final Map<String, AttachedTap> taps = new HashMap<>();

  /**
   * Of TAPs from the previous process. A queue takes a millisecond, which would delay the start.
   */
  private final Deque<TapReaders> withoutLightQueue = new ArrayDeque<>();

  private final BitSet slots = new BitSet();
  private final ChangedFolders namespaceFolders = new ChangedFolders();

  /** Null after a TAP was added, moved or released. */
  private @Nullable Set<Path> namespaceParents;

  private long lostPorts;
  private boolean reading;
  private boolean closed;

  /**
   * @param lock the data plane's
   * @param swapTables has all loops use the present TAPs before it returns
   */
  PortTaps(KeptTaps kept, DataLoops loops, FlowCache flowCache, Object lock, Runnable swapTables) {
    this.kept = kept;
    this.loops = loops;
    this.flowCache = flowCache;
    this.lock = lock;
    this.swapTables = swapTables;
  }

  /** Has the loops read all TAPs, and later ones as they are attached. */
  void startReading() {
    reading = true;
    taps.values().forEach(tap -> tap.readers().register());
  }

  /** Gives ports the TAPs that they had in the previous process. */
  void takeOverTaps() {
    kept.take()
        .forEach(
            (attachment, device) -> {
              try {
                String namespace = AttachedTap.namespaceOf(attachment.netns());
                if (VethPorts.isBesideVeth(device.name())) {
                  flowCache.ports().connect(attachment.port());
                }
                TapReaders readers = addTap(attachment, namespace, device).readers();
                if (device.isPersistent()) {
                  withoutLightQueue.add(readers);
                } else {
                  readers.openQueues(); // later, a node port's UDP flows would change loops
                }
              } catch (IOException e) {
                LOG.debug("{}: {}", attachment, e.getMessage());
                kept.drop(attachment);
                if (VethPorts.isBesideVeth(device.name())) {
                  device.deleteOnClose(); // its veth is gone
                }
                device.close();
              }
            });
  }

  /** Gives the TAPs of the previous process their light queues; to be called every second. */
  void openLightQueues() {
    long start = System.nanoTime();
    while (reading && !withoutLightQueue.isEmpty() && System.nanoTime() - start < TURN_NANOS) {
      withoutLightQueue.remove().openQueues();
    }
  }

  boolean attachNodePort(TapAttachment port, boolean encrypted) throws IOException {
    AttachedTap old = taps.get(port.port());
    if (!closed
        && (old == null
            || isOutdated(old.device(), encrypted)
            || !old.serves(port)
            || !flowCache.ports().isWhole(port.port()))) {
      detachTap(port.port());
      Link.delete(port.netns(), port.device());
    }
    return attach(port, Kind.NODE, encrypted);
  }

  /** Whether a new node port would get another kind of device. */
  private boolean isOutdated(TapDevice device, boolean encrypted) {
    boolean veth = VethPorts.isBesideVeth(device.name());
    boolean otherKind =
        veth
            ? encrypted || flowCache.lease().isZero()
            : !encrypted && flowCache.ports().canCreateVeth();
    return otherKind || (loops.steering() != null && !device.isMultiQueue());
  }

  /** Returns whether the device was opened, and not only found in place. */
  boolean attach(TapAttachment asked, Kind kind, boolean encrypted) throws IOException {
    if (closed) {
      throw new IOException("the data plane is closed");
    }
    String namespace = AttachedTap.namespaceOf(asked.netns());
    AttachedTap old = taps.get(asked.port());
    if (old != null && old.serves(asked) && flowCache.ports().isWhole(asked.port())) {
      return false;
    }
    TapAttachment beside = kind != Kind.PLAIN ? flowCache.ports().prepare(asked, encrypted) : null;
    TapAttachment place = beside == null ? asked : beside;
    if (old != null && old.device().isAt(place.netns(), place.device())) {
      kept.drop(old.attachment());
      kept.keep(asked, old.device());
      taps.put(asked.port(), old.movedTo(asked, namespace));
      namespaceParents = null;
      boolean newVeth = beside != null && flowCache.ports().connect(asked.port());
      if (newVeth) {
        swapTables.run();
      }
      return newVeth;
    }
    if (old != null) {
      release(old);
    }
    TapDevice device = kept.open(place, kind != Kind.PLAIN && loops.steering() != null);
    if (kind == Kind.NODE && device.isMultiQueue()) {
      device.deleteOnClose();
    }
    AttachedTap tap = addTap(asked, namespace, device);
    tap.readers().openQueues();
    kept.keep(asked, device);
    if (beside != null) {
      flowCache.ports().connect(asked.port());
    }
    swapTables.run();
    if (reading) {
      tap.readers().register();
    }
    return true;
  }

  /** Gives a TAP a slot. The tables do not know it yet, and nothing is read from it. */
  private AttachedTap addTap(TapAttachment asked, String namespace, TapDevice device) {
    int slot = slots.nextClearBit(0);
    slots.set(slot);
    TapReaders readers = new TapReaders(loops, device, slot, () -> gone(asked.port(), device));
    AttachedTap tap = new AttachedTap(asked, namespace, slot, device, readers);
    taps.put(asked.port(), tap);
    namespaceParents = null;
    return tap;
  }

  /** See {@link io.meshd.dataplane.Dataplane#followMove}. */
  boolean followMove(String port) {
    AttachedTap tap = taps.get(port);
    if (tap == null
        || !tap.device().isMultiQueue()
        || VethPorts.isBesideVeth(tap.device().name())) {
      return true;
    }
    if (tap.device().isAt(tap.attachment().netns(), tap.device().name())) {
      return false;
    }
    try {
      tap.device().removeQdisc();
      return true;
    } catch (IOException e) {
      LOG.debug("port {}: {}", port, e.getMessage()); // Docker renames it just after the move
      return !tap.device().exists();
    }
  }

  void detachTap(String port) {
    AttachedTap tap = taps.get(port);
    if (tap == null) {
      flowCache.remove(port);
    } else {
      remove(tap);
    }
  }

  /** Removes a port's devices. */
  private void remove(AttachedTap tap) {
    tap.device().deleteOnClose();
    flowCache.ports().disconnect(tap.attachment().port());
    release(tap);
    flowCache.remove(tap.attachment().port());
  }

  /** Called on a loop, so another thread does the work. */
  private void gone(String port, TapDevice device) {
    Thread.ofVirtual()
        .name("meshd-tap-gone")
        .start(
            () -> {
              synchronized (lock) {
                forget(port, device);
              }
            });
  }

  private void forget(String port, TapDevice device) {
    AttachedTap tap = taps.get(port);
    if (tap != null && tap.device() == device) {
      LOG.info("device {} of port {} no longer exists", device.name(), port);
      lostPorts++;
      if (flowCache.ports().isWhole(port)) {
        release(tap);
      } else {
        remove(tap); // its veth is gone too, and the kernel must forget the port
      }
    }
  }

  /**
   * Removes the ports whose namespaces others have deleted. An open TAP descriptor keeps its
   * namespace alive, so the kernel reports nothing, and only the namespace's file is gone. When
   * many end at once, some wait for the next turns.
   */
  void forgetDeletedNamespaces() {
    long start = System.nanoTime();
    namespaceFolders.look();
    if (!flowCache.isUsed() && namespaceParents().stream().noneMatch(namespaceFolders::changed)) {
      return;
    }
    for (AttachedTap tap : List.copyOf(taps.values())) {
      if (removeIfGone(tap) && System.nanoTime() - start >= TURN_NANOS) {
        namespaceFolders.forget();
        return;
      }
    }
  }

  /** The folders that have the files of the ports' namespaces. */
  private Set<Path> namespaceParents() {
    if (namespaceParents == null) {
      namespaceParents =
          taps.values().stream().map(AttachedTap::folder).collect(Collectors.toSet());
    }
    return namespaceParents;
  }

  private boolean removeIfGone(AttachedTap tap) {
    String port = tap.attachment().port();
    if (namespaceFolders.changed(tap.folder()) && !tap.namespaceIsThere()) {
      LOG.info("the network namespace of port {} no longer exists", port);
    } else if (!flowCache.ports().isWhole(port)) {
      LOG.info("device {} of port {} no longer exists", tap.attachment().device(), port);
    } else {
      return false;
    }
    lostPorts++;
    remove(tap);
    return true;
  }

  /** Detaches a TAP, and closes its descriptor when no loop can use its number any more. */
  private void release(AttachedTap tap) {
    taps.remove(tap.attachment().port());
    namespaceParents = null;
    kept.drop(tap.attachment());
    withoutLightQueue.remove(tap.readers());
    tap.readers().unregister();
    swapTables.run();
    slots.clear(tap.slot());
    tap.close();
  }

  Map<Integer, String> portsOfSlots() {
    Map<Integer, String> ports = new HashMap<>();
    taps.forEach((port, tap) -> ports.put(tap.slot(), port));
    return ports;
  }

  int slotOf(String port) {
    AttachedTap tap = taps.get(port);
    return tap == null ? ForwardingTables.NO_SLOT : tap.slot();
  }

  @Nullable TapDevice[] devicesBySlot() {
    @Nullable TapDevice[] devices = new TapDevice[slots.length()];
    taps.values().forEach(tap -> devices[tap.slot()] = tap.device());
    return devices;
  }

  int count() {
    return taps.size();
  }

  long lostPorts() {
    return lostPorts;
  }

  /** Leaves all frames to the main loops, and loses none. */
  void closeLightQueues() {
    if (reading) {
      taps.values().forEach(tap -> tap.readers().closeLastQueue());
    }
  }

  /** Closes the descriptors, after the loops have stopped. */
  @Override
  public void close() {
    closed = true;
    taps.values().forEach(AttachedTap::close);
    taps.clear();
  }
}
