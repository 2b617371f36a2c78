package io.meshd.daemon.cluster.history;

import io.meshd.api.Json;
import io.meshd.daemon.host.disk.DurableFiles;
import io.meshd.daemon.host.disk.LatestWrite;
import io.meshd.daemon.state.History;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Decides whether a node takes the state that a manager with a quorum offers.
 *
 * <ul>
 *   <li>It takes any state that continues its own.
 *   <li>It takes none with a lower version; see {@link VersionSkips}.
 *   <li>It takes none of a history that it has left, unless an operator has since forced a new
 *       cluster from that history or restored it.
 *   <li>It takes another history once no manager of its own has responded for a while.
 * </ul>
 *
 * <p>Used by one thread; any may read {@link #conflict}.
 */
public final class HistoryChoice {
  private static final Logger LOG = LoggerFactory.getLogger(HistoryChoice.class);

  /** Longer than an election. */
  private static final Duration PATIENCE = Duration.ofSeconds(5);

  private static final int KEPT = 16;

  private static final String FIX =
      "to make the nodes follow these managers, run `meshctl swarm init --force-new-cluster` on one"
          + " of them, and promote the others again; if this finding stays, run `meshctl swarm"
          + " leave` on this node and join again";

  /** The file's content: where this node has left each history, the oldest first. */
  record Left(List<History.Position> positions) {
    Left {
      positions = List.copyOf(positions);
    }
  }

  private final @Nullable Path file;
  private final LatestWrite writes = new LatestWrite();
  private final List<History.Position> left = new ArrayList<>();

  /** Since when another history is on offer, and the own one is not. */
  private @Nullable Long offeredSince;

  private volatile @Nullable HistoryConflict conflict;

  /** {@code file}: keeps the histories that the node has left; null to keep them in memory. */
  public HistoryChoice(@Nullable Path file) {
    this.file = file;
    try {
      Left stored = file == null ? null : DurableFiles.readOrSetAside(file, Left.class);
      left.addAll(stored == null ? List.of() : stored.positions);
    } catch (IOException e) {
      LOG.warn("cannot read {}: {}", file, e.getMessage());
    }
  }

  /**
   * Returns if the node takes the offered state.
   *
   * @param others whether the node knows other managers, which may have its own history
   * @throws IOException with the reason if it does not
   */
  public void admit(History own, History offered, String manager, boolean others)
      throws IOException {
    boolean continues = offered.mayContain(own.end());
    if (!continues) {
      check(own, offered, manager, others);
    }
    if (!continues || (offered.contains(own.end()) && offered.forcedAfter(own.version()) != null)) {
      LOG.warn(
          "adopting another history of the cluster from manager {}, after a restore, a forced"
              + " cluster or rolled-back disks: state version {} replaces version {}",
          manager,
          offered.version(),
          own.version());
      leave(own.end());
    }
  }

  private void check(History own, History offered, String manager, boolean others)
      throws IOException {
    if (left.stream()
        .anyMatch(at -> offered.contains(at) && offered.forcedAfter(at.version()) == null)) {
      throw refuse(
          "the swarm is split: manager %s has a history of the cluster that this node has left"
              .formatted(manager),
          "start the managers that this node followed last, and run `meshctl swarm leave --force`"
              + " on the others; or, "
              + FIX);
    }
    if (offered.version() <= own.version()) {
      throw refuse(
          "manager %s has an older cluster state (version %d) than this node (version %d)"
              .formatted(manager, offered.version(), own.version()),
          FIX);
    }
    long now = System.nanoTime();
    long since = offeredSince == null ? now : offeredSince;
    offeredSince = since;
    if (others && now - since < PATIENCE.toNanos()) {
      throw new IOException("it has another history of the cluster than this node");
    }
  }

  private IOException refuse(String text, String fix) {
    conflict = new HistoryConflict(text, fix);
    return new IOException(text);
  }

  private void leave(History.Position position) {
    left.add(position);
    if (left.size() > KEPT) {
      left.removeFirst();
    }
    Path target = file;
    byte[] content = Json.bytes(new Left(left));
    if (target != null) {
      writes.submit(() -> write(target, content));
    }
  }

  private static void write(Path target, byte[] content) {
    try {
      DurableFiles.write(target, content);
    } catch (IOException e) {
      LOG.warn("cannot write {}: {}", target, e.getMessage());
    }
  }

  /** Notes that a manager sends this node's history. */
  public void followed() {
    offeredSince = null;
    conflict = null;
  }

  /** Why this node refuses a manager's state, and has had no other since; or null. */
  public @Nullable HistoryConflict conflict() {
    return conflict;
  }
}
