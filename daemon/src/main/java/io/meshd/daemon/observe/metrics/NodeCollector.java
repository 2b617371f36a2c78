package io.meshd.daemon.observe.metrics;

import io.meshd.api.Checkups.Finding;
import io.meshd.api.Checkups.Result;
import io.meshd.api.Mesh;
import io.meshd.api.TaskState;
import io.meshd.daemon.cluster.command.CommitTimes;
import io.meshd.daemon.host.disk.DiskUsage;
import io.meshd.daemon.host.disk.NodeDisks;
import io.meshd.daemon.network.ingress.PortStatus;
import io.meshd.daemon.observe.service.ServiceCondition;
import io.meshd.daemon.raft.LogStatus;
import io.meshd.daemon.state.ClusterState;
import io.meshd.daemon.state.NodeRecord;
import io.meshd.daemon.state.TaskRecord;
import io.meshd.daemon.state.format.StateLimit;
import io.meshd.daemon.state.format.StateSize;
import io.meshd.daemon.state.view.AddressUsage;
import io.meshd.daemon.state.volume.WaitingSlot;
import io.meshd.daemon.tasks.reconcile.PassStatus;
import io.meshd.dataplane.sys.thread.ControlLoop;
import io.meshd.dataplane.sys.thread.LoopStatus;
import io.prometheus.metrics.model.registry.MultiCollector;
import io.prometheus.metrics.model.snapshots.ClassicHistogramBuckets;
import io.prometheus.metrics.model.snapshots.CounterSnapshot;
import io.prometheus.metrics.model.snapshots.CounterSnapshot.CounterDataPointSnapshot;
import io.prometheus.metrics.model.snapshots.GaugeSnapshot;
import io.prometheus.metrics.model.snapshots.GaugeSnapshot.GaugeDataPointSnapshot;
import io.prometheus.metrics.model.snapshots.HistogramSnapshot;
import io.prometheus.metrics.model.snapshots.HistogramSnapshot.HistogramDataPointSnapshot;
import io.prometheus.metrics.model.snapshots.InfoSnapshot;
import io.prometheus.metrics.model.snapshots.InfoSnapshot.InfoDataPointSnapshot;
import io.prometheus.metrics.model.snapshots.Labels;
import io.prometheus.metrics.model.snapshots.MetricSnapshots;
import java.time.Instant;
import java.util.Collection;
import java.util.EnumMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.function.Supplier;
import java.util.function.ToDoubleFunction;
import java.util.function.ToLongFunction;
import java.util.stream.Stream;

/**
 * Converts one {@link MetricsSnapshot} to metrics, in base units. Only the leader shows the
 * cluster's metrics, so a sum over all nodes counts nothing twice; the others are each node's own.
 */
final class NodeCollector implements MultiCollector {
  private static final List<String> GOSSIP_STATES = List.of("alive", "suspect", "dead", "left");
  private static final String LEADER_ONLY = " Reported by the leader only.";

  private final Supplier<MetricsSnapshot> node;

  NodeCollector(Supplier<MetricsSnapshot> node) {
    this.node = node;
  }

  @Override
  public MetricSnapshots collect() {
    return new Page(node.get()).build();
  }

  private static final class Page {
    private final MetricSnapshots.Builder all = MetricSnapshots.builder();
    private final MetricsSnapshot readings;

    Page(MetricsSnapshot readings) {
      this.readings = readings;
    }

    MetricSnapshots build() {
      all.metricSnapshot(
          InfoSnapshot.builder()
              .name("meshd_build")
              .help("Version of meshd and hostname of this node, as labels. The value is always 1.")
              .dataPoint(
                  new InfoDataPointSnapshot(
                      Labels.of("version", readings.version(), "node", readings.hostname())))
              .build());
      Map<String, Long> counters = new TreeMap<>(readings.counters());
      MetricsSnapshot.Node now = readings.node();
      gauge(
          "meshd_in_swarm", "1 if this node is part of a swarm, otherwise 0.", now == null ? 0 : 1);
      loops();
      if (now != null) {
        state(now);
        certificate(now.certificate());
        disks(now.disks());
        passes(now.passes());
        ports(now.ports());
        links(ReportedLinks.of(now.state(), now.paths()));
        if (now.gossip() != null) {
          now.gossip().counters().forEach((name, value) -> counters.put("gossip." + name, value));
          gossip(now.gossip());
        }
        if (now.log() != null) {
          size(now.state());
          log(now.log().status());
          commits(now.log().commits());
        }
      }
      CounterFamilies.of(counters).forEach(this::family);
      return all.build();
    }

