package io.meshd.daemon.tasks.engine;

import com.fasterxml.jackson.databind.JsonNode;
import io.meshd.api.Stats;
import java.io.IOException;

/** Reads what a container uses from the Engine, and sums it up as {@code docker stats} does. */
public final class ContainerUsage {
  private ContainerUsage() {}

  public static Stats.Usage of(Engine engine, String containerId) throws IOException {
    JsonNode stats =
        engine.document("/containers/" + containerId + "/stats?stream=false&one-shot=true");
    JsonNode memory = stats.path("memory_stats");
    // The first name is that of cgroup v1.
    long cache =
        memory.at("/stats/total_inactive_file").asLong(memory.at("/stats/inactive_file").asLong());
    long used = memory.path("usage").asLong();
    return new Stats.Usage(
        System.nanoTime(),
        stats.at("/cpu_stats/cpu_usage/total_usage").asLong(),
        cache < used ? used - cache : used,
        memory.path("limit").asLong(),
        network(stats, "rx_bytes"),
        network(stats, "tx_bytes"),
        block(stats, "read"),
        block(stats, "write"),
        stats.at("/pids_stats/current").asLong());
  }

  private static long network(JsonNode stats, String name) {
    return stats
        .path("networks")
        .valueStream()
        .mapToLong(device -> device.path(name).asLong())
        .sum();
  }

  private static long block(JsonNode stats, String operation) {
    return stats
        .at("/blkio_stats/io_service_bytes_recursive")
        .valueStream()
        .filter(entry -> entry.path("op").asText().equalsIgnoreCase(operation))
        .mapToLong(entry -> entry.path("value").asLong())
        .sum();
  }
}
