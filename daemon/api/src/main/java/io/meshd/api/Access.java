package io.meshd.api;

import com.fasterxml.jackson.annotation.JsonInclude;
import com.fasterxml.jackson.annotation.JsonProperty;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** JSON types of {@code GET /mesh/v1/access}: who can reach a service, and by which paths. */
public final class Access {
  /** As a client: everybody who can use the path. */
  public static final String EVERYBODY = "*";

  private Access() {}

  /**
   * @param ways sorted by service; a service that nobody can connect to has none
   * @param staleNodes hostnames of the nodes that may enforce older rules, because they are out of
   *     contact with the leader or cannot store its state
   * @param egress of the services with {@code allow-to}, sorted; null if there are none
   */
  @JsonInclude(JsonInclude.Include.NON_NULL)
  public record Report(
      @JsonProperty("Ways") List<Way> ways,
      @JsonProperty("StaleNodes") List<String> staleNodes,
      @JsonProperty("Egress") @Nullable List<Outbound> egress) {}

  /**
   * Where a service's tasks may connect outside their overlays.
   *
   * @param allowed the items of {@code allow-to}, and those for the service's DNS servers
   * @param audit whether other destinations are only reported
   */
  public record Outbound(
      @JsonProperty("Service") String service,
      @JsonProperty("Allowed") List<String> allowed,
      @JsonProperty("Audit") boolean audit,
      @JsonProperty("Flags") List<Flag> flags) {}

  public enum Kind implements ApiEnum {
    OVERLAY,
    INGRESS,
    FLOATING,
    /** A port in host mode. */
    HOST,
    /** The host's network, or a macvlan, ipvlan or bridge network. */
    LOCAL
  }

  /**
   * A way into a service.
   *
   * @param networks the network's name; for a published port, those that carry its connections to
   *     the present tasks
   * @param port null for a network
   * @param admitted empty for nobody
   * @param closed why nobody can use a port whatever its allow-list says, or null
   * @param audit whether everybody is admitted only because the policy is in audit mode
   * @param clientAddress what the task sees: client, node, or proxy-v2 for the node's address and a
   *     PROXY header
   * @param ipv6Clients what happens to IPv6 clients instead, or null: stand-in, bridge (the task
   *     sees its bridge's gateway), or refused
   * @param encrypted between nodes; null if meshd carries none of this traffic between nodes
   */
  @JsonInclude(JsonInclude.Include.NON_NULL)
  public record Way(
      @JsonProperty("Service") String service,
      @JsonProperty("Kind") Kind kind,
      @JsonProperty("Networks") List<String> networks,
      @JsonProperty("Port") @Nullable Port port,
      @JsonProperty("Admitted") List<Admission> admitted,
      @JsonProperty("Closed") @Nullable String closed,
      @JsonProperty("Audit") boolean audit,
      @JsonProperty("ClientAddress") String clientAddress,
      @JsonProperty("IPv6Clients") @Nullable String ipv6Clients,
      @JsonProperty("Encrypted") @Nullable Boolean encrypted,
      @JsonProperty("Flags") List<Flag> flags) {
    public Way with(List<Flag> found) {
      return new Way(
          service,
          kind,
          networks,
          port,
          admitted,
          closed,
          audit,
          clientAddress,
          ipv6Clients,
          encrypted,
          found);
    }

    /** The port or the network, for a sentence. */
    public String describe() {
      return port == null ? "network " + String.join(", ", networks) : "port " + port.describe();
    }
  }

  /**
   * @param address the floating address or the node's only address with this port; null for all
   * @param published 0 for a host-mode port whose number no node has chosen yet
   */
  @JsonInclude(JsonInclude.Include.NON_NULL)
  public record Port(
      @JsonProperty("Address") @Nullable String address,
      @JsonProperty("Protocol") String protocol,
      @JsonProperty("Published") int published,
      @JsonProperty("Target") int target) {
    /** As in {@code service ls}: {@code *:8080->80/tcp}. */
    public String describe() {
      String host = address == null ? "*" : HostAndPort.bracketed(address);
      return "%s:%s->%d/%s".formatted(host, published == 0 ? "" : published, target, protocol);
    }
  }

  /**
   * A client and the task's ports that it may connect to.
   *
   * @param client on a network a service's name, container/NAME or endpoint/NAME; on a published
   *     port an address or a CIDR block; or {@link #EVERYBODY}
   * @param protocol tcp, udp, icmp or any
   */
  public record Admission(
      @JsonProperty("Client") String client,
      @JsonProperty("Protocol") String protocol,
      @JsonProperty("FirstPort") int firstPort,
      @JsonProperty("LastPort") int lastPort) {
    public static final Admission ALL = new Admission(EVERYBODY, "any", 0, 65_535);
  }

  /** {@code undoes}: policy, allow-list or encryption. */
  public record Flag(
      @JsonProperty("Undoes") String undoes,
      @JsonProperty("Text") String text,
      @JsonProperty("Fix") String fix) {}
}