    /** Loops of one name exist side by side for a moment while a node changes its role. */
    private void loops() {
      Map<String, Integer> failing = new TreeMap<>();
      for (LoopStatus loop : ControlLoop.all()) {
        failing.merge(loop.name(), loop.state() == LoopStatus.State.OK ? 0 : 1, Math::max);
      }
      gauges(
          "meshd_loop_failing",
          "1 if a background loop has been failing for ten seconds or is stuck, otherwise 0.",
          failing.entrySet(),
          each -> Labels.of("loop", each.getKey()),
          Map.Entry::getValue);
    }

    private void family(CounterFamilies.Family family, List<CounterFamilies.Point> points) {
      Function<CounterFamilies.Point, Labels> labels =
          point -> Labels.of(family.labels(), point.labels());
      if (family.gauge()) {
        gauges(family.name(), family.help(), points, labels, CounterFamilies.Point::value);
      } else {
        counters(family.name(), family.help(), points, labels, CounterFamilies.Point::value);
      }
    }

    private void state(MetricsSnapshot.Node now) {
      ClusterState state = now.state();
      gauge(
          "meshd_state_version",
          "Version of the latest cluster state that this node has received.",
          state.version());
      Collection<TaskRecord> tasks = state.tasks().values();
      tasks(
          "meshd_tasks",
          "Tasks assigned to this node, by state.",
          tasks,
          task -> task.nodeId().equals(now.id()));
      gauge("meshd_leader", "1 if this node is the Raft leader, otherwise 0.", now.leads() ? 1 : 0);
      if (now.leads()) {
        tasks(
            "meshd_cluster_tasks",
            "Tasks in the cluster by state, excluding unfinished tasks on nodes that"
                + " are down. Reported by the leader only.",
            tasks,
            task -> !isLost(task, state));
        gauge(
            "meshd_cluster_networks",
            "Networks in the cluster. Reported by the leader only.",
            state.networks().size());
        gauge(
            "meshd_cluster_services",
            "Services in the cluster. Reported by the leader only.",
            state.services().size());
        Map<NodeRecord.NodeState, Integer> nodes = new EnumMap<>(NodeRecord.NodeState.class);
        List.of(NodeRecord.NodeState.values()).forEach(each -> nodes.put(each, 0));
        state.nodes().values().forEach(each -> nodes.merge(each.status(), 1, Integer::sum));
        gauges(
            "meshd_cluster_nodes",
            "Nodes in the cluster, by state. Reported by the leader only.",
            nodes.entrySet(),
            each -> Labels.of("state", word(each.getKey())),
            Map.Entry::getValue);
        services(ServiceCondition.all(state, Instant.now()));
        networks(AddressUsage.capacities(state));
        findings(now.findings());
      }
    }

    private void findings(List<Finding> findings) {
      Map<Labels, Integer> counts = new LinkedHashMap<>();
      for (Result result : List.of(Result.NOTE, Result.WARNING, Result.ERROR)) {
        counts.put(Labels.of("result", result.word(), "code", "", "subject", ""), 0);
      }
      for (Finding one : findings) {
        Labels labels =
            Labels.of("result", one.result().word(), "code", one.code(), "subject", one.subject());
        counts.merge(labels, one.count(), Integer::sum);
      }
      gauges(
          "meshd_cluster_findings",
          "Errors, warnings and notes that the dashboard and doctor show. Each result also has a"
              + " series without code and subject, which is 0."
              + LEADER_ONLY,
          counts.entrySet(),
          Map.Entry::getKey,
          Map.Entry::getValue);
    }

