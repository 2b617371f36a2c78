package io.meshd.daemon.cluster.watch;

import io.meshd.api.http.HttpAnswer;
import io.meshd.daemon.cluster.control.ClusterClient;
import io.meshd.daemon.cluster.control.ErrorText;
import io.meshd.daemon.cluster.control.ManagerAddresses;
import io.meshd.daemon.cluster.control.RemovedNodeException;
import io.meshd.daemon.cluster.history.HistoryChoice;
import io.meshd.daemon.cluster.history.HistoryConflict;
import io.meshd.daemon.state.ClusterState;
import io.meshd.daemon.state.History;
import io.meshd.daemon.state.StateListener;
import io.meshd.daemon.state.format.Heap;
import io.meshd.dataplane.sys.thread.ControlLoop;
import io.meshd.dataplane.sys.thread.Failures;
import java.io.BufferedInputStream;
import java.io.IOException;
import java.net.ConnectException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * A worker's copy of the state: first the one on disk, then what a manager streams.
 *
 * <p>States: connecting (to each known manager in turn, with a back-off after a round) -> reading
 * -> connecting. Managers send a line each second; a connection without one for {@link #SILENCE} is
 * closed. Without a manager the state stays as it is. {@link HistoryChoice} decides on each state
 * that a manager offers, so the versions that listeners get never fall.
 *
 * <p>A node that was removed from the cluster gets a state without any work, so that its tasks end.
 * This happens when a manager has refused the node for {@link #REMOVAL}, and no other manager has
 * sent a state in that time.
 */
public final class StateWatch implements AutoCloseable {
  private static final Logger LOG = LoggerFactory.getLogger(StateWatch.class);
  private static final Duration SILENCE = Duration.ofSeconds(4);
  private static final Duration REMOVAL = Duration.ofSeconds(30);

  /**
   * Between rounds while the node keeps refusing a state, which a manager sends whole each time.
   */
  private static final Duration CONFLICT_PAUSE = Duration.ofSeconds(10);

  private static final int QUICK_ROUNDS = 10;

  private final ManagerAddresses managers;
  private final ClusterClient client;
  private final @Nullable StateCache cache;
  private final HistoryChoice histories;
  private final List<StateListener> listeners = new ArrayList<>();
  private final ControlLoop loop =
      new ControlLoop("state-watch", "get the cluster state from a manager", this::askAll)
          .onPlatformThread()
          .quiet();
  private volatile ClusterState state;
  private volatile boolean connected;
  private final AtomicInteger failedRounds = new AtomicInteger();
  private volatile boolean connectionsRefused;
  private volatile String refusal = "";
  private final Duration removal;

  /** Since when a manager has said that this node was removed; null while none does. */
  private volatile @Nullable Long removedSince;

  private volatile boolean workEnded;

  /**
   * Whether to request a whole state instead of a delta. True at first: an older version of meshd
   * may have written the state on disk without fields that it did not know.
   */
  private boolean wantFull = true;

  private ClusterClient.@Nullable Stream reading;
  private volatile boolean closed;

  /** Loads the state from the cache, if there is one. {@link #close} closes it too. */
  public StateWatch(ManagerAddresses managers, ClusterClient client, @Nullable StateCache cache) {
    this(managers, client, cache, REMOVAL);
  }

  public StateWatch(
      ManagerAddresses managers,
      ClusterClient client,
      @Nullable StateCache cache,
      Duration removal) {
    this.removal = removal;
    this.managers = managers;
    this.client = client;
    this.cache = cache;
    this.histories = new HistoryChoice(cache == null ? null : cache.leftHistories());
    this.state = cache == null ? ClusterState.empty() : cache.load();
  }

  /** Calls the listener with the newest state now, on this thread, and with every later one. */
  public void subscribe(StateListener listener) {
    synchronized (listeners) {
      listeners.add(listener);
      listener.onState(state);
    }
  }

  public ClusterState state() {
    return state;
  }

  /** Whether a manager's stream is open. */
  public boolean connected() {
    return connected;
  }

  /** How many times in a row all known managers were tried and none sent a state. */
  public int failedRounds() {
    return failedRounds.get();
  }

  /** Whether every manager refused the TCP connection in the last round: no daemon runs. */
  public boolean connectionsRefused() {
    return connectionsRefused;
  }

  /** Why the managers refuse this node (for example because it was removed), or empty. */
  public String refusal() {
    return refusal;
  }

  /** Why this node refuses the state that the managers offer, or null. */
  public @Nullable HistoryConflict conflict() {
    return histories.conflict();
  }

  /** Whether a manager says that this node was removed from the cluster, and none sends a state. */
  public boolean removed() {
    return removedSince != null;
  }

  /** Whether this node was removed for so long that its state contains no work any more. */
  public boolean workEnded() {
    return workEnded;
  }

  public void start() {
    loop.start();
  }

  /** Always fails: it goes on for as long as a manager sends the state. */
  private void askAll() throws IOException {
    boolean refused = true;
    boolean removed = false;
    List<String> problems = new ArrayList<>();
    for (String manager : managers.all()) {
      if (closed) {
        return;
      }
      End end = watch(manager, problem -> problems.add(manager + ": " + problem));
      refused &= end == End.CONNECTION_REFUSED;
      removed |= end == End.REMOVED;
    }
    connectionsRefused = refused;
    followRemoval(removed);
    if (failedRounds.incrementAndGet() > QUICK_ROUNDS && conflict() != null) {
      loop.repeatIn(CONFLICT_PAUSE);
    }
    throw new IOException(problems.isEmpty() ? "it knows none" : String.join("; ", problems));
  }

  private void followRemoval(boolean removed) {
    Long since = removedSince;
    if (!removed) {
      removedSince = null;
    } else if (since == null) {
      removedSince = System.nanoTime();
    } else if (!workEnded && System.nanoTime() - since >= removal.toNanos()) {
      LOG.warn("this node was removed from the cluster; stopping its tasks");
      ClusterState none = ClusterState.empty();
      publish(
          new ClusterState(
              state.version(),
              state.cluster(),
              state.nodes(),
              none.networks(),
              none.services(),
              none.tasks(),
              none.endpoints(),
              none.nodeAddresses(),
              none.allocation(),
              none.payloads()));
      wantFull = true;
      workEnded = true;
    }
  }

  private enum End {
    CONNECTION_REFUSED,
    REMOVED,
    OTHER
  }

  /** Reads one manager's stream until it ends. */
  private End watch(String manager, Consumer<String> problem) {
    long since = wantFull ? 0 : state.version();
    try (ClusterClient.Stream stream =
        client.stream(manager, WatchRequest.of(state, since).target(), SILENCE)) {
      HttpAnswer answer = stream.answer();
      if (answer.status() != 200) {
        refusal = ErrorText.of(answer.status(), answer.body());
        problem.accept(refusal);
        return RemovedNodeException.isSaidBy(answer.status(), refusal) ? End.REMOVED : End.OTHER;
      }
      read(stream, manager);
      LOG.info("manager {} stopped sending the cluster state", manager);
      problem.accept("it ended the stream");
    } catch (IOException e) {
      problem.accept(ErrorText.of(e));
      // A connect timeout is another exception, and its cause may be this node.
      return e instanceof ConnectException ? End.CONNECTION_REFUSED : End.OTHER;
    } catch (Heap.TooSmallException e) {
      refusal = String.valueOf(e.getMessage());
      problem.accept(refusal);
    }
    return End.OTHER;
  }

  private void read(ClusterClient.Stream stream, String manager) throws IOException {
    synchronized (this) {
      reading = stream;
    }
    if (closed) {
      return;
    }
    try {
      BufferedInputStream lines = new BufferedInputStream(stream.answer().body());
      for (WatchLine line = WatchLine.read(lines); line != null; line = WatchLine.read(lines)) {
        apply(line, manager);
        if (!connected) {
          managers.prefer(manager);
          histories.followed();
        }
        connected = true;
        failedRounds.set(0);
        refusal = "";
        removedSince = null;
        workEnded = false;
        loop.succeeded();
      }
    } finally {
      connected = false;
    }
  }

  private void apply(WatchLine line, String manager) throws IOException {

    switch (line) {
      case WatchLine.Full full -> adopt(full.state(), manager);
      case WatchLine.Delta delta -> {
        try {
          adopt(delta.delta().applyTo(state), manager);
        } catch (IllegalArgumentException e) {
          wantFull = true;
          throw new IOException(e.getMessage());
        }
      }
      case WatchLine.Beat beat -> {
        if (beat.version() != state.version()) {
          wantFull = true;
          throw new IOException("the manager's cluster state version differs from this node's");
        }
      }
    }
  }

  private void adopt(ClusterState next, String manager) throws IOException {
    histories.admit(History.of(state), History.of(next), manager, managers.all().size() > 1);
    publish(next);
  }

  private void publish(ClusterState next) {
    wantFull = false;

    managers.learn(next);
    if (cache != null) {
      cache.keep(next);
    }
    synchronized (listeners) {
      state = next;
      for (StateListener listener : listeners) {
        Failures.isolate("a cluster state listener", () -> listener.onState(next));
      }
    }
  }

  @Override
  public void close() {
    closed = true;
    ClusterClient.Stream open;
    synchronized (this) {
      open = reading;
    }
    loop.close();
    try {
      if (open != null) {
        open.close();
      }
    } catch (IOException e) {
      LOG.debug("closing the watch failed", e);
    }
    if (cache != null) {
      cache.close();
    }
  }
}
