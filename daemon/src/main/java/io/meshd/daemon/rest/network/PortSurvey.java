package io.meshd.daemon.rest.network;

import com.fasterxml.jackson.core.type.TypeReference;
import io.meshd.api.Services.PortConfig;
import io.meshd.api.Services.ServiceSpec;
import io.meshd.daemon.cluster.control.ClusterAccess;
import io.meshd.daemon.cluster.control.NodeCall;
import io.meshd.daemon.cluster.control.NodeRequests;
import io.meshd.daemon.http.Exchange;
import io.meshd.daemon.http.Routes;
import io.meshd.daemon.http.Routes.Access;
import io.meshd.daemon.state.ClusterState;
import io.meshd.daemon.state.FloatingIps;
import io.meshd.daemon.state.NodeRecord;
import io.meshd.daemon.state.Outcome;
import io.meshd.daemon.state.ServiceRecord;
import io.meshd.daemon.state.ServiceSpecs;
import io.meshd.daemon.state.TaskRecord;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.TreeMap;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Asks every node whether another process serves a port that is to be published. The request is
 * then refused with the name of that process, instead of failing later in a log. A node that does
 * not answer in time is skipped; a conflict there shows when it binds the port.
 */
public final class PortSurvey {
  private static final Logger LOG = LoggerFactory.getLogger(PortSurvey.class);

  private static final NodeCall<List<Port>> CALL =
      NodeCall.of(Access.MANAGERS, "ports").with(PortSurvey::target, PortSurvey::requested);
  public static final Duration LIMIT = Duration.ofSeconds(1);

  /** Finds what serves a port on this node, apart from published ports and those of the cluster. */
  @FunctionalInterface
  public interface Holders {
    Optional<String> of(String protocol, @Nullable String address, int port);
  }

  /** The beginning of the holder's name if the Docker Engine itself has the port. */
  private static final String ENGINE = "dockerd ";

  /** An Engine serves this port while it is in a Docker Swarm, which cannot use another one. */
  private static final Port SWARM_GOSSIP = new Port("tcp", 7946, null);

  private final NodeCall.Document<List<Port>, Map<String, String>> nodes;
  private final Holders holders;
  private final Duration limit;
  private final boolean afterDockerSwarm;

  /** {@code limit}: time for the answers of all nodes. */
  public PortSurvey(ClusterAccess cluster, Holders holders, Duration limit) {
    this(cluster, holders, limit, false);
  }

  private PortSurvey(
      ClusterAccess cluster, Holders holders, Duration limit, boolean afterDockerSwarm) {
    nodes = new NodeCall.Document<>(cluster, CALL, new TypeReference<>() {}, this::holdersOf);
    this.holders = holders;
    this.limit = limit;
    this.afterDockerSwarm = afterDockerSwarm;
  }

  /**
   * A survey for services that are imported from a Docker Swarm on these nodes. It ignores ports
   * that Docker Engines have: until the Docker Swarm ends, they serve the same services.
   */
  public PortSurvey afterDockerSwarm() {
    return new PortSurvey(nodes.cluster(), holders, limit, true);
  }

  void addTo(Routes routes) {
    nodes.addTo(routes);
  }

  /** A port to check, in the query as {@code tcp/8080} or {@code tcp/8080/10.99.0.1}. */
  private record Port(String protocol, int port, @Nullable String address) {
    static Port of(PortConfig port) {
      return new Port(ServiceSpecs.protocol(port), ServiceSpecs.publishedPort(port), port.hostIp());
    }

    /** The port on each of its floating addresses, or else as it is. */
    static Stream<Port> each(PortConfig config) {
      Port port = of(config);
      List<String> floating = FloatingIps.of(config);
      return floating.isEmpty()
          ? Stream.of(port)
          : floating.stream().map(address -> new Port(port.protocol, port.port, address));
    }

    static Port parse(String text) {
      String[] part = text.split("/", 3);
      return new Port(part[0], Integer.parseInt(part[1]), part.length == 3 ? part[2] : null);
    }

    String name() {
      return port + "/" + protocol;
    }

    @Override
    public String toString() {
      return protocol + "/" + port + (address == null ? "" : "/" + address);
    }
  }

  private static String target(String path, List<Port> ports) {
    return path + "?ports=" + String.join(",", ports.stream().map(Port::toString).toList());
  }

  private static List<Port> requested(Exchange exchange) {
    String text = exchange.query("ports");
    List<Port> requested = new ArrayList<>();
    for (String one : text == null || text.isEmpty() ? new String[0] : text.split(",", -1)) {
      requested.add(Port.parse(one));
    }
    return requested;
  }

