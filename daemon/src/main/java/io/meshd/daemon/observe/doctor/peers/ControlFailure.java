package io.meshd.daemon.observe.doctor.peers;

import io.meshd.daemon.cluster.control.NodeRequests;
import io.meshd.daemon.cluster.control.RemovedNodeException;
import io.meshd.daemon.observe.doctor.check.ExaminedNode;
import io.meshd.daemon.observe.doctor.check.NodeWords;
import io.meshd.daemon.state.NodeRecord;
import java.net.ConnectException;
import java.util.regex.Pattern;
import javax.net.ssl.SSLPeerUnverifiedException;

/** Why a node's control port gave no response, as far as the asking node can observe it. */
public enum ControlFailure {
  /** The connection was accepted, and nothing followed. */
  HUNG,
  REFUSED,
  /** One end did not accept the other's certificate. */
  CERTIFICATE,
  /** The machine has left, and joined again under a new ID. */
  OTHER_NODE,
  /** The asking node is no longer a member. */
  REMOVED,

  SILENT;

  /** If no port responds, doctor shows only the control port's finding. */
  private static final String OTHER_PORTS =
      "those of gossip and VXLAN (by default TCP and UDP 7946, and UDP 4789; `meshctl doctor --all` names those that fail)";

  /** The JDK reports the other end's TLS alert only as text. */
  private static final Pattern CERTIFICATE_ERROR =
      Pattern.compile("(?i)certificate|NotBefore|NotAfter|validity");

  /** {@code hung}: whether the request timed out although the port accepts connections. */
  public static ControlFailure of(NodeRequests.Answer<?, ?> failed, boolean hung) {
    if (failed.error() instanceof SSLPeerUnverifiedException) {
      return OTHER_NODE;
    }
    if (RemovedNodeException.isSaidBy(failed.error())) {
      return REMOVED;
    }
    String withoutHostname = String.valueOf(failed.failure()).replaceFirst("^node [^ ]+", "");
    if (CERTIFICATE_ERROR.matcher(withoutHostname).find()) {
      return CERTIFICATE;
    }
    if (hung) {
      return HUNG;
    }
    return failed.error() instanceof ConnectException ? REFUSED : SILENT;
  }

  public String observation(NodeRecord node) {
    String observed =
        switch (this) {
          case HUNG -> "is open, but its meshd does not respond";
          case CERTIFICATE -> "is open, but the TLS handshake fails";
          case OTHER_NODE -> "belongs to another node";
          case REMOVED -> "refuses the request";
          case REFUSED, SILENT -> "does not respond";
        };
    return "TCP %s of %s %s".formatted(node.controlAddress(), node.hostname(), observed);
  }

  /**
   * @param from the asking node
   */
  public String fix(NodeRecord node, String from) {
    return switch (this) {
      case HUNG -> ExaminedNode.SLOW_FIX;
      case REFUSED ->
          "check that meshd is running there%s, and that no firewall rejects the port, %s"
              .formatted(
                  node.manager() ? " and not locked (`meshctl swarm unlock`)" : "",
                  "nor " + OTHER_PORTS);
      case CERTIFICATE ->
          "compare the clocks of both nodes; `meshctl doctor --local` checks a node's certificate";
      case OTHER_NODE ->
          "if that machine has joined again, remove its old entry: " + NodeWords.removal(node);
      case REMOVED ->
          "if you have removed %s, run `meshctl swarm leave --force` there, and let it join again"
              .formatted(from.isEmpty() ? "this node" : from);
      case SILENT ->
          "check that the node is up and connected; if it is, allow TCP %d from %s to %s, and %s"
              .formatted(ControlCheck.portOf(node), from, node.address(), OTHER_PORTS);
    };
  }
}
