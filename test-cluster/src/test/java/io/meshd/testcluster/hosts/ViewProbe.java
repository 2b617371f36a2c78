package io.meshd.testcluster.hosts;

import java.util.List;
import java.util.Map;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.regex.Pattern;

/** Finds out what the tasks of one host see of the network, by {@code lib/probe/view}. */
final class ViewProbe {
  private static final Pattern INTERFACE = Pattern.compile("address (\\S+) inet = \\S+@([\\w-]+)/");

  private final ProbedHost host;
  private final Placeholders placeholders;
  private final String neighbour;

  ViewProbe(ProbedHost host) {
    this.host = host;
    this.placeholders = new Placeholders(host);
    this.neighbour =
        host.sh(
            "docker exec %s ip route get 192.0.2.1 | sed -n 's/.* src \\([^ ]*\\).*/\\1/p'"
                .formatted(host.container("peer")));
  }

  SortedMap<String, String> facts(String service) {
    String view =
        host.sh(
            "docker exec %s %s/view %s %s"
                .formatted(host.container(service), OutsideWorld.PROBE, host.address(), neighbour));
    if (service.equals("host")) {
      // These are the node's own, which include the devices of meshd or of Docker Swarm.
      view = view.replaceAll("(?m)^(address|mtu|flags|route|sysctl) .*", "");
    }
    if (service.equals("host-port")) {
      view += "\n" + clientsOfHostPort();
    }
    // An interface's address already has the prefix length of its subnet's route.
    view = byNetwork(placeholders.replace(view)).replaceAll("(?m)^(route [a-z_]+6?)/\\d+", "$1");
    if (service.equals("pooled")) {
      view += "\n" + subnet("pooled") + subnet("docker_gwbridge");
    }
    return Facts.parse(view);
  }

  private String subnet(String network) {
    String each =
        "'{{range .IPAM.Config}}subnet %s = {{println .Subnet}}{{end}}'".formatted(network);
    return host.sh("docker network inspect " + network + " -f " + each) + "\n";
  }

  /** The addresses that the task sees for clients of its host-mode port. */
  private String clientsOfHostPort() {
    return client("outside IPv4", "client", host.address())
        + client("outside IPv6", "client", "[" + host.addressV6() + "]")
        + client("node", host.node(), host.address())
        + client("localhost", host.node(), "127.0.0.1");
  }

  private String client(String label, String from, String to) {
    String request = "curl -gfs -m 4 'http://%s:8080/cgi-bin/client' || echo fails".formatted(to);
    return "client " + label + " = " + host.cluster().sh(from, request) + "\n";
  }

  /**
   * Calls each interface by its network. Its name becomes a fact of its own, unless Docker Swarm
   * numbers the interfaces at random, as it does for several networks.
   */
  private static String byNetwork(String view) {
    Map<String, String> networks = new TreeMap<>();
    INTERFACE.matcher(view).results().forEach(one -> networks.put(one.group(1), one.group(2)));
    List<String> joined =
        networks.values().stream().filter(name -> !name.equals("docker_gwbridge")).toList();
    if (joined.stream().filter(name -> !name.equals("ingress")).count() > 1) {
      view = view.replaceAll("getaddrinfo own hostname .*", ""); // the first interface's address
    }
    for (Map.Entry<String, String> one : networks.entrySet()) {
      view = view.replaceAll("\\b" + one.getKey() + "\\b", one.getValue());
      if (joined.size() == 1) {
        view += "\ninterface " + one.getValue() + " = " + one.getKey();
      }
    }
    return view;
  }
}
