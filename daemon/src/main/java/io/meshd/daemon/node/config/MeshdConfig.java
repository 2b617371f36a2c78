package io.meshd.daemon.node.config;

import io.meshd.api.HostPermissions;
import io.meshd.api.tls.TlsFiles;
import io.meshd.daemon.tasks.container.ImageCleanup;
import java.net.InetSocketAddress;
import java.nio.file.Path;
import org.jspecify.annotations.Nullable;

/**
 * meshd's settings, by flags ({@code --data-dir X}) or by the same keys in /etc/meshd/meshd.yaml
 * ({@code data-dir: X}); flags win. Read by {@link ConfigReader}. Paths are {@link RealPaths},
 * except the Engine's socket, whose links may change at any time.
 *
 * @param dataDir {@code data-dir}: state that outlives a restart; default /var/lib/meshd
 * @param runDir {@code run-dir}: state that a reboot ends; default /run/meshd
 * @param socket {@code socket}: unix socket of the API; default meshd.sock in the run-dir
 * @param listenAddr {@code listen-addr}: literal IP:port of the control channel, once this node is
 *     in a cluster; default 0.0.0.0:2377
 * @param gossipPort {@code gossip-port}: UDP and TCP port of the gossip between nodes, the same on
 *     every node of a cluster; default 7946
 * @param dataLoops {@code data-loops}: threads that forward frames, within {@link ConfigLimits};
 *     default one per processor and at most 4, because more than that contend for one underlay
 * @param ingressLoops {@code ingress-loops}: threads that carry connections to published ports,
 *     likewise; default as data-loops
 * @param logLevel {@code log-level}: the least severe message that is logged; default info
 * @param hostname {@code hostname}: this node's name in the cluster; default null, the machine's
 * @param healthAddr {@code health-addr}: literal IP:port where load balancers ask whether this node
 *     can serve (docs/reference/NETWORKING.md); default null, not served
 * @param metricsAddr {@code metrics-addr}: literal IP:port where Prometheus finds the metrics
 *     (docs/reference/OBSERVING.md); default null, not served
 * @param pageAddr {@code page-addr}: literal IP:port of the page that shows the cluster in a
 *     browser (docs/reference/OBSERVING.md); default null, not served
 * @param apiAddr {@code api-addr}: literal IP:port of the API over TCP; default null, not served
 * @param tlsFiles {@code tlscacert}, {@code tlscert} and {@code tlskey}: the files of that API,
 *     named as for dockerd; default in /etc/meshd/tls
 * @param dockerSocket {@code docker-socket}: unix socket of this node's Docker Engine, which need
 *     not exist; default /var/run/docker.sock
 * @param pluginSocket {@code plugin-socket}: unix socket of the network plugin, in the folder where
 *     the Engine looks for plugins, named like the driver; default /run/docker/plugins/meshd.sock
 * @param taskSocket {@code task-socket}: what a container task finds where it mounts the Engine's
 *     socket; default swarm
 * @param flowCache {@code flow-cache}: who carries the frames of open flows; null for the cluster's
 *     choice
 * @param udpOffload {@code udp-offload}: whether VXLAN is sent and received in batches; default
 *     auto
 * @param ipForwardNoDrop {@code ip-forward-no-drop}: leaves FORWARD's policy alone when meshd turns
 *     IP forwarding on; default false
 * @param imageCleanup {@code image-cleanup} and {@code image-min-age}: when old images are removed
 * @param limitContainerLogs {@code limit-container-logs}: whether a new task's log gets a limit if
 *     it would have none; default true
 * @param hostPermissions {@code allow-devices} and {@code allow-privileged}: what container tasks
 *     may have of the host; default nothing
 */
public record MeshdConfig(
    Path dataDir,
    Path runDir,
    Path socket,
    InetSocketAddress listenAddr,
    int gossipPort,
    int dataLoops,
    int ingressLoops,
    LogLevel logLevel,
    @Nullable String hostname,
    @Nullable InetSocketAddress healthAddr,
    @Nullable InetSocketAddress metricsAddr,
    @Nullable InetSocketAddress pageAddr,
    @Nullable InetSocketAddress apiAddr,
    TlsFiles tlsFiles,
    Path dockerSocket,
    Path pluginSocket,
    TaskSocket taskSocket,
    @Nullable FlowCache flowCache,
    UdpOffload udpOffload,
    boolean ipForwardNoDrop,
    ImageCleanup.Settings imageCleanup,
    boolean limitContainerLogs,
    HostPermissions hostPermissions) {

  /** Whether the kernel carries frames by itself; lower case in the file. */
  public enum FlowCache {
    /** meshd carries every frame. */
    OFF,
    /** The kernel does, where it can. */
    KERNEL
  }

  /** The use of UDP GSO and GRO between nodes; lower case in the file. */
  public enum UdpOffload {
    /** Batches, except on paths where probes show that they are lost. */
    AUTO,
    /** Single datagrams only. */
    OFF
  }

  /** The API behind the Engine's socket in a task; lower case in the file. */
  public enum TaskSocket {
    /** meshd's: the swarm, with the Engine behind it. */
    SWARM,
    /** The Engine's own. */
    ENGINE
  }

  /** Logback's levels; lower case in the file and on the command line. */
  public enum LogLevel {
    ERROR,
    WARN,
    INFO,
    DEBUG,
    TRACE
  }
}
