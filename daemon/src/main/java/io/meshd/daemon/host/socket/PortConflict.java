package io.meshd.daemon.host.socket;

import io.meshd.daemon.host.link.VxlanDevice;
import io.meshd.dataplane.sys.Errno;
import io.meshd.dataplane.sys.Libc;
import java.io.IOException;
import java.util.Optional;
import java.util.stream.Stream;

/** Explains why meshd cannot have one of its own ports: who holds it, and what to do. */
public final class PortConflict {
  /**
   * A dockerd that needs more than a second to announce that it leaves keeps its gossip port until
   * it restarts (moby: clusterLeave in libnetwork/networkdb/cluster.go).
   */
  private static final String END_SWARM =
      "take this node out of its Docker Swarm (see docs/manual/MIGRATING.md)"
          + " and restart Docker";

  private PortConflict() {}

  /** Whether a bind has failed because the port is taken. */
  public static boolean isCauseOf(IOException error) {
    return String.valueOf(error.getMessage()).contains(Libc.strerror(Errno.EADDRINUSE));
  }

  /**
   * Returns an error that names the holder and the remedy, or the same one if it has another cause.
   *
   * @param setting what selects the port, such as "gossip-port in meshd.yaml"
   * @param protocols "tcp", "udp" or both
   */
  public static IOException explain(
      IOException error, int port, String setting, String... protocols) {
    if (!isCauseOf(error)) {
      return error;
    }
    String holder =
        Stream.of(protocols)
            .flatMap(protocol -> holder(protocol, port).stream())
            .findFirst()
            .orElse(
                "%s is already in use by the kernel or a hidden process: look for it with ss -anp"
                    .formatted(String.join(" or ", protocols)));
    return new IOException(
        "port %d/%s, or choose another port with %s".formatted(port, holder, setting), error);
  }

  private static Optional<String> holder(String protocol, int port) {
    return process(protocol, port)
        .or(() -> protocol.equals("udp") ? device(port) : Optional.empty())
        .map(holder -> protocol + " is already in use by " + holder);
  }

  private static Optional<String> process(String protocol, int port) {
    return PortHolder.find(protocol, port)
        .map(found -> found + ": " + (found.name().equals("dockerd") ? END_SWARM : "stop it"));
  }

  private static Optional<String> device(int port) {
    try {
      return VxlanDevice.holding(port).stream()
          .findFirst()
          .map(found -> found + ": " + (found.isOfDockerSwarm() ? END_SWARM : "delete it"));
    } catch (IOException _) {
      return Optional.empty(); // the port is reported without its holder
    }
  }
}
