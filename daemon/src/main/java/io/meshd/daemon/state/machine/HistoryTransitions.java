package io.meshd.daemon.state.machine;

import io.meshd.daemon.state.ClusterRecord;
import io.meshd.daemon.state.History;
import io.meshd.daemon.state.format.Command;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * Records the {@link History} and the last user's change in the cluster's record. Both begin with
 * the first {@link Command.BeginTerm}, which shows that all managers record them.
 */
final class HistoryTransitions {
  private HistoryTransitions() {}

  static String begin(Draft draft, Command.BeginTerm command) {
    long after = draft.version() - 1;
    Long past = command.skipPast();
    if (past != null) {
      if (History.hasGap(past, after)) {
        return ""; // another manager has asked for it too
      }
      draft.skipVersions(past);
    }
    add(draft, after, null);
    return "";
  }

  /** Begins the term of a forced cluster or a restore, whose last shared version is given. */
  static void force(Draft draft, long after) {
    if (draft.requireCluster().terms() != null) {
      add(draft, after, draft.at());
    }
  }

  private static void add(Draft draft, long after, @Nullable String forcedAt) {
    ClusterRecord cluster = draft.requireCluster();
    List<History.Term> terms =
        new ArrayList<>(Objects.requireNonNullElse(cluster.terms(), List.of()));
    // The command's time, in microseconds or finer, makes the ID unique.
    terms.add(new History.Term(ClusterRecord.keyDigest(draft.at() + " " + after), after, forcedAt));
    draft.cluster =
        cluster.withTerms(terms.subList(Math.max(0, terms.size() - History.KEPT), terms.size()));
  }

  /** To be called after the command has been applied to the draft. */
  static void noteUserChange(Draft draft, Command command) {
    ClusterRecord cluster = draft.requireCluster();
    if (cluster.terms() != null && isUsers(command) && draft.hasChanges()) {
      draft.cluster = cluster.withUserChange(new History.UserChange(draft.version(), draft.at()));
    }
  }

  /** False for what managers, nodes or their Engines also do by themselves, or does not last. */
  private static boolean isUsers(Command command) {
    return switch (command) {
      case Command.UpdateService c -> c.byUser();
      case Command.InitCluster _,
          Command.RestoreState _,
          Command.TakeOver _,
          Command.UpdateCluster _,
          Command.RotateToken _,
          Command.RotateAuthority _,
          Command.SetUnlockKey _,
          Command.UpsertNode _,
          Command.UpdateNodeSpec _,
          Command.RemoveNode _,
          Command.CreateNetwork _,
          Command.RemoveNetwork _,
          Command.RemoveIngress _,
          Command.SetDefaultPolicy _,
          Command.CreateNodeLocalNetwork _,
          Command.RemoveNodeLocalNetwork _,
          Command.CreateService _,
          Command.RemoveService _,
          Command.BeginMove _,
          Command.EndMove _,
          Command.AttachEndpoint _,
          Command.CreatePayload _,
          Command.AddPayloadPart _,
          Command.UpdatePayload _,
          Command.RemovePayload _ ->
          true;
      case Command.BeginTerm _,
          Command.RequestKeyRotation _,
          Command.AdvanceKeyRotation _,
          Command.FinishAuthority _,
          Command.DescribeNode _,
          Command.SetNodeStatus _,
          Command.SetUpdateStatus _,
          Command.SetVolumeHomes _,
          Command.ForgetVolumes _,
          Command.BeginDeploy _,
          Command.AnnounceRelease _,
          Command.RequestPulls _,
          Command.ReportPull _,
          Command.CreateTasks _,
          Command.CreateOneOff _,
          Command.AssignTasks _,
          Command.SetDesiredState _,
          Command.ReportTasks _,
          Command.RemoveTasks _,
          Command.AttachContainer _,
          Command.NameContainers _,
          Command.DetachEndpoint _,
          Command.AdoptNetwork _,
          Command.FollowServices _ ->
          false;
    };
  }
}
