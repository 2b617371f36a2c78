package io.meshd.daemon.rest.service;

import com.fasterxml.jackson.databind.JsonNode;
import io.meshd.api.OneOffs;
import io.meshd.api.Paths;
import io.meshd.api.Services;
import io.meshd.daemon.cluster.command.Ids;
import io.meshd.daemon.cluster.command.Proposer;
import io.meshd.daemon.cluster.control.ClusterAccess;
import io.meshd.daemon.cluster.control.DeployTicket;
import io.meshd.daemon.http.ApiException;
import io.meshd.daemon.http.Exchange;
import io.meshd.daemon.http.Routes;
import io.meshd.daemon.rest.network.PortSurvey;
import io.meshd.daemon.rest.request.Filters;
import io.meshd.daemon.rest.request.Lookup;
import io.meshd.daemon.rest.request.RequestFields;
import io.meshd.daemon.rest.request.SpecVersions;
import io.meshd.daemon.state.ClusterState;
import io.meshd.daemon.state.CommandFormat;
import io.meshd.daemon.state.Outcome;
import io.meshd.daemon.state.RegistryAuth;
import io.meshd.daemon.state.ServiceRecord;
import io.meshd.daemon.state.ServiceSpecs;
import io.meshd.daemon.state.TaskRecord;
import io.meshd.daemon.state.VolumeHome;
import io.meshd.daemon.state.format.Command;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.BooleanSupplier;
import java.util.function.Function;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/** {@code /services}, except their logs. */
final class ServiceRoutes {
  private static final Set<String> FILTERS = Set.of("id", "name", "label", "mode", "runtime");

  private static final Set<String> MODES =
      Set.of("replicated", "global", "replicated-job", "global-job");

  private final ClusterAccess cluster;
  private final PortSurvey survey;
  private final SpecVersions versions;
  private final Ids ids;
  private final RandomNames names;
  private final ServiceUpdates updates;

  ServiceRoutes(
      ClusterAccess cluster,
      PortSurvey survey,
      SpecVersions versions,
      Ids ids,
      RandomNames names,
      BooleanSupplier ownEngineAnswers) {
    updates = new ServiceUpdates(cluster, survey, versions, ownEngineAnswers);
    this.cluster = cluster;
    this.survey = survey;
    this.versions = versions;
    this.ids = ids;
    this.names = names;
  }

  void addTo(Routes routes) {
    cluster.add(
        routes,
        "GET",
        Paths.SERVICES,
        (exchange, proposer) -> exchange.respond(200, list(exchange, proposer)));
    cluster.add(routes, "GET", Paths.SERVICES + "/{id}", this::inspect);
    addChange(routes, "/create", this::create);
    addChange(routes, "/{id}/update", updates::update);
    cluster.add(routes, "DELETE", Paths.SERVICES + "/{id}", this::remove);
    cluster.add(routes, "POST", Paths.IMPORT_SERVICE, this::importService);
  }

  private void importService(Exchange exchange, Proposer proposer) throws InterruptedException {
    create(exchange, proposer, ImportedHomes.read(exchange, proposer.state()));
  }

  /** Adds a call with a spec, which this node checks before an older leader can get it. */
  private void addChange(Routes routes, String path, ClusterAccess.OnLeader handler) {

    routes.add(
        Routes.Access.LOCAL_AND_NODES,
        "POST",
        Paths.SERVICES + path,
        exchange -> {
          if (cluster.control().localStatus().manager()) {
            ClusterAccess.requireSupportedManagers(cluster.control().state());
          }
          cluster.onManager(exchange, handler, ClusterAccess.WORKER);
        });
  }

  List<Services.Service> list(Exchange exchange, Proposer proposer) {
    Filters filters = Filters.of(exchange, FILTERS);
    for (String mode : filters.get("mode")) {
      if (!MODES.contains(mode)) {
        throw new ApiException(400, "Invalid mode filter: '" + mode + "'");
      }
    }
    ClusterState state = versions.read(proposer.state());
    boolean status = exchange.flag("status");
    boolean undo =
        exchange.flag("undo") && CommandFormat.agreed(state) >= CommandFormat.UNDO_POINTS;
    Map<String, List<TaskRecord>> tasks =
        status
            ? state.tasks().values().stream().collect(Collectors.groupingBy(TaskRecord::serviceId))
            : Map.of();
    Map<String, String> problems = cluster.control().schedulingProblems();
    return state.services().values().stream()
        .filter(service -> matches(service, filters))
        .sorted(Comparator.comparing(ServiceRecord::createdAt))
        .map(
            service ->
                status
                    ? ServiceView.withStatus(
                        service,
                        tasks.getOrDefault(service.id(), List.of()),
                        state,
                        problems,
                        Instant.parse(cluster.now()))
                    : ServiceView.of(service, false, state, problems, Instant.parse(cluster.now())))
        .map(view -> withTime(view, exchange))
        .map(view -> undo ? ServiceView.withUndo(view, Lookup.service(state, view.id())) : view)
        .toList();
  }

