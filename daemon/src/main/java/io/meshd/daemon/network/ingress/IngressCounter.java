package io.meshd.daemon.network.ingress;

/**
 * What the ingress counts. Each refused or failed connection has exactly one of the FAILED reasons.
 * Append only: scripts read the names.
 */
public enum IngressCounter {
  /** Connections taken from a listener. */
  ACCEPTED("ingress.accepted"),
  /** Connections that reached a backend. */
  CONNECTED("ingress.connected"),
  /** Connections that ended with both directions closed in order. */
  COMPLETED("ingress.completed"),
  /** Bytes from clients handed to backends. */
  BYTES_TO_BACKEND("ingress.bytes.to_backend"),
  /** Bytes from backends handed to clients. */
  BYTES_TO_CLIENT("ingress.bytes.to_client"),

  /**
   * Reads without a spare buffer, because slow receivers hold all: costs one more system call and
   * loses nothing.
   */
  BUFFERS_SHORT("ingress.buffers.short"),

  /** A listening socket was opened: a port got its first ready backend. */
  LISTEN_OPENED("ingress.listener.opened"),
  /** A listening socket was closed: a port lost its last ready backend or was unpublished. */
  LISTEN_CLOSED("ingress.listener.closed"),
  /** Attempts to bind a published port that failed because something else holds it. */
  BIND_FAILED("ingress.listener.bind_failed"),
  /** accept() failed, mostly because descriptors ran out; the listener pauses briefly. */
  ACCEPT_FAILED("ingress.listener.accept_failed"),

  /** Attempts on one backend that were refused; another backend was tried. */
  ATTEMPT_REFUSED("ingress.attempt.refused"),
  /** Attempts on one backend that got no answer in time; another backend was tried. */
  ATTEMPT_TIMEOUT("ingress.attempt.timeout"),
  /** Attempts on one backend that failed otherwise (no route, no descriptor). */
  ATTEMPT_ERROR("ingress.attempt.error"),

  /** Client reset: the last backend left the list between accept and choice. */
  FAILED_NO_BACKEND("ingress.failed.no_backend"),
  /** Client reset: every backend that was tried failed. */
  FAILED_ALL_BACKENDS("ingress.failed.all_backends"),
  /** Backend reset because the client reset its connection. */
  FAILED_CLIENT_RESET("ingress.failed.client_reset"),
  /** Client reset because the backend reset its connection. */
  FAILED_BACKEND_RESET("ingress.failed.backend_reset"),
  /** Both reset: this process ends, or has a bug. */
  FAILED_INTERNAL("ingress.failed.internal"),
  /** Client reset: this node carries as many connections as it can. */
  FAILED_LIMIT("ingress.failed.limit"),
  /** Client reset: free connections are scarce, and this client has used up its share. */
  FAILED_SHARE("ingress.failed.share"),
  /** Both reset: no buffer was left for the PROXY header, or no pipe for a handover. */
  FAILED_MEMORY("ingress.failed.memory"),
  /** Client reset because its backend's node is down. */
  FAILED_NODE_DOWN("ingress.failed.node_down"),
  /** Both reset: the port was unpublished or no longer preserves clients' addresses. */
  FAILED_UNPRESERVED("ingress.failed.unpreserved"),
  /** Backends that failed and are ejected for a while. */
  BACKEND_EJECTED("ingress.backend.ejected"),

  /** Datagrams from clients handed to backends. */
  UDP_TO_BACKEND("ingress.udp.to_backend"),
  /** Datagrams from backends handed to clients. */
  UDP_TO_CLIENT("ingress.udp.to_client"),
  /** UDP sessions begun: a client's address and port, and the address it asked. */
  UDP_SESSION_OPENED("ingress.udp.session.opened"),
  /** UDP sessions that ended because no datagram came for a while. */
  UDP_SESSION_EXPIRED("ingress.udp.session.expired"),
  /** UDP sessions ended early to make room, because their port or the node was at its limit. */
  UDP_SESSION_EVICTED("ingress.udp.session.evicted"),
  /** UDP sessions whose backend or source address changed; the next datagram begins another. */
  UDP_SESSION_MOVED("ingress.udp.session.moved"),
  /** ICMP errors from backends; the client's next datagram goes to another. */
  UDP_BACKEND_UNREACHABLE("ingress.udp.backend_unreachable"),
  /** Client datagrams dropped because there was no backend, or all that were tried failed. */
  UDP_DROPPED_NO_BACKEND("ingress.udp.dropped.no_backend"),
  /** Client datagrams dropped because no upstream socket could be made. */
  UDP_DROPPED_NO_SOCKET("ingress.udp.dropped.no_socket"),
  /** Client datagrams without a session, dropped because this node was at its limit. */
  UDP_DROPPED_LIMIT("ingress.udp.dropped.limit"),
  /** Client datagrams that the kernel did not take, mostly for lack of buffer space. */
  UDP_DROPPED_TO_BACKEND("ingress.udp.dropped.to_backend"),
  /** Backend datagrams that the kernel did not take, mostly for lack of buffer space. */
  UDP_DROPPED_TO_CLIENT("ingress.udp.dropped.to_client"),
  /** Client reset: it is not on the port's allow-list, or was removed from it. */
  FAILED_NOT_ALLOWED("ingress.failed.not_allowed"),
  /** Client datagrams dropped because the client is not on the port's allow-list. */
  UDP_DROPPED_NOT_ALLOWED("ingress.udp.dropped.not_allowed"),
  /** Connections taken over from the previous daemon. */
  RESUMED("ingress.resumed"),
  /** UDP sessions taken over from the previous daemon. */
  UDP_SESSION_RESUMED("ingress.udp.session.resumed"),
  /** Client reset: a strict port cannot preserve its address. */
  FAILED_CLIENT_ADDRESS("ingress.failed.client_address"),
  /** Client datagrams dropped because a strict port cannot preserve the client's address. */
  UDP_DROPPED_CLIENT_ADDRESS("ingress.udp.dropped.client_address"),
  /**
   * Both reset: the previous daemon crashed with bytes of this held connection, or a side has
   * closed since.
   */
  FAILED_CRASH("ingress.failed.crash"),
  /** Client reset: its task has ended, and no FIN or RST came. */
  FAILED_TASK_GONE("ingress.failed.task_gone");

  private final String label;

  IngressCounter(String label) {
    this.label = label;
  }

  public String label() {
    return label;
  }
}
