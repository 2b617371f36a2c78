package io.meshd.daemon.rest.service;

import io.meshd.daemon.cluster.command.Ids;
import io.meshd.daemon.cluster.command.Proposer;
import io.meshd.daemon.cluster.control.ClusterAccess;
import io.meshd.daemon.http.Exchange;
import io.meshd.daemon.http.Routes;
import io.meshd.daemon.rest.network.PortSurvey;
import io.meshd.daemon.rest.request.SpecVersions;
import io.meshd.daemon.state.PayloadKind;
import java.security.SecureRandom;
import java.util.List;
import java.util.function.BiFunction;
import java.util.function.BooleanSupplier;

/** The routes of services and tasks, and of the secrets and configs that they use. */
public final class ServiceApi {
  private final RandomNames names = new RandomNames(new SecureRandom());
  private final ClusterAccess cluster;
  private final PortSurvey survey;
  private final SpecVersions versions;
  private final BooleanSupplier ownEngineAnswers;

  public ServiceApi(
      ClusterAccess cluster,
      PortSurvey survey,
      SpecVersions versions,
      BooleanSupplier ownEngineAnswers) {
    this.ownEngineAnswers = ownEngineAnswers;
    this.cluster = cluster;
    this.survey = survey;
    this.versions = versions;
  }

  public void addTo(Routes routes, Ids ids) {
    new ServiceRoutes(cluster, survey, versions, ids, names, ownEngineAnswers).addTo(routes);
    new TaskRoutes(cluster).addTo(routes);
    new DeployRoutes(cluster).addTo(routes);
    new RebalanceRoutes(cluster, ids).addTo(routes);
    new OneOffRoutes(cluster, ids).addTo(routes);
    AccessRoutes.register(routes, cluster);
    for (PayloadKind kind : PayloadKind.values()) {
      new PayloadRoutes(cluster, ids, kind).addTo(routes);
    }
  }

  /** The handler that creates a service, for the dry run of an import. */
  public ClusterAccess.OnLeader createService(Ids ids) {
    return new ServiceRoutes(
            cluster, survey.afterDockerSwarm(), versions, ids, names, ownEngineAnswers)
        ::create;
  }

  /** The handler that creates a secret or a config, for dry runs. */
  public ClusterAccess.OnLeader createPayload(Ids ids, PayloadKind kind) {
    return new PayloadRoutes(cluster, ids, kind)::create;
  }

  /** The handler that updates a service in a dry run, whose versions no client must get. */
  public ClusterAccess.OnLeader updateService() {
    return new ServiceUpdates(cluster, survey, new SpecVersions(), ownEngineAnswers)::updateByName;
  }

  /** The handler that undoes a service's last deploy in a dry run. */
  public ClusterAccess.OnLeader undoService() {
    return new ServiceUpdates(cluster, survey, new SpecVersions(), ownEngineAnswers)::undoByName;
  }

  /** The handler that updates a secret or a config in a dry run. */
  public ClusterAccess.OnLeader updatePayload(Ids ids, PayloadKind kind) {
    return new PayloadRoutes(cluster, ids, kind)::updateByName;
  }

  /** The handler that removes a service in a dry run. */
  public ClusterAccess.OnLeader removeService(Ids ids) {
    return new ServiceRoutes(cluster, survey, versions, ids, names, ownEngineAnswers)::removeByName;
  }

  /** Makes the response of {@code GET /services}. */
  public BiFunction<Exchange, Proposer, List<?>> listServices(Ids ids) {
    return new ServiceRoutes(cluster, survey, versions, ids, names, ownEngineAnswers)::list;
  }

  /** Makes the response of {@code GET /tasks}. */
  public BiFunction<Exchange, Proposer, List<?>> listTasks() {
    return new TaskRoutes(cluster)::list;
  }
}
