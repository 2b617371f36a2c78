package io.meshd.daemon.observe.doctor.check;

import com.google.common.base.Throwables;
import io.meshd.api.FindingCode;
import io.meshd.daemon.state.NodeRecord;
import java.net.BindException;
import org.jspecify.annotations.Nullable;

/** Recognizes connections that fail before they send a packet, so that no firewall is blamed. */
public final class EphemeralPorts {
  private EphemeralPorts() {}

  /** Whether connect(2) found no source port, which the JDK reports as a failure to bind. */
  public static boolean lackedFor(@Nullable Throwable failure) {
    return failure != null
        && Throwables.getCausalChain(failure).stream().anyMatch(BindException.class::isInstance);
  }

  /** {@code notes}: of the node that tried to connect. */
  public static void report(NodeRecord peer, Notes notes) {
    notes
        .of("limits")
        .error(
            FindingCode.SOURCE_PORTS_EXHAUSTED,
            "this node has no free ephemeral port for TCP connections to " + peer.hostname(),
            "find the program that holds the ports with `ss -tanp`, or widen"
                + " net.ipv4.ip_local_port_range");
  }
}
