package io.meshd.daemon.http;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import org.jspecify.annotations.Nullable;

/** The peer that sent a request. */
public sealed interface Caller {

  /** A user of this node's API, as opposed to another node. */
  sealed interface Local extends Caller {}

  /**
   * A process on a unix socket (SO_PEERCRED).
   *
   * @param task whether it uses the socket that tasks mount in place of the Docker Engine's
   */
  record Unix(int uid, int gid, int pid, boolean task) implements Local {
    /** Tells containers apart; empty if the process has exited or is not visible. */
    public String pidNamespace() {
      try {
        return Files.readSymbolicLink(Path.of("/proc/" + pid + "/ns/pid")).toString();
      } catch (IOException _) {
        return "";
      }
    }
  }

  /**
   * A client of the API over TCP, with a verified certificate of the user's CA.
   *
   * @param subject as in RFC 2253; may have any characters
   * @param serial in hexadecimal, as openssl prints it
   * @param address the client's IP address, without port
   */
  record Certified(String subject, String serial, String address) implements Local {}

  /**
   * A peer on the cluster's port, or on a listener without TLS.
   *
   * @param nodeId the node of its certificate, or null without one: such a peer may only join
   * @param role worker or manager, as both the certificate and the cluster state say; or null
   * @param address the peer's IP address, without port
   */
  record Remote(@Nullable String nodeId, @Nullable String role, String address) implements Caller {}

  /** Whether this is the node's root user. Root in a task, or a proxy there, is not. */
  default boolean isRoot() {
    return this instanceof Unix unix && unix.uid == 0 && !unix.task;
  }

  /**
   * Whether the request came to a listener that takes the place of one of dockerd, and so serves no
   * keys: the socket that tasks mount, or the API over TCP.
   */
  default boolean isRestricted() {
    return this instanceof Certified || (this instanceof Unix unix && unix.task);
  }
}
