package io.meshd.daemon.host.firewall;

import java.io.IOException;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Follows the first packet of a connection through iptables' filter table, to find the rule that
 * denies it. It knows only the commonest matches; a rule with another one is a suspect.
 */
final class IptablesWalk {
  private final FilterTable table;
  private final PacketFilterReview.Packet packet;
  private final List<String> suspects = new ArrayList<>();
  private final @Nullable Client client;
  private @Nullable String culprit;
  private boolean mayPass;

  /**
   * The sender of a packet to a published port, and how DOCKER-USER sees that packet. An empty
   * address stands for any.
   *
   * @param task null for an ingress port
   */
  record Client(String address, DockerUserView view, @Nullable Task task) {}

  /** Where NAT leads a packet to a host-mode port. DOCKER-USER sees that itself, not a view. */
  record Task(String bridge, String address, int port) {}

  /** In ascending order. */
  private enum Match {
    NO,
    MAYBE,
    YES;

    static Match of(boolean matches) {
      return matches ? YES : NO;
    }

    Match and(Match other) {
      return compareTo(other) < 0 ? this : other;
    }
  }

  IptablesWalk(FilterTable table, PacketFilterReview.Packet packet) throws IOException {
    this(table, packet, null);
  }

  IptablesWalk(FilterTable table, PacketFilterReview.Packet packet, @Nullable Client client)
      throws IOException {
    this.client = client;
    this.table = table;
    this.packet = packet;
    if (!walk(packet.chain(), Match.YES) && table.dropsByPolicy(packet.chain())) {
      culprit = "-P " + packet.chain() + " DROP";
    }
  }

  /** The rule or policy that denies the packet, as {@code iptables -S} prints it; null if none. */
  @Nullable String culprit() {
    return culprit;
  }

  /** Whether a rule before the culprit may let the packet pass. */
  boolean mayPass() {
    return mayPass;
  }

  /** Earlier rules that may deny it. */
  List<String> suspects() {
    return suspects;
  }

  /** Returns whether the packet has its verdict. The kernel allows no loops of chains. */
  private boolean walk(String chain, Match entered) throws IOException {
    for (String text : table.rules(chain)) {
      IptablesRule rule = IptablesRule.parse(text);
      IptablesRule seen =
          client == null || client.task != null ? rule : client.view.translate(rule).rule();
      Match own = seen == null ? Match.NO : match(seen);
      Match match = own.and(entered);
      if (match == Match.NO) {
        continue;
      }
      if (rule.denies() && match == Match.YES) {
        culprit = "-A " + chain + " " + text;
        return true;
      } else if (rule.denies()) {
        suspects.add("-A " + chain + " " + text);
      } else if (table.has(rule.target()) && walk(rule.target(), match)) {
        return true;
      }
      boolean accepts = rule.target().equals("ACCEPT");
      boolean leaves = accepts || rule.target().equals("RETURN") || rule.option("-g") != null;
      mayPass |= leaves && (accepts ? match : own) == Match.MAYBE;
      if (leaves && own == Match.YES) {
        return accepts && match == Match.YES;
      }
    }
    return false;
  }

  private Match match(IptablesRule rule) {
    Match all = Match.YES;
    for (IptablesRule.Option option : rule.options()) {
      if (option.isJump()) {
        break;
      }
      Match one = match(option.name(), option.value());
      all = all.and(option.negated() && one != Match.MAYBE ? Match.of(one == Match.NO) : one);
    }
    return all;
  }

  private Match match(String option, String value) {
    List<String> values = Arrays.asList(value.split(",", -1));
    Task task = client == null ? null : client.task;
    return switch (option) {
      case "-m", "--comment" -> Match.YES;
      case "-s", "--ctorigsrc" ->
          client == null || client.address.isEmpty()
              ? Match.MAYBE
              : Match.of(DockerUserView.covers(value, client.address));
      case "--ctdir" -> Match.of(value.equals("ORIGINAL"));
      case "-d", "--ctreplsrc" ->
          task == null ? Match.MAYBE : Match.of(DockerUserView.covers(value, task.address));
      case "-i" -> matchDevice(value, packet.device());
      case "-o" ->
          task == null && value.matches("lo|mesh_.*bridge|docker.*|br-.*")
              ? Match.NO
              : matchDevice(value, task == null ? "" : task.bridge);
      case "-p" -> Match.of(value.equals(packet.protocol()));
      case "--ctstate", "--state" ->
          Match.of(values.contains("NEW") || (packet.redirected() && values.contains("DNAT")));
      case "--ctorigdstport" -> Match.of(hasPort(values, packet.port()));
      case "--dport", "--dports" ->
          Match.of(
              task == null
                  ? !packet.redirected() && hasPort(values, packet.port())
                  : hasPort(values, task.port));
      default -> Match.MAYBE;
    };
  }

  /** {@code device}: empty if unknown. */
  private static Match matchDevice(String name, String device) {
    return device.isEmpty() ? Match.MAYBE : Match.of(DockerUserView.names(name, device));
  }

  /** {@code ranges}: such as 80 and 8000:8080. */
  static boolean hasPort(List<String> ranges, int port) {
    return ranges.stream()
        .map(range -> range.split(":", -1))
        .anyMatch(
            ends ->
                Integer.parseInt(ends[0]) <= port
                    && port <= Integer.parseInt(ends[ends.length - 1]));
  }
}
