package io.meshd.dataplane;

import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * What a node's switch would do with a {@link Probe}.
 *
 * @param network name of the network; empty if the probe reached none
 * @param neighbor MAC of the next hop by ARP; null without a request or an answer
 * @param balanced choice of a backend; null if the destination is no virtual IP
 * @param preserved null unless the packet passed as one of a flow with a client's address
 * @param source source address of the packet when it leaves the switch
 * @param destination destination address of the packet when it leaves the switch
 * @param ports ports of this node that receive it
 * @param vteps other nodes that receive it
 * @param datagram the VXLAN datagram that those nodes receive; empty if there are none
 * @param answer name of the counter of the switch's own answer; null if it gave none
 * @param dropped label of the {@code DropReason}; null if the packet was not dropped
 * @param meaning the drop reason as a sentence; null if the packet was not dropped
 * @param policy null unless this node checked a new flow to a protected group
 */
@SuppressWarnings("ArrayRecordComponent") // never compared or changed
public record ProbeStep(
    String network,
    int vni,
    boolean encrypted,
    @Nullable MacAddress neighbor,
    @Nullable Balanced balanced,
    @Nullable PreservedFlow preserved,
    Ipv4Address source,
    Ipv4Address destination,
    List<String> ports,
    List<IpAddress> vteps,
    byte[] datagram,
    @Nullable String answer,
    @Nullable String dropped,
    @Nullable String meaning,
    @Nullable PolicyVerdict policy) {

  /** Sets the components by name. The defaults describe a probe that reached no network. */
  public static final class Builder {
    public String network = "";
    public int vni;
    public boolean encrypted;
    public @Nullable MacAddress neighbor;
    public @Nullable Balanced balanced;
    public @Nullable PreservedFlow preserved;
    public Ipv4Address source = new Ipv4Address(0);
    public Ipv4Address destination = new Ipv4Address(0);
    public List<String> ports = List.of();
    public List<IpAddress> vteps = List.of();
    public byte[] datagram = new byte[0];
    public @Nullable String answer;
    public @Nullable String dropped;
    public @Nullable String meaning;
    public @Nullable PolicyVerdict policy;

    public ProbeStep build() {
      return new ProbeStep(
          network,
          vni,
          encrypted,
          neighbor,
          balanced,
          preserved,
          source,
          destination,
          ports,
          vteps,
          datagram,
          answer,
          dropped,
          meaning,
          policy);
    }
  }

  /** A flow of a published port that preserves the client's address, as the task sees it. */
  public record PreservedFlow(
      Ipv4Address client, int clientPort, ForwardingSpec.PreservedTarget target) {}

  /**
   * The choice of a backend for a virtual IP.
   *
   * @param service the service's name
   * @param byClient whether the client's address decides
   * @param chosen ID of the backend; null if none was available
   * @param backends all backends, as the choice saw them
   */
  public record Balanced(
      String service, boolean byClient, @Nullable String chosen, List<ProbedBackend> backends) {}

  /**
   * A backend at the time of the choice.
   *
   * @param weightNow percent of its weight that slow start allows now
   */
  public record ProbedBackend(
      String id,
      Ipv4Address address,
      int weight,
      int weightNow,
      int openFlows,
      boolean draining,
      boolean local,
      boolean ejected) {}
}
