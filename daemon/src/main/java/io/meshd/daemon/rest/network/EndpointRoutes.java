package io.meshd.daemon.rest.network;

import io.meshd.api.Mesh;
import io.meshd.api.Paths;
import io.meshd.api.PlainText;
import io.meshd.daemon.cluster.command.Ids;
import io.meshd.daemon.cluster.command.Proposer;
import io.meshd.daemon.cluster.control.ClusterAccess;
import io.meshd.daemon.http.ApiException;
import io.meshd.daemon.http.Caller;
import io.meshd.daemon.http.Exchange;
import io.meshd.daemon.http.JsonBody;
import io.meshd.daemon.http.Routes;
import io.meshd.daemon.observe.access.WorkerEndpoints;
import io.meshd.daemon.rest.request.Lookup;
import io.meshd.daemon.state.ClusterState;
import io.meshd.daemon.state.EndpointRecord;
import io.meshd.daemon.state.NetworkRecord;
import io.meshd.daemon.state.NodeRecord;
import io.meshd.daemon.state.Outcome;
import io.meshd.daemon.state.ServiceRecord;
import io.meshd.daemon.state.format.Command;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * Endpoints in network namespaces that others created, attached on the node of the user who
 * requests it. That node checks that the namespace exists; the leader does the rest.
 */
final class EndpointRoutes {
  private static final Path OWN_NETNS = Path.of("/proc/self/ns/net");
  private static final int MAX_PATH = 4095;

  private final ClusterAccess cluster;
  private final Ids ids;
  private final EndpointInterfaces interfaces;

  EndpointRoutes(ClusterAccess cluster, Ids ids, EndpointInterfaces interfaces) {
    this.interfaces = interfaces;
    this.cluster = cluster;
    this.ids = ids;
  }

  void addTo(Routes routes) {
    interfaces.addTo(routes);
    cluster.addForNodes(routes, "GET", Paths.ENDPOINTS, this::list);
    cluster.addForNodes(routes, "DELETE", Paths.ENDPOINTS + "/{id}", this::detach);
    routes.add(
        Routes.Access.LOCAL_AND_NODES,
        "POST",
        Paths.ENDPOINTS,
        exchange -> {
          if (exchange.peer() instanceof Caller.Local) {
            cluster.requireActive();
            requireOnThisNode(
                namespace(
                    JsonBody.readStrictly(exchange.body(), Mesh.EndpointAttachRequest.class)));
          }
          cluster.dispatch(exchange, this::attach);
        });
  }

  /** The path of the namespace on its node. */
  private static String namespace(Mesh.EndpointAttachRequest request) {
    Integer pid = request.pid();
    String netns = request.netns();
    if ((pid == null) == (netns == null)) {
      throw new ApiException(400, "exactly one of Netns and Pid is required");
    }
    if (netns != null) {
      if (!netns.startsWith("/")) {
        throw new ApiException(400, "Netns must be an absolute path, not '" + netns + "'");
      }
      if (!PlainText.line(netns, MAX_PATH).equals(netns)) {
        throw new ApiException(
            400, "Netns must have at most " + MAX_PATH + " characters, and no control characters");
      }
      return netns;
    }
    if (pid == null || pid < 1) {
      throw new ApiException(400, "Pid must be a process ID, not " + pid);
    }
    return "/proc/" + pid + "/ns/net";
  }

  private static void requireOnThisNode(String namespace) throws IOException {
    Path path = Path.of(namespace);
    if (!Files.exists(path)) {
      throw new ApiException(404, "there is no network namespace " + namespace + " on this node");
    }
    // All namespaces are files of one file system, nsfs.
    if (!Files.getAttribute(path, "unix:dev").equals(Files.getAttribute(OWN_NETNS, "unix:dev"))) {
      throw new ApiException(
          400, namespace + " is not a network namespace: use /run/netns/NAME or /proc/PID/ns/net");
    }
  }

