package io.meshd.api;

import com.fasterxml.jackson.annotation.JsonInclude;
import com.fasterxml.jackson.annotation.JsonProperty;
import com.fasterxml.jackson.databind.JsonNode;
import java.security.MessageDigest;
import java.security.NoSuchAlgorithmException;
import java.util.HexFormat;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** JSON types of {@link Paths#DRY_RUN}. */
public final class DryRuns {
  /**
   * A field in the body of a secret or config: the size in bytes of the content for which its
   * {@code Data} stands.
   */
  public static final String DATA_SIZE = "DataSize";

  /** The path of a call that updates the service which its body names. */
  public static final String UPDATE_SERVICE = Paths.SERVICES + "/update";

  /** The path of a call that undoes the last deploy of the service which its body names. */
  public static final String UNDO_SERVICE = Paths.SERVICES + "/undo";

  /** The path of a call that removes the service which its body names. */
  public static final String REMOVE_SERVICE = Paths.SERVICES + "/remove";

  /** Ends the path of a call that updates the secret or config which its body names. */
  public static final String UPDATE = "/update";

  /**
   * A field beside {@link #DATA_SIZE}: the content's SHA-256 in hex, to tell whether it changes.
   */
  public static final String DATA_DIGEST = "DataDigest";

  private DryRuns() {}

  /** The value of {@link #DATA_DIGEST}. */
  public static String digest(byte[] content) {
    try {
      return HexFormat.of().formatHex(MessageDigest.getInstance("SHA-256").digest(content));
    } catch (NoSuchAlgorithmException e) {
      throw new IllegalStateException(e);
    }
  }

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
   * @param path {@code /networks/create}, or the same of configs, secrets or services, or one of
   *     the paths above
   * @param id what the new object is called in the calls that follow
   */
  public record Call(
      @JsonProperty("Path") String path,
      @JsonProperty("ID") String id,
      @JsonProperty("Body") JsonNode body) {}

  /**
   * @param error why the call would be refused; null if it would not
   * @param change what an update would change; null for other calls
   * @param node the ID of the node on which a new service is to start, because it shares volumes
   *     with others; null if the scheduler decides
   */
  @JsonInclude(JsonInclude.Include.NON_NULL)
  public record Answer(
      @JsonProperty("Error") @Nullable String error,
      @JsonProperty("Warnings") @Nullable List<String> warnings,
      @JsonProperty("Change") @Nullable Change change,
      @JsonProperty("Node") @Nullable String node) {

    public Answer on(@Nullable String nodeId) {
      return new Answer(error, warnings, change, nodeId);
    }
  }

  /**
   * @param fields empty if the object stays as it is
   * @param replacesTasks whether the service's tasks would be replaced, or its job would run again
   */
  public record Change(
      @JsonProperty("Fields") List<Field> fields,
      @JsonProperty("ReplacesTasks") boolean replacesTasks) {}

  /** A field that differs, by its path in the spec. Only images and counts have their values. */
  @JsonInclude(JsonInclude.Include.NON_NULL)
  public record Field(
      @JsonProperty("Path") String path,
      @JsonProperty("From") @Nullable String from,
      @JsonProperty("To") @Nullable String to) {}
}
