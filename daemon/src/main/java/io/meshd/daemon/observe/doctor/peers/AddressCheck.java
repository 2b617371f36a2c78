package io.meshd.daemon.observe.doctor.peers;

import io.meshd.api.FindingCode;
import io.meshd.daemon.observe.doctor.check.Check;
import io.meshd.daemon.observe.doctor.check.ExaminedNode;
import io.meshd.daemon.observe.doctor.check.Notes;
import io.meshd.daemon.state.NodeRecord;
import io.meshd.dataplane.Dataplane;
import io.meshd.dataplane.Underlay;
import java.io.IOException;
import java.net.InetAddress;
import java.net.NetworkInterface;

/** Checks that an interface still has this node's VXLAN address, with the same MTU. */
public record AddressCheck(ExaminedNode here, Dataplane dataplane) implements Check {
  @Override
  public void run(Notes notes) throws IOException {
    NodeRecord self = here.self();
    if (self == null) {
      notes.warning(
          FindingCode.NODE_MISSING,
          "this node is missing from its own copy of the cluster state",
          "run `meshctl node ls` on a manager to check whether this node was removed");
      return;
    }
    Underlay underlay = dataplane.underlay();
    String own = underlay.address().toString();
    NetworkInterface device = NetworkInterface.getByInetAddress(InetAddress.ofLiteral(own));
    if (device == null) {
      notes.error(
          FindingCode.ADDRESS_MISSING,
          "no interface has this node's VXLAN address %s".formatted(own),
          "restore the address on its interface, or leave the swarm and rejoin with the new"
              + " address");
      return;
    }
    int mtu = device.getMTU();
    int known = underlay.mtu();
    if (!device.isLoopback() && mtu != known) {
      notes.warning(
          FindingCode.MTU_CHANGED,
          "the MTU of %s is %d, but was %d when meshd started"
              .formatted(device.getName(), mtu, known),
          "set it back to %d, or restart meshd so that the networks use the new MTU"
              .formatted(known));
      return;
    }
    String translated =
        own.equals(self.vtep()) ? "" : ", reached by other nodes at " + self.vtep() + " (NAT)";
    notes.ok("%s has %s, MTU %d%s".formatted(device.getName(), own, mtu, translated));
  }
}
