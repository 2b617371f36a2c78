package io.meshd.daemon.host.firewall;

import io.meshd.daemon.host.link.NodeBridges;
import io.meshd.daemon.host.linux.ToolRun;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Makes firewalld forward the packets of process tasks. It filters in a table of its own, where no
 * ACCEPT of meshd counts, so the node's bridges must be in a zone that accepts.
 *
 * <p>The package ships such a zone, which firewalld reads when it starts or reloads. A firewalld
 * that has not read it gets the bridges added to its zone {@code trusted}, until its next reload.
 * meshd never reloads firewalld, because that would discard the administrator's runtime rules.
 */
final class Firewalld {
  private static final Logger LOG = LoggerFactory.getLogger(Firewalld.class);
  private static final Path SYSTEM_BUS = Path.of("/run/dbus/system_bus_socket");
  private static final String NAME = "org.fedoraproject.FirewallD1";
  private static final String BUS = "org.freedesktop.DBus";

  private Firewalld() {}

  /**
   * Adds each bridge that has no zone to {@code trusted}, if firewalld filters this namespace.
   *
   * @param iptables the namespace's filter tables
   */
  static void admitBridges(@Nullable Path netns, List<FilterTable> iptables) throws IOException {
    if (!Files.exists(SYSTEM_BUS) || !hasRules(netns, iptables) || !isRunning()) {
      return;
    }
    String zones = zone("getActiveZones");
    for (String bridge : List.of(NodeBridges.LOCAL, NodeBridges.GATEWAY)) {
      // Also finds the wildcards of the shipped zone, which begin with the bridge's name.
      if (!zones.contains('"' + bridge)) {
        zone("addInterface", "ss", "trusted", bridge);
        LOG.info("firewalld has not loaded the zone meshd; added {} to the zone trusted", bridge);
      }
    }
  }

  private static boolean hasRules(@Nullable Path netns, List<FilterTable> iptables)
      throws IOException {
    for (FilterTable table : iptables) {
      if (table.has("FORWARD_direct")) { // FirewallBackend=iptables
        return true;
      }
    }
    return NftScript.tables(netns).contains("table inet firewalld");
  }

  /** With {@code CleanupOnExit=no} the rules outlive firewalld. */
  private static boolean isRunning() throws IOException {
    return call(BUS, BUS, "NameHasOwner", "s", NAME).contains("true");
  }

  /** Calls a method for runtime zones; see firewalld.dbus(5). */
  private static String zone(String... method) throws IOException {
    return call(NAME, NAME + ".zone", method);
  }

  /** {@code method}: its name, signature and arguments, as busctl(1) takes them. */
  private static String call(String service, String api, String... method) throws IOException {
    List<String> command =
        new ArrayList<>(List.of(ToolRun.find("busctl"), "--auto-start=no", "--timeout=10", "call"));
    command.addAll(List.of(service, "/" + service.replace('.', '/'), api));
    command.addAll(List.of(method));
    ToolRun run = ToolRun.run(command, "");
    if (run.exit() != 0) {
      throw new IOException(
          "cannot add the task bridges to a firewalld zone (run `firewall-cmd --reload`): "
              + run.err().strip());
    }
    return run.out();
  }
}