    private void services(List<ServiceCondition> services) {
      Function<ServiceCondition, Labels> labels =
          each -> Labels.of("service", each.service().name());
      gauges(
          "meshd_cluster_service_desired_replicas",
          "Replicas of a service that should have a ready task." + LEADER_ONLY,
          services,
          labels,
          ServiceCondition::desired);
      gauges(
          "meshd_cluster_service_ready_replicas",
          "Replicas of a service with a task that takes new connections." + LEADER_ONLY,
          services,
          labels,
          ServiceCondition::ready);
      gauges(
          "meshd_cluster_service_missing_replicas",
          "Replicas of a service without a ready task, except for the ordinary gaps of starts,"
              + " updates and drains."
              + LEADER_ONLY,
          services,
          labels,
          ServiceCondition::missing);
      gauges(
          "meshd_cluster_service_down",
          "1 if a service is missing replicas and has no ready task, otherwise 0." + LEADER_ONLY,
          services,
          labels,
          each -> each.down() ? 1 : 0);
      gauges(
          "meshd_cluster_service_crash_looping_replicas",
          "Replicas of a service whose tasks keep failing soon after their start." + LEADER_ONLY,
          services,
          labels,
          ServiceCondition::crashLooping);
      gauges(
          "meshd_cluster_service_update_paused",
          "1 if an update or rollback of a service is paused, otherwise 0." + LEADER_ONLY,
          services,
          labels,
          each -> each.service().updatePaused() ? 1 : 0);
      gauges(
          "meshd_cluster_service_update_blocked",
          "1 if a running update or rollback of a service cannot proceed, otherwise 0."
              + LEADER_ONLY,
          services,
          labels,
          each -> each.blockedUpdate() == null ? 0 : 1);
      Map<Labels, Integer> waiting = new LinkedHashMap<>();
      for (ServiceCondition each : services) {
        Labels service = labels.apply(each);
        for (WaitingSlot slot : each.waiting()) {
          waiting.merge(service.add("data_node", String.join(",", slot.nodes())), 1, Integer::sum);
        }
        if (each.waiting().isEmpty()) {
          waiting.put(service.add("data_node", ""), 0);
        }
      }
      gauges(
          "meshd_cluster_service_replicas_waiting_for_data",
          "Replicas of a service that wait for the node with their data, which data_node names."
              + LEADER_ONLY,
          waiting.entrySet(),
          Map.Entry::getKey,
          Map.Entry::getValue);
    }

    private void networks(List<AddressUsage.Capacity> networks) {
      Function<AddressUsage.Capacity, Labels> labels =
          each -> Labels.of("network", each.network().name());
      gauges(
          "meshd_cluster_network_free_addresses",
          "IPv4 addresses that an overlay can still allocate." + LEADER_ONLY,
          networks,
          labels,
          AddressUsage.Capacity::free);
      gauges(
          "meshd_cluster_network_nearly_full",
          "1 if more than 90 % of an overlay's addresses are in use, otherwise 0." + LEADER_ONLY,
          networks,
          labels,
          each -> each.nearlyFull() ? 1 : 0);
    }

    /**
     * Whether the task was lost with its node, or may be: nobody hears of it while the node is
     * down.
     */
    private static boolean isLost(TaskRecord task, ClusterState state) {
      NodeRecord node = state.nodes().get(task.nodeId());
      return node != null
          && node.status() == NodeRecord.NodeState.DOWN
          && !task.status().state().terminal();
    }

    private void tasks(
        String name, String help, Collection<TaskRecord> tasks, Predicate<TaskRecord> counted) {
      Map<TaskState, Integer> states = new EnumMap<>(TaskState.class);
      List.of(TaskState.values()).forEach(each -> states.put(each, 0));
      tasks.stream()
          .filter(counted)
          .map(TaskRecord::status)
          .map(status -> status.betweenRuns() ? status.shown() : status.state())
          .forEach(one -> states.merge(one, 1, Integer::sum));
      gauges(
          name,
          help,
          states.entrySet(),
          each -> Labels.of("state", each.getKey().word()),
          Map.Entry::getValue);
    }

    private void size(ClusterState state) {
      gauge("meshd_state_size_bytes", "Size of the cluster state in bytes.", StateSize.of(state));
      gauge(
          "meshd_state_limit_bytes",
          "Size limit of the cluster state in bytes. Changes that would grow the"
              + " state beyond it are refused.",
          StateLimit.of(state).bytes());
    }

    private void certificate(MetricsSnapshot.Certificate certificate) {
      gauge(
          "meshd_certificate_expiry_timestamp_seconds",
          "Unix time at which this node's TLS certificate expires.",
          certificate.expiry().getEpochSecond());
      gauge(
          "meshd_certificate_renewal_timestamp_seconds",
          "Unix time at which this node's TLS certificate is due for renewal.",
          certificate.renewal().getEpochSecond());
    }

