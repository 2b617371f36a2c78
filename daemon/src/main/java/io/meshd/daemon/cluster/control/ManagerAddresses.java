package io.meshd.daemon.cluster.control;

import io.meshd.daemon.state.ClusterState;
import io.meshd.daemon.state.NodeRecord;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import org.pcollections.PMap;

/**
 * The known managers as host:port, with the one that answered last first. Updated from every state;
 * a callback stores changes on disk.
 */
public final class ManagerAddresses {
  private final Consumer<List<String>> changed;
  private List<String> known;
  private List<String> avoided = List.of();

  /** The nodes that were learned from last. */
  private @Nullable PMap<String, NodeRecord> nodes;

  /**
   * @param known from the identity on disk
   * @param changed receives every new list, on the thread that brings it
   */
  public ManagerAddresses(List<String> known, Consumer<List<String>> changed) {
    this.known = List.copyOf(known);
    this.changed = changed;
  }

  /** Leaves out those to {@link #avoid}, unless there are no others. */
  public synchronized List<String> list() {
    List<String> usable = known.stream().filter(each -> !avoided.contains(each)).toList();
    return usable.isEmpty() ? known : usable;
  }

  public synchronized List<String> all() {
    return known;
  }

  /** Sets the managers that belong to a second cluster. */
  public synchronized void avoid(List<String> addresses) {
    avoided = addresses;
  }

  /** Whether {@link #list} leaves this manager out. */
  synchronized boolean avoids(String address) {
    return avoided.contains(address) && !list().contains(address);
  }

  /** Puts a manager that has answered first. */
  public synchronized void prefer(String address) {
    if (!known.isEmpty() && !known.getFirst().equals(address) && known.contains(address)) {
      List<String> next = new ArrayList<>(known);
      next.remove(address);
      next.addFirst(address);
      known = List.copyOf(next);
    }
  }

  /** Puts a manager that is silent behind the others. */
  synchronized void putLast(String address) {
    known = known.stream().sorted(Comparator.comparing(address::equals)).toList();
  }

  /** Takes over the managers of a state; one without managers changes nothing. */
  @SuppressWarnings("ReferenceEquality") // versions share unchanged maps
  public void learn(ClusterState state) {
    List<String> next;
    synchronized (this) {
      if (state.nodes() == nodes) {
        return;
      }
      nodes = state.nodes();
      List<String> managers = inState(state);
      if (managers.isEmpty() || (known.size() == managers.size() && known.containsAll(managers))) {
        return;
      }
      known = managers;
      avoided = List.of();
      next = managers;
    }
    changed.accept(next);
  }

  /** The control addresses of the state's managers, ordered by node ID. */
  public static List<String> inState(ClusterState state) {
    return state.nodes().values().stream()
        .filter(NodeRecord::manager)
        .sorted((a, b) -> a.id().compareTo(b.id()))
        .map(NodeRecord::controlAddress)
        .toList();
  }
}
