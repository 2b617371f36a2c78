package io.meshd.daemon.host.firewall;

import io.meshd.daemon.host.linux.NetworkNamespaces;
import io.meshd.daemon.host.linux.Sysctls;
import io.meshd.daemon.host.linux.ToolRun;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Locale;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * Names the setting or firewall rule that has stopped an IPv4 packet. It only reads the rules, so
 * it explains a failed probe and is no evidence by itself.
 */
public final class PacketFilterReview {
  private static final Pattern TABLE = Pattern.compile("(?ms)^table ((?:ip|inet) \\S+) \\{.*?^}");
  private static final Pattern CHAIN = Pattern.compile("(?ms)^\tchain (\\S+) \\{\n(.*?)^\t}");
  private static final Pattern DENIES = Pattern.compile("(^| )(drop|reject)( |$)");
  private static final Pattern DENIES_ALL =
      Pattern.compile("(counter packets \\d+ bytes \\d+ |log( prefix \".*\")? )*(drop|reject).*");

  private final @Nullable Path netns;
  private final List<FilterTable> tables = new ArrayList<>();
  private final String ruleset;

  /**
   * The first packet of a connection.
   *
   * @param chain INPUT, FORWARD or DOCKER-USER
   * @param device the host's interface on which it arrives; empty if unknown
   * @param port destination port before NAT
   * @param redirected whether NAT has given it another port
   */
  public record Packet(String chain, String device, String protocol, int port, boolean redirected) {
    public static Packet egress(String bridge, int port) {
      return new Packet(FilterTable.FORWARD, bridge, "tcp", port, false);
    }

    public static Packet dns(String bridge, String protocol) {
      return new Packet(FilterTable.INPUT, bridge, protocol, 53, true);
    }

    public static Packet toIngressPort(String device, int port) {
      return new Packet(FilterTable.INPUT, device, "tcp", port, false);
    }

    private boolean fromTask() {
      return redirected || forwarded();
    }

    private boolean forwarded() {
      return chain.equals(FilterTable.FORWARD);
    }
  }

  /** {@code certain}: false if it depends on a match that is not evaluated here. */
  public record Cause(boolean certain, String text, String fix) {}

  /** Reads the rules. {@code netns}: null for the daemon's own. */
  public PacketFilterReview(@Nullable Path netns) throws IOException {
    this.netns = netns;
    for (Iptables iptables : Iptables.installed(Iptables.DEFAULT, netns)) {
      FilterTable table = iptables.ipv6() ? null : FilterTable.read(iptables);
      if (table != null) {
        tables.add(table);
      }
    }
    List<String> command = new ArrayList<>(NetworkNamespaces.enter(netns));
    command.addAll(List.of(ToolRun.find("nft"), "--terse", "list", "ruleset"));
    ruleset = ToolRun.run(command, "").out();
  }

  /** The likeliest cause; null if no rule is suspect. */
  public @Nullable Cause causeOf(Packet packet) throws IOException {
    List<Cause> causes = new ArrayList<>();
    if (packet.forwarded()) {
      addSettings(packet, causes);
    }
    for (FilterTable table : tables) {
      addIptables(table, packet, causes);
    }
    for (Matcher table = TABLE.matcher(ruleset); table.find(); ) {
      addNftables(table.group(1), table.group(), packet, causes);
    }
    return causes.stream().min(Comparator.comparing(cause -> !cause.certain)).orElse(null);
  }

  /** Whether a rule of the administrator has this address, in nftables or iptables-nft. */
  public boolean names(String address) {
    Pattern word = Pattern.compile("(?<![\\w.:])" + Pattern.quote(address) + "(?![\\w.:])");
    return TABLE
        .matcher(ruleset)
        .results()
        .filter(table -> !table.group(1).contains(" meshd"))
        .flatMap(table -> CHAIN.matcher(table.group()).results())
        .anyMatch(
            chain ->
                !chain.group(1).startsWith(OwnedRules.CHAIN_PREFIX)
                    && word.matcher(chain.group(2)).find());
  }

  private void addSettings(Packet packet, List<Cause> causes) throws IOException {
    for (String setting : List.of("ip_forward", "conf/" + packet.device + "/forwarding")) {
      Path file = Sysctls.NET.resolve("ipv4/" + setting);
      if (NetworkNamespaces.call(netns, () -> Sysctls.number(file, 1)) == 0) {
        String name = "net.ipv4." + setting.replace('/', '.');
        causes.add(
            new Cause(
                true,
                name + " is 0",
                "run `sysctl -w %s=1`, and remove what resets it (/etc/sysctl.d, the firewall)"
                    .formatted(name)));
      }
    }
  }

