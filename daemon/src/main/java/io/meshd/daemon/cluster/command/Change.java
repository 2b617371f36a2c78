package io.meshd.daemon.cluster.command;

import com.fasterxml.jackson.databind.JsonNode;
import io.meshd.api.Json;
import io.meshd.api.Paths;
import io.meshd.daemon.http.Exchange;
import io.meshd.daemon.http.JsonBody;
import io.meshd.daemon.state.ClusterState;
import io.meshd.daemon.state.EndpointRecord;
import io.meshd.daemon.state.NetworkRecord;
import io.meshd.daemon.state.NodeLocalNetwork;
import io.meshd.daemon.state.NodeRecord;
import io.meshd.daemon.state.PayloadRecord;
import io.meshd.daemon.state.ServiceRecord;
import io.meshd.daemon.state.TaskRecord;
import io.meshd.daemon.state.format.Command;
import java.io.IOException;
import java.net.URLDecoder;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;
import org.pcollections.PMap;

/**
 * A requested change as the audit log names it.
 *
 * @param verb create, update, remove, join and the like
 * @param kind network, service, stack, node, secret, config, swarm, join-token, unlock-key or
 *     endpoint
 * @param name empty where the object has none, or it is unknown
 * @param id empty where it is unknown
 * @param service for which an endpoint is attached or a one-off task created; otherwise empty
 */
public record Change(String verb, String kind, String name, String id, String service) {
  public Change(String verb, String kind, String name, String id) {
    this(verb, kind, name, id, "");
  }

  /** Describes a command; {@code before} is the state to look names up in. */
  static Change of(Command command, ClusterState before) {
    return switch (command) {
      case Command.InitCluster c -> new Change("init", "swarm", "", c.clusterId());
      case Command.TakeOver _ -> new Change("init", "swarm", "", before.clusterId());
      case Command.BeginTerm _ -> new Change("report", "swarm", "", before.clusterId());
      case Command.RestoreState _ -> new Change("restore", "swarm", "", "");
      case Command.UpdateCluster _ -> new Change("update", "swarm", "", before.clusterId());
      case Command.RequestKeyRotation _ -> new Change("rotate", "keys", "", before.clusterId());
      case Command.AdvanceKeyRotation _ -> new Change("advance", "keys", "", before.clusterId());
      case Command.RotateAuthority _ -> new Change("rotate", "ca", "", before.clusterId());
      case Command.FinishAuthority _ -> new Change("finish", "ca", "", before.clusterId());
      case Command.DescribeNode c -> node("report", before, c.nodeId());
      case Command.SetUnlockKey c ->
          new Change(c.key() == null ? "remove" : "rotate", "unlock-key", "", before.clusterId());
      case Command.RotateToken c ->
          new Change("rotate", "join-token", c.role(), before.clusterId());
      case Command.UpsertNode c ->
          new Change("join", "node", c.description().hostname(), c.nodeId());
      case Command.SetNodeStatus c -> node("report", before, c.nodeId());
      case Command.UpdateNodeSpec c -> node("update", before, c.nodeId());
      case Command.RemoveNode c -> node("remove", before, c.nodeId());
      case Command.CreateNetwork c -> new Change("create", "network", c.request().name(), c.id());
      case Command.RemoveNetwork c ->
          named("remove", "network", before.networks(), NetworkRecord::name, c.network());
      case Command.SetDefaultPolicy c ->
          named("update", "network", before.networks(), NetworkRecord::name, c.network());
      case Command.RemoveIngress c ->
          named("remove", "network", before.networks(), NetworkRecord::name, c.network());
      case Command.CreateNodeLocalNetwork c ->
          new Change("create", "network", c.request().name(), c.id());
      case Command.RemoveNodeLocalNetwork c ->
          named("remove", "network", before.nodeLocalNetworks(), NodeLocalNetwork::name, c.id());
      case Command.AdoptNetwork c -> new Change("adopt", "network", c.name(), c.id());
      case Command.FollowServices c ->
          named("update", "network", before.networks(), NetworkRecord::name, c.network());
      case Command.CreateService c -> new Change("create", "service", c.spec().name(), c.id());
      case Command.UpdateService c ->
          service(c.rollback() == null ? "update" : "rollback", before, c.service());
      case Command.SetVolumeHomes c -> service("rebalance", before, c.serviceId());
      case Command.BeginMove c -> service("move", before, c.serviceId());
      case Command.EndMove c ->
          service(c.cancel() ? "cancel-move" : "finish-move", before, c.serviceId());
      case Command.ForgetVolumes c ->
          named("forget-volumes", "node", before.nodes(), NodeRecord::hostname, c.nodeId());
      case Command.BeginDeploy c -> new Change("begin-deploy", "stack", c.stack(), "");
      case Command.AnnounceRelease c -> new Change("announce-release", "stack", c.stack(), "");
      case Command.RequestPulls c -> service("report", before, c.serviceId());
      case Command.ReportPull c -> service("report", before, c.result().serviceId());
      case Command.SetUpdateStatus c -> service("report", before, c.serviceId());
      case Command.RemoveService c -> service("remove", before, c.service());
      case Command.CreateTasks c -> service("create-tasks", before, c.serviceId());
      case Command.CreateOneOff c -> new Change("create", "task", "", c.id(), c.spec().name());
      case Command.AssignTasks _ -> new Change("assign", "tasks", "", "");
      case Command.SetDesiredState c -> desiredState(before, c);
      case Command.ReportTasks _ -> new Change("report", "tasks", "", "");
      case Command.RemoveTasks _ -> new Change("remove", "tasks", "", "");
      case Command.AttachEndpoint c ->
          new Change(
              "attach",
              "endpoint",
              c.name() == null ? "" : c.name(),
              c.id(),
              c.service() == null ? "" : service("", before, c.service()).name());
      case Command.AttachContainer c -> new Change("attach", "endpoint", "", c.id());
      case Command.NameContainers _ -> new Change("name", "endpoints", "", "");
      case Command.CreatePayload c ->
          new Change(
              c.replaces() == null ? "create" : "replace", c.kind().noun(), c.name(), c.id());
      case Command.AddPayloadPart c -> payload("add-part", "payload", before, c.id());
      case Command.UpdatePayload c -> payload("update", c.kind().noun(), before, c.id());
      case Command.RemovePayload c -> payload("remove", c.kind().noun(), before, c.id());
      case Command.DetachEndpoint c ->
          named("detach", "endpoint", before.endpoints(), EndpointRecord::name, c.endpoint());
    };
  }

