package io.meshd.daemon.network.ingress;

import io.meshd.daemon.network.ingress.IngressPort.ClientAddress;
import io.meshd.dataplane.sys.Errno;
import io.meshd.dataplane.sys.Libc;
import java.net.InetAddress;
import java.util.EnumMap;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.atomic.LongAdder;
import java.util.function.BiConsumer;
import org.jspecify.annotations.Nullable;

/**
 * Connects the clients of a port that preserves their addresses, by their {@link SourcePlan}, and
 * counts how often the address was kept. {@link #apply} is called by one thread, the rest by any.
 */
final class Preservation {
  private final LongAdder countPreserved = new LongAdder();
  private final Map<Fallback, LongAdder> fallbacks = new EnumMap<>(Fallback.class);
  private volatile boolean enabled;
  private volatile boolean ended;
  private volatile boolean everEnabled;
  private volatile PreservationConfig config = PreservationConfig.NONE;

  Preservation() {
    for (Fallback reason : Fallback.values()) {
      fallbacks.put(reason, new LongAdder());
    }
  }

  void apply(IngressPort port) {
    config = port.preserving();
    enabled = port.clientAddress() == ClientAddress.PRESERVE;
    everEnabled |= enabled;
  }

  /** The port was unpublished. */
  void end() {
    ended = true;
  }

  /** Whether the port preserves clients' addresses, or did earlier. */
  boolean wasEverEnabled() {
    return everEnabled;
  }

  boolean isEnabled() {
    return enabled && !ended;
  }

  /** Whether clients have to use {@link #connect}, also those that came as the port was removed. */
  boolean choosesSource() {
    return enabled;
  }

  /** {@code asked}: the address of this node that the client connected to. */
  SourcePlan plan(InetAddress client, InetAddress asked, BackendHealth backend) {
    return SourcePlan.of(config, client, asked, backend);
  }

  /**
   * Connects from the first source that works. The caller {@linkplain #count counts} the result
   * once the backend has accepted.
   *
   * @return null if the client is to be refused; the reason is counted
   */
  @Nullable BackendSocket connect(
      BackendSocket.Kind kind, InetAddress client, InetAddress asked, BackendHealth backend) {
    SourcePlan plan = plan(client, asked, backend);
    Fallback reason = plan.obstacle();
    int left = plan.sources().size();
    for (SourcePlan.Source source : plan.sources()) {
      left--;
      InetAddress address = source.address();
      BackendSocket socket =
          address == null
              ? BackendSocket.connect(kind, backend, reason)
              : BackendSocket.connect(kind, address, source, reason);
      // The error of the last fallback is the backend's, as on any other port.
      if (socket.errno() == 0 || socket.fd() < 0 || (left == 0 && reason != null)) {
        return socket;
      }
      Libc.close(socket.fd());
      if (reason == null) {
        reason = reasonOf(socket.errno());
      }
    }
    count(reason);
    return null;
  }

  private static Fallback reasonOf(int errno) {
    return errno == Errno.EADDRNOTAVAIL || errno == Errno.EADDRINUSE || errno == Errno.EAGAIN
        ? Fallback.SLICE_EXHAUSTED
        : Fallback.UNSUPPORTED;
  }

  /**
   * Notes that a backend has failed over IPv6. Only a refusal shows that it may listen on IPv4
   * alone; a timeout or another error may be the path's. A strict port remembers nothing, or one
   * refusal would lock out all IPv6 clients for a while.
   *
   * @return whether to try the same backend again, which is then over IPv4
   */
  boolean retriesOverIpv4(BackendHealth backend, int errno) {
    boolean retries = errno == Errno.ECONNREFUSED && !config.strict();
    if (retries) {
      backend.refusedIpv6();
    }
    return retries;
  }

  /** Counts a connection or session; {@code fallback} is null if it has the client's address. */
  void count(@Nullable Fallback fallback) {
    (fallback == null ? countPreserved : Objects.requireNonNull(fallbacks.get(fallback)))
        .increment();
  }

  /** Passes each label with its value. */
  void forEachCounter(BiConsumer<String, Long> into) {
    into.accept("kept", countPreserved.sum());
    fallbacks.forEach((reason, adder) -> into.accept("fallback." + reason.label(), adder.sum()));
  }
}
