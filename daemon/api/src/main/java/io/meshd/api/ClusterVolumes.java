package io.meshd.api;

import com.fasterxml.jackson.annotation.JsonProperty;
import java.util.List;

/**
 * The named volumes of all nodes.
 *
 * @param warnings one for each node whose list is missing or incomplete
 */
public record ClusterVolumes(
    @JsonProperty("Volumes") List<Volume> volumes,
    @JsonProperty("Warnings") List<String> warnings) {

  /** What a volume is to the cluster. */
  public enum Status implements ApiEnum {
    IN_USE,
    /** A move has made a checked copy, and nothing is known to have written here since. */
    SUPERSEDED,
    /** A service has written to it, and no longer uses it. No checked copy is known. */
    LEFT_BEHIND,
    SERVICE_REMOVED,
    UNKNOWN
  }

  /**
   * @param driver empty unless the node has listed the volume
   * @param status a word of {@link Status}
   * @param note explains the status; may be empty
   */
  public record Volume(
      @JsonProperty("Name") String name,
      @JsonProperty("Node") String node,
      @JsonProperty("NodeID") String nodeId,
      @JsonProperty("Driver") String driver,
      @JsonProperty("Status") String status,
      @JsonProperty("Services") List<String> services,
      @JsonProperty("Note") String note) {}
}
