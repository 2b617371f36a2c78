package io.meshd.daemon.observe.doctor.peers;

import io.meshd.api.FindingCode;
import io.meshd.daemon.observe.doctor.check.Notes;
import io.meshd.daemon.state.NodeRecord;
import io.meshd.dataplane.PathMtu;
import java.util.List;

/**
 * Reports the paths that lose batches of VXLAN datagrams, for {@link PathCheck}.
 *
 * <p>Limit: If a node's kernel corrupts the datagrams that it coalesces (GRO), {@code doctor}
 * reports the paths to it, but single datagrams are coalesced too. Workaround: Set {@code
 * udp-offload: off} on that node.
 */
final class UdpOffloadFindings {
  private UdpOffloadFindings() {}

  static void judge(List<NodeRecord> others, List<PathMtu> paths, Notes notes) {
    List<String> broken =
        paths.stream().filter(PathMtu::losesBatches).map(path -> path.vtep().toString()).toList();
    for (NodeRecord node : others) {
      if (broken.contains(node.vtep())) {
        notes
            .about(node)
            .warning(
                FindingCode.UDP_OFFLOAD_BROKEN,
                ("batches of UDP datagrams (GSO) do not arrive intact at %s (%s), but single"
                        + " datagrams do: meshd sends those, which costs more CPU time")
                    .formatted(node.hostname(), node.vtep()),
                ("update this node's kernel, network driver or hypervisor, or run `ethtool -K"
                        + " DEVICE tx-udp-segmentation off`, or set `udp-offload: off` in its"
                        + " meshd.yaml; if transfers still stall, set `udp-offload: off` on %s,"
                        + " whose kernel may corrupt what it coalesces (GRO)")
                    .formatted(node.hostname()));
      }
    }
  }
}
