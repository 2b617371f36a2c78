package io.meshd.daemon.raft;

import io.atomix.cluster.MemberId;
import io.atomix.protocols.raft.impl.RaftContext;
import io.meshd.api.FixedText;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.Executor;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Remembers removed members, so that they are told when they ask for votes, and whether this member
 * was removed itself. Names are never reused, so a removed member stays removed.
 */
final class RemovedMembers {
  /** Error message for a removed member. Other versions compare it, so it must not change. */
  static final String TAKEN_OUT = FixedText.MEMBER_TAKEN_OUT.text();

  private static final Logger LOG = LoggerFactory.getLogger(RemovedMembers.class);
  private static final int MAX_REMEMBERED = 64;

  private final Executor changes;
  private final List<Runnable> listeners = new ArrayList<>();
  private volatile boolean selfRemoved;
  private final Map<String, Long> removed =
      new LinkedHashMap<>() {
        private static final long serialVersionUID = 1L;

        @Override
        protected boolean removeEldestEntry(Map.Entry<String, Long> eldest) {
          return size() > MAX_REMEMBERED;
        }
      };
  private @Nullable RaftContext raft;

  /** {@code changes}: runs the listeners. */
  RemovedMembers(Executor changes) {
    this.changes = changes;
  }

  void bind(RaftContext context) {
    raft = context;
  }

  /** Records members that the configuration with this index removed. Runs on the Raft thread. */
  void removed(Set<String> members, long index) {
    members.forEach(member -> removed.put(member, index));
  }

  /** Whether a committed configuration removed the member. Runs on the Raft thread. */
  boolean isRemoved(String member) {
    Long index = removed.get(member);
    RaftContext context = raft;
    return index != null
        && context != null
        && index <= context.getCommitIndex()
        && context.getCluster().getMember(MemberId.from(member)) == null;
  }

  /** Records that this member was removed, and calls the listeners. */
  synchronized void markSelfRemoved() {
    if (!selfRemoved) {
      selfRemoved = true;
      LOG.info("this manager was removed from the Raft cluster");
      listeners.forEach(changes::execute);
    }
  }

  boolean isSelfRemoved() {
    return selfRemoved;
  }

  /** Adds a listener, which runs once; at once if this member was removed already. */
  synchronized void onSelfRemoved(Runnable listener) {
    listeners.add(listener);
    if (selfRemoved) {
      changes.execute(listener);
    }
  }
}
