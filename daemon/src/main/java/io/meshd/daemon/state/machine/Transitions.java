package io.meshd.daemon.state.machine;

import io.meshd.daemon.state.CommandFormat;
import io.meshd.daemon.state.format.Command;

/** Dispatches each command to the method that applies it. */
final class Transitions {
  private Transitions() {}

  /**
   * @return the ID of the created or changed object; empty for batches
   * @throws Refusal when the command is refused
   */
  static String apply(Draft draft, Command command) {
    if (command instanceof Command.RestoreState restore) {
      return RestoredState.apply(draft, restore);
    }
    if (!(command instanceof Command.InitCluster)) {
      draft.requireCluster();
    }
    RuleSupport.check(draft, command);
    abandonNodes(draft);
    String id = change(draft, command);
    if (command instanceof Command.SetNodeStatus) {
      abandonNodes(draft);
    }
    NodeNumbers.complete(draft);
    ServiceAddresses.freeUnreached(draft);
    PayloadTransitions.collect(draft);
    HistoryTransitions.noteUserChange(draft, command);
    draft.recordFormat();
    return id;
  }

  private static void abandonNodes(Draft draft) {
    if (draft.means(CommandFormat.GONE_NODES) && AbandonedNodes.mark(draft)) {
      NodeAddresses.takeFreed(draft);
    }
  }

  private static String change(Draft draft, Command command) {
    return switch (command) {
      case Command.InitCluster c -> ClusterTransitions.init(draft, c);
      case Command.RotateAuthority c -> ClusterTransitions.rotateAuthority(draft, c);
      case Command.FinishAuthority c -> ClusterTransitions.finishAuthority(draft, c);
      case Command.DescribeNode c -> NodeTransitions.describe(draft, c);
      case Command.RotateToken c -> ClusterTransitions.rotate(draft, c);
      case Command.SetUnlockKey c -> ClusterTransitions.lock(draft, c);
      case Command.UpdateCluster c -> ClusterTransitions.update(draft, c);
      case Command.RequestKeyRotation c -> KeyTransitions.request(draft, c);
      case Command.AdvanceKeyRotation c -> KeyTransitions.advance(draft, c);
      case Command.RestoreState c -> RestoredState.apply(draft, c);
      case Command.TakeOver c -> NodeTransitions.takeOver(draft, c);
      case Command.BeginTerm c -> HistoryTransitions.begin(draft, c);
      case Command.UpsertNode c -> NodeTransitions.upsert(draft, c);
      case Command.SetNodeStatus c -> NodeTransitions.setStatus(draft, c);
      case Command.UpdateNodeSpec c -> NodeTransitions.updateSpec(draft, c);
      case Command.RemoveNode c -> NodeTransitions.remove(draft, c);
      case Command.CreateNetwork c -> NetworkTransitions.create(draft, c);
      case Command.RemoveNetwork c -> NetworkTransitions.remove(draft, c);
      case Command.SetDefaultPolicy c -> NetworkTransitions.setDefaultPolicy(draft, c);
      case Command.RemoveIngress c -> NetworkTransitions.removeIngress(draft, c);
      case Command.CreateNodeLocalNetwork c -> NodeLocalTransitions.create(draft, c);
      case Command.RemoveNodeLocalNetwork c -> NodeLocalTransitions.remove(draft, c);
      case Command.AdoptNetwork c -> AdoptionTransitions.adopt(draft, c);
      case Command.FollowServices c -> AdoptionTransitions.follow(draft, c);
      case Command.CreateService c -> ServiceTransitions.create(draft, c);
      case Command.UpdateService c -> ServiceTransitions.update(draft, c);
      case Command.SetUpdateStatus c -> ServiceTransitions.setUpdateStatus(draft, c);
      case Command.SetVolumeHomes c -> PlacementTransitions.setHomes(draft, c);
      case Command.BeginMove c -> PlacementTransitions.beginMove(draft, c);
      case Command.EndMove c -> PlacementTransitions.endMove(draft, c);
      case Command.ForgetVolumes c -> PlacementTransitions.forgetVolumes(draft, c);
      case Command.RequestPulls c -> PlacementTransitions.requestPulls(draft, c);
      case Command.ReportPull c -> PlacementTransitions.reportPull(draft, c);
      case Command.BeginDeploy c -> DeployTransitions.begin(draft, c);
      case Command.AnnounceRelease c -> DeployTransitions.announce(draft, c);
      case Command.RemoveService c -> ServiceTransitions.remove(draft, c);
      case Command.CreateTasks c -> TaskTransitions.create(draft, c);
      case Command.CreateOneOff c -> OneOffTransitions.create(draft, c);
      case Command.AssignTasks c -> TaskTransitions.assign(draft, c);
      case Command.SetDesiredState c -> TaskTransitions.setDesiredState(draft, c);
      case Command.ReportTasks c -> TaskTransitions.report(draft, c);
      case Command.RemoveTasks c -> TaskTransitions.remove(draft, c);
      case Command.AttachEndpoint c -> EndpointTransitions.attach(draft, c);
      case Command.DetachEndpoint c -> EndpointTransitions.detach(draft, c);
      case Command.AttachContainer c -> EndpointTransitions.attachContainer(draft, c);
      case Command.NameContainers c -> EndpointTransitions.nameContainers(draft, c);
      case Command.CreatePayload c -> PayloadTransitions.create(draft, c);
      case Command.AddPayloadPart c -> PayloadTransitions.add(draft, c);
      case Command.UpdatePayload c -> PayloadTransitions.update(draft, c);
      case Command.RemovePayload c -> PayloadTransitions.remove(draft, c);
    };
  }
}
