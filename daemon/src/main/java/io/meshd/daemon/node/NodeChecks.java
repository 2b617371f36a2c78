package io.meshd.daemon.node;

import io.meshd.api.Checkups.Finding;
import io.meshd.api.Checkups.Result;
import io.meshd.api.FindingGroups;
import io.meshd.daemon.host.disk.NodeDisks;
import io.meshd.daemon.host.firewall.HostFirewall;
import io.meshd.daemon.network.dns.LimitedClient;
import io.meshd.daemon.network.ingress.PortStatus;
import io.meshd.daemon.node.role.ClusterRole;
import io.meshd.daemon.node.role.ManagerRole;
import io.meshd.daemon.observe.doctor.NodeDoctor;
import io.meshd.daemon.observe.doctor.SelfExamination;
import io.meshd.daemon.observe.doctor.access.NodeAccessCheck;
import io.meshd.daemon.observe.doctor.access.TaskConflictCheck;
import io.meshd.daemon.observe.doctor.check.Clocks;
import io.meshd.daemon.observe.doctor.check.ExaminedNode;
import io.meshd.daemon.observe.doctor.cluster.CertificateCheck;
import io.meshd.daemon.observe.doctor.cluster.ElectionsCheck;
import io.meshd.daemon.observe.doctor.cluster.HistoryCheck;
import io.meshd.daemon.observe.doctor.cluster.QuorumCheck;
import io.meshd.daemon.observe.doctor.cluster.ServiceCheck;
import io.meshd.daemon.observe.doctor.cluster.StateSizeCheck;
import io.meshd.daemon.observe.doctor.engine.ComposeContainerCheck;
import io.meshd.daemon.observe.doctor.engine.CutOffContainerCheck;
import io.meshd.daemon.observe.doctor.engine.EngineBridgeCheck;
import io.meshd.daemon.observe.doctor.engine.EngineCheck;
import io.meshd.daemon.observe.doctor.engine.EngineUsageCheck;
import io.meshd.daemon.observe.doctor.engine.OldTaskDnsCheck;
import io.meshd.daemon.observe.doctor.engine.OverlayDefaultsCheck;
import io.meshd.daemon.observe.doctor.engine.PausedContainerCheck;
import io.meshd.daemon.observe.doctor.engine.StoppedEngineCheck;
import io.meshd.daemon.observe.doctor.firewall.FirewallCheck;
import io.meshd.daemon.observe.doctor.firewall.FirewallRulesCheck;
import io.meshd.daemon.observe.doctor.firewall.FloatingPortCheck;
import io.meshd.daemon.observe.doctor.firewall.RestrictedPortCheck;
import io.meshd.daemon.observe.doctor.firewall.SkippedPortsCheck;
import io.meshd.daemon.observe.doctor.firewall.TaskHost;
import io.meshd.daemon.observe.doctor.firewall.TaskPathCheck;
import io.meshd.daemon.observe.doctor.host.DescriptorCheck;
import io.meshd.daemon.observe.doctor.host.DiskCheck;
import io.meshd.daemon.observe.doctor.host.DiskSpaceCheck;
import io.meshd.daemon.observe.doctor.host.FailureCheck;
import io.meshd.daemon.observe.doctor.host.KernelCheck;
import io.meshd.daemon.observe.doctor.host.KernelLimitsCheck;
import io.meshd.daemon.observe.doctor.host.LogCheck;
import io.meshd.daemon.observe.doctor.host.LoopCheck;
import io.meshd.daemon.observe.doctor.host.RightsCheck;
import io.meshd.daemon.observe.doctor.host.TcpApiCheck;
import io.meshd.daemon.observe.doctor.host.TcpApiStatus;
import io.meshd.daemon.observe.doctor.peers.AddressCheck;
import io.meshd.daemon.observe.doctor.peers.BulkCheck;
import io.meshd.daemon.observe.doctor.peers.ControlCheck;
import io.meshd.daemon.observe.doctor.peers.DataPortCheck;
import io.meshd.daemon.observe.doctor.peers.GossipCheck;
import io.meshd.daemon.observe.doctor.peers.InterfaceCheck;
import io.meshd.daemon.observe.doctor.peers.LinkCheck;
import io.meshd.daemon.observe.doctor.peers.PathCheck;
import io.meshd.daemon.observe.doctor.traffic.ConnectionCheck;
import io.meshd.daemon.observe.doctor.traffic.DropCheck;
import io.meshd.daemon.observe.doctor.traffic.FastPathCheck;
import io.meshd.daemon.observe.doctor.traffic.FloatingCheck;
import io.meshd.daemon.observe.doctor.traffic.FlowCacheCheck;
import io.meshd.daemon.observe.doctor.traffic.FlowCheck;
import io.meshd.daemon.observe.doctor.traffic.HostPortCheck;
import io.meshd.daemon.observe.doctor.traffic.NamesCheck;
import io.meshd.daemon.observe.doctor.traffic.PortCheck;
import io.meshd.daemon.observe.doctor.traffic.PortHealthCheck;
import io.meshd.daemon.observe.doctor.traffic.ServerCheck;
import io.meshd.daemon.observe.doctor.traffic.SubnetCheck;
import io.meshd.daemon.observe.doctor.traffic.VirtualIpCheck;
import io.meshd.daemon.observe.metrics.MetricsSnapshot;
import io.meshd.daemon.state.ClusterState;
import io.meshd.daemon.state.view.NodeContainers;
import io.meshd.daemon.tasks.container.ImageCleanup;
import io.meshd.daemon.tasks.engine.Engine;
import io.meshd.daemon.tasks.plugin.NetworkPlugin;
import io.meshd.daemon.tasks.process.LocalTasks;
import io.meshd.dataplane.Dataplane;
import io.meshd.dataplane.sys.thread.ControlLoop;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/** Gives each of doctor's checks its inputs. {@code tcpApi}: null without {@code api-addr}. */
record NodeChecks(NodeInspection node, @Nullable TcpApiStatus tcpApi, ImageCleanup.Leader leader)
    implements SelfExamination {

  @Override
  public List<Finding> examine(Clocks clocks, boolean alone) throws InterruptedException {
    ClusterRole role = node.role();
    NodeForwarding forwarding = node.forwarding();
    ClusterState state = role.state();
    ClusterState live = node.live();
    Dataplane dataplane = forwarding.dataplane();
    LinkCheck links =
        LinkCheck.start(
            new ExaminedNode(role.identity().nodeId(), state, alone, role.identity().locked()),
            dataplane);
    ExaminedNode here = links.here();
    List<PortStatus> ports = forwarding.ingress().ports();
    HostFirewall firewall = forwarding.plumbing().bridges().firewall();
    Engine engine = node.tasks().engine();
    TaskHost host = taskHost();
    Path dataDir = node.config().dataDir();
    int dataPort = role.identity().dataPathPort();
    int gossipPort = node.config().gossipPort();
    NodeDisks.Reading disks = node.disks().refresh();
    QuorumCheck quorum = new QuorumCheck(here, clocks, this::isLeaderless);

    NodeDoctor doctor = new NodeDoctor(here.hostname(), here.links());
    addPassive(doctor, here);
    doctor.add("link", links);
    doctor.add("vxlan", new PathCheck(here, dataplane, dataPort, clocks));
    doctor.add("vxlan", new DataPortCheck(dataPort));
    doctor.add("gossip", new GossipCheck(here, gossipPort, this::reach));
    doctor.add("control", new ControlCheck(here, clocks));
    doctor.add("quorum", quorum);
    doctor.add("bulk", new BulkCheck(here, links, clocks));
    doctor.add("address", new AddressCheck(here, dataplane));
    doctor.add("address", new InterfaceCheck(here, dataplane));
    doctor.add("subnets", new SubnetCheck(state));
    doctor.add("services", new ServiceCheck(here, live, quorum));
    doctor.add("access", new NodeAccessCheck(here, engine, firewall));
    doctor.add("servers", new ServerCheck(state, here.nodeId(), node::sockets));
    doctor.add("servers", new TaskConflictCheck(here.nodeId(), node.conflicts()));
    doctor.add("engine", new EngineCheck(engine));
    doctor.add("engine", new ComposeContainerCheck(here, engine));
    doctor.add("engine", new OverlayDefaultsCheck(state));
    doctor.add("connections", new ConnectionCheck(node::counters));
    doctor.add("firewall", new FirewallCheck(here, ports));
    doctor.add(
        "firewall", new FloatingPortCheck(here, forwarding.floating().statuses(), ports, host));
    doctor.add("firewall", new SkippedPortsCheck(here));
    doctor.add("firewall", new RestrictedPortCheck(here, ports, host, firewall));
    doctor.add("firewall", notes -> FirewallRulesCheck.report(firewall.review(), notes));
    doctor.add("egress", new TaskPathCheck(here, ports, host));
    doctor.add("fastpath", new FastPathCheck(dataplane));
    doctor.add(
        "fastpath",
        new FlowCacheCheck(
            here, forwarding.usesKernel(), node.config().flowCache() != null, dataplane));
    doctor.add("drops", new DropCheck(node::counters));
    doctor.add("names", new NamesCheck(limitedClients()));
    doctor.add("names", new OldTaskDnsCheck(here, engine));
    doctor.add("flows", new FlowCheck(state, dataplane, node::counters));
    doctor.add("disk", new DiskCheck(here, dataDir));
    doctor.add(
        "disk",
        new EngineUsageCheck(
            here.hostname(),
            disks,
            node.tasks().usage(),
            node.tasks().imageCleanup().removable(),
            image -> leader.needs(image.id(), image.references())));
    doctor.add("state", new StateSizeCheck(here));
    doctor.add("limits", new DescriptorCheck());
    doctor.add("limits", new KernelLimitsCheck(dataDir));
    doctor.add("rights", new RightsCheck());
    doctor.add("kernel", new KernelCheck(System.getProperty("os.version", "")));
    return doctor.examine();
  }

  /** The results of the checks that only read meshd's memory, without those that have passed. */
  List<Finding> passive(ExaminedNode here) throws InterruptedException {
    NodeDoctor doctor = new NodeDoctor(here.hostname(), here.links());
    addPassive(doctor, here);
    return FindingGroups.merge(
        doctor.examine().stream().filter(finding -> finding.result() != Result.OK).toList());
  }

  private void addPassive(NodeDoctor doctor, ExaminedNode here) {
    ClusterRole role = node.role();
    NodeForwarding forwarding = node.forwarding();
    ClusterState state = here.state();
    List<PortStatus> ports = forwarding.ingress().ports();
    int dataPort = role.identity().dataPathPort();
    int gossipPort = node.config().gossipPort();
    if (role instanceof ManagerRole manager) {
      doctor.add("quorum", new ElectionsCheck(manager.strain()));
    }
    doctor.add("history", new HistoryCheck(role.historyConflict()));
    doctor.add("certificate", new CertificateCheck(state, role.credentials().certificate()));
    doctor.add("api", new TcpApiCheck(tcpApi));
    doctor.add(
        "ports",
        new PortCheck(
            here, ports, forwarding.ingress().bindErrors(), dataPort, gossipPort, tcpApi));
    doctor.add("traffic", new PortHealthCheck(ports, state, Instant.now()));
    doctor.add("traffic", new VirtualIpCheck(node.live(), forwarding.dataplane()));
    doctor.add("ports", new HostPortCheck(state, here.nodeId()));
    doctor.add("floating", new FloatingCheck(forwarding.floating().statuses()));
    NetworkPlugin plugin = node.tasks().plugin();
    doctor.add(
        "engine",
        new StoppedEngineCheck(
            node.tasks().engine(),
            plugin.hasEngine(),
            plugin.engineMarker(),
            () -> NodeContainers.anyOn(here.nodeId(), state)));
    doctor.add("egress", new EngineBridgeCheck(plugin.engineBridges()));
    doctor.add("engine", new CutOffContainerCheck(plugin.cutOffContainers()));
    doctor.add("disk", new DiskSpaceCheck(node.disks().last()));
    doctor.add("log", new LogCheck());
    doctor.add("loops", new LoopCheck(ControlLoop.all()));
    doctor.add("internal", new FailureCheck(node.tasks().reconciler().hold()));
    doctor.add("engine", new PausedContainerCheck(here, node.tasks().paused()));
  }

  private CompletableFuture<GossipCheck.Reached> reach(String nodeId, Duration timeout) {
    var reach = node.forwarding().peers().reach(nodeId, timeout);
    return reach.thenApply(found -> new GossipCheck.Reached(found.packets(), found.streams()));
  }

  private TaskHost taskHost() {
    var addresses =
        node.tasks().processes().list().stream().flatMap(task -> task.addresses().stream());
    var subnets = node.forwarding().plumbing().subnets();
    return new TaskHost(null, Path.of("/run"), subnets, addresses.toList(), node::runningNetns);
  }

  private List<LimitedClient> limitedClients() {
    return node.forwarding().names().limitedClients().stream()
        .map(one -> new LimitedClient(named(one.client()), one.refusedQueries(), one.sinceLast()))
        .toList();
  }

  /** Names a DNS client: an address on a node's bridge becomes its task's name. */
  private String named(String client) {
    return node.tasks().processes().list().stream()
        .filter(task -> task.addresses().stream().anyMatch(a -> a.startsWith(client + "/")))
        .findFirst()
        .map(LocalTasks.LocalTask::name)
        .orElse(client);
  }

  private boolean isLeaderless() {
    MetricsSnapshot.Log log = node.role().log();
    return log != null && !log.status().leaderKnown();
  }
}
