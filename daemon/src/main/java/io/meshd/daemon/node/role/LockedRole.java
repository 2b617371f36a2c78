package io.meshd.daemon.node.role;

import io.meshd.daemon.cluster.control.AgentMessages;
import io.meshd.daemon.cluster.control.LeaderForwarder;
import io.meshd.daemon.cluster.control.SwarmControl;
import io.meshd.daemon.http.ApiException;
import io.meshd.daemon.state.ClusterState;
import io.meshd.daemon.state.ImagePull;
import io.meshd.daemon.state.StateListener;
import io.meshd.daemon.state.format.Command;
import java.io.IOException;
import java.security.cert.X509Certificate;
import java.time.Duration;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * A manager whose keys are locked until an operator gives the unlock key: it has no certificate and
 * cannot read the log. The node works on with its last state, as it does without managers.
 */
public final class LockedRole extends ClusterRole {
  private final ClusterState state;

  public LockedRole(NodeContext context) {
    super(context);
    state = context.cache().load();
  }

  private static IOException locked() {
    return new IOException(SwarmControl.LOCKED);
  }

  @Override
  public ClusterState state() {
    return state;
  }

  @Override
  public void subscribe(StateListener listener) {
    if (state.version() > 0) {
      listener.onState(state);
    }
  }

  @Override
  public boolean upToDate() {
    return false;
  }

  @Override
  public boolean worksAlone(Duration waited) {
    return true;
  }

  @Override
  public LeaderForwarder forwarder() {
    throw new ApiException(503, SwarmControl.LOCKED);
  }

  @Override
  public AgentMessages.AssignmentsAnswer askAssignments(AgentMessages.AssignmentsCall call)
      throws IOException {
    throw locked();
  }

  @Override
  public X509Certificate askCertificate(String request) throws IOException {
    throw locked();
  }

  @Override
  public @Nullable String leaderAddress() {
    return null;
  }

  @Override
  public List<String> managers() {
    return identity().managers();
  }

  @Override
  public String error() {
    return SwarmControl.LOCKED;
  }

  @Override
  public void reportPull(ImagePull.Result result) throws IOException {
    throw locked();
  }

  @Override
  public void report(List<Command.Report> reports) throws IOException {
    throw locked();
  }

  @Override
  public void announcePause(boolean successorFollows) {
    // without a certificate no manager would accept it
  }

  @Override
  public void announceLeave() {
    // without a certificate no manager would accept it
  }
}
