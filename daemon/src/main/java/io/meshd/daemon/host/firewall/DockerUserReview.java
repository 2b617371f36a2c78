package io.meshd.daemon.host.firewall;

import io.meshd.api.FindingCode;
import io.meshd.daemon.host.link.HostSubnets;
import io.meshd.daemon.host.socket.ListeningPort;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Comparator;
import java.util.List;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Finds what DOCKER-USER cannot do for ingress ports that it did in a Docker Swarm. Changes
 * nothing, and needs no cluster. A port is no longer reported once a rule that works names it by
 * {@code --ctorigdstport}: the administrator has decided then.
 */
public final class DockerUserReview {
  private static final int PORTS_SHOWN = 10;

  private DockerUserReview() {}

  /**
   * @param netns null for the daemon's own
   * @param ports that are, or will be, published in ingress mode
   */
  public static List<FirewallFinding> examine(@Nullable Path netns, Collection<ListeningPort> ports)
      throws IOException {
    return examine(HostFirewall.read(Iptables.DEFAULT, netns), netns, ports);
  }

  static List<FirewallFinding> examine(
      List<FilterTable> tables, @Nullable Path netns, Collection<ListeningPort> ports)
      throws IOException {
    List<FirewallFinding> findings = new ArrayList<>();
    List<ListeningPort> deniedForIpv4 = new ArrayList<>();
    List<ListeningPort> coveredForIpv6 = new ArrayList<>();
    List<DockerUserChain> chains = new ArrayList<>();
    for (FilterTable table : tables) {
      Iptables iptables = table.iptables();
      DockerUserChain user = new DockerUserChain(table);
      chains.add(user);
      List<ListeningPort> own = ports.stream().filter(p -> p.isIn(iptables.ipv6())).toList();
      List<ListeningPort> undecided = own.stream().filter(p -> !isNamed(p, user)).toList();
      for (DockerUserChain.Unsupported found : user.unsupported()) {
        report(
            findings,
            true,
            iptables.program(),
            undecided.stream().filter(port -> mayMatch(found.rule(), port)).toList(),
            "the rule `-A %s %s` of %s cannot be applied"
                .formatted(found.chain(), found.rule(), iptables.program()),
            found.reason());
      }
      own.stream()
          .filter(port -> iptables.ipv6() ? covers(user, port) : isDenied(port, user))
          .forEach((iptables.ipv6() ? coveredForIpv6 : deniedForIpv4)::add);
    }
    if (!deniedForIpv4.isEmpty() && hasIpv6(netns)) {
      Set<ListeningPort> closed = Ipv4OnlyPorts.of(chains, ports).all();
      coveredForIpv6.addAll(closed);
      report(
          findings,
          false,
          "ip6tables",
          List.copyOf(closed),
          "meshd drops IPv6 clients",
          "DOCKER-USER restricts IPv4 clients, and has no rule for IPv6");
      report(
          findings,
          true,
          "ip6tables",
          deniedForIpv4.stream().filter(p -> p.isIn(true) && !coveredForIpv6.contains(p)).toList(),
          "DOCKER-USER restricts only IPv4 clients",
          "unlike Docker Swarm, meshd also accepts IPv6 clients");
    }
    return findings;
  }

  private static void report(
      List<FirewallFinding> findings,
      boolean error,
      String program,
      List<ListeningPort> ports,
      String what,
      String reason) {
    if (ports.isEmpty()) {
      return;
    }
    List<ListeningPort> sorted =
        ports.stream()
            .sorted(Comparator.comparingInt(ListeningPort::port).thenComparing(String::valueOf))
            .toList();
    List<String> names = sorted.stream().map(String::valueOf).distinct().toList();
    findings.add(
        new FirewallFinding(
            FindingCode.DOCKER_USER_INEFFECTIVE,
            error,
            "%s for ingress port %s%s: %s"
                .formatted(
                    what,
                    names.stream().limit(PORTS_SHOWN).collect(Collectors.joining(", ")),
                    names.size() > PORTS_SHOWN ? " and others" : "",
                    reason),
            ("add a rule for each port: `%s -I DOCKER-USER -p %s -m conntrack --ctorigdstport %d"
                    + " -j DROP` closes it; add `! -s NETWORK` to allow some clients, or use `-j"
                    + " RETURN` to leave it open")
                .formatted(program, sorted.getFirst().protocol(), sorted.getFirst().port())));
  }

  private static Stream<IptablesRule> working(ListeningPort port, DockerUserChain user) {
    return user.working().stream().filter(rule -> mayMatch(rule, port));
  }

  /** Whether the administrator has decided about the port in this chain. */
  static boolean covers(DockerUserChain user, ListeningPort port) {
    return isNamed(port, user) || isDenied(port, user);
  }

  private static boolean isNamed(ListeningPort port, DockerUserChain user) {
    return working(port, user).anyMatch(rule -> rule.option("--ctorigdstport") != null);
  }

  /** Rules for single clients, such as bans, and for invalid packets restrict no port. */
  private static boolean isDenied(ListeningPort port, DockerUserChain user) {
    return user.denies()
        && working(port, user)
            .filter(
                rule ->
                    rule.options().stream().noneMatch(o -> o.name().equals("-s") && !o.negated()))
            .filter(rule -> !rule.toString().contains("state INVALID "))
            .anyMatch(IptablesRule::denies);
  }

  /** Judges by protocol and destination port only. */
  static boolean mayMatch(IptablesRule rule, ListeningPort port) {
    return rule.options().stream()
        .allMatch(
            option ->
                switch (option.name()) {
                  case "-p" -> option.value().equals(port.protocol()) != option.negated();
                  case "--dport", "--dports", "--ctorigdstport" ->
                      IptablesWalk.hasPort(List.of(option.value().split(",", -1)), port.port())
                          != option.negated();
                  default -> true;
                });
  }

  /** Whether the host has an IPv6 address beyond its links and loopback. */
  private static boolean hasIpv6(@Nullable Path netns) throws IOException {
    return HostSubnets.hostRoutes(netns).stream()
        .anyMatch(route -> route.destination().matches("([23][0-9a-f]|f[cd])[0-9a-f]{2}:[^/]*"));
  }
}