  private static void addIptables(FilterTable table, Packet packet, List<Cause> causes)
      throws IOException {
    IptablesWalk walk = new IptablesWalk(table, packet);
    String program = table.iptables().program();
    String culprit = walk.culprit();
    if (culprit != null && table.has("FORWARD_direct")) {
      causes.add(firewalld(true, packet));
    } else if (culprit != null) {
      String text = "`%s` in %s denies it".formatted(culprit, program);
      causes.add(new Cause(true, text, iptablesFix(table, culprit, packet)));
    }
    for (String rule : walk.suspects()) {
      // Skips the copies of DOCKER-USER, which has its own review.
      if (!rule.startsWith("-A " + OwnedRules.CHAIN_PREFIX)) {
        String text = "`%s` in %s may deny it".formatted(rule, program);
        causes.add(new Cause(false, text, iptablesFix(table, rule, packet)));
      }
    }
  }

  private static String iptablesFix(FilterTable table, String rule, Packet packet)
      throws IOException {
    boolean user = rule.startsWith("-A " + DockerUserChain.NAME + " ");
    if (packet.forwarded() && !packet.device.startsWith("mesh_") && rule.startsWith("-P ")) {
      return "restart Docker, which restores its rules, and keep the firewall from flushing them";
    }
    if (!packet.fromTask() && !user && table.has("ufw-user-input")) {
      return "run `ufw allow %d/tcp`".formatted(packet.port);
    }
    String match =
        !packet.fromTask()
            ? "-p tcp --dport " + packet.port
            : "-i "
                + packet.device
                + (packet.redirected ? " -m conntrack --ctstate DNAT --ctorigdstport 53" : "");
    String command =
        "%s -I %s "
            .formatted(table.iptables().program(), user ? DockerUserChain.NAME : packet.chain);
    String target = user ? " -j RETURN" : " -j ACCEPT";
    String replies = "-o " + packet.device + " -m conntrack --ctstate RELATED,ESTABLISHED";
    return "run `%s%s`, and add that to the firewall's configuration"
        .formatted(
            command + match + target,
            packet.forwarded() ? " && " + command + replies + target : "");
  }

  /** A packet must pass the base chains of all tables; meshd's ACCEPT rules cannot overrule one. */
  private void addNftables(String table, String text, Packet packet, List<Cause> causes) {
    String match =
        !packet.fromTask()
            ? "tcp dport " + packet.port
            : "iifname " + packet.device + (packet.redirected ? " ct status dnat" : "");
    Pattern named =
        Pattern.compile(
            packet.fromTask()
                ? "\"(" + Pattern.quote(packet.device) + "\\*?|mesh_?\\*)\""
                : "dport .*\\b" + packet.port + "\\b");
    boolean known = named.matcher(text).find();
    if (table.equals("inet firewalld")) {
      causes.add(firewalld(!known, packet));
      return;
    }
    String hook = "hook " + packet.chain.toLowerCase(Locale.ROOT) + " ";
    for (Matcher chain = CHAIN.matcher(text); chain.find(); ) {
      List<String> lines = chain.group(2).lines().map(String::strip).toList();
      String type = lines.stream().filter(line -> line.contains(hook)).findFirst().orElse(null);
      if (type == null || table.contains(" meshd") || isWalked(table, chain.group(1))) {
        continue;
      }
      String name = table + " " + chain.group(1);
      String command = "nft insert rule " + name + " ";
      String replies = "oifname " + packet.device + " ct state established,related accept";
      String fix =
          "run `%s%s accept%s`, and add that to /etc/nftables.conf"
              .formatted(command, match, packet.forwarded() ? " && " + command + replies : "");
      for (String rule : lines) {
        boolean all = DENIES_ALL.matcher(rule).matches();
        if (DENIES.matcher(rule).find()) {
          boolean certain = all ? !known : named.matcher(rule).find();
          String verb = certain ? "denies" : "may deny";
          causes.add(
              new Cause(
                  certain, "`%s` in the nftables chain %s %s it".formatted(rule, name, verb), fix));
        }
      }
      if (type.contains("policy drop")) {
        causes.add(new Cause(!known, "the nftables chain " + name + " has the policy drop", fix));
      }
    }
  }

  /** Whether {@link IptablesWalk} has seen the chain. */
  private boolean isWalked(String table, String chain) {
    return table.equals("ip filter") && chain.matches("INPUT|FORWARD") && !tables.isEmpty();
  }

  private static Cause firewalld(boolean certain, Packet packet) {
    if (!packet.fromTask()) {
      return new Cause(
          certain,
          "firewalld " + (certain ? "does not" : "may not") + " allow the port",
          "run `firewall-cmd --permanent --add-port=%d/tcp && firewall-cmd --reload`"
              .formatted(packet.port));
    }
    return new Cause(
        certain,
        "firewalld does not have %s in a zone that accepts its packets".formatted(packet.device),
        ("run `firewall-cmd --permanent --zone=trusted --change-interface=%s && firewall-cmd"
                    + " --reload`")
                .formatted(packet.device)
            + (packet.device.startsWith("mesh_")
                ? ", or restore the zone meshd (/usr/lib/firewalld/zones/meshd.xml)"
                : ""));
  }
}
