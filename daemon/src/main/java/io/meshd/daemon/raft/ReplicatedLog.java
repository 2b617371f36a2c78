package io.meshd.daemon.raft;

import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * The managers' replicated log, as proposers see it. Members are named {@code <nodeId>.<random>}
 * ({@link RaftTransport#nodeOf}); a member that lost its disk returns under a new name.
 */
public interface ReplicatedLog extends AutoCloseable {

  /**
   * Proposes an entry, on any member. Completes with the answer of {@link Machine#apply} once the
   * entry is on disk (fsync) on a majority. Fails with {@link NoLeaderException} when no leader
   * took the entry in time, and with {@link RefusedException} when the leader refuses entries, for
   * example because its disk is full; the entry is then never applied. Fails with {@link
   * UnknownOutcomeException} when a leader got the entry but did not answer: it is applied in
   * seconds or never.
   */
  CompletableFuture<byte[]> propose(byte[] entry);

  /**
   * Waits until this member has applied every entry that any member acknowledged before the call.
   * Asks a leader that a majority has confirmed. Fails with {@link NoLeaderException} if there is
   * none, so that callers never read stale state.
   */
  CompletableFuture<Void> catchUp();

  /** Whether this member leads and has applied everything acknowledged before. */
  boolean isLeader();

  /** This member's name. */
  String member();

  /** The leader that this member knows, or null. */
  @Nullable String leader();

  /** All members, sorted by name; includes this one, and joining ones without a vote. */
  List<String> members();

  /**
   * Whether each member with a vote answered the leader in the last seconds; empty if this one does
   * not lead.
   */
  Map<String, Boolean> reachable();

  /**
   * Removes a member for good, whether it runs or not; a leader steps down first. Completes when a
   * majority knows, or exceptionally with {@link RefusedException} if that would be lost.
   */
  CompletableFuture<Void> remove(String member);

  /**
   * If this member leads, hands leadership to the member with the most complete log, before an
   * orderly stop. Completes when another member leads, or exceptionally when none can take over.
   */
  CompletableFuture<Void> stepDown();

  /**
   * Keeps this member out of elections during this time from now on; zero ends that. For a
   * restarted member that does not know yet whether the others still count on it.
   */
  void abstain(Duration time);

  /**
   * Stops leading, and stays out of the next election. Unlike {@link #stepDown}, this works if no
   * member can connect to this one. The only voter keeps leading.
   */
  void resign(String reason);

  /** Why this member does not apply a leader's log, or empty. Never waits for the disk. */
  String problem();

  /** This member's current position in the log. */
  LogStatus status();

  Strain strain();

  Path directory();

  /** Adds a listener for changes of leadership, called on a separate thread. */
  void onRole(RoleListener listener);

  /** Adds a listener that receives the current members, and again after every change. */
  void onMembers(MembersListener listener);

  /** Adds a listener that runs once when this member was removed from the log and can be closed. */
  void onRemoved(Runnable listener);

  /**
   * Adds a listener that receives the reason, once, when this member's files cannot be used: it
   * neither votes nor leads until it is closed and opened again.
   */
  void onBroken(Consumer<String> listener);

  /**
   * Adds a listener that receives the reason, once, when this member halts at an entry or snapshot
   * ({@link HaltException}). Nothing is lost: it continues from there when the log is opened with a
   * machine that can take it.
   */
  void onHalted(Consumer<String> listener);

  @Override
  void close();

  /** The state machine that entries are applied to. Called by one thread, in log order. */
  interface Machine {
    /**
     * @throws HaltException for example when only a later version knows the entry's meaning
     */
    byte[] apply(byte[] entry);

    /**
     * Replaces the state by the one that an {@link Image} wrote. The stream ends with the snapshot;
     * its last read throws if the snapshot is corrupt.
     *
     * @throws HaltException as for an entry
     */
    void restore(InputStream snapshot) throws IOException;

    /** Captures the current state. Must be quick: no entry is applied meanwhile. */
    Image image();
  }

  /** A state that later entries do not change. */
  @FunctionalInterface
  interface Image {
    /** Called once, on another thread than the machine's. The stream is buffered. */
    void writeTo(OutputStream out) throws IOException;
  }

  @FunctionalInterface
  interface RoleListener {
    void onRole(boolean leader);
  }

  @FunctionalInterface
  interface MembersListener {
    void onMembers(List<String> members);
  }

  /** There is no majority, or no leader yet. */
  final class NoLeaderException extends RuntimeException {
    private static final long serialVersionUID = 1L;

    public NoLeaderException(String message) {
      super(message);
    }
  }

  /** The entry is larger than the log takes. */
  final class TooLargeException extends IllegalArgumentException {
    private static final long serialVersionUID = 1L;

    private final int bytes;
    private final int limit;

    public TooLargeException(int bytes, int limit) {
      super(
          "a change of " + bytes + " bytes is too large for the Raft log, whose limit is " + limit);
      this.bytes = bytes;
      this.limit = limit;
    }

    public int bytes() {
      return bytes;
    }

    public int limit() {
      return limit;
    }
  }

  /** It is unknown whether a leader has the entry in its log. */
  final class UnknownOutcomeException extends RuntimeException {
    private static final long serialVersionUID = 1L;

    public UnknownOutcomeException(String message) {
      super(message);
    }
  }

  /** The machine cannot go on, and the log must stay as it is. The message names the remedy. */
  class HaltException extends RuntimeException {
    private static final long serialVersionUID = 1L;

    public HaltException(String message) {
      super(message);
    }
  }

  /** The machine must stop, because it would come to another state than the other managers. */
  final class LaterFormatException extends HaltException {
    private static final long serialVersionUID = 1L;

    public LaterFormatException(String message) {
      super(message);
    }
  }

  /** The leader refused the request; the message says why. */
  final class RefusedException extends RuntimeException {
    private static final long serialVersionUID = 1L;

    public RefusedException(String message) {
      super(message);
    }
  }
}