    private void disks(NodeDisks.Reading disks) {
      Map<Labels, DiskUsage> all = new LinkedHashMap<>();
      Stream.ofNullable(disks.own()).forEach(disk -> all.put(labels("meshd", disk), disk));
      disks.engine().forEach(disk -> all.put(labels("engine", disk), disk));
      String of = " on a file system of meshd or the Docker Engine";
      perDisk("free_bytes", "Free bytes" + of + ".", all, disk -> disk.bytes().free());
      perDisk("used_bytes", "Used bytes" + of + ".", all, disk -> disk.bytes().used());
      perDisk(
          "free_inodes",
          "Free inodes" + of + "; 0 if it has no limit.",
          all,
          disk -> disk.inodes().free());
      perDisk(
          "used_inodes",
          "Used inodes" + of + "; 0 if it has no limit.",
          all,
          disk -> disk.inodes().used());
    }

    private static Labels labels(String owner, DiskUsage disk) {
      return Labels.of("owner", owner, "directory", disk.directory().toString());
    }

    private void perDisk(
        String name, String help, Map<Labels, DiskUsage> disks, ToLongFunction<DiskUsage> value) {
      gauges(
          "meshd_disk_" + name,
          help,
          disks.entrySet(),
          Map.Entry::getKey,
          each -> (double) value.applyAsLong(each.getValue()));
    }

    private void passes(PassStatus passes) {
      counter(
          "meshd_reconcile_passes",
          "Reconciliation passes, which apply the cluster state to this node.",
          passes.passes());
      counter(
          "meshd_reconcile_failures",
          "Reconciliation passes that could not fully apply the cluster state.",
          passes.failures());
      counter(
          "meshd_reconcile_seconds",
          "Time spent in reconciliation passes, in seconds.",
          passes.seconds());
      gauge(
          "meshd_served_state_version",
          "Version of the cluster state applied to this node's forwarding tables and"
              + " published ports.",
          passes.version());
    }

    private void ports(List<PortStatus> ports) {
      Function<PortStatus, Labels> labels =
          port -> Labels.of("port", port.port(), "service", port.service());
      gauges(
          "meshd_port_open_connections",
          "Open TCP connections or UDP sessions on a published port of this node.",
          ports,
          labels,
          port -> port.carried().open());
      counters(
          "meshd_port_connections",
          "TCP connections or UDP sessions opened on a published port since it was"
              + " published on this node.",
          ports,
          labels,
          port -> port.carried().begun());
      gauges(
          "meshd_port_backends",
          "Tasks on any node that can accept new connections for a published port."
              + " Absent if the service is stopped or scaled to 0.",
          ports.stream().filter(port -> port.wantsTasks() || !port.backends().isEmpty()).toList(),
          labels,
          port -> port.backends().size());
      gauges(
          "meshd_port_bound",
          "1 if the published port is bound, 0 if another process uses it on this"
              + " node's advertised address.",
          ports,
          labels,
          port -> port.bound() ? 1 : 0);
      gauges(
          "meshd_port_healthy",
          "1 if a new connection to a published port of this node would reach a task, otherwise 0."
              + " Absent if the service is stopped or scaled to 0.",
          ports.stream().filter(port -> port.wantsTasks() || !port.backends().isEmpty()).toList(),
          labels,
          port -> port.problem() == null ? 1 : 0);
    }

    private void links(List<ReportedLinks.Link> links) {
      String bound = " Only for the %d worst links of this node.".formatted(ReportedLinks.MOST);
      gauges(
          "meshd_link_round_trip_seconds",
          "Round-trip time to another node on the data path, in seconds." + bound,
          links.stream().filter(link -> link.roundTripSeconds() != null).toList(),
          link -> Labels.of("peer", link.peer()),
          link -> Objects.requireNonNull(link.roundTripSeconds()));
      gauges(
          "meshd_link_loss_ratio",
          "Share of the last 64 probes to another node that were lost in either direction." + bound,
          links,
          link -> Labels.of("peer", link.peer()),
          ReportedLinks.Link::loss);
    }

