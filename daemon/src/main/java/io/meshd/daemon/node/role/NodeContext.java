package io.meshd.daemon.node.role;

import io.meshd.api.NodeRole;
import io.meshd.daemon.cluster.control.SelfDescription;
import io.meshd.daemon.cluster.watch.StateCache;
import io.meshd.daemon.cluster.watch.StateFiles;
import io.meshd.daemon.security.IdentityStore;
import io.meshd.daemon.security.NodeCredentials;
import io.meshd.daemon.security.NodeIdentity;
import java.io.IOException;
import java.util.List;
import java.util.function.Consumer;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * What each role of this node is opened with.
 *
 * @param credentials the node's certificate and key, renewed in place
 * @param description of this machine, its daemon and its Docker Engine
 * @param files where the last state is kept
 * @param onRole told the role that this node should have, when no state says it
 * @param reopenLog run when the log's files have become unusable
 */
public record NodeContext(
    NodeIdentity identity,
    NodeCredentials credentials,
    IdentityStore store,
    SelfDescription.Source description,
    StateFiles files,
    Consumer<NodeRole> onRole,
    Runnable reopenLog) {
  private static final Logger LOG = LoggerFactory.getLogger(NodeContext.class);

  /** Returns the context for another role. */
  public NodeContext withIdentity(NodeIdentity other) {
    return new NodeContext(other, credentials, store, description, files, onRole, reopenLog);
  }

  /** Opens the cache of the last state; a locked node has no keys to read it with. */
  public StateCache cache() {
    return new StateCache(files, identity.locked() ? null : store.dataKeys(), identity.nodeId());
  }

  void keepManagers(List<String> known) {
    try {
      store.saveManagers(known);
    } catch (IOException e) {
      LOG.warn("cannot save the managers' addresses: {}", e.getMessage());
    }
  }
}
