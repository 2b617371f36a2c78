package io.meshd.daemon.cluster.control;

import io.meshd.daemon.http.ApiException;
import io.meshd.daemon.security.ClusterCa;
import io.meshd.daemon.security.SignedStatement;
import io.meshd.daemon.state.Assignment;
import io.meshd.daemon.state.Authority;
import io.meshd.daemon.state.ClusterRecord;
import io.meshd.daemon.state.ClusterState;
import io.meshd.daemon.state.format.StateCodec;
import java.io.IOException;
import java.util.Base64;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Signs the {@link Assignment}s of a node. Every manager does, also without a leader: what was true
 * in a version of the state stays true of that version.
 *
 * <p>During a CA rotation the old root signs. The rotation ends only when every node knows the new
 * root, so a node can always verify assignments, however old its state is.
 */
public final class AssignmentSigner {
  private final Supplier<ClusterState> states;

  // Guarded by this. Reading a CA costs several signatures.
  private String root = "";
  private @Nullable ClusterCa ca;

  /** {@code states}: the newest state, with the CA's key. */
  public AssignmentSigner(Supplier<ClusterState> states) {
    this.states = states;
  }

  /**
   * Leaves out IDs that are not the node's.
   *
   * @throws ApiException 503 if this manager's state is older than the caller's
   */
  public AgentMessages.AssignmentsAnswer sign(String nodeId, AgentMessages.AssignmentsCall call) {
    ClusterState state = states.get();
    ClusterRecord cluster = state.cluster();
    if (cluster == null || state.version() < call.version()) {
      throw new ApiException(503, "this manager has an older cluster state than the node");
    }
    ClusterCa signer = ca(cluster.authority());
    Map<String, String> signed = new TreeMap<>();
    for (String id : Set.copyOf(call.ids())) {
      Assignment assignment = Assignment.of(state, nodeId, id);
      if (assignment != null) {
        byte[] statement =
            SignedStatement.sign(signer, cluster.id(), StateCodec.encode(assignment));
        signed.put(id, Base64.getEncoder().encodeToString(statement));
      }
    }
    return new AgentMessages.AssignmentsAnswer(signed);
  }

  private synchronized ClusterCa ca(@Nullable Authority authority) {
    if (authority == null || authority.key() == null) {
      throw new ApiException(500, "this node does not have the cluster's CA key");
    }
    if (ca == null || !root.equals(authority.root())) {
      try {
        ca = ClusterCa.of(authority.root(), authority.key());
      } catch (IOException e) {
        throw new ApiException(500, String.valueOf(e.getMessage()));
      }
      root = authority.root();
    }
    return ca;
  }
}
