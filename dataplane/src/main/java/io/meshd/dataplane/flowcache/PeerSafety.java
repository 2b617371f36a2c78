package io.meshd.dataplane.flowcache;

import io.meshd.dataplane.IpAddress;
import io.meshd.dataplane.Ipv4Address;
import io.meshd.dataplane.sys.socket.DeviceSocket;
import io.meshd.dataplane.vxlan.OffloadCheck;
import io.meshd.dataplane.vxlan.PathTable;
import java.io.IOException;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Keeps the fast path away from other nodes where it would do harm: from all of them under IPsec,
 * from each one until its probes arrive there intact, and while the path to it loses source ports.
 * Callers hold the data plane's lock, except for {@link #probe}.
 */
final class PeerSafety implements AutoCloseable {
  private static final Logger LOG = LoggerFactory.getLogger(PeerSafety.class);

  private final Path host;
  private final IpAddress local;
  private final int port;
  private volatile @Nullable ProbePort probes;

  /** Keys of the VTEPs that {@link #probes} has entries for. */
  private volatile Set<Integer> probed = Set.of();

  private final IntactPeers intact;
  private Map<IpAddress, OffloadCheck.Result> results = Map.of();

  /** Those of {@link #probed} that the last {@link #restrict} has left to the fast path. */
  private Set<Integer> allowed = Set.of();

  private Set<IpAddress> corrupt = Set.of();
  private boolean ipsec;
  private String lastError = "";

  PeerSafety(Path host, IpAddress local, int port, IntactPeers intact) {
    this.intact = intact;
    this.host = host;
    this.local = local;
    this.port = port;
  }

  /** Reads the IPsec policies, and returns whether the result has changed. */
  boolean readPolicies(Set<IpAddress> vteps) {
    boolean before = ipsec;
    try {
      ipsec = local instanceof Ipv4Address && IpsecPolicies.cover(host, local, port, vteps);
    } catch (IOException e) {
      warnOnce(e);
      ipsec = true; // unread policies must not be bypassed
      return !before;
    }
    if (ipsec != before) {
      LOG.info(
          ipsec
              ? "flow-cache: an IPsec policy covers VXLAN between nodes, so meshd forwards that traffic"
              : "flow-cache: no IPsec policy covers VXLAN between nodes any more");
    }
    return ipsec != before;
  }

  /** Takes the verdicts of the probes, and returns whether the tables must be compiled again. */
  boolean use(Map<IpAddress, OffloadCheck.Result> latest) {
    results = latest;
    intact.use(latest);
    Set<IpAddress> now =
        latest.keySet().stream()
            .filter(vtep -> latest.get(vtep) == OffloadCheck.Result.CORRUPT)
            .collect(Collectors.toSet());
    for (IpAddress vtep : now) {
      if (!corrupt.contains(vtep)) {
        LOG.warn(
            "flow-cache: TCP packets of the eBPF fast path do not arrive intact at {}, so meshd"
                + " forwards that node's traffic; check the tunnel offloads of the interface",
            vtep);
      }
    }
    for (IpAddress vtep : corrupt) {
      if (!now.contains(vtep)) {
        LOG.info("flow-cache: the eBPF fast path to {} is no longer disabled", vtep);
      }
    }

    corrupt = now;
    ProbePort open = probes;
    if (open != null && !open.repair()) {
      close();
      return true;
    }
    return !usable(probed).equals(allowed);
  }

  private Set<Integer> usable(Set<Integer> peers) {
    return peers.stream()
        .map(Ipv4Address::new)
        .filter(
            peer -> intact.contains(peer) || results.get(peer) == OffloadCheck.Result.UNTESTABLE)
        .filter(peer -> !losesPorts(peer))
        .map(Ipv4Address::bits)
        .collect(Collectors.toSet());
  }

  boolean losesPorts(IpAddress peer) {
    return results.get(peer) == OffloadCheck.Result.LOSES_PORTS;
  }

  /** Whether the fast path would send to this peer if its probes arrived intact. */
  boolean awaitsProbe(IpAddress peer) {
    return probed.contains(peer.vtepKey()) && !allowed.contains(peer.vtepKey());
  }

  /**
   * Returns the entries that are safe, with those for probes.
   *
   * @param entries all that the spec and the routes allow
   */
  Map<EndpointTable.Key, EndpointTable.Entry> restrict(
      Map<EndpointTable.Key, EndpointTable.Entry> entries,
      UnderlayRoutes routes,
      Programs programs,
      DeviceSocket devices) {
    Set<Integer> peers =
        entries.values().stream()
            .map(EndpointTable.Entry::vtep)
            .filter(vtep -> vtep != 0 && !ipsec)
            .collect(Collectors.toSet());
    Map<EndpointTable.Key, EndpointTable.Entry> safe = new HashMap<>(entries);
    allowed = usable(peers);
    safe.values().removeIf(entry -> entry.vtep() != 0 && !allowed.contains(entry.vtep()));
    try {
      ProbePort open = probes;
      if (open == null && !peers.isEmpty()) {
        open = new ProbePort(host, programs, devices);
        probes = open;
      }
      if (open != null) {
        safe.putAll(open.entries(peers, routes));
      }
    } catch (IOException e) {
      warnOnce(e);
    }
    probed = peers;
    return safe;
  }

  private void warnOnce(IOException e) {
    String error = String.valueOf(e.getMessage());
    if (!error.equals(lastError)) {
      lastError = error;
      LOG.warn("flow-cache: cannot check that the fast path to other nodes is safe: {}", error);
    }
  }

  /** See {@link FlowCache#probe}. */
  int probe(int vtep, int nonce, PathTable paths) {
    ProbePort open = probes;
    return open != null && probed.contains(vtep)
        ? open.send(vtep, nonce, paths.largestFrame(vtep))
        : 0;
  }

  boolean underIpsec() {
    return ipsec;
  }

  List<IpAddress> corrupt() {
    return List.copyOf(corrupt);
  }

  /** Removes the device for probes; {@link #restrict} makes it again. */
  @Override
  public void close() {
    ProbePort open = probes;
    probes = null;
    if (open != null) {
      open.close();
    }
  }
}
