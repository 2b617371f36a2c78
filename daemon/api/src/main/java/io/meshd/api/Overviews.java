package io.meshd.api;

import com.fasterxml.jackson.annotation.JsonInclude;
import com.fasterxml.jackson.annotation.JsonProperty;
import io.meshd.api.Checkups.Finding;
import io.meshd.api.Checkups.Result;
import java.util.Arrays;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * JSON types of {@code GET /mesh/v1/overview}. Totals count from the start of each daemon, so they
 * can fall. For a rate, divide the difference of two overviews by that of {@code UnixMillis}.
 *
 * <p>A {@code Result} is the worst of the findings about that object. Without a finding it is ok
 * only if the object is known to work, and otherwise null.
 */
public final class Overviews {
  private Overviews() {}

  /**
   * The cluster at one moment, from a manager's state and the reports of all nodes.
   *
   * @param unixMillis when the overview was made
   * @param node hostname of the manager that made it
   * @param stateVersion version of the state that it was made from
   * @param edges one for each pair of nodes that know each other
   * @param events newest first
   * @param denied the latest denials by policies and allow-lists, newest first
   * @param findings what is wrong or worth knowing, the worst first
   * @param staleMillis age of the state on a manager without a leader; null if it has one
   */
  @JsonInclude(JsonInclude.Include.NON_NULL)
  public record Overview(
      @JsonProperty("UnixMillis") long unixMillis,
      @JsonProperty("Node") String node,
      @JsonProperty("ClusterID") String clusterId,
      @JsonProperty("StateVersion") long stateVersion,
      @JsonProperty("Nodes") List<Node> nodes,
      @JsonProperty("Edges") List<Edge> edges,
      @JsonProperty("Networks") List<Network> networks,
      @JsonProperty("Services") List<Service> services,
      @JsonProperty("Events") List<Event> events,
      @JsonProperty("Denied") @Nullable List<Traffic.Drop> denied,
      @JsonProperty("Map") @Nullable ServiceMap map,
      @JsonProperty("Findings") List<Finding> findings,
      @JsonProperty("StaleMillis") @Nullable Long staleMillis) {}

  /**
   * Who talks to whom.
   *
   * @param missing why a node's links are missing or incomplete, by hostname
   */
  public record ServiceMap(
      @JsonProperty("Links") List<Link> links,
      @JsonProperty("Missing") Map<String, String> missing) {}

  /**
   * Recent traffic to a virtual IP, or recent denials.
   *
   * @param from a service, a container or a published port such as 8080/tcp
   * @param verdict allowed, failing (refused or unanswered), denied or audited
   * @param ports the lowest few, such as 80/tcp
   * @param open connections and UDP flows; null if unknown
   * @param perSecond new ones, in about the last ten seconds; null if unknown
   */
  @JsonInclude(JsonInclude.Include.NON_NULL)
  public record Link(
      @JsonProperty("From") String from,
      @JsonProperty("To") String to,
      @JsonProperty("Verdict") String verdict,
      @JsonProperty("Ports") @Nullable List<String> ports,
      @JsonProperty("Open") @Nullable Long open,
      @JsonProperty("PerSecond") @Nullable Double perSecond) {
    /** The most that a node reports. */
    public static final int LIMIT = 1000;

    private static final int MAX_PORTS = 8;

    /** Adds up the links that have the same ends and verdict, and keeps their order. */
    public static List<Link> merge(List<Link> links) {
      Map<List<String>, Link> merged = new LinkedHashMap<>();
      links.forEach(
          link -> merged.merge(Arrays.asList(link.from, link.to, link.verdict), link, Link::plus));
      return List.copyOf(merged.values());
    }

    private Link plus(Link other) {
      return new Link(
          from,
          to,
          verdict,
          ports == null || other.ports == null
              ? null
              : Stream.concat(ports.stream(), other.ports.stream())
                  .distinct()
                  .sorted(
                      Comparator.comparingInt(String::length)
                          .thenComparing(Comparator.naturalOrder()))
                  .limit(MAX_PORTS)
                  .toList(),
          open == null || other.open == null ? null : open + other.open,
          perSecond == null || other.perSecond == null ? null : perSecond + other.perSecond);
    }
  }

  /**
   * @param state ready, down, unknown or disconnected, as the managers see it
   * @param silent why the node did not answer this manager, in words; null when it did
   * @param heardMillis age of the node's last report, which is shown here; null when there is none
   * @param tasks number of tasks that run there
   * @param counters traffic and drops by name, as in {@code meshctl counters}; drops of 0 are left
   *     out
   */
  @JsonInclude(JsonInclude.Include.NON_NULL)
  public record Node(
      @JsonProperty("ID") String id,
      @JsonProperty("Hostname") String hostname,
      @JsonProperty("Address") String address,
      @JsonProperty("Role") String role,
      @JsonProperty("Leader") boolean leader,
      @JsonProperty("Availability") String availability,
      @JsonProperty("State") String state,
      @JsonProperty("Silent") @Nullable String silent,
      @JsonProperty("HeardMillis") @Nullable Long heardMillis,
      @JsonProperty("Tasks") int tasks,
      @JsonProperty("Counters") Map<String, Long> counters,
      @JsonProperty("Result") @Nullable Result result) {}

