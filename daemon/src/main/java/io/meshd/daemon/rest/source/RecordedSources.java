package io.meshd.daemon.rest.source;

import io.meshd.api.Containers;
import io.meshd.daemon.cluster.control.ClusterAccess;
import io.meshd.daemon.cluster.control.NodeCall;
import io.meshd.daemon.cluster.control.NodeReader;
import io.meshd.daemon.http.ApiException;
import io.meshd.daemon.http.Routes;
import io.meshd.daemon.state.CommandFormat;
import io.meshd.daemon.state.NodeRecord;
import io.meshd.daemon.tasks.container.ContainerSupervisor;
import io.meshd.daemon.tasks.container.SourceContents.Source;
import io.meshd.daemon.tasks.container.UsedSources;
import java.io.IOException;
import java.io.InputStream;
import java.util.List;
import java.util.Map;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/** The calls by which the leader tells a node which data a moved slot has there. */
public final class RecordedSources {
  private record Slot(@Nullable String serviceId, long number, @Nullable List<Source> own) {}

  private static final NodeCall<Slot> CALL =
      NodeCall.of(Routes.Access.MANAGERS, "used-sources/forget", CommandFormat.HELD_FILES)
          .withJson(Slot.class);

  private record Copies(@Nullable String serviceId, long number, @Nullable List<String> volumes) {}

  private static final NodeCall<Copies> ADD =
      NodeCall.of(Routes.Access.MANAGERS, "used-sources/add", CommandFormat.HELD_FILES)
          .withJson(Copies.class);

  private RecordedSources() {}

  /** Registers the node's side. */
  public static void addTo(Routes routes, Supplier<ContainerSupervisor> containers) {
    CALL.serve(
        routes,
        (exchange, slot) -> {
          if (slot == null || slot.serviceId == null || slot.own == null) {
            throw new ApiException(400, "invalid request: expected a service ID and sources");
          }
          containers.get().acceptSources(slot.serviceId, slot.number, slot.own);
          exchange.respond(200, Map.of());
        });
    ADD.serve(
        routes,
        (exchange, copies) -> {
          if (copies == null || copies.serviceId == null || copies.volumes == null) {
            throw new ApiException(400, "invalid request: expected a service ID and volumes");
          }
          containers.get().recordCopies(copies.serviceId, copies.number, copies.volumes);
          exchange.respond(200, Map.of());
        });
  }

  /** Makes the node notice if a slot's copied volumes vanish before a task has run on them. */
  public static void add(
      ClusterAccess cluster, NodeRecord node, String serviceId, long slot, List<String> volumes)
      throws IOException, InterruptedException {
    try (InputStream response =
        ADD.open(cluster.nodes(), node, new Copies(serviceId, slot, volumes), NodeReader.LIMIT)) {
      var _ = response.readNBytes(1024);
    }
  }

  /**
   * Makes the node start the slot with whatever it has in the slot's sources. A node of meshd 0.9
   * is not asked; its rejection of a task says how to create the missing source.
   *
   * @param own the mounts with the slot's own data, whose sources the node goes on protecting
   * @throws IOException with a complete sentence if the node has not confirmed it
   */
  public static void forget(
      ClusterAccess cluster,
      NodeRecord node,
      String serviceId,
      long slot,
      List<Containers.Mount> own)
      throws IOException, InterruptedException {
    if (node.knows(CommandFormat.HELD_FILES)) {
      List<Source> sources = own.stream().filter(UsedSources::covers).map(Source::of).toList();
      try (InputStream response =
          CALL.open(cluster.nodes(), node, new Slot(serviceId, slot, sources), NodeReader.LIMIT)) {
        var _ = response.readNBytes(1024); // reaches the end, so that the connection is reused
      }
    }
  }
}
