package io.meshd.daemon.rest.service;

import com.fasterxml.jackson.databind.JsonNode;
import io.meshd.api.Deploys;
import io.meshd.api.FixedText;
import io.meshd.api.PlainText;
import io.meshd.api.Services;
import io.meshd.api.settings.ComposeLabels;
import io.meshd.daemon.cluster.command.Proposer;
import io.meshd.daemon.cluster.control.ClusterAccess;
import io.meshd.daemon.cluster.control.DeployTicket;
import io.meshd.daemon.http.ApiException;
import io.meshd.daemon.http.Exchange;
import io.meshd.daemon.rest.network.PortSurvey;
import io.meshd.daemon.rest.request.LabelSettings;
import io.meshd.daemon.rest.request.Lookup;
import io.meshd.daemon.rest.request.RequestFields;
import io.meshd.daemon.rest.request.SpecVersions;
import io.meshd.daemon.rest.source.VanishedSources;
import io.meshd.daemon.state.ClusterState;
import io.meshd.daemon.state.NodeRecord;
import io.meshd.daemon.state.Outcome;
import io.meshd.daemon.state.RegistryAuth;
import io.meshd.daemon.state.ServiceRecord;
import io.meshd.daemon.state.ServiceSpecs;
import io.meshd.daemon.state.format.Command;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.function.BooleanSupplier;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/** Handles the calls that update a service or roll it back. */
record ServiceUpdates(
    ClusterAccess cluster,
    PortSurvey survey,
    SpecVersions versions,
    BooleanSupplier ownEngineAnswers) {

  /**
   * Refuses a container service when no node has a Docker Engine. One that has just started is not
   * in the state yet, so this node asks its own.
   */
  void requireEngine(Services.ServiceSpec spec, ClusterState state) {
    if (ServiceSpecs.container(spec)
        && state.nodes().values().stream().noneMatch(NodeRecord::runsContainers)
        && !ownEngineAnswers.getAsBoolean()) {
      throw ClusterAccess.refused(
          Outcome.Reason.FAILED_PRECONDITION,
          "no node of this swarm has a Docker Engine, which is required to run an image: start"
              + " one, or use --runtime process with a command");
    }
  }

  void update(Exchange exchange, Proposer proposer) throws InterruptedException {
    long version = ClusterAccess.version(exchange, "service");
    ServiceRecord service = Lookup.service(proposer.state(), exchange.param("id"));
    update(exchange, proposer, service, version, exchange.query("rollback"));
  }

  private void update(
      Exchange exchange,
      Proposer proposer,
      ServiceRecord service,
      long version,
      @Nullable String rollback)
      throws InterruptedException {
    Services.ServiceSpec spec;
    Services.ServiceSpec previous = service.rollbackSpec();
    String why = null;
    RegistryAuth auth = null;
    RequestFields fields = new RequestFields();
    if (rollback == null || rollback.isEmpty() || rollback.equals("none")) {
      spec = ServiceBody.updated(exchange, fields, service, proposer.state());
      auth = new ServiceLogin(exchange, fields, spec).replacement(service);
    } else if (rollback.equals(Deploys.ROLLBACK)) {
      spec = ServiceEdit.of(DeployReversal.spec(service), service.spec(), proposer.state());
      auth = DeployReversal.login(service, spec);
      why = FixedText.ROLLBACK_BY_USER.text();
    } else if (!rollback.equals("previous")) {
      throw new ApiException(400, "unrecognized rollback option " + rollback);
    } else if (previous == null) {
      throw ClusterAccess.refused(
          Outcome.Reason.FAILED_PRECONDITION,
          "service %s does not have a previous spec".formatted(service.id()));
    } else if (ComposeLabels.stoppedFor(service.spec()) != null) {
      // The previous spec lacks the label, so an older version would start.
      throw ClusterAccess.refused(
          Outcome.Reason.FAILED_PRECONDITION, ComposeLabels.whyStoppedFor(service.spec()));
    } else {
      // The previous spec may have labels that an earlier meshd stored without reading them.
      spec =
          ServiceEdit.of(
              ComposeLabels.withStopOf(
                  LabelSettings.apply(previous, previous, fields::warn), service.spec()),
              previous,
              proposer.state());
      why = FixedText.ROLLBACK_BY_USER.text();
    }
    // Existing containers wait for an Engine that is down; a process would be replaced by nothing.
    if (!ServiceSpecs.container(service.spec())) {
      requireEngine(spec, proposer.state());
    }
    List<String> dataWarnings =
        new DataChecks(proposer.state(), Instant.parse(cluster.now())).check(service, spec);
    survey.refuseTaken(spec, service.ports(), proposer.state());
    VanishedSources.refuse(cluster, proposer.state(), service, spec, why != null);
    String rolledBack = why;
    String deploy = why == null ? ServiceRoutes.deploy(exchange) : null;
    RegistryAuth credentials = auth;
    Command.Release release =
        DeployReversal.classify(
            service, spec, Deploys.ROLLBACK.equals(rollback), deploy, proposer.state());
    try {
      versions.propose(
          proposer,
          service.id(),
          version,
          state -> Lookup.service(state, service.id()).version(),
          newest ->
              new Command.UpdateService(
                  cluster.now(),
                  service.id(),
                  newest,
                  spec,
                  rolledBack,
                  credentials,
                  deploy,
                  DeployTicket.number(exchange),
                  release));
    } catch (ApiException e) {
      ClusterState state = proposer.state();
      long newest = state.services().getOrDefault(service.id(), service).version();
      Function<Services.ServiceSpec, Command> command =
          one ->
              new Command.UpdateService(
                  cluster.now(), service.id(), newest, one, rolledBack, credentials);
      throw new RefusedLabels(state, spec, command).explain(e);
    }
    List<String> warnings = new ArrayList<>(fields.warnings());
    warnings.addAll(RequestFields.printable(PlacementWarnings.of(spec, proposer.state())));
    warnings.addAll(warnings(service, proposer.state()));
    warnings.addAll(SourceWarning.of(service, proposer.state()));
    warnings.addAll(AwaitedJobWarning.of(service.id(), proposer.state()));
    warnings.addAll(EgressWarnings.of(spec, service.spec()));
    warnings.addAll(dataWarnings);
    warnings.addAll(
        RequestFields.printable(
            StackedReplicas.warnings(service, proposer.state(), Instant.parse(cluster.now()))));
    warnings.addAll(
        RequestFields.printable(
            StopFirstWarning.of(service, proposer.state(), Instant.parse(cluster.now()))));
    warnings.addAll(SocketLabelCheck.warnings(spec, service.spec()));
    if (ComposeLabels.isStopped(service.spec()) && ComposeLabels.isStopped(spec)) {
      warnings.add(
          PlainText.line(
              "service %s stays stopped until %s or a deploy"
                  .formatted(service.name(), ComposeLabels.howToStart(spec))));
    }
    exchange.respond(200, new Services.UpdateResponse(warnings.isEmpty() ? null : warnings));
  }

  /** Updates the newest version of the service that the body names. */
  void updateByName(Exchange exchange, Proposer proposer) throws InterruptedException {
    ServiceRecord service = named(exchange, proposer);
    update(exchange, proposer, service, service.version(), null);
  }

  /** Undoes the last deploy of the service that the body names. */
  void undoByName(Exchange exchange, Proposer proposer) throws InterruptedException {
    ServiceRecord service = named(exchange, proposer);
    update(exchange, proposer, service, service.version(), Deploys.ROLLBACK);
  }

  private static ServiceRecord named(Exchange exchange, Proposer proposer) {
    return Lookup.service(proposer.state(), exchange.json(JsonNode.class).path("Name").asText());
  }

  /** Warns that all tasks are replaced for a published port, which Swarm's users do not expect. */
  private static List<String> warnings(ServiceRecord old, ClusterState state) {
    ServiceRecord now = state.services().get(old.id());
    boolean unexpected =
        now != null
            && now.jobStatus() == null
            && ServiceSpecs.networks(now.spec()).isEmpty()
            && now.specVersion() != old.specVersion()
            && now.spec().taskTemplate().equals(old.spec().taskTemplate())
            && now.ports().stream()
                .filter(ServiceSpecs::host)
                .toList()
                .equals(old.ports().stream().filter(ServiceSpecs::host).toList());
    return unexpected
        ? List.of(
            "the tasks of service "
                + old.name()
                + " are not on a network that a published port can reach: a rolling update"
                + " replaces them with tasks on the ingress network")
        : List.of();
  }
}
