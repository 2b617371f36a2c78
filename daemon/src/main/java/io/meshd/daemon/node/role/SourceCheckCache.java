package io.meshd.daemon.node.role;

import io.meshd.api.Containers;
import io.meshd.daemon.cluster.orchestrate.SourceChecks;
import io.meshd.daemon.state.NodeRecord;
import java.io.IOException;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;

/**
 * Gives the orchestrator the nodes' last results without blocking it, and refreshes them in the
 * background, with one call at a time for each question. A negative result is returned until the
 * next one arrives, so that a waiting task's message does not flap. A question that the
 * orchestrator has stopped asking is forgotten.
 */
public final class SourceCheckCache implements SourceChecks {
  /** The age from which a result is refreshed. */
  static final Duration FRESH = Duration.ofSeconds(2);

  /** How long {@link Verdict#PRESENT} is trusted, and an unused result is kept. */
  static final Duration LIFETIME = Duration.ofSeconds(15);

  /** Further questions wait until one of these is forgotten. */
  static final int MAX_QUESTIONS = 1024;

  /** Asks a node, and blocks. */
  @FunctionalInterface
  public interface Asker {
    Result ask(NodeRecord node, List<Containers.Mount> mounts)
        throws IOException, InterruptedException;
  }

  private record Key(String nodeId, List<Containers.Mount> mounts) {}

  /** Times are in nanoseconds. */
  private static final class Entry {
    @Nullable Result result;
    long received;
    long used;
    boolean asking;
  }

  private final LongSupplier nanos;

  // Guarded by this.
  private final Map<Key, Entry> entries = new HashMap<>();
  private @Nullable Asker asker;

  SourceCheckCache(LongSupplier nanos) {
    this.nanos = nanos;
  }

  synchronized void use(Asker nodes) {
    asker = nodes;
  }

  @Override
  public synchronized @Nullable Result of(NodeRecord node, List<Containers.Mount> mounts) {
    long now = nanos.getAsLong();
    Key key = new Key(node.id(), List.copyOf(mounts));
    entries.values().removeIf(one -> !one.asking && now - one.used > LIFETIME.toNanos());
    Asker nodes = asker;
    if (nodes == null || (entries.size() >= MAX_QUESTIONS && !entries.containsKey(key))) {
      return null;
    }
    Entry entry = entries.computeIfAbsent(key, _ -> new Entry());
    entry.used = now;
    Result result = entry.result;
    long age = now - entry.received;
    if (!entry.asking && (result == null || age > FRESH.toNanos())) {
      entry.asking = true;
      Thread.ofVirtual().name("source-check").start(() -> refresh(entry, nodes, node, key));
    }
    return result != null && result.verdict() == Verdict.PRESENT && age > LIFETIME.toNanos()
        ? null
        : result;
  }

  private void refresh(Entry entry, Asker nodes, NodeRecord node, Key key) {
    Result result = null;
    try {
      result = nodes.ask(node, key.mounts);
    } catch (IOException | InterruptedException | RuntimeException e) {
      result = new Result(Verdict.UNKNOWN, Objects.requireNonNullElse(e.getMessage(), "" + e));
    } finally {
      synchronized (this) {
        entry.result = result;
        entry.received = nanos.getAsLong();
        entry.asking = false;
      }
    }
  }
}
