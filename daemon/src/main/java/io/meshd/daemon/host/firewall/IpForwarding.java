package io.meshd.daemon.host.firewall;

import com.fasterxml.jackson.databind.JsonNode;
import io.meshd.api.Json;
import io.meshd.daemon.host.disk.DurableFiles;
import io.meshd.daemon.host.link.NodeBridges;
import io.meshd.daemon.host.linux.NetworkNamespaces;
import io.meshd.daemon.host.linux.Sysctls;
import io.meshd.dataplane.sys.netlink.Link;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.Map;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Turns on IPv4 forwarding, and remembers until the next reboot who did. Whoever turns it on has to
 * drop what nobody allowed: Docker does that only if it finds forwarding off, and meshd starts
 * first. meshd never turns on IPv6 forwarding.
 */
final class IpForwarding {
  private static final Path IPV4 = Path.of("/proc/sys/net/ipv4");

  /** Who turned forwarding on. The names are stored. */
  enum Origin {
    /** The administrator or another program. The host may be a router, and stays one. */
    OTHER,
    /** Perhaps a version of meshd that kept no record. */
    UNKNOWN,
    /** meshd, on a host that already forwarded for some of its interfaces. */
    WIDENED,
    MESHD,
    /** meshd, which has also changed FORWARD's policy to DROP. */
    MESHD_WITH_POLICY
  }

  private final @Nullable Path netns;
  private final Path file;
  private final boolean noDrop;
  private Origin origin = Origin.OTHER;

  /**
   * @param netns null for the daemon's own
   * @param file for the record, in a directory that a reboot empties
   * @param noDrop whether the administrator wants everything forwarded
   */
  IpForwarding(@Nullable Path netns, Path file, boolean noDrop) {
    this.netns = netns;
    this.file = file;
    this.noDrop = noDrop;
  }

  /**
   * Whether a Docker Engine with this daemon.json leaves FORWARD's policy alone. Its host may
   * depend on that, and its own containers may have no ACCEPT rules. The nftables backend does not
   * count: it refuses to turn forwarding on, so nobody has asked for a router.
   */
  static boolean dockerDoesNotDrop(Path daemonJson) {
    try {
      JsonNode settings = Json.MAPPER.readTree(Files.readAllBytes(daemonJson));
      return settings.path("ip-forward-no-drop").asBoolean(false)
          || !settings.path("iptables").asBoolean(true);
    } catch (IOException _) {
      return false; // no Engine, or one that does not start with this file
    }
  }

  /** Finds the origin. Call it before the bridges are created: they reveal an earlier daemon. */
  void examine() throws IOException {
    if (!NetworkNamespaces.call(netns, () -> isOn(IPV4.resolve("ip_forward")))) {
      boolean some = NetworkNamespaces.call(netns, IpForwarding::anyInterfaceForwards);
      record(some ? Origin.WIDENED : Origin.MESHD);
    } else if (Files.exists(file)) {
      String name = Files.readString(file, StandardCharsets.ISO_8859_1).strip();
      origin =
          Stream.of(Origin.values())
              .filter(known -> known.name().equals(name))
              .findFirst()
              .orElse(Origin.UNKNOWN);
    } else {
      boolean earlier = Link.list(netns).stream().anyMatch(l -> l.name().equals(NodeBridges.LOCAL));
      record(earlier ? Origin.UNKNOWN : Origin.OTHER);
    }
  }

  private static boolean anyInterfaceForwards() throws IOException {
    try (Stream<Path> all = Files.list(IPV4.resolve("conf"))) {
      for (Path device : all.toList()) {
        if (!device.endsWith("default") && isOn(device.resolve("forwarding"))) {
          return true;
        }
      }
    }
    return false;
  }

  private static boolean isOn(Path setting) throws IOException {
    try {
      return !Files.readAllLines(setting).getFirst().equals("0");
    } catch (NoSuchFileException _) {
      return false; // the interface has just been deleted
    }
  }

  void enable() throws IOException {
    Sysctls.apply(netns, Map.of("ipv4/ip_forward", "1"));
  }

  Origin origin() {
    return origin;
  }

  void record(Origin now) throws IOException {
    Files.createDirectories(file.toAbsolutePath().getParent());
    DurableFiles.write(file, (now.name() + "\n").getBytes(StandardCharsets.US_ASCII));
    origin = now;
  }

  boolean noDrop() {
    return noDrop;
  }

  /** Whether it is up to meshd to drop what nobody allowed. */
  boolean mustDrop() {
    return !noDrop && (origin == Origin.MESHD || origin == Origin.MESHD_WITH_POLICY);
  }
}
