package io.meshd.daemon.state.format;

import io.meshd.daemon.state.ClusterRecord;
import io.meshd.daemon.state.ClusterState;
import io.meshd.daemon.state.EndpointRecord;
import io.meshd.daemon.state.NetworkRecord;
import io.meshd.daemon.state.NodeAddress;
import io.meshd.daemon.state.NodeLocalNetwork;
import io.meshd.daemon.state.NodeRecord;
import io.meshd.daemon.state.PayloadPart;
import io.meshd.daemon.state.PayloadRecord;
import io.meshd.daemon.state.PayloadStore;
import io.meshd.daemon.state.RecordMap;
import io.meshd.daemon.state.ServiceRecord;
import io.meshd.daemon.state.TaskRecord;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;
import org.pcollections.PMap;

/**
 * The changes from one version of the state to a later one, as a watch sends them. A slow watcher
 * gets one delta over many versions.
 *
 * @param from the only version that the delta applies to
 * @param cluster the new record, or null if unchanged
 * @param payloads null if unchanged
 * @param payloadParts null if unchanged
 * @param nodeLocalNetworks null if unchanged
 */
public record StateDelta(
    long from,
    long to,
    @Nullable ClusterRecord cluster,
    Entries<NodeRecord> nodes,
    Entries<NetworkRecord> networks,
    Entries<ServiceRecord> services,
    Entries<TaskRecord> tasks,
    Entries<EndpointRecord> endpoints,
    Entries<NodeAddress> nodeAddresses,
    @Nullable Entries<PayloadRecord> payloads,
    @Nullable Entries<PayloadPart> payloadParts,
    @Nullable Entries<NodeLocalNetwork> nodeLocalNetworks) {

  /** Changes of one map: new and changed entries, and removed keys. */
  public record Entries<V>(Map<String, V> puts, List<String> deletes) {

    /** Whether both versions have the same entries. Not called isEmpty, which would be a field. */
    public boolean none() {
      return puts.isEmpty() && deletes.isEmpty();
    }

    /** Keys of all entries that changed. */
    public Set<String> keys() {
      Set<String> keys = new HashSet<>(puts.keySet());
      keys.addAll(deletes);
      return keys;
    }

    static <V> Entries<V> between(PMap<String, V> old, PMap<String, V> next) {
      if (same(old, next)) {
        return new Entries<>(Map.of(), List.of());
      }
      Map<String, V> puts = new TreeMap<>();
      List<String> deletes = new ArrayList<>();
      RecordMap.changes(
          old,
          next,
          (key, before, now) -> {
            if (now == null) {
              deletes.add(key);
            } else {
              puts.put(key, now);
            }
          });
      deletes.sort(null);
      return new Entries<>(puts, deletes);
    }

    // An unchanged map is the same object in both versions.
    @SuppressWarnings("ReferenceEquality")
    private static boolean same(Object old, Object next) {
      return old == next;
    }

    public PMap<String, V> applyTo(PMap<String, V> old) {
      return old.minusAll((Collection<?>) deletes).plusAll(puts);
    }
  }

  /** Compares versions of one history, both {@link ClusterState#redacted} or neither. */
  public static StateDelta between(ClusterState old, ClusterState next) {
    return new StateDelta(
        old.version(),
        next.version(),
        Objects.equals(old.cluster(), next.cluster()) ? null : next.cluster(),
        Entries.between(old.nodes(), next.nodes()),
        Entries.between(old.networks(), next.networks()),
        Entries.between(old.services(), next.services()),
        Entries.between(old.tasks(), next.tasks()),
        Entries.between(old.endpoints(), next.endpoints()),
        Entries.between(old.nodeAddresses(), next.nodeAddresses()),
        changes(old.payloads().records(), next.payloads().records()),
        changes(old.payloads().parts(), next.payloads().parts()),
        changes(old.nodeLocalNetworks(), next.nodeLocalNetworks()));
  }

  private static <V> @Nullable Entries<V> changes(PMap<String, V> old, PMap<String, V> next) {
    Entries<V> changes = Entries.between(old, next);
    return changes.puts.isEmpty() && changes.deletes.isEmpty() ? null : changes;
  }

  /** This delta with other services and tasks. */
  public StateDelta with(Entries<ServiceRecord> otherServices, Entries<TaskRecord> otherTasks) {
    return new StateDelta(
        from,
        to,
        cluster,
        nodes,
        networks,
        otherServices,
        otherTasks,
        endpoints,
        nodeAddresses,
        payloads,
        payloadParts,
        nodeLocalNetworks);
  }

  /** This delta with the changes between two stores of secrets and configs. */
  public StateDelta with(PayloadStore old, PayloadStore next) {
    return new StateDelta(
        from,
        to,
        cluster,
        nodes,
        networks,
        services,
        tasks,
        endpoints,
        nodeAddresses,
        changes(old.records(), next.records()),
        changes(old.parts(), next.parts()),
        nodeLocalNetworks);
  }

  /**
   * @throws IllegalArgumentException when {@code old} is not version {@code from}: the watcher must
   *     ask for the full state
   */
  public ClusterState applyTo(ClusterState old) {
    if (old.version() != from) {
      throw new IllegalArgumentException(
          "a delta from version " + from + " does not apply to version " + old.version());
    }
    return new ClusterState(
        to,
        cluster == null ? old.cluster() : cluster,
        nodes.applyTo(old.nodes()),
        networks.applyTo(old.networks()),
        services.applyTo(old.services()),
        tasks.applyTo(old.tasks()),
        endpoints.applyTo(old.endpoints()),
        nodeAddresses.applyTo(old.nodeAddresses()),
        old.allocation(),
        applyTo(old.payloads()),
        nodeLocalNetworks == null
            ? old.nodeLocalNetworks()
            : nodeLocalNetworks.applyTo(old.nodeLocalNetworks()));
  }

  /** Returns {@code old} itself if nothing changed. */
  public PayloadStore applyTo(PayloadStore old) {
    return payloads == null && payloadParts == null
        ? old
        : new PayloadStore(
            payloads == null ? old.records() : payloads.applyTo(old.records()),
            payloadParts == null ? old.parts() : payloadParts.applyTo(old.parts()));
  }
}
