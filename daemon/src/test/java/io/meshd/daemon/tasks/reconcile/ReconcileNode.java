package io.meshd.daemon.tasks.reconcile;

import io.meshd.daemon.host.NodePlumbing;
import io.meshd.daemon.host.linux.ErrorList;
import io.meshd.daemon.host.linux.NetworkNamespaces;
import io.meshd.daemon.host.linux.ScratchNamespaces;
import io.meshd.daemon.host.socket.SocketKeeper;
import io.meshd.daemon.network.forwarding.ForwardingLoop;
import io.meshd.daemon.network.ingress.Ingress;
import io.meshd.daemon.state.ClusterState;
import io.meshd.daemon.state.StateListener;
import io.meshd.daemon.tasks.process.TaskSupervisor;
import io.meshd.daemon.tasks.runtime.PayloadFolders;
import io.meshd.dataplane.Dataplane;
import io.meshd.dataplane.Ipv4Address;
import io.meshd.dataplane.loop.LoopDataplane;
import io.meshd.dataplane.sys.Netns;
import java.io.IOException;
import java.net.InetAddress;
import java.nio.file.Path;
import java.util.List;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * One node of a test with real parts. Its "host" is a namespace with the underlay address, which
 * contains the node namespace, bridges and tasks.
 */
final class ReconcileNode implements StateListener, AutoCloseable {
  final String id;
  final Path host;
  final Path netnsBase;
  private final String vtep;
  private final Path dataDir;
  private final LeaderState cluster;
  private @Nullable Dataplane dataplane;
  private @Nullable Ingress ingress;
  private @Nullable TaskReports reports;
  private @Nullable TaskSupervisor tasks;
  private @Nullable NodePlumbing plumbing;
  private @Nullable ForwardingLoop forwarding;
  private @Nullable Reconciler reconciler;

  ReconcileNode(LeaderState cluster, Path folder, Path host, String id, String vtep) {
    this.cluster = cluster;
    this.id = id;
    this.host = host;
    this.vtep = vtep;
    this.netnsBase = folder.resolve(id + "-netns");
    this.dataDir = folder.resolve(id + "-data");
  }

  /** Starts the parts in the same order as meshd. */
  void start() throws Exception {
    NodePlumbing made = NodePlumbing.ensure(netnsBase, host, dataDir);
    Dataplane plane =
        Netns.call(
            host, () -> LoopDataplane.open(TestDataplane.config(Ipv4Address.parse(vtep), 4789, 1)));
    dataplane = plane;
    Ingress mesh =
        Netns.call(
            host,
            () ->
                Ingress.open(
                    Netns.threadFactory(made.node().path()),
                    1,
                    SocketKeeper.none(),
                    SocketKeeper.none(),
                    InetAddress.ofLiteral(vtep)));
    ingress = mesh;
    TaskReports telling = new TaskReports(cluster::report);
    reports = telling;
    TaskSupervisor supervisor =
        new TaskSupervisor(
            dataDir.resolve("tasks"),
            made.namespaces(),
            host,
            made.bridges().tables(),
            made.subnets(),
            new PayloadFolders(dataDir.resolve("payloads"), _ -> List.of()),
            () -> id,
            telling);
    tasks = supervisor;
    ForwardingLoop loop = new ForwardingLoop(id, made, plane, mesh, _ -> {}, (_, _, _) -> {});
    forwarding = loop;
    plumbing = made;
    Reconciler passes = new Reconciler(id, dataDir, made, plane, supervisor, telling, loop);
    reconciler = passes;
    passes.start();
    cluster.watch(this);
  }

  @Override
  public void onState(ClusterState state) {
    Objects.requireNonNull(forwarding).onState(state, state);
    reconciler().onState(state);
  }

  /** Packets that the kernel has dropped by allow-lists. */
  long dropped() {
    return Objects.requireNonNull(plumbing).allowLists().dropped();
  }

  /** Stops like meshd: tasks and devices stay. */
  void stop() {
    if (reconciler != null) {
      cluster.unwatch(this);
      reconciler.close();
      Objects.requireNonNull(forwarding).close();
    }
    if (reports != null) {
      reports.close();
    }
    if (tasks != null) {
      tasks.close();
    }
    if (ingress != null) {
      ingress.close();
    }
    if (dataplane != null) {
      dataplane.close();
    }
    reconciler = null;
    reports = null;
    ingress = null;
    dataplane = null;
  }

  void leave() throws IOException {
    if (reconciler != null) {
      cluster.unwatch(this);
      ForwardingLoop loop = Objects.requireNonNull(forwarding);
      loop.close();
      loop.unpublish();
      reconciler.leave();
      loop.remove();
    }
    stop();
  }

  TaskSupervisor tasks() {
    return Objects.requireNonNull(tasks);
  }

  Reconciler reconciler() {
    return Objects.requireNonNull(reconciler);
  }

  Dataplane dataplane() {
    return Objects.requireNonNull(dataplane);
  }

  Path nodeNetns() {
    return netnsBase.resolve("meshd");
  }

  NetworkNamespaces namespaces() {
    return new NetworkNamespaces(netnsBase);
  }

  static void join(Path a, String addressA, Path b, String addressB) throws IOException {
    ScratchNamespaces.ip(
        a,
        "link add name u0 type veth peer name u0 netns " + b,
        "address add " + addressA + "/24 dev u0",
        "link set dev u0 up");
    ScratchNamespaces.ip(b, "address add " + addressB + "/24 dev u0", "link set dev u0 up");
  }

  @Override
  public void close() throws IOException {
    ErrorList problems = new ErrorList();
    if (reconciler == null && tasks != null) {
      try {
        start();
      } catch (Exception e) {
        problems.attempt(
            () -> {
              throw new IOException(e);
            });
      }
    }
    problems.attempt(this::leave);
    for (String name : namespaces().list()) {
      problems.attempt(() -> namespaces().remove(name));
    }
    problems.throwIfAny();
  }
}
