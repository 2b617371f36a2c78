package io.meshd.daemon.observe.doctor.peers;

import io.meshd.api.FindingCode;
import io.meshd.daemon.network.forwarding.OverlayNetwork;
import io.meshd.daemon.observe.doctor.check.Check;
import io.meshd.daemon.observe.doctor.check.Clocks;
import io.meshd.daemon.observe.doctor.check.ExaminedNode;
import io.meshd.daemon.observe.doctor.check.Notes;
import io.meshd.daemon.state.ClusterState;
import io.meshd.daemon.state.NetworkRecord;
import io.meshd.daemon.state.NodeRecord;
import io.meshd.dataplane.Dataplane;
import io.meshd.dataplane.IpAddress;
import io.meshd.dataplane.PathMtu;
import io.meshd.dataplane.PathProbes;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * Checks VXLAN's UDP port in both directions, and the MTU of the paths: the data plane probes every
 * path again (with DF set), and the result is compared with the MTU that the networks use. A VTEP
 * answers only nodes with which it shares a network. That is every node, since all have an address
 * on the ingress network. The data plane also checks each path's source ports and batches, which it
 * leaves alone while a path is idle.
 */
public record PathCheck(ExaminedNode here, Dataplane dataplane, int dataPort, Clocks clocks)
    implements Check {
  /** A search after silence has its first result after 5 s: a size that passes, not the largest. */
  private static final Duration TIMEOUT = Duration.ofSeconds(7);

  /** A path that was silent for this long is perhaps one to a node whose meshd answers nobody. */
  private static final Duration SILENCE = Duration.ofSeconds(2);

  private static final Duration ANSWER = Duration.ofSeconds(4);

  private static final long POLL_MILLIS = 50;

  @Override
  public void run(Notes notes) throws InterruptedException {
    Need need = Need.of(here.state(), dataplane);
    long asked = System.nanoTime();
    dataplane.confirmPaths();
    Map<String, PathMtu> early = confirmed(need, asked, here.links().extend(SILENCE, 1));
    List<NodeRecord> silent =
        here.others().stream()
            .filter(node -> isSilent(early.get(node.vtep()), since(asked)))
            .toList();
    Set<NodeRecord> unresponsive = ControlCheck.unresponsive(silent, clocks, ANSWER, here.links());
    Duration limit = here.links().extend(TIMEOUT, 4);
    awaitChecks(asked, limit);
    Map<String, PathMtu> paths = confirmed(need, asked, limit);
    Duration waited = since(asked);
    List<String> unasked = new ArrayList<>();
    Map<Integer, List<String>> carried = new TreeMap<>();
    for (NodeRecord node : here.others()) {
      PathMtu path = paths.get(node.vtep());
      PathProbes probes = probes(node);
      if (path == null || probes == null) {
        unasked.add(node.hostname());
        continue;
      }
      boolean responds = isRecent(probes.answered(), waited);
      if (responds) {
        SourcePortFindings.judge(here.hostname(), node, probes, dataPort, notes);
      }
      if (!responds && unresponsive.contains(node)) {
        notes
            .about(node)
            .warning(
                FindingCode.PEER_UNRESPONSIVE,
                ("%s does not respond on UDP %d at %s, and its meshd does not respond to other"
                        + " requests either")
                    .formatted(node.hostname(), dataPort, node.vtep()),
                ExaminedNode.SLOW_FIX);
      } else if (!responds) {
        notes
            .about(node)
            .error(
                FindingCode.VXLAN_UNREACHABLE,
                "%s does not respond on UDP %d at %s: packets are lost in one or both directions"
                    .formatted(node.hostname(), dataPort, node.vtep()),
                "allow UDP %d in both directions between the nodes (host firewalls, security groups)"
                    .formatted(dataPort));
      } else if (path.mtu() == 0 || !isRecent(path.confirmed(), waited)) {
        notes
            .about(node)
            .error(
                FindingCode.LARGE_PACKETS_LOST,
                "%s responds on UDP %d at %s, but only to small packets"
                    .formatted(node.hostname(), dataPort, node.vtep()),
                "run `meshctl doctor` again; if this remains, look for a link between the nodes that"
                    + " drops large packets, or those with DF set");
      } else if (path.mtu() < need.bytes) {
        notes
            .about(node)
            .warning(
                FindingCode.PATH_MTU_LOW,
                ("packets of %d bytes do not reach %s (%s): the path MTU is %d, less than"
                        + " network %s needs; larger packets are segmented, fragmented or rejected"
                        + " with ICMP")
                    .formatted(need.bytes, node.hostname(), node.vtep(), path.mtu(), need.network),
                "raise the MTU between the nodes to %d, or recreate the network with --opt %s=%d"
                    .formatted(need.bytes, NetworkRecord.MTU_OPTION, path.mtu()));
      } else {
        carried.computeIfAbsent(path.mtu(), mtu -> new ArrayList<>()).add(node.hostname());
      }
    }
    UdpOffloadFindings.judge(here.others(), List.copyOf(paths.values()), notes);
    carried.forEach(
        (mtu, nodes) -> notes.ok("path MTU is %d to %s".formatted(mtu, String.join(", ", nodes))));
    if (!unasked.isEmpty()) {
      notes.note(
          FindingCode.VXLAN_UNCHECKED,
          "this node shares no network with %s, so UDP %d was not checked there"
              .formatted(String.join(", ", unasked), dataPort),
          here.state().networks().values().stream().anyMatch(NetworkRecord::ingress)
              ? "if a node has just joined, run `meshctl doctor` again; otherwise the"
                  + " ingress network has no free address: recreate it with a larger --subnet"
              : "create an ingress network, which all nodes share: `meshctl network"
                  + " create --driver overlay --ingress ingress`");
    }
    if (notes.isEmpty()) {
      notes.ok("there is no other node to check");
    }
  }

  /** The largest underlay packet that a network of the cluster uses. */
  private record Need(int bytes, String network) {
    static Need of(ClusterState state, Dataplane dataplane) {
      Need most = new Need(0, "");
      for (NetworkRecord network : state.networks().values()) {
        int bytes = OverlayNetwork.underlayMtu(network, dataplane.underlay());
        if (bytes > most.bytes) {
          most = new Need(bytes, network.name());
        }
      }
      return most;
    }
  }

  private static Duration since(long nanoTime) {
    return Duration.ofNanos(System.nanoTime() - nanoTime);
  }

  private @Nullable PathProbes probes(NodeRecord node) {
    return dataplane.pathProbes(IpAddress.parse(node.vtep()));
  }

  /** Returns once the source ports and batches of all paths are checked, or the time is up. */
  private void awaitChecks(long asked, Duration limit) throws InterruptedException {
    for (NodeRecord node : here.others()) {
      for (; ; ) {
        PathProbes probes = probes(node);
        Duration waited = since(asked);
        if (probes == null
            || (probes.portsChecked().compareTo(waited) < 0 && !probes.checksBatches())
            || waited.compareTo(limit) > 0) {
          break;
        }
        Thread.sleep(POLL_MILLIS);
      }
    }
  }

  /**
   * Returns the paths by VTEP once all have the needed MTU, or the time is up.
   *
   * @param asked when the paths were asked, {@link System#nanoTime}
   */
  private Map<String, PathMtu> confirmed(Need need, long asked, Duration limit)
      throws InterruptedException {
    List<String> vteps = here.others().stream().map(NodeRecord::vtep).toList();
    for (; ; ) {
      Map<String, PathMtu> paths = new HashMap<>();
      dataplane.paths().forEach(path -> paths.put(path.vtep().toString(), path));
      Duration waited = since(asked);
      boolean all =
          vteps.stream()
              .map(paths::get)
              .allMatch(
                  path -> path == null || (path.mtu() >= need.bytes && isConfirmed(path, waited)));
      if (all || waited.compareTo(limit) > 0) {
        return paths;
      }
      Thread.sleep(POLL_MILLIS);
    }
  }

  private static boolean isConfirmed(PathMtu path, Duration within) {
    Duration ago = path.confirmed();
    return ago != null && ago.compareTo(within) < 0;
  }

  private static boolean isSilent(@Nullable PathMtu path, Duration waited) {
    return path != null && !isConfirmed(path, waited);
  }

  /** Whether an answer of this age is one to the probes of this check. */
  private static boolean isRecent(@Nullable Duration ago, Duration waited) {
    return ago != null && ago.compareTo(waited.plusSeconds(1)) < 0;
  }
}
