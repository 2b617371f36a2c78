package io.meshd.dataplane.underlay;

import io.meshd.dataplane.switching.LongTable;
import io.meshd.dataplane.sys.socket.ErrorQueue;
import io.meshd.dataplane.sys.socket.UdpSocket;
import io.meshd.dataplane.vxlan.PortLossCheck;
import io.meshd.dataplane.vxlan.TrafficMarks;
import java.lang.foreign.Arena;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/**
 * All sending sockets of a node, and which of them replace others on the paths that lose source
 * ports. A port's index is its place in the order of opening: the prober's first, and the spare
 * ones last.
 *
 * <p>All are added before the loops start. From then on any loop may call {@link #socketFor}, and
 * the lock of {@link PathProber} guards the rest.
 */
final class SendingPorts {
  /** The index of the prober's own port. */
  static final int PROBER = 0;

  /** What a socket is set up for. */
  enum Use {
    /** Sets DF, and queues errors. */
    PROBES,
    FRAMES,
    /** Frames that the receiver gives to its light loop. */
    LIGHT
  }

  /** {@code errors}: only for {@link Use#PROBES}. */
  record Port(int fd, int number, Use use, @Nullable ErrorQueue errors) {}

  private final List<Port> ports = new ArrayList<>();
  private int inUse;
  private final TrafficMarks traffic =
      new TrafficMarks(Arena.ofAuto().allocate(TrafficMarks.BYTES));
  private final Map<Long, Port> replaced = new HashMap<>();

  /** A copy of {@link #replaced} for the loops; null while it is empty. */
  private volatile @Nullable LongTable<Port> detours;

  void add(UdpSocket socket, int number, Use use, boolean spare) {
    ErrorQueue errors = use == Use.PROBES ? new ErrorQueue(socket) : null;
    ports.add(new Port(socket.fd(), number, use, errors));
    inUse += spare ? 0 : 1;
  }

  int count() {
    return ports.size();
  }

  /** The number of ports that are not spare. */
  int inUse() {
    return inUse;
  }

  Port get(int index) {
    return ports.get(index);
  }

  /** The VTEPs for which {@link #socketFor} was called. */
  TrafficMarks traffic() {
    return traffic;
  }

  /** Returns the socket for frames to a VTEP: the usual one, unless that path loses its port. */
  int socketFor(int vtep, int usual) {
    traffic.mark(vtep);
    LongTable<Port> table = detours;
    Port other = table == null ? null : table.get(key(vtep, usual));
    return other == null ? usual : other.fd;
  }

  /** The port for probes to a VTEP, and for answers to its probes. */
  Port forProbes(int vtep) {
    Port usual = get(PROBER);
    return replaced.isEmpty() ? usual : replaced.getOrDefault(key(vtep, usual.fd), usual);
  }

  /** The same for probes that need DF. */
  Port forSizes(int vtep) {
    Port port = forProbes(vtep);
    return port.use == Use.PROBES ? port : get(PROBER);
  }

  /** Replaces each lost port of a path. A replacement stays until it is lost itself. */
  void avoidLost(int vtep, PortLossCheck check) {
    for (int i = 0; i < inUse; i++) {
      long key = key(vtep, get(i).fd);
      Port before = replaced.remove(key);
      if (check.isLost(i)) {
        boolean stays = before != null && !check.isLost(ports.indexOf(before));
        Port other = stays ? before : replacement(i, check);
        if (other != null) {
          replaced.put(key, other);
        }
      }
    }
    publish();
  }

  /** Prefers spare ports for the same use, then others for it, and spreads lost ports over them. */
  private @Nullable Port replacement(int lost, PortLossCheck check) {
    Use wanted = get(lost).use == Use.PROBES ? Use.PROBES : Use.FRAMES;
    List<Port> best = List.of();
    for (int choice = 0; choice < 3 && best.isEmpty(); choice++) {
      boolean anyUse = choice == 2;
      best =
          IntStream.range(choice == 0 ? inUse : 0, count())
              .filter(check::works)
              .mapToObj(this::get)
              .filter(port -> anyUse || port.use == wanted)
              .toList();
    }
    return best.isEmpty() ? null : best.get(lost % best.size());
  }

  /** Removes the replacements for a VTEP that has left the tables. */
  void forget(int vtep) {
    if (replaced.keySet().removeIf(key -> key >> Integer.SIZE == vtep)) {
      publish();
    }
  }

  private void publish() {
    detours = replaced.isEmpty() ? null : new LongTable<>(replaced);
  }

  private static long key(int vtep, int fd) {
    return (long) vtep << Integer.SIZE | Integer.toUnsignedLong(fd);
  }
}
