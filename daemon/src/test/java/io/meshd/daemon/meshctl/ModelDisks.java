package io.meshd.daemon.meshctl;

import com.fasterxml.jackson.databind.JsonNode;
import com.google.common.collect.HashBasedTable;
import com.google.common.collect.Table;
import io.meshd.api.Json;
import io.meshd.daemon.state.ClusterState;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Base64;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;

/**
 * The disks of simulated nodes, which know only which writes each host's copy of a source contains.
 * Hosts keep their disks when they leave the cluster and join again.
 */
final class ModelDisks {
  /** {@code moveId}: of the move that has created it, or empty. */
  private record Copy(Set<Integer> writes, String moveId) {}

  /** By source and hostname. */
  private final Table<String, String, Copy> copies = HashBasedTable.create();

  private int lastWrite;

  /** Whether a move's copy ends halfway. */
  boolean copiesFail;

  /** The number of moves that have copied everything. */
  int finishedCopies;

  /** Creates the source if it is missing, as a task's start does. */
  void create(String source, String host) {
    copies.row(source).putIfAbsent(host, new Copy(new HashSet<>(), ""));
  }

  /** Returns a number that identifies this write. */
  int write(String source, String host) {
    create(source, host);
    writes(source, host).add(++lastWrite);
    return lastWrite;
  }

  boolean contains(String source, String host, int write) {
    return writes(source, host).contains(write);
  }

  boolean isOnSeveralHosts(String source) {
    return copies.row(source).size() > 1;
  }

  private Set<Integer> writes(String source, String host) {
    Copy copy = copies.get(source, host);
    return copy == null ? new HashSet<>() : copy.writes;
  }

  /** Copies by hand, and overwrites nothing. */
  void copy(String source, String from, String to) {
    copies.row(source).putIfAbsent(to, new Copy(new HashSet<>(writes(source, from)), ""));
  }

  void remove(String source, String host) {
    copies.remove(source, host);
  }

  /** What the host responds to a call of a move, whose path has the request in its query. */
  Object respond(ClusterState state, String host, String path, DataOracle oracle)
      throws IOException {
    String[] parts = path.split("\\?ask=", 2);
    JsonNode request = Json.MAPPER.readTree(Base64.getUrlDecoder().decode(parts[1]));
    String moveId = request.path("moveId").asText();
    List<String> volumes = new ArrayList<>();
    request.path("volumes").forEach(name -> volumes.add(name.asText()));
    return switch (parts[0].substring(parts[0].lastIndexOf('/') + 1)) {
      case "check" -> Map.of("usedBytes", 1, "spareBytes", 1);
      case "volumes" -> volumes.stream().map(name -> inspect(name, host)).toList();
      case "receive" -> receive(volumes, origin(state, moveId), host, moveId, oracle);
      case "discard" -> {
        copies.values().removeIf(copy -> copy.moveId.equals(moveId));
        yield List.of();
      }
      default -> throw new IOException("unknown call " + parts[0]);
    };
  }

  private Map<String, Object> inspect(String volume, String host) {
    Copy copy = copies.get(volume, host);
    return Map.of(
        "name",
        volume,
        "exists",
        copy != null,
        "copyable",
        true,
        "moveId",
        copy == null ? "" : copy.moveId,
        "users",
        List.of());
  }

  private static String origin(ClusterState state, String moveId) {
    return state.services().values().stream()
        .flatMap(service -> service.moves().values().stream())
        .filter(move -> move.id().equals(moveId))
        .map(move -> state.hostname(move.from()))
        .findAny()
        .orElseThrow();
  }

  private Map<String, String> receive(
      List<String> volumes, String from, String to, String moveId, DataOracle oracle) {
    for (String volume : volumes) {
      Set<Integer> writes = copiesFail ? Set.of() : writes(volume, from);
      copies.put(volume, to, new Copy(new HashSet<>(writes), moveId));
      if (!copiesFail) {
        oracle.copied(volume, from, to);
      }
    }
    finishedCopies += copiesFail ? 0 : 1;
    return Map.of("Step", copiesFail ? "FAILED" : "DONE", "Volume", "", "Error", "disk error");
  }
}
