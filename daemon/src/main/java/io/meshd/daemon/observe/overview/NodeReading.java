package io.meshd.daemon.observe.overview;

import io.meshd.api.Mesh;
import io.meshd.api.Overviews;
import io.meshd.api.Overviews.BackendReading;
import io.meshd.api.Overviews.Load;
import io.meshd.api.Overviews.Member;
import io.meshd.api.Overviews.Path;
import io.meshd.api.Overviews.PortReading;
import io.meshd.api.Overviews.Reading;
import io.meshd.api.Traffic.Drop;
import io.meshd.daemon.network.floating.FloatingStatus;
import io.meshd.daemon.network.ingress.PortProblem;
import io.meshd.daemon.network.ingress.PortStatus;
import io.meshd.dataplane.BackendFlows;
import io.meshd.dataplane.Dataplane;
import io.meshd.dataplane.PathMtu;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/** Compiles what this node reports to a manager for the overview. */
public final class NodeReading {
  /**
   * Traffic counters, which are always reported; of the others, only those of {@link #DROPS} above
   * 0.
   */
  private static final Pattern TRAFFIC = Pattern.compile("(tap|ingress\\.bytes)\\..*");

  private static final Pattern DROPS =
      Pattern.compile(
          "(dropped|policy|egress\\.denied|host_ports\\.dropped)\\..*|ingress\\.(failed|udp\\.dropped)\\..*|dns\\.dropped\\..*|.*\\.refused\\..*");

  private static final Duration DENIAL_AGE = Duration.ofMinutes(10);
  private static final int MAX_DENIALS = 50;

  private NodeReading() {}

  /**
   * @param gossip null before there is a state
   * @param counters of the whole daemon
   */
  public static Reading of(
      Dataplane dataplane,
      List<PortStatus> ports,
      Mesh.@Nullable Gossip gossip,
      Map<String, Long> counters,
      List<FloatingStatus> floating,
      List<Drop> denials,
      List<Overviews.Link> links,
      Overviews.Observed observed) {
    return new Reading(
        gossip == null
            ? List.of()
            : gossip.members().stream()
                .map(each -> new Member(each.id(), each.state(), each.roundTripMicros()))
                .toList(),
        dataplane.paths().stream().map(NodeReading::path).toList(),
        ports.stream().map(NodeReading::port).toList(),
        backends(dataplane, ports),
        reported(counters),
        floating.stream()
            .collect(Collectors.toMap(FloatingStatus::address, FloatingStatus::holders)),
        newest(denials, System.currentTimeMillis()),
        links,
        observed);
  }

  /** The denials that an overview shows, newest first. */
  static List<Drop> newest(List<Drop> denials, long unixMillis) {
    return denials.stream()
        .filter(drop -> unixMillis - drop.unixMicros() / 1000 < DENIAL_AGE.toMillis())
        .sorted(Comparator.comparingLong(Drop::unixMicros).reversed())
        .limit(MAX_DENIALS)
        .toList();
  }

  private static Path path(PathMtu path) {
    Duration roundTrip = path.quality().roundTrip();
    return new Path(
        path.vtep().toString(),
        path.mtu() == 0 ? null : path.mtu(),
        roundTrip == null ? null : roundTrip.toNanos() / 1000,
        path.quality().loss());
  }

  /** A port's failures are the sum of its backends' failures. */
  static PortReading port(PortStatus port) {
    long failed = port.backends().stream().mapToLong(PortStatus.BackendStats::failed).sum();
    PortProblem failure = port.failure();
    return new PortReading(
        port.port(),
        port.bound(),
        load(port.carried(), failed),
        failure == null ? null : failure.text());
  }

  private static Load load(PortStatus.Usage carried, long failed) {
    return new Load(carried.open(), carried.begun(), failed, carried.received(), carried.sent());
  }

  /** Each backend once, with the sum of its loads by published ports and by virtual IPs. */
  private static List<BackendReading> backends(Dataplane dataplane, List<PortStatus> ports) {
    Map<String, BackendReading> all = new TreeMap<>();
    for (PortStatus port : ports) {
      for (PortStatus.BackendStats backend : port.backends()) {
        add(all, backend.id(), load(backend.carried(), backend.failed()), backend.ejected());
      }
    }
    for (BackendFlows backend : dataplane.backends()) {
      add(
          all,
          backend.id(),
          new Load(backend.open(), backend.begun(), backend.failed(), 0, 0),
          backend.ejected());
    }
    return new ArrayList<>(all.values());
  }

  private static void add(Map<String, BackendReading> all, String id, Load load, boolean ejected) {
    all.merge(
        id,
        new BackendReading(id, load, ejected),
        (a, b) -> new BackendReading(id, a.load().plus(b.load()), a.ejected() || b.ejected()));
  }

  private static Map<String, Long> reported(Map<String, Long> counters) {
    Map<String, Long> reported = new TreeMap<>();
    counters.forEach(
        (name, value) -> {
          if (TRAFFIC.matcher(name).matches() || (value > 0 && DROPS.matcher(name).matches())) {
            reported.put(name, value);
          }
        });
    return reported;
  }
}
