package io.meshd.daemon.host;

import io.meshd.daemon.host.firewall.AllowListFilter;
import io.meshd.daemon.host.firewall.FilteredBridges;
import io.meshd.daemon.host.link.NodeBridges;
import io.meshd.daemon.host.link.NodeNamespace;
import io.meshd.daemon.host.linux.ErrorList;
import io.meshd.daemon.host.linux.LinuxException;
import io.meshd.daemon.host.linux.NetworkNamespaces;
import java.io.IOException;
import java.nio.file.Path;
import org.jspecify.annotations.Nullable;

/**
 * The network parts that a node has before any task: the node namespace and the two bridges.
 *
 * @param hostNetns the bridges' namespace, null for the daemon's own
 * @param subnets the bridges', kept for as long as the node is in its cluster
 */
public record NodePlumbing(
    NetworkNamespaces namespaces,
    NodeNamespace node,
    FilteredBridges bridges,
    @Nullable Path hostNetns,
    NodeBridges.Subnets subnets,
    AllowListFilter allowLists) {

  /** With the default forwarding policy. */
  public static NodePlumbing ensure(Path netnsBase, @Nullable Path hostNetns, Path dataDir)
      throws IOException {
    return ensure(netnsBase, hostNetns, dataDir, false);
  }

  /**
   * Makes the parts that are missing.
   *
   * @param netnsBase folder of the namespace files, /run/meshd/netns
   * @param dataDir where the subnets are kept
   * @param noDrop the setting {@code ip-forward-no-drop}
   */
  public static NodePlumbing ensure(
      Path netnsBase, @Nullable Path hostNetns, Path dataDir, boolean noDrop) throws IOException {
    NetworkNamespaces namespaces = new NetworkNamespaces(netnsBase);
    NodeNamespace node = new NodeNamespace(namespaces);
    node.ensure();
    Path origin = netnsBase.resolveSibling(netnsBase.getFileName() + ".ip-forward");
    Path dockerBridges = netnsBase.resolveSibling(netnsBase.getFileName() + ".docker-bridges");
    FilteredBridges bridges =
        new FilteredBridges(
            hostNetns, dataDir.resolve("bridges.json"), origin, dockerBridges, noDrop);
    AllowListFilter allowLists =
        AllowListFilter.beside(bridges, hostNetns, dataDir.resolve("allow-lists.json"));
    try {
      return new NodePlumbing(namespaces, node, bridges, hostNetns, bridges.ensure(), allowLists);
    } catch (IOException | RuntimeException e) {
      allowLists.close();
      throw e;
    }
  }

  /** Stores the firewall rules that the next daemon installs before it has a state. */
  public void saveRules() throws LinuxException {
    ErrorList errors = new ErrorList();
    errors.attempt(allowLists::save);
    errors.attempt(bridges::saveIsolation);
    errors.throwIfAny();
  }

  /** Repairs the firewall rules whose loss the kernel does not report. */
  public void restoreRules() throws IOException {
    allowLists.restore();
    bridges.restoreRules();
  }

  /** Removes all parts; the tasks must have ended. */
  public void remove() throws LinuxException {
    ErrorList errors = new ErrorList();
    errors.attempt(node::remove);
    errors.attempt(bridges::remove);
    errors.attempt(allowLists::remove);
    errors.throwIfAny();
  }
}
