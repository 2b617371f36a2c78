package io.meshd.daemon.observe.findings;

import io.meshd.api.Checkups.Finding;
import io.meshd.api.FindingCode;
import io.meshd.daemon.observe.doctor.check.ExaminedNode;
import io.meshd.daemon.observe.doctor.check.Notes;
import io.meshd.daemon.observe.doctor.peers.GossipCheck;
import io.meshd.daemon.observe.doctor.peers.LinkCheck;
import io.meshd.daemon.state.NodeRecord;
import io.meshd.dataplane.IpAddress;
import io.meshd.dataplane.PathMtu;
import io.meshd.dataplane.PathQuality;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * Judges this node's links by the figures that the data plane and gossip keep anyway. A fault must
 * last, because every restart of a peer loses probes, and those stay in the loss for a minute.
 */
public final class LinkTrends {
  private static final Duration LASTING = Duration.ofSeconds(10);

  /**
   * Loss counts if it rises several times, for this long, and until it has not risen for as long.
   */
  private static final Duration LOSING = Duration.ofSeconds(30);

  private static final int RISES = 3;

  private enum Fault {
    NO_GOSSIP,
    SILENT,
    SLOW,
    LOSSY
  }

  private record Key(String nodeId, Fault fault) {}

  /** A fault since its first sample, in {@link System#nanoTime}. */
  private record Trend(long since, PathQuality quality, int rises, long risen, boolean confirmed) {}

  private Map<Key, Trend> trends = Map.of();

  /**
   * @param peers the other nodes that are up
   * @param silent VTEPs that have stopped responding
   * @param dead IDs of the nodes that gossip has given up
   */
  public synchronized void sample(
      List<NodeRecord> peers,
      List<PathMtu> paths,
      Set<IpAddress> silent,
      Set<String> dead,
      long nanos) {
    Map<IpAddress, PathQuality> qualities = new HashMap<>();
    paths.forEach(path -> qualities.put(path.vtep(), path.quality()));
    Map<Key, Trend> next = new HashMap<>();
    for (NodeRecord peer : peers) {
      IpAddress vtep = IpAddress.parse(peer.vtep());
      PathQuality quality = qualities.getOrDefault(vtep, PathQuality.UNKNOWN);
      // A path that has never responded has a loss of 1 only once the peer must know this node.
      boolean mute = quality.isLossy() && (silent.contains(vtep) || quality.roundTrip() == null);
      for (Fault fault : Fault.values()) {
        boolean present =
            switch (fault) {
              case NO_GOSSIP -> dead.contains(peer.id());
              case SILENT -> mute;
              case SLOW -> !mute && quality.isSlow();
              case LOSSY -> !mute && quality.isLossy();
            };
        if (present) {
          Key key = new Key(peer.id(), fault);
          next.put(key, continued(trends.get(key), fault, quality, nanos));
        }
      }
    }
    trends = next;
  }

  private static Trend continued(@Nullable Trend old, Fault fault, PathQuality now, long nanos) {
    if (old == null) {
      return new Trend(nanos, now, 1, nanos, false);
    }
    boolean rose = loss(now) > loss(old.quality());
    int rises = old.rises() + (rose ? 1 : 0);
    long risen = rose ? nanos : old.risen();
    boolean lasts =
        fault == Fault.LOSSY
            ? rises >= RISES
                && risen - old.since() >= LOSING.toNanos()
                && nanos - risen < LOSING.toNanos()
            : nanos - old.since() >= LASTING.toNanos();
    return new Trend(old.since(), now, rises, risen, lasts);
  }

  private static double loss(PathQuality quality) {
    return Objects.requireNonNullElse(quality.loss(), 0.0);
  }

  /** In the words of doctor's probes. */
  public synchronized List<Finding> findings(ExaminedNode here, int dataPort, int gossipPort) {
    Notes notes = new Notes(here.hostname(), "link");
    for (NodeRecord peer : here.others()) {
      for (Fault fault : Fault.values()) {
        Trend trend = trends.get(new Key(peer.id(), fault));
        if (trend == null || !trend.confirmed()) {
          continue;
        }
        switch (fault) {
          case NO_GOSSIP ->
              notes
                  .of("gossip")
                  .about(peer)
                  .error(
                      FindingCode.GOSSIP_UNREACHABLE,
                      ExaminedNode.label(peer) + " does not respond to gossip",
                      "run `meshctl doctor`, which finds the cause; firewalls must "
                          + GossipCheck.fix(gossipPort));
          case SILENT ->
              notes
                  .of("vxlan")
                  .about(peer)
                  .error(
                      FindingCode.VXLAN_UNREACHABLE,
                      "%s does not respond on UDP %d at %s"
                          .formatted(peer.hostname(), dataPort, peer.vtep()),
                      "run `meshctl doctor`, which finds the cause; firewalls must allow UDP "
                          + dataPort);
          case SLOW -> LinkCheck.reportSlow(here.hostname(), peer, trend.quality(), notes);
          case LOSSY -> LinkCheck.reportLoss(here.hostname(), peer, trend.quality(), notes);
        }
      }
    }
    return notes.findings();
  }
}
