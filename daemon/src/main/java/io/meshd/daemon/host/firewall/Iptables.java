package io.meshd.daemon.host.firewall;

import io.meshd.daemon.host.link.Ipv6Interface;
import io.meshd.daemon.host.linux.LinuxException;
import io.meshd.daemon.host.linux.NetworkNamespaces;
import io.meshd.daemon.host.linux.ToolRun;
import io.meshd.dataplane.sys.LegacyFilterTable;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * One iptables program: an address family and a backend.
 *
 * @param program such as iptables or ip6tables-legacy
 * @param netns null for the daemon's own
 * @param standard whether it is the host's default backend, which Docker uses too
 */
record Iptables(String program, @Nullable Path netns, boolean standard) {
  static final String DEFAULT = "iptables";

  /**
   * The installed programs that may have rules: the default backend, and the other one if it is in
   * use, for example by a Docker Engine that brings its own iptables.
   *
   * @param standard the default program for IPv4
   */
  static List<Iptables> installed(String standard, @Nullable Path netns) throws IOException {
    List<Iptables> all = new ArrayList<>();
    if (!ToolRun.installed(standard)) {
      return all;
    }
    boolean legacy = Path.of(ToolRun.find(standard)).toRealPath().toString().contains("legacy");
    for (String family : Ipv6Interface.possible() ? List.of("ip", "ip6") : List.of("ip")) {
      all.add(new Iptables(family + standard.substring("ip".length()), netns, true));
      if (legacy) {
        all.add(new Iptables(family + "tables-nft", netns, false));
      } else if (LegacyFilterTable.checksum(netns, family.equals("ip6")) > 0) {
        all.add(new Iptables(family + "tables-legacy", netns, false));
      }
    }
    all.removeIf(iptables -> !ToolRun.installed(iptables.program));
    return all;
  }

  boolean ipv6() {
    return program.startsWith("ip6");
  }

  /** Runs {@code -S} for the filter table, or for one of its chains. */
  ToolRun list(String... chain) throws IOException {
    List<String> command = command(program);
    command.add("-S");
    command.addAll(List.of(chain));
    return ToolRun.run(command, "");
  }

  /** Applies lines such as {@code -A INPUT -j DROP} to the filter table, in one transaction. */
  void apply(List<String> lines) throws IOException {
    List<String> command = command(program + "-restore");
    command.add("--noflush");
    ToolRun run = ToolRun.run(command, "*filter\n" + String.join("\n", lines) + "\nCOMMIT\n");
    if (run.exit() != 0) {
      throw new LinuxException(List.of(program + ": " + run.err().strip().replace('\n', ' ')));
    }
  }

  private List<String> command(String name) throws IOException {
    List<String> command = new ArrayList<>(NetworkNamespaces.enter(netns));
    command.addAll(List.of(ToolRun.find(name), "-w"));
    return command;
  }
}
