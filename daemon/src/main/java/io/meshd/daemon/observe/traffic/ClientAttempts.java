package io.meshd.daemon.observe.traffic;

import io.meshd.api.Overviews;
import io.meshd.api.Overviews.Attempts;
import io.meshd.api.Overviews.Attempts.Outcome;
import io.meshd.api.Services;
import io.meshd.daemon.network.dns.EmptyLookup;
import io.meshd.daemon.observe.service.ServiceCondition;
import io.meshd.daemon.state.ClusterState;
import io.meshd.daemon.state.NetworkRecord;
import io.meshd.daemon.state.ServiceRecord;
import io.meshd.daemon.state.ServiceSpecs;
import io.meshd.daemon.state.TaskRecord;
import io.meshd.dataplane.Dataplane;
import io.meshd.dataplane.RefusedFlows;
import io.meshd.dataplane.SeenFrame;
import io.meshd.dataplane.VirtualFlow;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Follows how connections between services end on this node. The data plane knows only the time of
 * the last denial or refusal, so regular samples tell since when they have been failing.
 */
public final class ClientAttempts {
  /** Shorter than the ten seconds for which the flow table keeps every flow. */
  public static final Duration INTERVAL = Duration.ofSeconds(5);

  /** Failures that are older were seen by an earlier sample, which knew the state of that time. */
  private static final long NEW_MILLIS = 2 * INTERVAL.toMillis();

  private record Key(String from, String to, Outcome outcome) {}

  private record Series(long first, long last, String port) {}

  /** Times are milliseconds of {@link System#nanoTime}. */
  private final Map<Key, Series> series = new HashMap<>();

  /** Whether a connection had no response at the last sample: its server's node may deny it. */
  private boolean unanswered;

  /** Reads the flow table, which may be large, only while something fails or somebody asks. */
  public synchronized void sample(
      Dataplane dataplane, List<EmptyLookup> lookups, ClusterState state, boolean asked) {
    long now = millis(System.nanoTime());
    series.values().removeIf(one -> now - one.last() >= Attempts.GAP_MILLIS);
    forgetServedAgain(state);
    addLookups(
        lookups.stream().filter(one -> now - millis(one.nanos()) < NEW_MILLIS).toList(), state);
    List<SeenFrame> denials =
        dataplane.drops().stream()
            .filter(frame -> "policy_denied".equals(frame.dropped()))
            .filter(frame -> now - millis(frame.nanos()) < NEW_MILLIS)
            .toList();
    List<RefusedFlows> refusals =
        dataplane.refusals().stream()
            .filter(one -> one.idleSeconds() * 1000L < NEW_MILLIS)
            .toList();
    if (denials.isEmpty() && refusals.isEmpty() && !unanswered && !asked) {
      return;
    }
    EndpointNames names = new EndpointNames("", () -> state);
    for (SeenFrame frame : denials) {
      SeenFrame.Packet packet = frame.packet();
      if (packet != null && packet.destinationPort() > 0) {
        add(
            names.service(frame.vni(), packet.source()),
            names.service(frame.vni(), packet.destination()),
            Outcome.DENIED,
            packet.destinationPort() + "/" + packet.protocol(),
            millis(frame.nanos()));
      }
    }
    Set<String> withTasks = ServiceCondition.withTasks(state);
    for (RefusedFlows one : refusals) {
      String to = names.service(one.vni(), one.vip().toString());
      if (to != null && !withTasks.contains(to)) {
        add(
            names.service(one.vni(), one.sender().toString()),
            to,
            Outcome.NO_TASK,
            port(one.port(), one.protocol()),
            now - one.idleSeconds() * 1000L);
      }
    }
    unanswered = false;
    dataplane.flows(flow -> addFlow(flow, names, now));
  }

  /** A later lack of tasks starts a new series: without a virtual IP no success is ever seen. */
  private void forgetServedAgain(ClusterState state) {
    if (series.keySet().stream().anyMatch(key -> key.outcome() == Outcome.NO_TASK)) {
      Set<String> withTasks = ServiceCondition.withTasks(state);
      series
          .keySet()
          .removeIf(key -> key.outcome() == Outcome.NO_TASK && withTasks.contains(key.to()));
    }
  }

  /** A service without a virtual IP fails its clients in DNS already. */
  private void addLookups(List<EmptyLookup> lookups, ClusterState state) {
    if (lookups.isEmpty()) {
      return;
    }
    Set<String> withTasks = ServiceCondition.withTasks(state);
    for (EmptyLookup lookup : lookups) {
      String client = lookup.client();
      TaskRecord task = state.tasks().get(client.substring(client.lastIndexOf('.') + 1));
      for (ServiceRecord service : state.services().values()) {
        if (task != null
            && !withTasks.contains(service.name())
            && namesFor(task, service, state).anyMatch(lookup.name()::equalsIgnoreCase)) {
          add(task.serviceName(), service.name(), Outcome.NO_TASK, "", millis(lookup.nanos()));
        }
      }
    }
  }

  /** Without {@code tasks.NAME}, which programs poll to discover tasks that may not exist. */
  private static Stream<String> namesFor(
      TaskRecord client, ServiceRecord service, ClusterState state) {
    List<String> names = new ArrayList<>();
    for (Services.NetworkAttachmentConfig on : ServiceSpecs.networks(service.spec())) {
      NetworkRecord network = state.networks().get(on.target());
      if (network != null
          && client.attachments().stream().anyMatch(own -> own.networkId().equals(network.id()))) {
        Stream.concat(
                Stream.of(service.name()), Stream.ofNullable(on.aliases()).flatMap(List::stream))
            .forEach(name -> names.addAll(List.of(name, name + "." + network.name())));
      }
    }
    return names.stream();
  }

  private void addFlow(VirtualFlow flow, EndpointNames names, long now) {
    if (!flow.answered()) {
      unanswered |= isTcp(flow.protocol());
    } else if (flow.ageMillis() < Attempts.GAP_MILLIS) {
      add(
          names.service(flow.vni(), flow.sender().toString()),
          names.service(flow.vni(), flow.vip().toString()),
          Outcome.ACCEPTED,
          port(flow.port(), flow.protocol()),
          now - flow.ageMillis());
    }
  }

  private void add(
      @Nullable String from, @Nullable String to, Outcome outcome, String port, long at) {
    if (from == null || to == null) {
      return;
    }
    Key key = new Key(from, to, outcome);
    Series old = series.get(key);
    if (old == null ? series.size() < Overviews.Link.LIMIT : at > old.last()) {
      series.put(key, new Series(old == null ? at : old.first(), at, port));
    }
  }

  /** As of the last sample. */
  public synchronized List<Attempts> read() {
    long now = millis(System.nanoTime());
    List<Attempts> all = new ArrayList<>();
    series.forEach(
        (key, one) ->
            all.add(
                new Attempts(
                    key.from(),
                    key.to(),
                    key.outcome().word(),
                    one.port(),
                    now - one.first(),
                    now - one.last())));
    return all;
  }

  private static String port(int number, int protocol) {
    return number + (isTcp(protocol) ? "/tcp" : "/udp");
  }

  /** Over either IP version; see {@link VirtualFlow#protocol}. */
  static boolean isTcp(int protocol) {
    return protocol % 128 == 6;
  }

  private static long millis(long nanos) {
    return nanos / 1_000_000;
  }
}