  private void attach(Exchange exchange, Proposer proposer) {
    Mesh.EndpointAttachRequest request =
        JsonBody.readStrictly(exchange.body(), Mesh.EndpointAttachRequest.class);
    String node = cluster.requestingNode(exchange);
    String service = request.service();
    if (service != null && !service.isEmpty() && !cluster.isManager(node)) {
      refuseServiceInPolicy(proposer.state(), request.network(), service);
    }
    Command command =
        new Command.AttachEndpoint(
            cluster.now(),
            ids.next(),
            node,
            request.network(),
            service,
            request.name(),
            namespace(request),
            request.address());
    String id = propose(proposer, command);
    ClusterState state = proposer.state();
    exchange.respond(
        201, view(Lookup.find("endpoint", state.endpoints(), EndpointRecord::name, id), state));
  }

  /** An endpoint counts as a task of its service, and only managers decide where those run. */
  private static void refuseServiceInPolicy(ClusterState state, String network, String service) {
    NetworkRecord on = Lookup.network(state, network);
    ServiceRecord as = Lookup.service(state, service);
    if (WorkerEndpoints.isInPolicy(state, on, as)) {
      throw new ApiException(
          403,
          ("a policy on network %s names or protects service %s, so only a manager may attach an"
                  + " endpoint for it: omit --service, and allow endpoint/NAME in allow-from")
              .formatted(on.name(), as.name()));
    }
  }

  private void detach(Exchange exchange, Proposer proposer) {
    EndpointRecord endpoint =
        Lookup.find(
            "endpoint", proposer.state().endpoints(), EndpointRecord::name, exchange.param("id"));
    String requestingNode = cluster.requestingNode(exchange);
    if (!endpoint.nodeId().equals(requestingNode) && !cluster.isManager(requestingNode)) {
      throw new ApiException(
          403,
          "endpoint "
              + endpoint.name()
              + " is on another node: run the command on that node or on a manager");
    }
    if (endpoint.container() != null) {
      throw new ApiException(
          409,
          "endpoint %s belongs to a container: detach it with docker network disconnect"
              .formatted(endpoint.name()));
    }
    propose(proposer, new Command.DetachEndpoint(cluster.now(), endpoint.id()));
    exchange.respond(204, null);
  }

  /** Proposes a command. Endpoints are unknown to Docker, so refusals have no gRPC prefix. */
  static String propose(Proposer proposer, Command command) {
    return switch (proposer.propose(command)) {
      case Outcome.Done done -> done.id();
      case Outcome.Refused refused -> throw ClusterAccess.error(refused, false);
    };
  }

  /** A worker gets only its own endpoints. */
  private void list(Exchange exchange, Proposer proposer) throws InterruptedException {
    ClusterState state = proposer.state();
    String node = cluster.requestingNode(exchange);
    boolean all = cluster.isManager(node);
    List<EndpointRecord> shown =
        state.endpoints().values().stream()
            .filter(endpoint -> all || endpoint.nodeId().equals(node))
            .sorted(Comparator.comparing(EndpointRecord::createdAt))
            .toList();
    Map<String, String> names = interfaces.names(state, shown);
    exchange.respond(
        200,
        shown.stream()
            .map(one -> view(one, names.getOrDefault(one.id(), one.interfaceName()), state))
            .toList());
  }

  static Mesh.Endpoint view(EndpointRecord endpoint, ClusterState state) {
    return view(endpoint, endpoint.interfaceName(), state);
  }

  private static Mesh.Endpoint view(EndpointRecord endpoint, String device, ClusterState state) {
    String networkId = endpoint.attachment().networkId();
    @Nullable NetworkRecord network = state.networks().get(networkId);
    @Nullable NodeRecord node = state.nodes().get(endpoint.nodeId());
    return new Mesh.Endpoint(
        endpoint.id(),
        endpoint.name(),
        networkId,
        network == null ? "" : network.name(),
        endpoint.serviceId(),
        endpoint.nodeId(),
        node == null ? "" : node.hostname(),
        endpoint.netns(),
        device,
        network == null
            ? endpoint.attachment().address()
            : network.withPrefix(endpoint.attachment().address()),
        endpoint.attachment().mac(),
        network == null ? null : network.ipv6WithPrefix(endpoint.attachment().address()));
  }
}