  /**
   * The path between two nodes; of the two nodes' measurements the worse one.
   *
   * @param a ID of one node
   * @param b ID of the other node
   * @param state by gossip: alive, suspect, dead or left
   * @param roundTripMicros over the underlay, measured on overlay datagrams, or on gossip when the
   *     nodes share no network; null when unknown
   * @param loss share of the last minute's probes without an answer, 0 to 1; null when the nodes
   *     share no network
   * @param mtu largest packet that passes, in bytes; null when unknown
   */
  @JsonInclude(JsonInclude.Include.NON_NULL)
  public record Edge(
      @JsonProperty("A") String a,
      @JsonProperty("B") String b,
      @JsonProperty("State") String state,
      @JsonProperty("RoundTripMicros") @Nullable Long roundTripMicros,
      @JsonProperty("Loss") @Nullable Double loss,
      @JsonProperty("Mtu") @Nullable Integer mtu,
      @JsonProperty("Result") @Nullable Result result) {}

  /**
   * @param subnets IPv4, and IPv6 if the network has one
   * @param endpoints number of tasks, attached endpoints and containers
   */
  public record Network(
      @JsonProperty("ID") String id,
      @JsonProperty("Name") String name,
      @JsonProperty("Subnets") List<String> subnets,
      @JsonProperty("Encrypted") boolean encrypted,
      @JsonProperty("Ingress") boolean ingress,
      @JsonProperty("Endpoints") int endpoints) {}

  /**
   * @param image of a container; the program of a process
   * @param wanted number of tasks that should run
   * @param running number of tasks that accept new connections
   * @param networks names
   * @param update state of the last update, in Docker's words; null for none
   * @param protections null if the service admits everybody
   */
  @JsonInclude(JsonInclude.Include.NON_NULL)
  public record Service(
      @JsonProperty("ID") String id,
      @JsonProperty("Name") String name,
      @JsonProperty("Image") String image,
      @JsonProperty("Global") boolean global,
      @JsonProperty("Wanted") long wanted,
      @JsonProperty("Running") long running,
      @JsonProperty("Networks") List<String> networks,
      @JsonProperty("Update") @Nullable String update,
      @JsonProperty("Ports") List<Port> ports,
      @JsonProperty("Backends") List<BackendSummary> backends,
      @JsonProperty("Protections") @Nullable List<Protection> protections,
      @JsonProperty("Stack") @Nullable String stack,
      @JsonProperty("Result") @Nullable Result result) {}

  /**
   * @param kind policy, audit, allow-list, or bypass for a way in that undoes one of them
   * @param on the network or port, in words
   */
  public record Protection(@JsonProperty("Kind") String kind, @JsonProperty("On") String on) {}

  /**
   * A published port, on all nodes together.
   *
   * @param port 8080/tcp, or 10.0.0.1:8080/tcp
   * @param mode ingress or host; ports in host mode have no load figures
   * @param refusedBy hostnames of nodes where another program holds the port
   * @param heldBy hostnames of the nodes that hold the port's floating address; null for other
   *     ports, and while that is unknown
   * @param problems of the nodes that have bound the port; null if there is none
   */
  @JsonInclude(JsonInclude.Include.NON_NULL)
  public record Port(
      @JsonProperty("Port") String port,
      @JsonProperty("TargetPort") int targetPort,
      @JsonProperty("Mode") String mode,
      @JsonProperty("Load") Load load,
      @JsonProperty("RefusedBy") List<String> refusedBy,
      @JsonProperty("HeldBy") @Nullable List<String> heldBy,
      @JsonProperty("Problems") @Nullable List<PortFault> problems,
      @JsonProperty("Result") @Nullable Result result) {}

  /** Why connections to a port reach no task, and the hostnames of the nodes that say so. */
  public record PortFault(
      @JsonProperty("Text") String text, @JsonProperty("Nodes") List<String> nodes) {}

  /**
   * A task of the service, or an endpoint attached to it.
   *
   * @param name web.1, or the endpoint's name
   * @param node ID of its node; empty while it has none
   * @param state as in {@code service ps}; running for an endpoint; unknown if traffic avoids its
   *     node; paused if its container is
   * @param since when it entered that state, RFC 3339
   * @param ready whether it accepts new connections
   * @param addresses on its networks
   * @param weight share of new connections, 100 by default
   * @param load through published ports and virtual IPs, on all nodes together
   * @param ejectedBy number of nodes that leave it out for a while, because it refused connections
   * @param error why it ended, or what it waits for; null for neither
   */
  @JsonInclude(JsonInclude.Include.NON_NULL)
  public record BackendSummary(
      @JsonProperty("ID") String id,
      @JsonProperty("Name") String name,
      @JsonProperty("NodeID") String node,
      @JsonProperty("State") String state,
      @JsonProperty("Since") String since,
      @JsonProperty("Ready") boolean ready,
      @JsonProperty("Addresses") List<String> addresses,
      @JsonProperty("Weight") int weight,
      @JsonProperty("Load") Load load,
      @JsonProperty("AvoidedBy") int ejectedBy,
      @JsonProperty("Error") @Nullable String error,
      @JsonProperty("Result") @Nullable Result result) {}

