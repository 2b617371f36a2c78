package io.meshd.api;

import com.fasterxml.jackson.annotation.JsonInclude;
import com.fasterxml.jackson.annotation.JsonProperty;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * {@code GET /mesh/v1/stats}: what the running tasks of all nodes use.
 *
 * @param silent why a node with some of the tasks has no figures, by hostname
 */
public record Stats(
    @JsonProperty("Tasks") List<Entry> tasks, @JsonProperty("Silent") Map<String, String> silent) {
  /** {@code usage}: null if the task's node has not reported it. */
  @JsonInclude(JsonInclude.Include.NON_NULL)
  public record Entry(
      @JsonProperty("ID") String id,
      @JsonProperty("Name") String name,
      @JsonProperty("Node") String node,
      @JsonProperty("Usage") @Nullable Usage usage) {}

  /**
   * Sizes are bytes, and totals count from the task's start.
   *
   * @param clockNanos a monotonic clock of the task's node, for rates between two samples
   * @param memoryLimit the node's memory if the task has no limit; 0 if the kernel does not account
   *     a container's memory
   */
  public record Usage(
      @JsonProperty("ClockNanos") long clockNanos,
      @JsonProperty("CpuNanos") long cpuNanos,
      @JsonProperty("Memory") long memory,
      @JsonProperty("MemoryLimit") long memoryLimit,
      @JsonProperty("Received") long received,
      @JsonProperty("Sent") long sent,
      @JsonProperty("BlockRead") long blockRead,
      @JsonProperty("BlockWritten") long blockWritten,
      @JsonProperty("Pids") long pids) {}
}
