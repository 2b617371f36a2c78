package io.meshd.daemon.host.firewall;

import io.meshd.api.Json;
import io.meshd.daemon.host.disk.DurableFiles;
import io.meshd.daemon.host.link.DockerBridges;
import io.meshd.daemon.host.link.HostSubnets;
import io.meshd.dataplane.sys.netlink.Link;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The names of the Docker Engine's bridges. Users can choose any name, so the names come from the
 * Engine's rules, and from its API in case it writes none. A reload of the firewall removes these
 * rules but not the bridges, and the API may be down, so a name is kept for as long as its device
 * exists, also for the next daemon. Not thread-safe.
 */
final class KnownBridges {
  private static final Logger LOG = LoggerFactory.getLogger(KnownBridges.class);

  private final @Nullable Path netns;
  private final Path file;
  private Set<String> names = Set.of();
  private Set<String> saved = Set.of();
  private Set<String> listed = Set.of();

  /** {@code file}: in a directory that a reboot empties. */
  KnownBridges(@Nullable Path netns, Path file) {
    this.netns = netns;
    this.file = file;
    try {
      String[] stored = DurableFiles.readOrSetAside(file, String[].class);
      if (stored != null) {
        names = new TreeSet<>(List.of(stored));
        saved = names;
      }
    } catch (IOException e) {
      LOG.warn("cannot read the names of Docker's bridges in {}: {}", file, e.getMessage());
    }
  }

  /** Sorted, and safe between quotes in an nftables script. */
  Set<String> names() {
    return names;
  }

  /** Sets the names that the Engine's API has, for the next {@link #learn}. */
  void setListed(Set<String> now) {
    listed = now;
  }

  void learn(List<FilterTable> all, EngineBridges engine) throws IOException {
    Set<String> now = new TreeSet<>(engine.nftables());
    for (FilterTable table : all) {
      now.addAll(ForwardFilter.dockerBridges(table));
    }
    Set<String> added = new TreeSet<>(listed);
    added.removeAll(names);
    if (!added.isEmpty()) {
      // A network may use the host's uplink. Rules for that bridge would also hit all egress.
      added.removeAll(HostSubnets.uplinks(netns));
    }
    for (Link link : Link.list(netns)) {
      if (names.contains(link.name())
          || added.contains(link.name())
          || DockerBridges.isDefaultName(link.name())) {
        now.add(link.name());
      }
    }
    now.removeIf(name -> !name.matches("[^\"\\\\*]+"));
    names = now;
  }

  /** Stores the names, if they have changed. */
  void save() throws IOException {
    if (!names.equals(saved)) {
      DurableFiles.write(file, Json.bytes(names));
      saved = names;
    }
  }
}