  /** Names the one-off tasks that a user starts or removes. */
  private static Change desiredState(ClusterState state, Command.SetDesiredState command) {
    TaskRecord task =
        command.taskIds().isEmpty() ? null : state.tasks().get(command.taskIds().getFirst());
    if (task == null || !task.oneOff()) {
      return new Change("update", "tasks", "", "");
    }
    return command.desiredState().terminal()
        ? new Change("remove", "service", task.serviceId(), "")
        : new Change("start", "task", task.name(), task.id());
  }

  private static Change node(String verb, ClusterState state, String reference) {
    return named(verb, "node", state.nodes(), NodeRecord::hostname, reference);
  }

  private static Change service(String verb, ClusterState state, String reference) {
    return named(verb, "service", state.services(), ServiceRecord::name, reference);
  }

  private static Change payload(String verb, String kind, ClusterState state, String reference) {
    return named(verb, kind, state.payloads().records(), PayloadRecord::name, reference);
  }

  private static <V> Change named(
      String verb, String kind, PMap<String, V> all, Function<V, String> name, String reference) {
    @Nullable V found = all.get(reference);
    return found == null
        ? new Change(verb, kind, reference, "")
        : new Change(verb, kind, name.apply(found), reference);
  }

  /**
   * Describes a request that was refused before it became a command, by its path ({@code
   * /services/web/update}) and the {@code Name} in its body.
   */
  public static Change of(Exchange exchange) {
    String path = exchange.path();
    List<String> parts =
        List.of(
            (path.startsWith(Paths.MESH) ? path.substring(Paths.MESH.length()) : path)
                .substring(1)
                .split("/", -1));
    String first = parts.getFirst();
    String kind = first.endsWith("s") ? first.substring(0, first.length() - 1) : first;
    String last = parts.getLast();
    boolean delete = exchange.method().equals("DELETE");
    if (delete) {
      return new Change(kind.equals("endpoint") ? "detach" : "remove", kind, decoded(last), "");
    }
    if (parts.size() == 1) {
      return kind.equals("endpoint")
          ? new Change("attach", kind, inBody(exchange, "Name"), "", inBody(exchange, "Service"))
          : new Change("update", kind, inBody(exchange, "Name"), "");
    }
    return parts.size() == 2
        ? new Change(last, kind, inBody(exchange, "Name"), "")
        : new Change(last, kind, decoded(parts.get(1)), "");
  }

  private static String decoded(String part) {
    try {
      return URLDecoder.decode(part.replace("+", "%2B"), StandardCharsets.UTF_8);
    } catch (IllegalArgumentException _) {
      return part;
    }
  }

  private static String inBody(Exchange exchange, String field) {
    try {
      JsonNode body = Json.MAPPER.readTree(exchange.body());
      return body == null ? "" : JsonBody.field(body, field).asText("");
    } catch (IOException _) {
      return "";
    }
  }
}