  private static boolean matches(ServiceRecord service, Filters filters) {
    return filters.any("id", service.id()::startsWith)
        && filters.any("name", service.name()::startsWith)
        && filters.any("mode", ServiceSpecs.mode(service.spec())::equals)
        && filters.any("runtime", runtime -> runs(service.spec(), runtime))
        && filters.swarmLabels("label", service.spec().labels());
  }

  /** Processes are found as containers too, as Docker's clients know no others. */
  private static boolean runs(Services.ServiceSpec spec, String runtime) {
    return runtime.equals("container")
        || (runtime.equals(Services.TaskSpec.PROCESS) && !ServiceSpecs.container(spec));
  }

  private void inspect(Exchange exchange, Proposer proposer) {
    ClusterState state = versions.read(proposer.state());
    ServiceRecord service = Lookup.service(state, exchange.param("id"));
    exchange.respond(
        200,
        withTime(
            ServiceView.of(
                service,
                exchange.flag("insertDefaults"),
                state,
                cluster.control().schedulingProblems(),
                Instant.parse(cluster.now())),
            exchange));
  }

  private Services.Service withTime(Services.Service view, Exchange exchange) {
    return exchange.flag("time") ? ServiceView.withTime(view, cluster.now()) : view;
  }

  /** The ID of the deploy that the call is part of; null for none. */
  static @Nullable String deploy(Exchange exchange) {
    String id = exchange.query("deploy");
    if (id != null && !id.matches("[a-z0-9-]{1,64}")) {
      throw new ApiException(
          400, "invalid deploy ID: use up to 64 lower-case letters, digits and hyphens");
    }
    return id;
  }

  void create(Exchange exchange, Proposer proposer) throws InterruptedException {
    create(exchange, proposer, null);
  }

  private void create(
      Exchange exchange, Proposer proposer, @Nullable Map<Long, VolumeHome> imported)
      throws InterruptedException {
    RequestFields fields = new RequestFields();
    Services.ServiceSpec spec =
        ServiceBody.created(exchange, fields, names.next(), proposer.state());
    requireName(spec.name(), proposer.state());
    updates.requireEngine(spec, proposer.state());
    survey.refuseTaken(spec, List.of(), proposer.state());
    RegistryAuth auth = new ServiceLogin(exchange, fields, spec).choose(null).orNull();
    String id = ids.next();
    DataChecks data = new DataChecks(proposer.state(), Instant.parse(cluster.now()));
    ServiceRecord planned = ServiceRecord.unstored(id, spec);
    // An imported service has run beside the other writers of its volumes already.
    List<String> dataWarnings = imported == null ? data.check(planned) : List.of();
    Map<Long, VolumeHome> homes = imported == null ? data.chosenHomes(exchange, planned) : imported;
    String deploy = deploy(exchange);
    Function<Services.ServiceSpec, Command> command =
        one ->
            new Command.CreateService(
                cluster.now(), id, one, auth, homes, deploy, DeployTicket.number(exchange));
    try {
      ClusterAccess.propose(proposer, command.apply(spec));
    } catch (ApiException e) {
      throw new RefusedLabels(proposer.state(), spec, command).explain(e);
    }
    List<String> warnings = new ArrayList<>(fields.warnings());
    warnings.addAll(RequestFields.printable(PlacementWarnings.of(spec, proposer.state())));
    warnings.addAll(EgressWarnings.of(spec, null));
    warnings.addAll(dataWarnings);
    warnings.addAll(AwaitedJobWarning.of(id, proposer.state()));
    exchange.respond(201, new Services.CreateResponse(id, warnings.isEmpty() ? null : warnings));
  }

  /**
   * Refuses a name that differs from another service's only in case, as DNS ignores case. The state
   * allows such names, which older clusters may have, and itself refuses only an equal name.
   */
  private static void requireName(String name, ClusterState state) {
    for (ServiceRecord service : state.services().values()) {
      if (service.name().equalsIgnoreCase(name) && !service.name().equals(name)) {
        throw ClusterAccess.refused(
            Outcome.Reason.ALREADY_EXISTS,
            "name conflicts with an existing object: service %s already exists"
                .formatted(service.name()));
      }
    }
  }

  private void remove(Exchange exchange, Proposer proposer) {
    remove(exchange, proposer, exchange.param("id"));
  }

  /** Removes the service that the body names. */
  void removeByName(Exchange exchange, Proposer proposer) {
    remove(exchange, proposer, exchange.json(JsonNode.class).path("Name").asText());
  }

  private void remove(Exchange exchange, Proposer proposer, String reference) {
    if (OneOffs.is(reference)) {
      OneOffRoutes.remove(cluster, proposer, reference);
    } else {
      ServiceRecord service = Lookup.service(proposer.state(), reference);
      ClusterAccess.propose(proposer, new Command.RemoveService(cluster.now(), service.id()));
    }
    exchange.respond(200, null);
  }
}
