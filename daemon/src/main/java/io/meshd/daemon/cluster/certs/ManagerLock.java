package io.meshd.daemon.cluster.certs;

import io.meshd.daemon.security.IdentityStore;
import io.meshd.daemon.security.UnlockKey;
import io.meshd.daemon.state.ClusterRecord;
import io.meshd.daemon.state.ClusterState;
import io.meshd.daemon.state.StateListener;
import java.io.IOException;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Locks a manager's keys on disk with the unlock key in the state. A manager that missed a change
 * of the unlock key starts with the old one, and takes over the new one with the newest state.
 */
public final class ManagerLock implements StateListener {
  private static final Logger LOG = LoggerFactory.getLogger(ManagerLock.class);

  private final IdentityStore store;

  public ManagerLock(IdentityStore store) {
    this.store = store;
  }

  /** A new unlock key, as text for the state. */
  public static String newKey() {
    return UnlockKey.drawn().toString();
  }

  /** {@code state}: confirmed as the cluster's, not an old one that a restarted log replays. */
  @Override
  public void onState(ClusterState state) {
    ClusterRecord cluster = state.cluster();
    if (cluster == null) {
      return;
    }
    try {
      String key = cluster.unlockKey();
      if (store.lock(key == null ? null : UnlockKey.parse(key))) {
        LOG.info(
            key == null
                ? "autolock disabled: this manager no longer needs an unlock key to start"
                : "autolock enabled: this manager needs the swarm's current unlock key after a"
                    + " restart");
      }
    } catch (IOException | IllegalArgumentException e) {
      LOG.error("cannot encrypt this manager's keys with the new unlock key: {}", e.getMessage());
    }
  }
}
