package io.meshd.daemon.node.role;

import io.meshd.api.NodeRole;
import io.meshd.daemon.cluster.command.Proposer;
import io.meshd.daemon.cluster.history.Rival;
import io.meshd.daemon.cluster.history.RivalSearch;
import java.util.List;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Makes the leader of an old cluster a worker of the {@link Rival} that replaces it. Only the
 * leader decides, because it alone can stop users' changes first. The next leader does the same,
 * and those that are left without a quorum follow by {@link RoleProbe}.
 */
final class Abdication {
  private static final Logger LOG = LoggerFactory.getLogger(Abdication.class);

  private final RivalSearch search;
  private final Proposer proposer;
  private final BooleanSupplier leads;
  private final Consumer<NodeRole> onRole;

  private volatile boolean refusesChanges;
  private volatile @Nullable List<String> successors;

  Abdication(
      RivalSearch search, Proposer proposer, BooleanSupplier leads, Consumer<NodeRole> onRole) {
    this.search = search;
    this.proposer = proposer;
    this.leads = leads;
    this.onRole = onRole;
  }

  /** Decides anew after each search, so the old cluster goes on if the rival is gone again. */
  void decide() {
    Rival rival = replacement();
    refusesChanges = rival != null;
    if (rival != null) {
      rival = proposer.confirm() ? replacement() : null; // a change may have been under way
      refusesChanges = rival != null;
    }
    boolean news = successors == null;
    successors = rival == null ? null : rival.managers();
    if (rival != null) {
      if (news) {
        LOG.warn(
            "manager {} has forced a new cluster or restored one, and no user has changed this one"
                + " since: becoming its worker",
            rival.node().hostname());
      }
      onRole.accept(NodeRole.WORKER);
    }
  }

  private @Nullable Rival replacement() {
    return search.rivals().stream()
        .filter(rival -> leads.getAsBoolean() && rival.replaces(proposer.state()))
        .findFirst()
        .orElse(null);
  }

  boolean refusesChanges() {
    return refusesChanges;
  }

  /** Control addresses of the managers that this one gives way to; null if it does not. */
  @Nullable List<String> successors() {
    return successors;
  }
}