  /** The ports that other processes serve on this node, each with its process. */
  private Map<String, String> holdersOf(List<Port> requested) {
    Map<String, String> found = new TreeMap<>();
    for (Port port : requested) {
      holders
          .of(port.protocol(), port.address(), port.port())
          .ifPresent(holder -> found.put(port.name(), holder));
    }
    return found;
  }

  /**
   * @param published the service's present ports, which are not checked
   * @throws io.meshd.daemon.http.ApiException naming port, node and process
   */
  public void refuseTaken(ServiceSpec spec, List<PortConfig> published, ClusterState state)
      throws InterruptedException {
    List<Port> had = published.stream().flatMap(Port::each).toList();
    List<Port> requested =
        ServiceSpecs.ports(spec).stream()
            .filter(port -> ServiceSpecs.ingress(port) && valid(port))
            .flatMap(Port::each)
            .filter(port -> !had.contains(port))
            .toList();
    if (requested.isEmpty()) {
      return;
    }
    for (var answer :
        NodeRequests.ask(
            ready(state), limit(state), node -> nodes.ask(node, on(node, requested)))) {
      String node = answer.target().hostname();
      if (answer.answer() == null) {
        LOG.info("node {} cannot check whether ports are free: {}", node, answer.failure());
        continue;
      }
      answer
          .answer()
          .forEach(
              (port, holder) -> {
                boolean replaced = afterDockerSwarm && holder.startsWith(ENGINE);
                if (!replaced && !isHeldByEndingTask(port, answer.target(), state)) {
                  throw ClusterAccess.refused(
                      Outcome.Reason.FAILED_PRECONDITION,
                      "port %s on node %s is already in use by %s%s"
                          .formatted(port, node, holder, remedy(spec, port)));
                }
              });
    }
  }

  private static String remedy(ServiceSpec spec, String port) {
    boolean floating =
        ServiceSpecs.ports(spec).stream()
            .anyMatch(one -> Port.of(one).name().equals(port) && !FloatingIps.of(one).isEmpty());
    return floating
        ? "; to use the port on a floating address, make that program listen only on each node's own addresses (ListenAddress for sshd)"
        : "";
  }

  /**
   * The ports at the node's advertised address, unless they have their own. A process on another
   * single address, such as a resolver on 127.0.0.53, is no conflict: the node binds the others.
   */
  private static List<Port> on(NodeRecord node, List<Port> ports) {
    return ports.stream()
        .map(one -> one.address == null ? new Port(one.protocol, one.port, node.address()) : one)
        .toList();
  }

  /**
   * Whether a task that is to end or to be replaced has the port in host mode. Then the node waits
   * until the task has ended. Any other task would keep a port that its node chose.
   */
  private static boolean isHeldByEndingTask(String port, NodeRecord node, ClusterState state) {
    return state.tasks().values().stream()
        .filter(task -> task.nodeId().equals(node.id()) && !task.status().state().terminal())
        .filter(task -> !stays(task, state.services().get(task.serviceId())))
        .map(task -> task.status().hostPorts())
        .filter(Objects::nonNull)
        .flatMap(List::stream)
        .anyMatch(held -> Port.of(held).name().equals(port));
  }

  private static boolean stays(TaskRecord task, @Nullable ServiceRecord service) {
    return task.reachable() && service != null && service.isUpToDate(task);
  }

  /** Whether the Docker Engine of any node that answers in time is in a Docker Swarm. */
  boolean findsDockerSwarm(ClusterState state) throws InterruptedException {
    List<Port> gossip = List.of(SWARM_GOSSIP);
    for (var answer :
        NodeRequests.ask(ready(state), limit(state), node -> nodes.ask(node, gossip))) {
      Map<String, String> found = answer.answer();
      if (found != null && found.values().stream().anyMatch(one -> one.startsWith(ENGINE))) {
        return true;
      }
    }
    return false;
  }

  private Duration limit(ClusterState state) {
    return nodes.cluster().nodes().extend(limit, ready(state));
  }

  static List<NodeRecord> ready(ClusterState state) {
    return state.nodes().values().stream()
        .filter(node -> node.status() == NodeRecord.NodeState.READY)
        .sorted(Comparator.comparing(NodeRecord::hostname).thenComparing(NodeRecord::id))
        .toList();
  }

  /** Whether the port can be checked. The state machine refuses invalid ports itself. */
  private static boolean valid(PortConfig port) {
    int number = ServiceSpecs.publishedPort(port);
    String protocol = ServiceSpecs.protocol(port);
    String address = port.hostIp();
    return number > 0
        && number <= 0xffff
        && (protocol.equals("tcp") || protocol.equals("udp"))
        && (address == null || address.matches("\\d{1,3}(\\.\\d{1,3}){3}"));
  }
}
