package io.meshd.daemon.node;

import io.meshd.api.Checkups.Finding;
import io.meshd.api.Mesh;
import io.meshd.api.Overviews;
import io.meshd.daemon.cluster.certs.CertificateRenewal;
import io.meshd.daemon.host.link.NodeBridges;
import io.meshd.daemon.host.socket.ListeningSockets;
import io.meshd.daemon.node.config.MeshdConfig;
import io.meshd.daemon.node.role.ClusterRole;
import io.meshd.daemon.observe.doctor.CheckContext;
import io.meshd.daemon.observe.doctor.NodeDoctor;
import io.meshd.daemon.observe.doctor.TaskHost;
import io.meshd.daemon.observe.doctor.TcpApiStatus;
import io.meshd.daemon.observe.metrics.MetricsSnapshot;
import io.meshd.daemon.observe.overview.NodeReading;
import io.meshd.daemon.observe.trace.NodeTrace;
import io.meshd.daemon.observe.traffic.NodeTraffic;
import io.meshd.daemon.rest.network.HostNetworks;
import io.meshd.daemon.tasks.process.LocalTasks;
import io.meshd.daemon.tasks.runtime.TaskStatus;
import java.io.IOException;
import java.nio.file.Path;
import java.security.cert.X509Certificate;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/** Reads the parts of an active node for doctor, trace, the metrics and the dashboard. */
record NodeInspection(
    MeshdConfig config, NodeForwarding forwarding, NodeTasks tasks, ClusterRole role) {
  /** Explains the way of a packet through this node. */
  NodeTrace trace() {
    return new NodeTrace(
        forwarding.dataplane(),
        forwarding.names(),
        forwarding.ingress(),
        this::sockets,
        this::runningNetns,
        forwarding.floating().statuses(),
        forwarding.plumbing().bridges().firewall());
  }

  private Optional<ListeningSockets> sockets(String taskId) {
    Path netns = tasks.all().netns(taskId);
    try {
      return netns == null ? Optional.empty() : Optional.of(ListeningSockets.of(netns));
    } catch (IOException e) {
      return Optional.empty(); // the task has just ended
    }
  }

  /** Null unless the task runs, in a network namespace of its own. */
  private @Nullable Path runningNetns(String taskId) {
    var task = tasks.all().task(taskId);
    TaskStatus status = tasks.all().status(taskId);
    boolean runs = status != null && status.phase() == TaskStatus.Phase.RUNNING;
    return runs && task != null && !task.onHostNetwork() ? tasks.all().netns(taskId) : null;
  }

  /** Names a DNS client: an address on a node's bridge becomes its task's name. */
  private String named(String client) {
    return tasks.processes().list().stream()
        .filter(task -> task.addresses().stream().anyMatch(a -> a.startsWith(client + "/")))
        .findFirst()
        .map(LocalTasks.LocalTask::name)
        .orElse(client);
  }

  NodeTraffic traffic() {
    return new NodeTraffic(
        role.identity().nodeId(),
        forwarding.dataplane(),
        forwarding.ingress(),
        forwarding.plumbing().allowLists()::refused,
        role::state);
  }

  /** {@code counters}: those of the whole daemon. */
  Overviews.Reading reading(Map<String, Long> counters) {
    return NodeReading.of(
        forwarding.dataplane(),
        forwarding.ingress().ports(),
        forwarding.peers().view(),
        counters,
        forwarding.floating().statuses(),
        traffic().denials());
  }

  /**
   * Runs the checks of {@code meshctl doctor} on this node.
   *
   * @param clocks asks another node for the time
   * @param alone whether no other node is examined now; then this one asks all others
   * @param tcpApi null without {@code api-addr}
   */
  List<Finding> examine(CheckContext.Clocks clocks, boolean alone, @Nullable TcpApiStatus tcpApi)
      throws InterruptedException {
    return NodeDoctor.examine(
        new CheckContext(
            role.identity().nodeId(),
            role.state(),
            Objects.requireNonNullElse(forwarding.loop().served().get(), role.state()),
            forwarding.dataplane(),
            forwarding.ingress().ports(),
            forwarding.ingress().bindErrors(),
            forwarding.floating().statuses(),
            this::counters,
            role.credentials().certificate(),
            role.identity().dataPathPort(),
            config.gossipPort(),
            tcpApi,
            (id, timeout) ->
                forwarding
                    .peers()
                    .reach(id, timeout)
                    .thenApply(reach -> new CheckContext.Reached(reach.packets(), reach.streams())),
            clocks,
            config.dataDir(),
            this::sockets,
            new TaskHost(
                null,
                Path.of("/run"),
                forwarding.plumbing().subnets(),
                tasks.processes().list().stream()
                    .flatMap(task -> task.addresses().stream())
                    .toList(),
                this::runningNetns),
            tasks.engine(),
            forwarding.names().limitedClients().stream()
                .map(
                    held ->
                        new CheckContext.LimitedClient(
                            named(held.client()), held.refusedQueries(), held.sinceLast()))
                .toList(),
            forwarding.plumbing().bridges().firewall(),
            tasks.reconciler().hold(),
            this::isLeaderless,
            alone,
            role.identity().locked(),
            role.historyConflict()));
  }

  private boolean isLeaderless() {
    MetricsSnapshot.Log log = role.log();
    return log != null && !log.status().leaderKnown();
  }

  Map<String, Long> counters() {
    Map<String, Long> all = new TreeMap<>(forwarding.counters());
    all.putAll(role.counters());
    return all;
  }

  Mesh.@Nullable Gossip gossip() {
    return forwarding.peers().view();
  }

  /** All that the metrics show except the counters. */
  MetricsSnapshot.Node readings() {
    X509Certificate certificate = role.credentials().certificate();
    return new MetricsSnapshot.Node(
        role.identity().nodeId(),
        role.state(),
        role.proposer() != null,
        forwarding.ingress().ports(),
        tasks.reconciler().status(),
        gossip(),
        role.log(),
        new MetricsSnapshot.Certificate(
            CertificateRenewal.dueAt(certificate, role.state()),
            certificate.getNotAfter().toInstant()));
  }

  HostNetworks hostNetworks() {
    NodeBridges.Subnets subnets = forwarding.plumbing().subnets();
    return new HostNetworks(
        subnets.local(),
        NodeBridges.gatewayOf(subnets.local()),
        subnets.gateway(),
        NodeBridges.gatewayOf(subnets.gateway()));
  }
}
