package io.meshd.api;

import com.fasterxml.jackson.annotation.JsonInclude;
import com.fasterxml.jackson.annotation.JsonProperty;
import com.fasterxml.jackson.databind.JsonNode;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** JSON types of {@link Paths#DRY_RUN}. */
public final class DryRuns {
  /**
   * A field in the body of a secret or config: the size in bytes of the content for which its
   * {@code Data} stands. It is no field of the call, because managers of 0.4 ignore unknown ones
   * only there.
   */
  public static final String DATA_SIZE = "DataSize";

  /**
   * The path of a call that updates the service which its body names. Managers of 0.6 refuse it.
   */
  public static final String UPDATE_SERVICE = Paths.SERVICES + "/update";

  private DryRuns() {}

  /**
   * Calls whose answers are wanted although nothing is to change. Each sees what those before it
   * would have made.
   *
   * @param addressPools of the swarm that is still to be made, on a node in none; null for defaults
   * @param subnetSize likewise
   */
  @JsonInclude(JsonInclude.Include.NON_NULL)
  public record Request(
      @JsonProperty("AddressPools") @Nullable List<String> addressPools,
      @JsonProperty("SubnetSize") @Nullable Integer subnetSize,
      @JsonProperty("Calls") List<Call> calls) {}

  /**
   * A {@code POST}.
   *
   * @param path {@code /networks/create}, or the same of configs, secrets or services, or {@link
   *     #UPDATE_SERVICE}
   * @param id what the new object is called in the calls that follow
   */
  public record Call(
      @JsonProperty("Path") String path,
      @JsonProperty("ID") String id,
      @JsonProperty("Body") JsonNode body) {}

  /** {@code error}: why the call would be refused; null if it would not. */
  @JsonInclude(JsonInclude.Include.NON_NULL)
  public record Answer(
      @JsonProperty("Error") @Nullable String error,
      @JsonProperty("Warnings") @Nullable List<String> warnings) {}
}
