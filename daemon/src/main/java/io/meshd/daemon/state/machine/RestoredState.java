package io.meshd.daemon.state.machine;

import com.google.common.collect.Maps;
import io.meshd.daemon.state.Allocation;
import io.meshd.daemon.state.ClusterRecord;
import io.meshd.daemon.state.ClusterState;
import io.meshd.daemon.state.CommandFormat;
import io.meshd.daemon.state.EndpointRecord;
import io.meshd.daemon.state.History;
import io.meshd.daemon.state.NetworkRecord;
import io.meshd.daemon.state.NodeAddress;
import io.meshd.daemon.state.NodeLocalNetwork;
import io.meshd.daemon.state.NodeRecord;
import io.meshd.daemon.state.PayloadPart;
import io.meshd.daemon.state.PayloadRecord;
import io.meshd.daemon.state.PayloadStore;
import io.meshd.daemon.state.Refusal;
import io.meshd.daemon.state.ServiceRecord;
import io.meshd.daemon.state.TaskRecord;
import io.meshd.daemon.state.VolumeHome;
import io.meshd.daemon.state.format.Command;
import io.meshd.daemon.state.format.StateCodec;
import io.meshd.daemon.state.format.StateDelta;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;
import org.pcollections.PMap;

/**
 * Splits a backed-up state into commands for an empty log, each short enough for one entry. The
 * last command has the cluster's record.
 *
 * <p>A record may be longer than an entry: that of a service has the published ports up to three
 * times. Its bytes then go into parts, which are kept like those of a secret until a command joins
 * them. The nodes come last, because with them {@link CommandFormat} refuses what the managers of
 * the backup did not know.
 *
 * <p>Versions continue {@link History#GAP} after the backup's. Nodes may have seen versions newer
 * than the backup. If the restored cluster used the same numbers again, a node would apply its
 * deltas to a state of the old history.
 */
public final class RestoredState {
  /** ID under which the parts of a long record are kept. */
  private static final String LONG_RECORD = "restored";

  private final String at;
  private final int maxBytes;
  private final long version;
  private final List<Command> commands = new ArrayList<>();
  private Pieces pieces = new Pieces();
  private int bytes;

  private RestoredState(String at, long version, int maxBytes) {
    this.at = at;
    this.version = version;
    this.maxBytes = maxBytes;
  }

  /** The records of one command. */
  private static final class Pieces {
    final Map<String, NodeRecord> nodes = new TreeMap<>();
    final Map<String, NetworkRecord> networks = new TreeMap<>();
    final Map<String, NodeLocalNetwork> nodeLocalNetworks = new TreeMap<>();
    final Map<String, ServiceRecord> services = new TreeMap<>();
    final Map<String, TaskRecord> tasks = new TreeMap<>();
    final Map<String, EndpointRecord> endpoints = new TreeMap<>();
    final Map<String, NodeAddress> nodeAddresses = new TreeMap<>();
    final Map<String, PayloadRecord> payloads = new TreeMap<>();
    final Map<String, PayloadPart> payloadParts = new TreeMap<>();
  }

  /**
   * @param state complete state of a cluster, with tokens and allocator positions
   * @param maxBytes bytes of records in one command. A longer record gets a command of its own, and
   *     one of more than 3/2 of that several
   */
  public static List<Command> commands(ClusterState state, String at, int maxBytes) {
    RestoredState restored = new RestoredState(at, state.version() + History.GAP, maxBytes);
    restored.add(state.networks(), p -> p.networks);
    restored.add(state.nodeLocalNetworks(), p -> p.nodeLocalNetworks);
    restored.add(withoutSuperseded(state.services()), p -> p.services);
    restored.add(state.tasks(), p -> p.tasks);
    restored.add(state.endpoints(), p -> p.endpoints);
    restored.add(state.nodeAddresses(), p -> p.nodeAddresses);
    // Parts first: a record without its parts cannot be read, and nodes read each state.
    restored.add(state.payloads().parts(), p -> p.payloadParts);
    restored.add(state.payloads().records(), p -> p.payloads);
    restored.add(state.nodes(), p -> p.nodes);
    restored.finish(state.cluster(), state.allocation());
    return restored.commands;
  }