    private void gossip(Mesh.Gossip gossip) {
      Map<String, Integer> states = new TreeMap<>();
      GOSSIP_STATES.forEach(state -> states.put(state, 0));
      gossip.members().forEach(member -> states.merge(member.state(), 1, Integer::sum));
      gauges(
          "meshd_gossip_members",
          "Gossip members known to this node, including itself, by state.",
          states.entrySet(),
          each -> Labels.of("state", each.getKey()),
          Map.Entry::getValue);
      gauge(
          "meshd_gossip_health_score",
          "Gossip health score of this node: 0 is healthy, and it rises to at most 7"
              + " while other members do not respond to it.",
          gossip.health());
      gauges(
          "meshd_gossip_waiting_news",
          "Membership and record changes queued for gossip to other nodes.",
          List.of(
              Map.entry("members", gossip.memberNews()), Map.entry("records", gossip.recordNews())),
          each -> Labels.of("of", each.getKey()),
          Map.Entry::getValue);
      // Keyed by hostname. A node that joined again may have two IDs; only the current one has a
      // round trip.
      Map<String, Double> roundTrips = new TreeMap<>();
      for (Mesh.GossipMember member : gossip.members()) {
        Long micros = member.roundTripMicros();
        if (micros != null && !member.hostname().isEmpty()) {
          roundTrips.put(member.hostname(), micros / 1e6);
        }
      }
      gauges(
          "meshd_gossip_round_trip_seconds",
          "Round-trip time of the latest gossip ping to each member, in seconds.",
          roundTrips.entrySet(),
          each -> Labels.of("member", each.getKey()),
          Map.Entry::getValue);
    }

    private void log(LogStatus log) {
      gauge("meshd_raft_term", "Current Raft term on this manager.", log.term());
      gauge(
          "meshd_raft_last_index",
          "Index of the last Raft log entry on this manager's disk.",
          log.last());
      gauge(
          "meshd_raft_commit_index",
          "Index of the last Raft log entry known to be stored by a quorum of managers.",
          log.committed());
      gauge(
          "meshd_raft_applied_index",
          "Index of the last Raft log entry that this manager has applied.",
          log.applied());
      gauge(
          "meshd_raft_has_leader",
          "1 if this manager knows of a Raft leader, otherwise 0.",
          log.leaderKnown() ? 1 : 0);
      gauge(
          "meshd_raft_members",
          "Managers in the Raft cluster, both voting and non-voting.",
          log.members());
    }

    private void commits(CommitTimes.Reading commits) {
      ClassicHistogramBuckets.Builder buckets = ClassicHistogramBuckets.builder();
      for (int i = 0; i < commits.bounds().length; i++) {
        buckets.bucket(commits.bounds()[i], commits.counts()[i]);
      }
      all.metricSnapshot(
          HistogramSnapshot.builder()
              .name("meshd_raft_commit_seconds")
              .help(
                  "Time from a Raft proposal by this manager until a quorum has written it to"
                      + " disk, in seconds.")
              .dataPoint(
                  HistogramDataPointSnapshot.builder()
                      .classicHistogramBuckets(buckets.build())
                      .sum(commits.seconds())
                      .build())
              .build());
    }

    private void gauge(String name, String help, long value) {
      gauges(name, help, List.of(value), each -> Labels.EMPTY, each -> each);
    }

    private void counter(String name, String help, Number value) {
      counters(name, help, List.of(value), each -> Labels.EMPTY, Number::doubleValue);
    }

    private <T> void gauges(
        String name,
        String help,
        Collection<T> points,
        Function<? super T, Labels> labels,
        ToDoubleFunction<? super T> value) {
      GaugeSnapshot.Builder gauge = GaugeSnapshot.builder().name(name).help(help);
      for (T point : points) {
        gauge.dataPoint(
            new GaugeDataPointSnapshot(value.applyAsDouble(point), labels.apply(point), null));
      }
      all.metricSnapshot(gauge.build());
    }

    private <T> void counters(
        String name,
        String help,
        Collection<T> points,
        Function<? super T, Labels> labels,
        ToDoubleFunction<? super T> value) {
      CounterSnapshot.Builder counter = CounterSnapshot.builder().name(name).help(help);
      for (T point : points) {
        counter.dataPoint(
            new CounterDataPointSnapshot(value.applyAsDouble(point), labels.apply(point), null, 0));
      }
      all.metricSnapshot(counter.build());
    }

    private static String word(Enum<?> name) {
      return name.name().toLowerCase(Locale.ROOT);
    }
  }
}
