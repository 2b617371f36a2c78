package io.meshd.daemon.observe.doctor.traffic;

import io.meshd.api.FindingCode;
import io.meshd.daemon.observe.doctor.check.Check;
import io.meshd.daemon.observe.doctor.check.Notes;
import io.meshd.dataplane.Dataplane;
import io.meshd.dataplane.FastPathStatus;
import io.meshd.dataplane.IpAddress;
import java.io.IOException;

/** Checks that the kernel has the qdiscs, tc filters and devices of the eBPF fast path. */
public record FastPathCheck(Dataplane dataplane) implements Check {
  private static final String FIX =
      "meshd restores it within seconds; if it does not, or the fault returns, stop the program"
          + " that changes the device's qdiscs (`tc monitor` shows changes; often a traffic shaper"
          + " or a network manager), or set `flow-cache: off`";

  @Override
  public void run(Notes notes) throws IOException {
    judge(dataplane.fastPath(), notes);
  }

  static void judge(FastPathStatus status, Notes notes) {
    for (FastPathStatus.Fault fault : status.faults()) {
      if (fault.port() == null) {
        notes.warning(
            FindingCode.FASTPATH_BROKEN,
            fault.text() + ": frames from other nodes take the slower path",
            FIX);
      } else {
        notes.error(
            FindingCode.FASTPATH_BROKEN,
            fault.text() + ": " + fault.port() + " loses its frames",
            FIX);
      }
    }
    if (status.unavailable() != null) {
      notes.warning(
          FindingCode.FASTPATH_UNAVAILABLE,
          "the eBPF fast path is unavailable, so meshd forwards in userspace: "
              + status.unavailable(),
          "it needs Linux 5.13, root, and an IPv4 node address on Ethernet, the kernel's WireGuard or a TUN device without offloads; without them, set `flow-cache: off` in this node's meshd.yaml, or run `meshctl swarm update --flow-cache off`");
    }
    for (IpAddress vtep : status.corruptPaths()) {
      notes
          .about("address", vtep.toString())
          .warning(
              FindingCode.FASTPATH_CORRUPT,
              "TCP packets of the eBPF fast path do not arrive intact at %s: meshd forwards that node's traffic, which is slower"
                  .formatted(vtep),
              "turn off the interface's tunnel offloads (`ethtool -K DEVICE tx-udp_tnl-segmentation off"
                  + " tx-udp_tnl-csum-segmentation off`, and `tx off` if that is not enough), or allow"
                  + " UDP without a checksum between the nodes; meshd probes again every minute");
    }
    if (status.underIpsec()) {
      notes.ok("an IPsec policy covers VXLAN, so meshd forwards the traffic between nodes");
    }
    String device = status.underlayDevice();
    if (device != null && status.bypassed()) {
      notes.warning(
          FindingCode.FASTPATH_BYPASSED,
          "VXLAN from other nodes bypasses meshd's tc filter on %s: meshd forwards it, which is slower"
              .formatted(device),
          ("look for a filter that runs first (`tc filter show dev %1$s ingress`, `bpftool net`), and give it a"
                  + " preference above 4789 or the verdict `continue`; otherwise check that VXLAN arrives on %1$s, unfragmented")
              .formatted(device));
    }
    if (device != null) {
      notes.ok(
          ("%1$s has meshd's tc filter, so `tc qdisc add dev %1$s ingress` fails: use `tc filter"
                  + " add dev %1$s ingress`")
              .formatted(device));
    } else if (notes.isEmpty()) {
      notes.ok("the eBPF fast path has all its tc filters, or is off");
    }
  }
}
