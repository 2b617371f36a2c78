package io.meshd.dataplane.loop;

import io.meshd.dataplane.LightTraffic;
import io.meshd.dataplane.flowcache.FlowCache;
import io.meshd.dataplane.sys.Netns;
import io.meshd.dataplane.sys.socket.SocketChoice;
import io.meshd.dataplane.underlay.UdpUnderlay;
import java.io.IOException;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Gives VXLAN's port to the kernel while it unwraps datagrams, which is then faster, and takes it
 * back for the switch's socket. No datagram is lost: the socket that takes over is open before the
 * other one has been read to its end. Before and after, all loops share the datagrams. Callers hold
 * the data plane's lock.
 */
final class PortExchange {
  private static final Logger LOG = LoggerFactory.getLogger(PortExchange.class);

  /**
   * Seconds without other nodes' endpoints, after which the socket has the port again. They are
   * enough for a node that leaves its cluster to close the data plane first. A socket that is
   * opened while it leaves would be kept, and block the port.
   */
  private static final int SECONDS_UNUSED = 10;

  /** Seconds until the kernel is asked again after a refusal, whose cause may pass. */
  private static final int SECONDS_REFUSED = 300;

  private final UdpUnderlay underlay;
  private final FlowCache flowCache;
  private final List<UnderlayHandle> handles;

  /** Causes of refusals that the log has. */
  private final Set<String> reported = new HashSet<>();

  /** Seconds that are left until the kernel is asked again. */
  private int refused;

  private final GroPreference preference = new GroPreference();
  private int unused;

  private boolean shared;

  /** Of the sockets of all loops but the first, while they share the datagrams. */
  private List<Integer> ports = List.of();

  private int lightBuckets = LightTraffic.BUCKETS;

  /** {@code handles}: of all loops. */
  PortExchange(UdpUnderlay underlay, FlowCache flowCache, List<UnderlayHandle> handles) {
    this.underlay = underlay;
    this.flowCache = flowCache;
    this.handles = handles;
  }

  /** Starts to receive on VXLAN's port, after what has waited for this process. */
  void begin() {
    if (underlay.isBeside()) {
      underlay.exchange(handles.getFirst()::exchangeSocket);
    }
    handles.getFirst().exchangeSocket(() -> {}); // reads the backlog, which nothing may overtake
    handles.forEach(UnderlayHandle::register);
    share();
  }

  private void share() {
    shared = true; // also after a failure, which may leave some sockets open
    try {
      ports = Netns.callIo(flowCache.namespace(), () -> underlay.share(this::unread));
      steer();
    } catch (IOException e) {
      LOG.warn("one data loop receives all VXLAN: {}", e.getMessage());
    }
  }

  /** Has the light loop receive from the senders in so many buckets. */
  void lightShare(int buckets) {
    lightBuckets = buckets;
    try {
      steer();
    } catch (IOException e) {
      LOG.warn("cannot change which data loop receives light traffic: {}", e.getMessage());
    }
  }

  private void steer() throws IOException {
    if (ports.isEmpty()) {
      return;
    }
    SocketChoice choice = underlay.choice(lightBuckets);
    if (underlay.isBeside()) {
      flowCache.redirect().spreadOver(ports, choice);
    } else {
      underlay.steer(choice);
    }
  }

  /** Leads all datagrams to the first socket, which is the one that outlives this process. */
  void unshare() {
    if (!shared) {
      return;
    }
    shared = false;
    ports = List.of();
    flowCache.redirect().spreadOver(ports, SocketChoice.FIRST);
    try {
      var _ =
          Netns.callIo(
              flowCache.namespace(),
              () -> {
                underlay.unshare(this::unread);
                return true;
              });
    } catch (IOException e) {
      LOG.warn("cannot close the VXLAN sockets of the data loops: {}", e.getMessage());
    }
  }

  private void unread(Runnable exchange, int loop) {
    handles.get(loop).exchangeSocket(exchange);
  }

  private void exchange() {
    unshare();
    underlay.exchange(handles.getFirst()::exchangeSocket);
    share();
  }

  /**
   * Has the sockets coalesce datagrams, unless that would take them off the fast path for nothing.
   */
  void chooseCoalescing() {
    flowCache.redirect().socketCoalesces(preference.prefersEncrypted());
    underlay.joinDatagrams(preference.prefersEncrypted() || !flowCache.takesDatagrams());
  }

  /** To be called every second, after {@link #begin}, with the totals of received datagrams. */
  void check(long encrypted, long plain) {
    preference.count(encrypted, plain);
    chooseCoalescing();
    boolean used = flowCache.takesDatagrams();
    unused = used ? 0 : unused + 1;
    if (!underlay.isBeside()) {
      if (refused > 0) {
        refused--;
      } else if (used && !preference.prefersEncrypted()) {
        giveToKernel();
      }
    } else if (unused > SECONDS_UNUSED || preference.prefersEncrypted() || flowCache.underIpsec()) {
      takeBack();
    } else {
      flowCache.redirect().takePort();
    }
  }

  /**
   * Takes the port back if an IPsec policy covers it. Datagrams that are led to another port do not
   * match the policy, so the kernel would accept them in plaintext.
   */
  void yieldToIpsec() {
    if (underlay.isBeside() && flowCache.underIpsec()) {
      takeBack();
    }
  }

  private int openNext() throws IOException {
    return Netns.callIo(flowCache.namespace(), underlay::openNext);
  }

  private void giveToKernel() {
    try {
      flowCache.redirect().start(openNext());
    } catch (IOException e) {
      refused = SECONDS_REFUSED;
      underlay.closeNext();
      if (reported.add(String.valueOf(e.getMessage()))) {
        LOG.info(
            "flow-cache: TCP from other nodes will be slower: {}; retrying every 5 minutes",
            e.getMessage());
      }
      return;
    }
    exchange();
    flowCache.redirect().takePort();
  }

  private void takeBack() {
    try {
      flowCache.redirect().releasePort();
      var _ = openNext();
    } catch (IOException e) {
      LOG.debug(
          "flow-cache: {}; will retry",
          e.getMessage()); // frames arrive by the other port meanwhile
      return;
    }
    unshare();
    flowCache.redirect().stop();
    exchange();
  }
}
