package io.meshd.dataplane.flowcache;

import io.meshd.dataplane.IpAddress;
import io.meshd.dataplane.sys.PrivateFiles;
import io.meshd.dataplane.vxlan.OffloadCheck;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HashSet;
import java.util.Map;
import java.util.Set;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The peers at which offload probes have arrived intact. A file in the run directory has one
 * address per line, so that their flows stay in the kernel, and in order, while the next daemon
 * probes again.
 */
final class IntactPeers {
  private static final Logger LOG = LoggerFactory.getLogger(IntactPeers.class);

  private final @Nullable Path file;
  private final Set<String> addresses = new HashSet<>();

  /** {@code file}: null to remember nothing beyond this process. */
  IntactPeers(@Nullable Path file) {
    this.file = file;
    try {
      if (file != null && Files.exists(file)) {
        addresses.addAll(Files.readAllLines(file));
      }
    } catch (IOException e) {
      LOG.warn(
          "flow-cache: cannot read {}, so all peers are probed before use: {}", file, e.toString());
    }
  }

  boolean contains(IpAddress peer) {
    return addresses.contains(peer.toString());
  }

  void use(Map<IpAddress, OffloadCheck.Result> results) {
    // A new daemon has no results at first.
    boolean changed =
        !results.isEmpty()
            && addresses.retainAll(
                results.keySet().stream().map(IpAddress::toString).collect(Collectors.toSet()));
    for (Map.Entry<IpAddress, OffloadCheck.Result> peer : results.entrySet()) {
      changed |=
          switch (peer.getValue()) {
            case INTACT -> addresses.add(peer.getKey().toString());
            case CORRUPT -> addresses.remove(peer.getKey().toString());
            case PENDING, UNTESTABLE, LOSES_PORTS -> false;
          };
    }
    try {
      if (changed && file != null) {
        PrivateFiles.write(file, String.join("\n", addresses).getBytes(StandardCharsets.UTF_8));
      }
    } catch (IOException e) {
      LOG.warn("flow-cache: cannot save the probes' results in {}: {}", file, e.toString());
    }
  }
}
