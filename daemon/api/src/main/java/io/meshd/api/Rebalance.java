package io.meshd.api;

import com.fasterxml.jackson.annotation.JsonInclude;
import com.fasterxml.jackson.annotation.JsonProperty;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The response of {@code POST /mesh/v1/rebalance}.
 *
 * @param moves those that have begun; in a dry run, all
 * @param skipped why no task of the service may move, or null
 */
@JsonInclude(JsonInclude.Include.NON_NULL)
public record Rebalance(
    @JsonProperty("Moves") List<Move> moves, @JsonProperty("Skipped") @Nullable String skipped) {
  /** {@code from} and {@code to} are hostnames. */
  public record Move(
      @JsonProperty("TaskID") String taskId,
      @JsonProperty("Slot") long slot,
      @JsonProperty("From") String from,
      @JsonProperty("To") String to) {}
}
