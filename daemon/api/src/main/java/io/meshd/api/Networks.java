package io.meshd.api;

import com.fasterxml.jackson.annotation.JsonInclude;
import com.fasterxml.jackson.annotation.JsonProperty;
import java.math.BigInteger;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/** JSON types of {@code /networks} (Docker Engine API, "Network"). */
public final class Networks {
  private Networks() {}

  /** The Engine's own drivers whose networks may have the scope swarm. */
  public static final Set<String> NODE_LOCAL_DRIVERS = Set.of("bridge", "ipvlan", "macvlan");

  /** {@code POST /networks/create}. */
  public record CreateRequest(
      @JsonProperty("Name") String name,
      @JsonProperty("Driver") @Nullable String driver,
      @JsonProperty("Scope") @Nullable String scope,
      @JsonProperty("CheckDuplicate") @Nullable Boolean checkDuplicate,
      @JsonProperty("EnableIPv4") @Nullable Boolean enableIpv4,
      @JsonProperty("EnableIPv6") @Nullable Boolean enableIpv6,
      @JsonProperty("IPAM") @Nullable Ipam ipam,
      @JsonProperty("Internal") @Nullable Boolean internal,
      @JsonProperty("Attachable") @Nullable Boolean attachable,
      @JsonProperty("Ingress") @Nullable Boolean ingress,
      @JsonProperty("ConfigOnly") @Nullable Boolean configOnly,
      @JsonProperty("ConfigFrom") @Nullable Map<String, String> configFrom,
      @JsonProperty("Options") @Nullable Map<String, String> options,
      @JsonProperty("Labels") @Nullable Map<String, String> labels) {

    /** The driver, with Docker's default. */
    public String driverOrBridge() {
      return driver == null || driver.isEmpty() ? "bridge" : driver;
    }

    /** The name of the config-only network with the settings; empty for none. */
    public String configNetwork() {
      return configFrom == null ? "" : configFrom.getOrDefault("Network", "");
    }

    /** Whether this asks for a network of the swarm that each node's Engine creates by itself. */
    public boolean nodeLocal() {
      return "swarm".equals(scope)
          && !Boolean.TRUE.equals(configOnly)
          && NODE_LOCAL_DRIVERS.contains(driverOrBridge());
    }

    public CreateRequest withIpam(Ipam other) {
      return copy(enableIpv6, other, options, labels);
    }

    public CreateRequest withIpv6() {
      return copy(true, ipam, options, labels);
    }

    /** Replaces the driver options and the labels. */
    public CreateRequest with(
        @Nullable Map<String, String> otherOptions, @Nullable Map<String, String> otherLabels) {
      return copy(enableIpv6, ipam, otherOptions, otherLabels);
    }

    private CreateRequest copy(
        @Nullable Boolean ipv6,
        @Nullable Ipam newIpam,
        @Nullable Map<String, String> newOptions,
        @Nullable Map<String, String> newLabels) {
      return new CreateRequest(
          name,
          driver,
          scope,
          checkDuplicate,
          enableIpv4,
          ipv6,
          newIpam,
          internal,
          attachable,
          ingress,
          configOnly,
          configFrom,
          newOptions,
          newLabels);
    }
  }

  /** Answer of {@code POST /networks/create}. */
  public record CreateResponse(
      @JsonProperty("Id") String id, @JsonProperty("Warning") String warning) {}

  public record Ipam(
      @JsonProperty("Driver") @Nullable String driver,
      @JsonProperty("Options") @Nullable Map<String, String> options,
      @JsonProperty("Config") @Nullable List<IpamConfig> config) {}

  /** An address pool; subnet and range in CIDR form, addresses as 10.0.1.1. */
  @JsonInclude(JsonInclude.Include.NON_NULL)
  public record IpamConfig(
      @JsonProperty("Subnet") @Nullable String subnet,
      @JsonProperty("IPRange") @Nullable String ipRange,
      @JsonProperty("Gateway") @Nullable String gateway,
      @JsonProperty("AuxiliaryAddresses") @Nullable Map<String, String> auxiliaryAddresses) {}

  /** {@code GET /networks} and {@code GET /networks/{id}}. */
  public record Network(
      @JsonProperty("Name") String name,
      @JsonProperty("Id") String id,
      @JsonProperty("Created") String created,
      @JsonProperty("Scope") String scope,
      @JsonProperty("Driver") String driver,
      @JsonProperty("EnableIPv4") boolean enableIpv4,
      @JsonProperty("EnableIPv6") boolean enableIpv6,
      @JsonProperty("IPAM") Ipam ipam,
      @JsonProperty("Internal") boolean internal,
      @JsonProperty("Attachable") boolean attachable,
      @JsonProperty("Ingress") boolean ingress,
      @JsonProperty("ConfigFrom") Map<String, String> configFrom,
      @JsonProperty("ConfigOnly") boolean configOnly,
      @JsonProperty("Containers") Map<String, NetworkContainer> containers,
      @JsonProperty("Options") Map<String, String> options,
      @JsonProperty("Labels") Map<String, String> labels,
      @JsonInclude(JsonInclude.Include.NON_NULL) @JsonProperty("Peers") @Nullable List<Peer> peers,
      @JsonInclude(JsonInclude.Include.NON_NULL) @JsonProperty("Services")
          @Nullable Map<String, ServiceInfo> services,
      @JsonInclude(JsonInclude.Include.NON_NULL) @JsonProperty("Status") @Nullable Status status) {}

  /** Only in {@code GET /networks/{id}}, since API 1.52. */
  public record Status(@JsonProperty("IPAM") IpamStatus ipam) {}

  /** {@code subnets}: by CIDR. */
  public record IpamStatus(@JsonProperty("Subnets") Map<String, SubnetStatus> subnets) {}

  /**
   * Docker's counts have 64 bits without a sign.
   *
   * @param inUse allocated and reserved addresses of the subnet
   * @param available free addresses of its range
   */
  public record SubnetStatus(
      @JsonProperty("IPsInUse") BigInteger inUse,
      @JsonProperty("DynamicIPsAvailable") BigInteger available) {}

  /** An endpoint of this node, listed under its task or endpoint ID. */
  public record NetworkContainer(
      @JsonProperty("Name") String name,
      @JsonProperty("EndpointID") String endpointId,
      @JsonProperty("MacAddress") String macAddress,
      @JsonProperty("IPv4Address") String ipv4Address,
      @JsonProperty("IPv6Address") String ipv6Address) {}

  /**
   * A service on a network, by its name; endpoints of no service are under the empty name.
   *
   * @param vip without prefix length; empty for none
   * @param ports on the ingress network: {@code Target: 80, Publish: 8080}
   * @param localLbIndex the service's number in the kernel's balancer; 0 here, where it has none
   */
  public record ServiceInfo(
      @JsonProperty("VIP") String vip,
      @JsonProperty("Ports") List<String> ports,
      @JsonProperty("LocalLBIndex") int localLbIndex,
      @JsonProperty("Tasks") List<ServiceTask> tasks) {}

  /** An endpoint of a service. {@code info}: {@code Host IP}, the address of its node. */
  public record ServiceTask(
      @JsonProperty("Name") String name,
      @JsonProperty("EndpointID") String endpointId,
      @JsonProperty("EndpointIP") String endpointIp,
      @JsonProperty("Info") Map<String, String> info) {}

  public record Peer(@JsonProperty("Name") String name, @JsonProperty("IP") String ip) {}
}