  /**
   * Number of connections or UDP sessions, and their bytes.
   *
   * @param open now
   * @param begun in all, including the open ones
   * @param failed refused or not answered
   * @param received bytes from clients, through published ports
   * @param sent bytes to clients, through published ports
   */
  public record Load(
      @JsonProperty("Open") long open,
      @JsonProperty("Begun") long begun,
      @JsonProperty("Failed") long failed,
      @JsonProperty("Received") long received,
      @JsonProperty("Sent") long sent) {
    public static final Load NONE = new Load(0, 0, 0, 0, 0);

    public Load plus(Load other) {
      return new Load(
          open + other.open,
          begun + other.begun,
          failed + other.failed,
          received + other.received,
          sent + other.sent);
    }
  }

  /**
   * A change in the cluster.
   *
   * @param time RFC 3339
   * @param type node, network, service or task
   * @param action create, update or remove; for a task its state
   * @param node hostname of a task's node, if it has one
   * @param text details, or empty
   */
  @JsonInclude(JsonInclude.Include.NON_NULL)
  public record Event(
      @JsonProperty("Time") String time,
      @JsonProperty("Type") String type,
      @JsonProperty("Action") String action,
      @JsonProperty("ID") String id,
      @JsonProperty("Name") String name,
      @JsonProperty("Node") @Nullable String node,
      @JsonProperty("Text") String text) {}

  /**
   * {@code GET /mesh/v1/local/reading}: what a node reports to a manager about itself.
   *
   * @param holders node IDs by floating address, as this node sees them
   * @param denied as in {@link Overview}
   * @param observed null from a node below the {@link VersionFloor}
   */
  @JsonInclude(JsonInclude.Include.NON_NULL)
  public record Reading(
      @JsonProperty("Members") List<Member> members,
      @JsonProperty("Paths") List<Path> paths,
      @JsonProperty("Ports") List<PortReading> ports,
      @JsonProperty("Backends") List<BackendReading> backends,
      @JsonProperty("Counters") Map<String, Long> counters,
      @JsonProperty("Holders") @Nullable Map<String, List<String>> holders,
      @JsonProperty("Denied") @Nullable List<Traffic.Drop> denied,
      @JsonProperty("Links") @Nullable List<Link> links,
      @JsonProperty("Observed") @Nullable Observed observed) {}

  /**
   * What a node knows without a probe.
   *
   * @param findings of its checks that send nothing
   * @param paused IDs of the tasks whose containers are paused
   */
  public record Observed(
      @JsonProperty("Findings") List<Finding> findings,
      @JsonProperty("Attempts") List<Attempts> attempts,
      @JsonProperty("Paused") List<String> paused) {}

  /**
   * A series of new connections from one service to another, without a gap of a minute.
   *
   * @param outcome the word of an {@link Outcome}
   * @param port of the latest, such as 80/tcp; empty if it ended with the lookup of the name
   * @param firstMillis age of the first
   * @param lastMillis age of the latest
   */
  public record Attempts(
      @JsonProperty("From") String from,
      @JsonProperty("To") String to,
      @JsonProperty("Outcome") String outcome,
      @JsonProperty("Port") String port,
      @JsonProperty("FirstMillis") long firstMillis,
      @JsonProperty("LastMillis") long lastMillis) {
    public static final long GAP_MILLIS = 60_000;

    public enum Outcome implements ApiEnum {
      ACCEPTED,
      DENIED,
      NO_TASK
    }
  }

  /** A member, as the node sees it by gossip. */
  @JsonInclude(JsonInclude.Include.NON_NULL)
  public record Member(
      @JsonProperty("ID") String id,
      @JsonProperty("State") String state,
      @JsonProperty("RoundTripMicros") @Nullable Long roundTripMicros) {}

  /** Measurements of the path to a VTEP; null for unknown values. */
  @JsonInclude(JsonInclude.Include.NON_NULL)
  public record Path(
      @JsonProperty("Vtep") String vtep,
      @JsonProperty("Mtu") @Nullable Integer mtu,
      @JsonProperty("RoundTripMicros") @Nullable Long roundTripMicros,
      @JsonProperty("Loss") @Nullable Double loss) {}

  /**
   * @param bound false when another program holds the port
   * @param problem why a bound port with backends reaches no task; null if it does
   */
  @JsonInclude(JsonInclude.Include.NON_NULL)
  public record PortReading(
      @JsonProperty("Port") String port,
      @JsonProperty("Bound") boolean bound,
      @JsonProperty("Load") Load load,
      @JsonProperty("Problem") @Nullable String problem) {}

  /**
   * @param id of a task or endpoint
   * @param ejected left out for a while, because it refused connections
   */
  public record BackendReading(
      @JsonProperty("ID") String id,
      @JsonProperty("Load") Load load,
      @JsonProperty("Avoided") boolean ejected) {}
}
