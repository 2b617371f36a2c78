package io.meshd.daemon.state.check;

import io.meshd.api.FixedText;
import io.meshd.daemon.state.AdoptedNetwork;
import io.meshd.daemon.state.ClusterState;
import io.meshd.daemon.state.Outcome;
import io.meshd.daemon.state.Refusal;
import io.meshd.daemon.state.format.Command;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * Checks a node's report of a Docker Swarm before the Raft log. Any worker may send one, so it must
 * have only IDs and names that a Swarm can have.
 */
public final class AdoptionCheck {
  /** swarmkit identity/randomid.go. */
  private static final Pattern SWARM_ID = Pattern.compile("[a-z0-9]{25}");

  private AdoptionCheck() {}

  /** The refusal of a network that is not adopted yet, or null. */
  public static Outcome.@Nullable Refused refusal(
      ClusterState state, Command.AdoptNetwork command) {
    try {
      checkId("network", command.swarmId());
      NetworkRequestCheck.checkName(command.name());
      var _ = NetworkRequestCheck.subnet(command.subnet());
      // The ID becomes the name if that is taken, and must not make another name ambiguous.
      String id = command.swarmId();
      if (state.networks().values().stream().anyMatch(one -> one.name().equals(id))
          || state.nodeLocalNetworks().values().stream().anyMatch(one -> one.name().equals(id))) {
        throw Refusal.alreadyExists(FixedText.NETWORK_NAME_TAKEN.text(id));
      }
      return null;
    } catch (Refusal refusal) {
      return refusal.outcome();
    }
  }

  /** The refusal of a network's services, or null. */
  public static Outcome.@Nullable Refused refusal(Command.FollowServices command) {
    try {
      for (AdoptedNetwork.Service service : command.services()) {
        checkId("service", service.id());
        ObjectNames.check(service.name());
      }
      return null;
    } catch (Refusal refusal) {
      return refusal.outcome();
    }
  }

  private static void checkId(String kind, String id) {
    if (!SWARM_ID.matcher(id).matches()) {
      throw Refusal.invalid(
          "the ID of a Docker Swarm's " + kind + " must be 25 lower-case letters and digits");
    }
  }
}
