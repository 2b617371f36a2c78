package io.meshd.daemon.rest;

import com.google.common.collect.Sets;
import io.meshd.api.Availability;
import io.meshd.api.DryRuns;
import io.meshd.api.Json;
import io.meshd.api.NodeRole;
import io.meshd.api.Nodes;
import io.meshd.api.Paths;
import io.meshd.api.Services;
import io.meshd.daemon.cluster.command.Ids;
import io.meshd.daemon.cluster.command.Proposer;
import io.meshd.daemon.cluster.control.ClusterAccess;
import io.meshd.daemon.cluster.orchestrate.VolumeGroups;
import io.meshd.daemon.http.ApiException;
import io.meshd.daemon.http.Exchange;
import io.meshd.daemon.http.JsonBody;
import io.meshd.daemon.http.Routes;
import io.meshd.daemon.http.Routes.Access;
import io.meshd.daemon.rest.request.CallForClient;
import io.meshd.daemon.rest.system.HostFacts;
import io.meshd.daemon.state.ClusterState;
import io.meshd.daemon.state.CommandFormat;
import io.meshd.daemon.state.NodeRecord;
import io.meshd.daemon.state.Outcome;
import io.meshd.daemon.state.check.StateGrowth;
import io.meshd.daemon.state.format.Command;
import io.meshd.daemon.state.format.StateLimit;
import io.meshd.daemon.state.machine.StateMachine;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.Function;

/**
 * Says what becomes of calls that make networks, configs, secrets and services, without making
 * them: the calls' own handlers work on a copy of the state that nobody else sees. On a node in no
 * cluster they work on the state that {@code swarm init} would make there.
 */
final class DryRunRoutes {

  private final ClusterAccess cluster;
  private final HostFacts host;
  private final Map<String, Function<Ids, ClusterAccess.OnLeader>> handlers;

  /**
   * @param handlers by the calls' paths; they get the source of a new object's ID
   */
  DryRunRoutes(
      ClusterAccess cluster,
      HostFacts host,
      Map<String, Function<Ids, ClusterAccess.OnLeader>> handlers) {
    this.cluster = cluster;
    this.host = host;
    this.handlers = handlers;
  }

  void addTo(Routes routes) {
    routes.add(Access.LOCAL_AND_NODES, "POST", Paths.DRY_RUN, this::rehearse);
  }

  private void rehearse(Exchange exchange) throws Exception {
    if (cluster.control().localStatus().localNodeState().equals("inactive")) {
      DryRuns.Request request = read(exchange);
      answer(exchange, request, newCluster(request));
    } else {
      cluster.onManager(
          exchange,
          (call, proposer) -> answer(call, read(call), new StateMachine(proposer.state())),
          ClusterAccess.WORKER);
    }
  }

  private static DryRuns.Request read(Exchange exchange) {
    return JsonBody.readStrictly(exchange.body(), DryRuns.Request.class);
  }

  private void answer(Exchange exchange, DryRuns.Request request, StateMachine machine)
      throws Exception {
    Trial trial = new Trial(machine, new StateGrowth(), new TrialPayloads());
    Set<String> existing = machine.state().services().keySet();
    List<DryRuns.Answer> answers = new ArrayList<>();
    for (DryRuns.Call call : request.calls()) {
      answers.add(answer(exchange, call, trial));
    }
    ClusterState after = machine.state();
    Map<String, String> nodes =
        VolumeGroups.place(
            after,
            Sets.difference(after.services().keySet(), existing),
            Instant.parse(cluster.now()));
    for (int i = 0; i < answers.size(); i++) {
      answers.set(i, answers.get(i).on(nodes.get(request.calls().get(i).id())));
    }
    exchange.respond(200, answers);
  }

  private DryRuns.Answer answer(Exchange exchange, DryRuns.Call call, Trial trial)
      throws Exception {
    String path = call.path();
    Function<Ids, ClusterAccess.OnLeader> handler = handlers.get(path);
    if (handler == null) {
      throw new ApiException(400, "POST " + path + " is not supported in a dry run");
    }
    ClusterState before = trial.state();
    CallForClient made =
        CallForClient.post(exchange, path, Json.bytes(trial.payloads.complete(call, before)));
    try {
      handler.apply(call::id).handle(made, trial);
    } catch (ApiException e) {
      return new DryRuns.Answer(e.text(), null, null, null);
    }
    return new DryRuns.Answer(
        null,
        switch (made.answer()) {
          case Services.CreateResponse created -> created.warnings();
          case Services.UpdateResponse updated -> updated.warnings();
          case null, default -> null;
        },
        path.equals(DryRuns.UPDATE_SERVICE) || path.equals(DryRuns.UNDO_SERVICE)
            ? SpecDifference.of(call.body().path("Name").asText(), before, trial.state())
            : TrialPayloads.change(call, before, trial.state()),
        null);
  }

  /** The state of a new cluster of this node, which has a Docker Engine. */
  private StateMachine newCluster(DryRuns.Request request) {
    StateMachine machine = new StateMachine();
    String at = cluster.now();
    require(
        machine.apply(
            new Command.InitCluster(
                at,
                "cluster",
                "ingress",
                Objects.requireNonNullElse(request.addressPools(), List.of()),
                Objects.requireNonNullElse(request.subnetSize(), 0),
                0,
                "",
                "",
                null,
                null,
                null)));
    Map<String, String> labels = new TreeMap<>(CommandFormat.labels());
    labels.putAll(StateLimit.labels());
    labels.put(NodeRecord.DOCKER, Paths.API_VERSION);
    require(
        machine.apply(
            new Command.UpsertNode(
                at,
                "node",
                new Nodes.NodeSpec(
                    null, Map.of(), NodeRole.MANAGER.word(), Availability.ACTIVE.word()),
                new Nodes.NodeDescription(
                    host.hostname(),
                    new Nodes.Platform(host.architecture(), "linux"),
                    new Nodes.Resources(host.cpus() * 1_000_000_000L, host.memoryBytes()),
                    new Nodes.Engine(host.engineVersion(), labels)),
                "127.0.0.1",
                "127.0.0.1:2377")));
    return machine;
  }

  private static void require(Outcome outcome) {
    if (outcome instanceof Outcome.Refused refused) {
      throw ClusterAccess.error(refused, false);
    }
  }

  /** Applies commands to a state of its own, as a log with one manager would. */
  private record Trial(StateMachine machine, StateGrowth growth, TrialPayloads payloads)
      implements Proposer {
    @Override
    public Outcome propose(Command command) {
      int agreed = CommandFormat.agreed(state());
      if (command.format() > agreed) {
        return CommandFormat.tooNew(command.format(), state());
      }
      StateGrowth.Admission admission = growth.admit(state(), command);
      growth.release(admission);
      Outcome.Refused refusal = admission.refusal();
      Outcome outcome = refusal == null ? machine.apply(command) : refusal;
      if (outcome instanceof Outcome.Done && command instanceof Command.CreateService create) {
        growth.reserveTasks(state(), create.spec());
      }
      return outcome;
    }

    @Override
    public boolean confirm() {
      return true;
    }

    @Override
    public ClusterState state() {
      return machine.state();
    }
  }
}
