package io.meshd.daemon.host.linux;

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
    NodeBridges bridges,
    @Nullable Path hostNetns,
    NodeBridges.Subnets subnets,
    AllowListFilter allowLists) {

  private static final Path DOCKER_CONFIG = Path.of("/etc/docker/daemon.json");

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
    IpForwarding forwarding =
        new IpForwarding(
            hostNetns,
            netnsBase.resolveSibling(netnsBase.getFileName() + ".ip-forward"),
            noDrop || IpForwarding.dockerDoesNotDrop(DOCKER_CONFIG));
    NodeBridges bridges =
        new NodeBridges(hostNetns, dataDir.resolve("bridges.json"), forwarding, Iptables.DEFAULT);
    AllowListFilter allowLists =
        new AllowListFilter(hostNetns, bridges.tables(), dataDir.resolve("allow-lists.json"));
    return new NodePlumbing(namespaces, node, bridges, hostNetns, bridges.ensure(), allowLists);
  }

  /** Stores the firewall rules that the next daemon installs before it has a state. */
  public void saveRules() throws LinuxException {
    ErrorList errors = new ErrorList();
    errors.attempt(allowLists::save);
    errors.attempt(bridges::saveIsolation);
    errors.throwIfAny();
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
