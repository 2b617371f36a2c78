package io.meshd.daemon.host.firewall;

import io.meshd.api.FindingCode;
import io.meshd.dataplane.sys.netlink.Link;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/** Finds bridges and tasks' veths that another program has changed, and which program. */
public final class VethReview {
  private static final String NETWORKD_FILE = "NETWORK_FILE=";

  private final Path run;
  private final Map<Integer, Link> links = new HashMap<>();

  private record Manager(String name, String fix) {}

  /**
   * Reads the host's devices.
   *
   * @param run /run, where network managers keep their state
   */
  public VethReview(@Nullable Path hostNetns, Path run) throws IOException {
    this.run = run;
    Link.list(hostNetns).forEach(link -> links.put(link.index(), link));
  }

  /** What is wrong with a bridge; null if nothing is. */
  public @Nullable FirewallFinding ofBridge(String name) {
    Link bridge =
        links.values().stream().filter(link -> link.name().equals(name)).findAny().orElse(null);
    if (bridge == null) {
      return new FirewallFinding(
          FindingCode.EGRESS_BROKEN,
          true,
          "the bridge " + name + " does not exist",
          unknownFix(name));
    }
    return bridge.up() ? null : broken("the bridge " + name + " is down", bridge);
  }

  /** What is wrong with the host's end of a namespace's veths; null if nothing is. */
  public @Nullable FirewallFinding ofTask(Path netns) throws IOException {
    for (Link inside : Link.list(netns)) {
      Link veth = links.get(inside.peer());
      if (veth == null
          || !inside.kind().equals("veth")
          || !veth.kind().equals("veth")
          || veth.peer() != inside.index()
          || veth.name().startsWith("mfc")) { // those of the eBPF fast path have no bridge
        continue;
      }
      if (veth.master() == 0 || !veth.up()) {
        return broken(
            "the veth " + veth.name() + (veth.up() ? " was taken off its bridge" : " is down"),
            veth);
      }
      Manager manager = veth.name().startsWith("veth") ? null : managerOf(veth);
      if (manager != null) { // meshd has put it back, or it has not been taken off yet
        return new FirewallFinding(
            FindingCode.VETH_MANAGED,
            false,
            "%s manages the veth %s, and may take it off its bridge"
                .formatted(manager.name, veth.name()),
            manager.fix);
      }
    }
    return null;
  }

  private FirewallFinding broken(String text, Link link) {
    Manager manager = managerOf(link);
    // systemd 252 forgets a device when it leaves its bridge. It always knows the loopback device.
    if (manager == null && networkdState(link.index()).isEmpty() && !networkdState(1).isEmpty()) {
      return new FirewallFinding(
          FindingCode.EGRESS_BROKEN,
          true,
          text + ", probably by systemd-networkd",
          networkdFix(link.name(), "the .network file that its journal names for " + link.name()));
    }
    return manager == null
        ? new FirewallFinding(FindingCode.EGRESS_BROKEN, true, text, unknownFix(link.name()))
        : new FirewallFinding(
            FindingCode.EGRESS_BROKEN,
            true,
            text + "; " + manager.name + " manages it",
            manager.fix);
  }

  private static String unknownFix(String device) {
    return ("find the program that changes %s (`ip monitor link`; usually systemd-networkd or"
            + " NetworkManager) and mark the device unmanaged there; %s")
        .formatted(device, repair(device));
  }

  private static boolean isOwn(String device) {
    return device.startsWith("mesh_") || device.startsWith("mv");
  }

  private static String repair(String device) {
    return isOwn(device)
        ? "meshd repairs it within seconds"
        : "then replace the task (`meshctl service update --force SERVICE`)";
  }

  private @Nullable Manager managerOf(Link link) {
    String device = link.name();
    List<String> networkd = networkdState(link.index());
    for (String line : networkd) {
      if (line.startsWith(NETWORKD_FILE) && !networkd.contains("ADMIN_STATE=unmanaged")) {
        String file = line.substring(NETWORKD_FILE.length());
        return new Manager("systemd-networkd (" + file + ")", networkdFix(device, file));
      }
    }
    if (state("NetworkManager/devices/" + link.index()).contains("managed=true")) {
      return new Manager(
          "NetworkManager",
          "%s, and run `systemctl reload NetworkManager`; %s"
              .formatted(
                  isOwn(device)
                      ? "install /usr/lib/NetworkManager/conf.d/meshd.conf"
                      : "add the device to `unmanaged-devices` in NetworkManager.conf",
                  repair(device)));
    }
    return null;
  }

  private static String networkdFix(String device, String file) {
    return "%sadd `Kind=!veth bridge` to [Match] in %s, and run `networkctl reload`; %s"
        .formatted(
            isOwn(device) ? "install /usr/lib/systemd/network/00-meshd.network, or " : "",
            file,
            repair(device));
  }

  private List<String> networkdState(int index) {
    return state("systemd/netif/links/" + index);
  }

  private List<String> state(String file) {
    try {
      return Files.readAllLines(run.resolve(file));
    } catch (IOException _) {
      return List.of(); // the manager does not run, or does not know the device
    }
  }
}
