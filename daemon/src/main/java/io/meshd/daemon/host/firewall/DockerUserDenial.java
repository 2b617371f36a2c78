package io.meshd.daemon.host.firewall;

import io.meshd.daemon.host.link.NodeBridges;
import io.meshd.daemon.host.linux.NetworkNamespaces;
import io.meshd.daemon.host.linux.ToolRun;
import io.meshd.daemon.host.socket.ListeningPort;
import java.io.IOException;
import java.net.Inet6Address;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * The rule of DOCKER-USER that keeps a client from a published port. The client is assumed to
 * arrive on the interface of the host's route to it.
 *
 * @param certain false if it depends on a match that is not evaluated here, such as an ipset
 * @param everybody whether it denies every address on that interface
 * @param text a sentence that quotes the rule
 */
public record DockerUserDenial(boolean certain, boolean everybody, String text) {
  /** {@code hostMode}: for those of the ports that are in host mode, their tasks' ports. */
  static Map<ListeningPort, DockerUserDenial> find(
      List<FilterTable> tables,
      InetAddress client,
      Collection<ListeningPort> ports,
      Map<ListeningPort, InetSocketAddress> hostMode)
      throws IOException {
    String address = client.getHostAddress();
    Map<ListeningPort, DockerUserDenial> found = new LinkedHashMap<>();
    for (FilterTable table : tables) {
      if (table.iptables().ipv6() != address.contains(":")) {
        continue;
      }
      String device = deviceTo(address, table.iptables().netns());
      if (device.equals("lo")) {
        break; // the host's own connections do not pass the chain
      }
      DockerUserView view = DockerUserView.of(table);
      Map<String, String> bridges = new HashMap<>();
      for (ListeningPort port : ports) {
        InetSocketAddress target = hostMode.get(port);
        IptablesWalk.Task task = target == null ? null : task(target, table, bridges);
        if (task != null && !passesChain(task, table)) {
          continue;
        }
        var sender = new IptablesWalk.Client(address, view, task);
        var anybody = new IptablesWalk.Client("", view, task);
        var packet =
            new PacketFilterReview.Packet(
                DockerUserChain.NAME, device, port.protocol(), port.port(), task != null);
        DockerUserDenial denial =
            of(
                new IptablesWalk(table, packet, sender),
                new IptablesWalk(table, packet, anybody),
                table.iptables());
        if (denial != null) {
          found.merge(port, denial, DockerUserDenial::surer);
        }
      }
    }
    return found;
  }

  static DockerUserDenial surer(DockerUserDenial first, DockerUserDenial next) {
    return first.certain ? first : next;
  }

  /** Those of the ingress ports that are closed to the client because it uses IPv6. */
  static Map<ListeningPort, DockerUserDenial> ofIpv6(
      Ipv4OnlyPorts ipv4Only,
      InetAddress client,
      Collection<ListeningPort> ports,
      @Nullable Path netns)
      throws IOException {
    if (!(client instanceof Inet6Address) || ipv4Only.all().isEmpty()) {
      return Map.of();
    }
    String device = deviceTo(client.getHostAddress(), netns);
    if (device.equals("lo")) {
      return Map.of();
    }
    boolean certain = !device.isEmpty();
    List<String> closed =
        (certain ? ipv4Only.on(device) : ipv4Only.all()).stream().map(String::valueOf).toList();
    String text =
        "meshd %s IPv6 clients, because DOCKER-USER restricts the port for IPv4 and has no rule for it in ip6tables"
            .formatted(certain ? "drops" : "may drop");
    Map<ListeningPort, DockerUserDenial> found = new LinkedHashMap<>();
    for (ListeningPort port : ports) {
      if (closed.contains(port.toString())) {
        found.put(port, new DockerUserDenial(certain, false, text));
      }
    }
    return found;
  }

  /** {@code bridges}: by address, those that have been looked up. */
  private static IptablesWalk.Task task(
      InetSocketAddress target, FilterTable table, Map<String, String> bridges) throws IOException {
    String address = target.getAddress().getHostAddress();
    String bridge = bridges.get(address);
    if (bridge == null) {
      bridge = deviceTo(address, table.iptables().netns());
      bridges.put(address, bridge);
    }
    return new IptablesWalk.Task(bridge, address, target.getPort());
  }

  /**
   * An Engine without rules in this table relays its containers' ports by a proxy, or forwards them
   * by nftables. Those packets pass the chain if FORWARD jumps to it.
   */
  private static boolean passesChain(IptablesWalk.Task task, FilterTable table) throws IOException {
    return task.bridge().equals(NodeBridges.LOCAL)
        || task.bridge().equals(NodeBridges.GATEWAY)
        || table.has("DOCKER")
        || (table.rules("FORWARD").contains(ForwardFilter.USER_JUMP)
            && EngineBridges.read(table.iptables().netns(), List.of())
                .nftables()
                .contains(task.bridge()));
  }

  private static @Nullable DockerUserDenial of(
      IptablesWalk walk, IptablesWalk ofAnybody, Iptables iptables) {
    String culprit = walk.culprit();
    if (culprit == null && walk.suspects().isEmpty()) {
      return null;
    }
    boolean certain = culprit != null && !walk.mayPass();
    return new DockerUserDenial(
        certain,
        ofAnybody.culprit() != null && !ofAnybody.mayPass(),
        "DOCKER-USER %s the client by `%s` in %s"
            .formatted(
                certain ? "denies" : "may deny",
                culprit == null ? walk.suspects().getFirst() : culprit,
                iptables.program()));
  }

  /** Empty if there is no route, or no program to ask. */
  private static String deviceTo(String address, @Nullable Path netns) throws IOException {
    if (!ToolRun.installed("ip")) {
      return "";
    }
    List<String> command = new ArrayList<>(NetworkNamespaces.enter(netns));
    command.addAll(List.of(ToolRun.find("ip"), "route", "get", address));
    List<String> words = List.of(ToolRun.run(command, "").out().split("\\s+", -1));
    return words.contains("dev") ? words.get(words.indexOf("dev") + 1) : "";
  }
}
