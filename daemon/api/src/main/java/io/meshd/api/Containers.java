package io.meshd.api;

import com.fasterxml.jackson.annotation.JsonInclude;
import com.fasterxml.jackson.annotation.JsonProperty;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/** JSON types of a task's spec (Docker Engine API, "TaskSpec"); durations are in nanoseconds. */
public final class Containers {
  private Containers() {}

  /**
   * {@code type}: bind, volume, tmpfs, image, npipe or cluster; only the options of that type are
   * set.
   */
  @JsonInclude(JsonInclude.Include.NON_NULL)
  public record Mount(
      @JsonProperty("Type") @Nullable String type,
      @JsonProperty("Source") @Nullable String source,
      @JsonProperty("Target") @Nullable String target,
      @JsonProperty("ReadOnly") @Nullable Boolean readOnly,
      @JsonProperty("Consistency") @Nullable String consistency,
      @JsonProperty("BindOptions") @Nullable BindOptions bindOptions,
      @JsonProperty("VolumeOptions") @Nullable VolumeOptions volumeOptions,
      @JsonProperty("TmpfsOptions") @Nullable TmpfsOptions tmpfsOptions,
      @JsonProperty("ImageOptions") @Nullable ImageOptions imageOptions) {

    /** A mount without image options. */
    public Mount(
        @Nullable String type,
        @Nullable String source,
        @Nullable String target,
        @Nullable Boolean readOnly,
        @Nullable String consistency,
        @Nullable BindOptions bindOptions,
        @Nullable VolumeOptions volumeOptions,
        @Nullable TmpfsOptions tmpfsOptions) {
      this(
          type,
          source,
          target,
          readOnly,
          consistency,
          bindOptions,
          volumeOptions,
          tmpfsOptions,
          null);
    }

    /** Returns a copy that mounts something else, in the same way. */
    public Mount withSource(String other) {
      return new Mount(
          type,
          other,
          target,
          readOnly,
          consistency,
          bindOptions,
          volumeOptions,
          tmpfsOptions,
          imageOptions);
    }
  }

  @JsonInclude(JsonInclude.Include.NON_NULL)
  public record BindOptions(
      @JsonProperty("Propagation") @Nullable String propagation,
      @JsonProperty("NonRecursive") @Nullable Boolean nonRecursive,
      @JsonProperty("CreateMountpoint") @Nullable Boolean createMountpoint,
      @JsonProperty("ReadOnlyNonRecursive") @Nullable Boolean readOnlyNonRecursive,
      @JsonProperty("ReadOnlyForceRecursive") @Nullable Boolean readOnlyForceRecursive) {}

  @JsonInclude(JsonInclude.Include.NON_NULL)
  public record VolumeOptions(
      @JsonProperty("NoCopy") @Nullable Boolean noCopy,
      @JsonProperty("Labels") @Nullable Map<String, String> labels,
      @JsonProperty("Subpath") @Nullable String subpath,
      @JsonProperty("DriverConfig") @Nullable LogDriver driverConfig) {}

  @JsonInclude(JsonInclude.Include.NON_NULL)
  public record ImageOptions(@JsonProperty("Subpath") @Nullable String subpath) {}

  /** {@code mode}: file mode as a number; {@code options}: each a name, or a name and a value. */
  @JsonInclude(JsonInclude.Include.NON_NULL)
  public record TmpfsOptions(
      @JsonProperty("SizeBytes") @Nullable Long sizeBytes,
      @JsonProperty("Mode") @Nullable Long mode,
      @JsonProperty("Options") @Nullable List<List<String>> options) {}

  /**
   * {@code test}: NONE, CMD and its arguments, or CMD-SHELL and a line; empty for the image's own.
   */
  @JsonInclude(JsonInclude.Include.NON_NULL)
  public record HealthConfig(
      @JsonProperty("Test") @Nullable List<String> test,
      @JsonProperty("Interval") @Nullable Long interval,
      @JsonProperty("Timeout") @Nullable Long timeout,
      @JsonProperty("Retries") @Nullable Long retries,
      @JsonProperty("StartPeriod") @Nullable Long startPeriod,
      @JsonProperty("StartInterval") @Nullable Long startInterval) {}

