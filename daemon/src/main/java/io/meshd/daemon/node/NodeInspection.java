package io.meshd.daemon.node;

import io.meshd.api.Checkups.Finding;
import io.meshd.api.Mesh;
import io.meshd.api.Overviews;
import io.meshd.api.Traffic;
import io.meshd.daemon.cluster.certs.CertificateRenewal;
import io.meshd.daemon.host.disk.NodeDisks;
import io.meshd.daemon.host.link.NodeBridges;
import io.meshd.daemon.host.socket.ListeningSockets;
import io.meshd.daemon.network.forwarding.TaskConflicts;
import io.meshd.daemon.node.config.MeshdConfig;
import io.meshd.daemon.node.role.ClusterRole;
import io.meshd.daemon.observe.metrics.MetricsSnapshot;
import io.meshd.daemon.observe.overview.NodeReading;
import io.meshd.daemon.observe.trace.NodeTrace;
import io.meshd.daemon.observe.traffic.NodeTraffic;
import io.meshd.daemon.rest.network.HostNetworks;
import io.meshd.daemon.state.ClusterState;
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
    MeshdConfig config,
    NodeForwarding forwarding,
    NodeTasks tasks,
    ClusterRole role,
    NodeDisks disks) {
  /** Explains the way of a packet through this node. */
  NodeTrace trace() {
    return new NodeTrace(
        forwarding.dataplane(),
        forwarding.names(),
        forwarding.ingress(),
        this::sockets,
        conflicts(),
        forwarding.floating().statuses(),
        forwarding.plumbing().bridges().firewall());
  }

  TaskConflicts conflicts() {
    return new TaskConflicts(role.state(), forwarding.plumbing().node().path(), this::runningNetns);
  }

  Optional<ListeningSockets> sockets(String taskId) {
    Path netns = tasks.all().netns(taskId);
    try {
      return netns == null ? Optional.empty() : Optional.of(ListeningSockets.of(netns));
    } catch (IOException e) {
      return Optional.empty(); // the task has just ended
    }
  }

  /** Null unless the task runs, in a network namespace of its own. */
  @Nullable Path runningNetns(String taskId) {
    var task = tasks.all().task(taskId);
    TaskStatus status = tasks.all().status(taskId);
    boolean runs = status != null && status.phase() == TaskStatus.Phase.RUNNING;
    return runs && task != null && !task.onHostNetwork() ? tasks.all().netns(taskId) : null;
  }

  NodeTraffic traffic() {
    return new NodeTraffic(
        role.identity().nodeId(),
        forwarding.dataplane(),
        forwarding.ingress(),
        forwarding.plumbing().allowLists()::refused,
        tasks.reconciler().egress(),
        role::state);
  }

  /** {@code counters}: those of the whole daemon. */
  Overviews.Reading reading(Map<String, Long> counters, Overviews.Observed observed) {
    List<Traffic.Drop> denials = traffic().denials();
    return NodeReading.of(
        forwarding.dataplane(),
        forwarding.ingress().ports(),
        forwarding.peers().view(),
        counters,
        forwarding.floating().statuses(),
        denials,
        traffic().links(denials),
        observed);
  }

  /** The state as gossip and the node's own tasks correct it. */
  ClusterState live() {
    return Objects.requireNonNullElse(forwarding.loop().served().get(), role.state());
  }

  Map<String, Long> counters() {
    Map<String, Long> all = new TreeMap<>(forwarding.counters());
    all.putAll(role.counters());
    all.putAll(tasks.reconciler().egress().counters());
    return all;
  }

  Mesh.@Nullable Gossip gossip() {
    return forwarding.peers().view();
  }

  /** All that the metrics show except the counters. */
  MetricsSnapshot.Node readings(List<Finding> findings) {
    X509Certificate certificate = role.credentials().certificate();
    return new MetricsSnapshot.Node(
        role.identity().nodeId(),
        role.state(),
        role.proposer() != null,
        forwarding.ingress().ports(),
        forwarding.dataplane().paths(),
        tasks.reconciler().status(),
        gossip(),
        role.log(),
        new MetricsSnapshot.Certificate(
            CertificateRenewal.dueAt(certificate, role.state()),
            certificate.getNotAfter().toInstant()),
        disks.last(),
        findings);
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
