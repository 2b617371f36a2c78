package io.meshd.api;

import com.fasterxml.jackson.annotation.JsonInclude;
import com.fasterxml.jackson.annotation.JsonProperty;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/** JSON types of {@code /nodes} (Docker Engine API, "Node"). */
public final class Nodes {
  private Nodes() {}

  @JsonInclude(JsonInclude.Include.NON_NULL)
  public record Node(
      @JsonProperty("ID") String id,
      @JsonProperty("Version") Services.Version version,
      @JsonProperty("CreatedAt") String createdAt,
      @JsonProperty("UpdatedAt") String updatedAt,
      @JsonProperty("Spec") NodeSpec spec,
      @JsonProperty("Description") NodeDescription description,
      @JsonProperty("Status") NodeStatus status,
      @JsonProperty("ManagerStatus") @Nullable ManagerStatus managerStatus) {}

  /** {@code role}: a {@link NodeRole}; {@code availability}: an {@link Availability}. */
  @JsonInclude(JsonInclude.Include.NON_NULL)
  public record NodeSpec(
      @JsonProperty("Name") @Nullable String name,
      @JsonProperty("Labels") @Nullable Map<String, String> labels,
      @JsonProperty("Role") String role,
      @JsonProperty("Availability") String availability) {
    public boolean is(NodeRole other) {
      return role.equals(other.word());
    }

    public boolean is(Availability other) {
      return availability.equals(other.word());
    }
  }

  /** {@code tlsInfo}: null until the node has reported it. */
  @JsonInclude(JsonInclude.Include.NON_NULL)
  public record NodeDescription(
      @JsonProperty("Hostname") String hostname,
      @JsonProperty("Platform") Platform platform,
      @JsonProperty("Resources") Resources resources,
      @JsonProperty("Engine") Engine engine,
      @JsonProperty("TLSInfo") @Nullable TlsInfo tlsInfo) {
    public NodeDescription(String hostname, Platform platform, Resources resources, Engine engine) {
      this(hostname, platform, resources, engine, null);
    }

    public NodeDescription withGenericResources(@Nullable List<GenericResource> generic) {
      return new NodeDescription(
          hostname,
          platform,
          new Resources(resources.nanoCpus(), resources.memoryBytes(), generic),
          engine,
          tlsInfo);
    }

    public NodeDescription withPlugins(List<EnginePlugin> plugins) {
      Engine with = new Engine(engine.engineVersion(), engine.labels(), plugins);
      return new NodeDescription(hostname, platform, resources, with, tlsInfo);
    }

    public NodeDescription withTls(TlsInfo info) {
      return new NodeDescription(hostname, platform, resources, engine, info);
    }
  }

  /**
   * @param trustRoot root certificate of the CA, PEM
   * @param certIssuerSubject subject of the node certificate's issuer, DER in base64
   * @param certIssuerPublicKey public key of that issuer, DER in base64
   */
  public record TlsInfo(
      @JsonProperty("TrustRoot") String trustRoot,
      @JsonProperty("CertIssuerSubject") String certIssuerSubject,
      @JsonProperty("CertIssuerPublicKey") String certIssuerPublicKey) {}

  public record Platform(
      @JsonProperty("Architecture") String architecture, @JsonProperty("OS") String os) {}

  /** {@code genericResources}: in answers only. */
  @JsonInclude(JsonInclude.Include.NON_NULL)
  public record Resources(
      @JsonProperty("NanoCPUs") long nanoCpus,
      @JsonProperty("MemoryBytes") long memoryBytes,
      @JsonProperty("GenericResources") @Nullable List<GenericResource> genericResources) {
    public Resources(long nanoCpus, long memoryBytes) {
      this(nanoCpus, memoryBytes, null);
    }
  }

  /** A thing of the node with a name, or a number of things; the other field is null. */
  @JsonInclude(JsonInclude.Include.NON_NULL)
  public record GenericResource(
      @JsonProperty("NamedResourceSpec") @Nullable NamedResource named,
      @JsonProperty("DiscreteResourceSpec") @Nullable DiscreteResource discrete) {}

  public record NamedResource(
      @JsonProperty("Kind") String kind, @JsonProperty("Value") String value) {}

  public record DiscreteResource(
      @JsonProperty("Kind") String kind, @JsonProperty("Value") long value) {}

  /**
   * @param labels further facts that the daemon reports
   * @param plugins drivers of networks, volumes and logs; in answers only
   */
  @JsonInclude(JsonInclude.Include.NON_NULL)
  public record Engine(
      @JsonProperty("EngineVersion") String engineVersion,
      @JsonProperty("Labels") @Nullable Map<String, String> labels,
      @JsonProperty("Plugins") @Nullable List<EnginePlugin> plugins) {
    public Engine(String engineVersion, @Nullable Map<String, String> labels) {
      this(engineVersion, labels, null);
    }
  }

  /** {@code type}: Network, Volume or Log. */
  public record EnginePlugin(
      @JsonProperty("Type") String type, @JsonProperty("Name") String name) {}

  /** {@code state}: unknown, down, ready or disconnected. */
  @JsonInclude(JsonInclude.Include.NON_NULL)
  public record NodeStatus(
      @JsonProperty("State") String state,
      @JsonProperty("Message") @Nullable String message,
      @JsonProperty("Addr") String addr) {}

  /** {@code reachability}: unknown, unreachable or reachable; {@code addr}: host:2377. */
  @JsonInclude(JsonInclude.Include.NON_NULL)
  public record ManagerStatus(
      @JsonProperty("Leader") @Nullable Boolean leader,
      @JsonProperty("Reachability") String reachability,
      @JsonProperty("Addr") String addr) {}
}
