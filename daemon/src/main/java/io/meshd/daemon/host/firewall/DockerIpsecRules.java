package io.meshd.daemon.host.firewall;

import io.meshd.daemon.host.linux.ToolRun;
import java.io.IOException;
import java.util.List;

/**
 * The iptables rules of a Docker Swarm's encrypted network: they drop VXLAN datagrams of its VNI
 * that arrive without IPsec, and mark outgoing ones for IPsec (moby:
 * libnetwork/drivers/overlay/encryption.go). meshd counts VNIs from the same number, so rules that
 * dockerd leaves behind would cut one of meshd's networks. dockerd adds them again when it needs
 * them.
 */
public final class DockerIpsecRules {
  private DockerIpsecRules() {}

  /** Deletes the rules for a VNI, if there are any. */
  public static void delete(int port, int vni) throws IOException {
    for (Iptables iptables : Iptables.installed(Iptables.DEFAULT, null)) {
      delete(iptables.program(), "filter", "INPUT", port, vni);
      delete(iptables.program(), "mangle", "OUTPUT", port, vni);
    }
  }

  private static void delete(String iptables, String table, String chain, int port, int vni)
      throws IOException {
    List<String> list = List.of(ToolRun.find(iptables), "-w", "-t", table, "-S", chain);
    List<String> deletions =
        ToolRun.run(list, "")
            .out()
            .lines()
            .filter(rule -> rule.contains(" --dport " + port + " ") && matchesVni(rule, vni))
            .map(rule -> rule.replaceFirst("^-A", "-D"))
            .toList();
    if (deletions.isEmpty()) {
      return;
    }
    ToolRun run =
        ToolRun.run(
            List.of(ToolRun.find(iptables + "-restore"), "-w", "--noflush"),
            "*%s\n%s\nCOMMIT\n".formatted(table, String.join("\n", deletions)));
    if (run.exit() != 0) {
      throw new IOException(
          "cannot delete the Docker Swarm's rules for VNI %d from %s's chain %s: %s"
              .formatted(vni, iptables, chain, run.err().strip()));
    }
  }

  /** Docker's BPF program, or the u32 expression of older Engines. */
  private static boolean matchesVni(String rule, int vni) {
    return rule.contains(",64 0 0 4,116 0 0 8,21 1 0 %d,".formatted(vni))
        || rule.contains("\"0x0>>0x16&0x3c@0xc&0xffffff00=0x%x00\"".formatted(vni));
  }
}
