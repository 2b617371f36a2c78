package io.meshd.daemon.network.ingress;

import io.meshd.daemon.host.epoll.Poller;
import io.meshd.dataplane.sys.EpollEvents;
import io.meshd.dataplane.sys.Errno;
import io.meshd.dataplane.sys.Libc;
import io.meshd.dataplane.sys.socket.SocketAddress;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;

/** A listening socket for all loops; the kernel wakes one at a time (EPOLLEXCLUSIVE). */
final class Listener {
  /** Pause after a failed accept, mostly for lack of descriptors: some may be closed meanwhile. */
  private static final long ACCEPT_PAUSE_MILLIS = 100;

  /** Connections accepted before other sockets and other loops get their turn. */
  private static final int ACCEPTS_PER_EVENT = 8;

  private static final int MASK = EpollEvents.IN | EpollEvents.EXCLUSIVE;

  private static final int SOL_SOCKET = 1;
  private static final int SO_BINDTOIFINDEX = 62;
  private static final int ANY_INTERFACE = 0;
  private static final int NO_INTERFACE = Integer.MAX_VALUE;

  private final int listening;
  private final PortContext port;
  private final ProxyLoops loops;
  private final Map<ProxyLoop, Acceptor> acceptors = new ConcurrentHashMap<>();

  private Listener(int listening, PortContext port, ProxyLoops loops) {
    this.listening = listening;
    this.port = port;
    this.loops = loops;
  }

  /** Takes over a socket that already listens. Waits for no loop: clients wait in the backlog. */
  static Listener open(int listening, PortContext port, ProxyLoops loops) {
    Listener listener = new Listener(listening, port, loops);
    var _ = listener.bindTo(ANY_INTERFACE); // the last daemon may have been killed after refuse()
    loops.postToEach(loop -> listener.acceptors.put(loop, listener.new Acceptor(loop)));
    return listener;
  }

  /**
   * Has the kernel refuse new connections, and complete the handshakes that have begun. Closing
   * would reset those, after their clients have sent requests that no load balancer repeats.
   *
   * @return false if the kernel does not allow that
   */
  boolean refuse() {
    return bindTo(NO_INTERFACE);
  }

  private boolean bindTo(int index) {
    return Libc.setsockopt(listening, SOL_SOCKET, SO_BINDTOIFINDEX, index) >= 0;
  }

  /** Returns when the kernel refuses new connections; those in the backlog are served. */
  void close() {
    removeAcceptors(Acceptor::close);
    // The socket keeper may hold the socket too, so close() alone would leave it listening.
    Libc.shutdown(listening, Libc.SHUT_RD);
    Libc.close(listening);
  }

  /** Accepts no more; new connections wait for the next process, which holds the same socket. */
  void pause() {
    removeAcceptors(Acceptor::pause);
  }

  /** Closes this process's descriptor after {@link #pause}. */
  void release() {
    Libc.close(listening);
  }

  private void removeAcceptors(Consumer<Acceptor> end) {
    loops.onEach(
        loop -> {
          Acceptor acceptor = acceptors.remove(loop);
          if (acceptor != null) {
            end.accept(acceptor);
          }
        });
  }

  private final class Acceptor implements Poller.Ready {
    private final ProxyLoop loop;
    private final SocketAddress peer = new SocketAddress();
    private final int slot;
    private boolean closed;

    Acceptor(ProxyLoop loop) {
      this.loop = loop;
      slot = loop.poller().slot(this);
      watch();
    }

    private void watch() {
      if (!closed) {
        loop.poller().add(listening, MASK, slot, 0);
      }
    }

    @Override
    public void ready(int side, int events) {
      for (int i = 0; i < ACCEPTS_PER_EVENT && accept(); i++) {}
    }

    /** Returns whether another connection may be waiting. */
    private boolean accept() {
      peer.prepare();
      int fd =
          Libc.accept4(
              listening,
              peer.address(),
              peer.lengthAddress(),
              Libc.SOCK_NONBLOCK | Libc.SOCK_CLOEXEC);
      if (fd >= 0) {
        accepted(Client.of(fd, peer));
        return true;
      }
      return switch (-fd) {
        case Errno.EAGAIN -> false;
        case Errno.EINTR, Errno.ECONNABORTED -> true;
        default -> {
          loop.counters().count(IngressCounter.ACCEPT_FAILED);
          port.allFailed(-fd);
          loop.poller().remove(listening);
          var _ = loop.executor().schedule(this::watch, ACCEPT_PAUSE_MILLIS, TimeUnit.MILLISECONDS);
          yield false;
        }
      };
    }

    private void accepted(Client client) {
      loop.counters().count(IngressCounter.ACCEPTED);
      IngressCounter refusal = port.enter(client);
      if (refusal != null) {
        loop.counters().count(refusal);
        SocketTuning.reset(client.fd());
        return;
      }
      SocketTuning.resetOnClose(client.fd(), true);
      ProxyLoop target = loops.forNew(loop);
      if (target == loop) {
        ProxiedConnection.begin(loop, port, client);
      } else {
        target.executor().execute(() -> ProxiedConnection.begin(target, port, client));
      }
    }

    void close() {
      while (accept()) {}
      pause();
    }

    void pause() {
      closed = true;
      loop.poller().remove(listening);
      loop.poller().release(slot);
    }
  }
}
