package io.meshd.daemon.rest.service;

import io.meshd.api.OneOffs;
import io.meshd.api.Paths;
import io.meshd.api.Services;
import io.meshd.api.TaskState;
import io.meshd.daemon.cluster.command.Ids;
import io.meshd.daemon.cluster.command.Proposer;
import io.meshd.daemon.cluster.control.ClusterAccess;
import io.meshd.daemon.cluster.orchestrate.OneOffPlacement;
import io.meshd.daemon.http.ApiException;
import io.meshd.daemon.http.Exchange;
import io.meshd.daemon.http.Routes;
import io.meshd.daemon.rest.request.Lookup;
import io.meshd.daemon.rest.request.RequestFields;
import io.meshd.daemon.state.ClusterState;
import io.meshd.daemon.state.OneOffSpec;
import io.meshd.daemon.state.Refusal;
import io.meshd.daemon.state.RegistryAuth;
import io.meshd.daemon.state.ServiceRecord;
import io.meshd.daemon.state.ServiceSpecs;
import io.meshd.daemon.state.TaskRecord;
import io.meshd.daemon.state.format.Command;
import java.time.Instant;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Creates and starts {@linkplain OneOffs one-off tasks}. Between the two calls the task's node
 * creates its container and the client attaches to that, so that no output is lost.
 */
record OneOffRoutes(ClusterAccess cluster, Ids ids) {
  void addTo(Routes routes) {
    cluster.add(routes, "POST", Paths.SLOT + "run", this::create);
    cluster.add(routes, "POST", Paths.TASK + "start", this::start);
  }

  private void create(Exchange exchange, Proposer proposer) {
    ClusterState state = proposer.state();
    String[] reference = exchange.param("id").split("\\.", 2);
    RequestFields fields = new RequestFields();
    ServiceRecord deployed =
        state.services().values().stream()
            .filter(one -> one.name().equals(reference[0]))
            .findAny()
            .orElse(null);
    ServiceRecord service = requested(exchange, fields, reference[0], deployed, state);
    if (!ServiceSpecs.container(service.spec())) {
      throw new ApiException(
          400,
          "the tasks of service %s are processes: use `meshctl exec`".formatted(service.name()));
    }
    Services.ServiceSpec job = OneOffSpec.of(service);
    OneOffPlacement.Place place;
    try {
      place =
          new OneOffPlacement(state, service, job, Instant.parse(cluster.now()))
              .find(reference.length > 1 ? reference[1] : null);
    } catch (Refusal e) {
      throw ClusterAccess.error(e.outcome(), false);
    }
    RegistryAuth login = new ServiceLogin(exchange, fields, service.spec()).choose(deployed);
    String id =
        ClusterAccess.propose(
            proposer,
            new Command.CreateOneOff(
                cluster.now(), ids.next(), job, place.slot(), place.nodeId(), login.orNull()));
    List<String> warnings = fields.warnings();
    exchange.respond(201, new Services.CreateResponse(id, warnings.isEmpty() ? null : warnings));
  }

  /** The service with the request's spec. That of a Compose project may not be deployed yet. */
  private static ServiceRecord requested(
      Exchange exchange,
      RequestFields fields,
      String name,
      @Nullable ServiceRecord deployed,
      ClusterState state) {
    ServiceRecord service =
        deployed == null
            ? ServiceRecord.unstored("", ServiceBody.created(exchange, fields, name, state))
            : deployed.with(ServiceBody.overridden(exchange, fields, deployed, state));
    if (!name.equals(service.name())) {
      throw new ApiException(400, "the spec must have the name of the service in the path");
    }
    return service;
  }

  private void start(Exchange exchange, Proposer proposer) {
    TaskRecord task = Lookup.task(proposer.state(), exchange.param("id"));
    if (!task.oneOff() || !task.reachable() || task.status().containerId() == null) {
      throw new ApiException(409, "task %s is not waiting for its start".formatted(task.name()));
    }
    ClusterAccess.propose(
        proposer,
        new Command.SetDesiredState(cluster.now(), List.of(task.id()), TaskState.RUNNING));
    exchange.respond(204, null);
  }

  /** Stops the one-off tasks that have this service ID. */
  static void remove(ClusterAccess cluster, Proposer proposer, String serviceId) {
    List<String> tasks =
        proposer.state().tasks().values().stream()
            .filter(task -> task.serviceId().equals(serviceId))
            .map(TaskRecord::id)
            .sorted()
            .toList();
    if (tasks.isEmpty()) {
      throw new ApiException(404, "service %s not found".formatted(serviceId));
    }
    ClusterAccess.propose(
        proposer, new Command.SetDesiredState(cluster.now(), tasks, TaskState.REMOVE));
  }
}
