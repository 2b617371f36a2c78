package io.meshd.daemon.rest.system;

import io.meshd.api.Overviews;
import io.meshd.api.UpdateState;
import io.meshd.daemon.cluster.command.SettingChanges;
import io.meshd.daemon.rest.service.ProcessImage;
import io.meshd.daemon.state.ClusterState;
import io.meshd.daemon.state.NetworkRecord;
import io.meshd.daemon.state.NodeLocalNetwork;
import io.meshd.daemon.state.NodeRecord;
import io.meshd.daemon.state.PayloadKind;
import io.meshd.daemon.state.PayloadRecord;
import io.meshd.daemon.state.RecordMap;
import io.meshd.daemon.state.ServiceRecord;
import io.meshd.daemon.state.ServiceSpecs;
import io.meshd.daemon.state.StateListener;
import java.time.Clock;
import java.time.Instant;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.StringJoiner;
import java.util.TreeMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Turns changes of the state into Docker's events (moby daemon/cluster/cluster.go and events.go).
 * Keeps the last {@link #KEPT} for later requests.
 */
public final class ClusterEvents implements StateListener {
  /** The number that Docker's daemon keeps. */
  private static final int KEPT = 256;

  private static final String NEW = ".new";
  private static final String OLD = ".old";

  /** The prefix of the attributes that name meshd's own settings. */
  private static final String SETTINGS = "settings.";

  /**
   * @param type service, node, network, secret, config
   * @param action create, update, remove
   */
  record Event(
      String type, String action, String id, Map<String, String> attributes, Instant time) {}

  /** The attributes of a record whose changes are part of its update event, in order. */
  private interface Attributes<T> {
    Map<String, String> of(T record);
  }

  private final Clock clock;
  private final Deque<Event> recent = new ArrayDeque<>();
  private final List<Consumer<Event>> listeners = new CopyOnWriteArrayList<>();
  private @Nullable ClusterState last;

  public ClusterEvents(Clock clock) {
    this.clock = clock;
  }

  /** Returns the kept events and passes every later one to the listener, which must not block. */
  synchronized List<Event> subscribe(Consumer<Event> listener) {
    listeners.add(listener);
    return new ArrayList<>(recent);
  }

  /** The kept events, oldest first. */
  public synchronized List<Overviews.Event> recent() {
    return recent.stream().map(ClusterEvents::shown).toList();
  }

  private static Overviews.Event shown(Event event) {
    return new Overviews.Event(
        event.time().toString(),
        event.type(),
        event.action(),
        event.id(),
        event.attributes().getOrDefault("name", ""),
        null,
        changes(event.attributes()));
  }

  /** The changed attributes as text: {@code replicas 2 to 3, image a to b}. */
  private static String changes(Map<String, String> attributes) {
    StringJoiner changes = new StringJoiner(", ");
    attributes.forEach(
        (key, value) -> {
          if (key.equals("updatestate" + NEW)) {
            changes.add(UpdateState.UPDATING.matches(value) ? "started" : value.replace('_', ' '));
          } else if (key.endsWith(NEW)) {
            String word = key.substring(0, key.length() - NEW.length());
            String old = attributes.get(word + OLD);
            changes.add(word + (old == null || old.isEmpty() ? " " : " " + old + " to ") + value);
          } else if (key.startsWith(SETTINGS)) {
            changes.add(key.substring(SETTINGS.length()) + " " + value);
          }
        });
    return changes.toString();
  }

  void unsubscribe(Consumer<Event> listener) {
    listeners.remove(listener);
  }

  @SuppressWarnings("ReferenceEquality") // a state shares what did not change with the one before
  @Override
  public synchronized void onState(ClusterState state) {
    ClusterState before = last;
    last = state;
    // The first state after the start has no changes to report.
    if (before == null || !before.sameCluster(state)) {
      return;
    }
    diff("node", before.nodes(), state.nodes(), NodeRecord::hostname, ClusterEvents::ofNode);
    diff("network", before.networks(), state.networks(), NetworkRecord::name, _ -> Map.of());
    diff(
        "network",
        before.nodeLocalNetworks(),
        state.nodeLocalNetworks(),
        NodeLocalNetwork::name,
        _ -> Map.of());
    diff(
        "service",
        before.services(),
        state.services(),
        ServiceRecord::name,
        ClusterEvents::ofService);
    for (PayloadKind kind : PayloadKind.values()) {
      if (before.payloads() != state.payloads()) {
        diff(
            kind.noun(),
            before.payloads().of(kind),
            state.payloads().of(kind),
            PayloadRecord::name,
            _ -> Map.of());
      }
    }
  }

  private static Map<String, String> ofNode(NodeRecord node) {
    return Map.of(
        "availability",
        node.spec().availability(),
        "role",
        node.spec().role(),
        "state",
        node.status().name().toLowerCase(Locale.ROOT));
  }

  private static Map<String, String> ofService(ServiceRecord service) {
    Map<String, String> attributes = new LinkedHashMap<>();
    String image = ProcessImage.toImage(service.spec().taskTemplate()).containerSpec().image();
    attributes.put("image", image == null ? "" : image);
    if (ServiceSpecs.mode(service.spec()).equals("replicated")) {
      attributes.put("replicas", Long.toString(ServiceSpecs.replicas(service.spec())));
    }
    if (service.updateStatus() != null) {
      attributes.put("updatestate", Objects.requireNonNullElse(service.updateStatus().state(), ""));
    }
    return attributes;
  }

  /** Where a service's volumes and images are is the scheduler's business, and no update. */
  private static Object withoutPlacement(Object record) {
    return record instanceof ServiceRecord service ? service.withoutBookkeeping() : record;
  }

  @SuppressWarnings("ReferenceEquality") // a state shares what did not change with the one before
  private <T> void diff(
      String type,
      Map<String, T> before,
      Map<String, T> now,
      java.util.function.Function<T, String> name,
      Attributes<T> reader) {
    if (before == now) {
      return;
    }
    Map<String, T> changed = new TreeMap<>();
    RecordMap.changes(
        before,
        now,
        (id, old, record) -> {
          if (record != null) {
            changed.put(id, record);
          } else if (old != null) {
            publish(type, "remove", id, Map.of("name", name.apply(old)));
          }
        });
    changed.forEach(
        (id, record) -> {
          T old = before.get(id);
          if (old == null) {
            publish(type, "create", id, Map.of("name", name.apply(record)));
          } else if (!withoutPlacement(old).equals(withoutPlacement(record))) {
            Map<String, String> attributes = new LinkedHashMap<>();
            attributes.put("name", name.apply(record));
            changes(reader.of(old), reader.of(record), attributes);
            if (old instanceof ServiceRecord from && record instanceof ServiceRecord to) {
              addSettings(SettingChanges.between(from.spec(), to.spec()), attributes);
            }
            publish(type, "update", id, attributes);
          }
        });
  }

  private static void changes(
      Map<String, String> old, Map<String, String> now, Map<String, String> attributes) {
    now.forEach(
        (word, value) -> {
          String oldValue = old.get(word);
          if (!value.equals(oldValue)) {
            attributes.put(word + NEW, value);
            if (oldValue != null) {
              attributes.put(word + OLD, oldValue);
            }
          }
        });
  }

  private static void addSettings(SettingChanges settings, Map<String, String> attributes) {
    if (!settings.changed().isEmpty()) {
      attributes.put(SETTINGS + "changed", settings.changed());
    }
    if (!settings.removed().isEmpty()) {
      attributes.put(SETTINGS + "removed", settings.removed());
    }
  }

  private void publish(String type, String action, String id, Map<String, String> attributes) {
    Event event = new Event(type, action, id, attributes, Instant.now(clock));
    if (recent.size() == KEPT) {
      recent.remove();
    }
    recent.add(event);
    listeners.forEach(listener -> listener.accept(event));
  }
}