  /** A slot may have moved since the backup, so an old copy may be the newest one again. */
  private static Map<String, ServiceRecord> withoutSuperseded(Map<String, ServiceRecord> services) {
    return Maps.transformValues(
        services,
        service -> {
          ServiceRecord.Edit edit = service.new Edit();
          if (service.volumeHomes() != null) {
            edit.volumeHomes =
                Map.copyOf(Maps.transformValues(service.homes(), VolumeHome::withoutSuperseded));
          }
          return edit.build();
        });
  }

  private <V> void add(Map<String, V> records, Function<Pieces, Map<String, V>> place) {
    for (Map.Entry<String, V> record : new TreeMap<>(records).entrySet()) {
      int size = StateCodec.encodedBytes(record.getValue()) + record.getKey().length();
      if (bytes > 0 && bytes + size > maxBytes) {
        finish(null, null);
      }
      place.apply(pieces).put(record.getKey(), record.getValue());
      bytes += size;
      if (size > maxBytes * 3L / 2) {
        finishInParts();
      }
    }
  }

  /** Adds the commands for a single long record. */
  private void finishInParts() {
    List<PayloadPart> parts = PayloadPart.split(StateCodec.encode(takePieces(null)));
    for (int i = 0; i < parts.size(); i++) {
      pieces.payloadParts.put(PayloadStore.key(LONG_RECORD, i), parts.get(i));
      finish(null, null);
    }
    commands.add(new Command.RestoreState(at, takePieces(null), null, parts.size()));
  }

  private void finish(@Nullable ClusterRecord cluster, @Nullable Allocation allocation) {
    commands.add(new Command.RestoreState(at, takePieces(cluster), allocation, null));
  }

  private StateDelta takePieces(@Nullable ClusterRecord cluster) {
    Pieces taken = pieces;
    pieces = new Pieces();
    bytes = 0;
    return new StateDelta(
        0,
        version,
        cluster,
        entries(taken.nodes),
        entries(taken.networks),
        entries(taken.services),
        entries(taken.tasks),
        entries(taken.endpoints),
        entries(taken.nodeAddresses),
        taken.payloads.isEmpty() ? null : entries(taken.payloads),
        taken.payloadParts.isEmpty() ? null : entries(taken.payloadParts),
        taken.nodeLocalNetworks.isEmpty() ? null : entries(taken.nodeLocalNetworks));
  }

  private static <V> StateDelta.Entries<V> entries(Map<String, V> puts) {
    return new StateDelta.Entries<>(puts, List.of());
  }

  static String apply(Draft draft, Command.RestoreState command) {
    if (draft.cluster != null) {
      throw Refusal.alreadyExists("the cluster already exists");
    }
    Integer joined = command.joined();
    StateDelta part = joined == null ? command.part() : join(draft, joined);
    draft.nodes = part.nodes().applyTo(draft.nodes);
    draft.networks = part.networks().applyTo(draft.networks);
    if (part.nodeLocalNetworks() != null) {
      draft.nodeLocalNetworks = part.nodeLocalNetworks().applyTo(draft.nodeLocalNetworks);
    }
    draft.services = part.services().applyTo(draft.services);
    draft.tasks = part.tasks().applyTo(draft.tasks);
    draft.endpoints = part.endpoints().applyTo(draft.endpoints);
    draft.nodeAddresses = part.nodeAddresses().applyTo(draft.nodeAddresses);
    draft.payloads = part.applyTo(draft.payloads);
    ClusterRecord cluster = part.cluster();
    Allocation allocation = command.allocation();
    if (cluster == null || allocation == null) {
      return "";
    }
    draft.cluster = cluster;
    draft.continueFrom(part.to(), allocation);
    HistoryTransitions.force(draft, part.to() - History.GAP);
    return cluster.id();
  }

  /** Takes the parts of a long record out of the state, and decodes them. */
  private static StateDelta join(Draft draft, int count) {
    List<PayloadPart> parts = new ArrayList<>();
    PMap<String, PayloadPart> others = draft.payloads.parts();
    for (int i = 0; i < count; i++) {
      String key = PayloadStore.key(LONG_RECORD, i);
      parts.add(Objects.requireNonNull(others.get(key)));
      others = others.minus(key);
    }
    draft.payloads = new PayloadStore(draft.payloads.records(), others);
    return StateCodec.decodeDelta(PayloadPart.join(parts));
  }
}