  @JsonInclude(JsonInclude.Include.NON_NULL)
  public record Ulimit(
      @JsonProperty("Name") @Nullable String name,
      @JsonProperty("Soft") @Nullable Long soft,
      @JsonProperty("Hard") @Nullable Long hard) {}

  @JsonInclude(JsonInclude.Include.NON_NULL)
  public record Privileges(
      @JsonProperty("SELinuxContext") @Nullable SeLinuxContext seLinuxContext,
      @JsonProperty("Seccomp") @Nullable Seccomp seccomp,
      @JsonProperty("AppArmor") @Nullable AppArmor appArmor,
      @JsonProperty("NoNewPrivileges") @Nullable Boolean noNewPrivileges) {}

  @JsonInclude(JsonInclude.Include.NON_NULL)
  public record SeLinuxContext(
      @JsonProperty("Disable") @Nullable Boolean disable,
      @JsonProperty("User") @Nullable String user,
      @JsonProperty("Role") @Nullable String role,
      @JsonProperty("Type") @Nullable String type,
      @JsonProperty("Level") @Nullable String level) {}

  /** {@code mode}: default, unconfined or custom; {@code profile}: base64, for custom. */
  @JsonInclude(JsonInclude.Include.NON_NULL)
  public record Seccomp(
      @JsonProperty("Mode") @Nullable String mode,
      @JsonProperty("Profile") @Nullable String profile) {}

  /** {@code mode}: default or disabled. */
  @JsonInclude(JsonInclude.Include.NON_NULL)
  public record AppArmor(@JsonProperty("Mode") @Nullable String mode) {}

  @JsonInclude(JsonInclude.Include.NON_NULL)
  public record DnsConfig(
      @JsonProperty("Nameservers") @Nullable List<String> nameservers,
      @JsonProperty("Search") @Nullable List<String> search,
      @JsonProperty("Options") @Nullable List<String> options) {}

  /** A driver of logs or of a volume, with its options. */
  @JsonInclude(JsonInclude.Include.NON_NULL)
  public record LogDriver(
      @JsonProperty("Name") @Nullable String name,
      @JsonProperty("Options") @Nullable Map<String, String> options) {}

  /**
   * @param swapBytes in addition to the memory limit; 0 for no swap, -1 for unlimited
   * @param memorySwappiness 0 to 100; -1 for the node's
   */
  @JsonInclude(JsonInclude.Include.NON_NULL)
  public record Resources(
      @JsonProperty("Limits") @Nullable Limits limits,
      @JsonProperty("Reservations") @Nullable Reservations reservations,
      @JsonProperty("SwapBytes") @Nullable Long swapBytes,
      @JsonProperty("MemorySwappiness") @Nullable Long memorySwappiness) {}

  /** {@code nanoCpus}: billionths of a processor. 0 means no limit in all fields. */
  @JsonInclude(JsonInclude.Include.NON_NULL)
  public record Limits(
      @JsonProperty("NanoCPUs") @Nullable Long nanoCpus,
      @JsonProperty("MemoryBytes") @Nullable Long memoryBytes,
      @JsonProperty("Pids") @Nullable Long pids) {}

  @JsonInclude(JsonInclude.Include.NON_NULL)
  public record Reservations(
      @JsonProperty("NanoCPUs") @Nullable Long nanoCpus,
      @JsonProperty("MemoryBytes") @Nullable Long memoryBytes,
      @JsonProperty("GenericResources") @Nullable List<Nodes.GenericResource> genericResources) {}

  @JsonInclude(JsonInclude.Include.NON_NULL)
  public record Platform(
      @JsonProperty("Architecture") @Nullable String architecture,
      @JsonProperty("OS") @Nullable String os) {}

  @JsonInclude(JsonInclude.Include.NON_NULL)
  public record PlacementPreference(@JsonProperty("Spread") @Nullable SpreadOver spread) {}

  /** {@code descriptor}: node.labels.NAME or engine.labels.NAME. */
  @JsonInclude(JsonInclude.Include.NON_NULL)
  public record SpreadOver(@JsonProperty("SpreadDescriptor") @Nullable String descriptor) {}
}
