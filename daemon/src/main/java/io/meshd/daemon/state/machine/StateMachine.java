package io.meshd.daemon.state.machine;

import io.meshd.daemon.raft.ReplicatedLog;
import io.meshd.daemon.state.ClusterState;
import io.meshd.daemon.state.CommandFormat;
import io.meshd.daemon.state.Outcome;
import io.meshd.daemon.state.Refusal;
import io.meshd.daemon.state.StateListener;
import io.meshd.daemon.state.format.Command;
import io.meshd.daemon.state.format.Heap;
import io.meshd.daemon.state.format.Snapshot;
import io.meshd.daemon.state.format.StateCodec;
import io.meshd.daemon.state.format.StateSize;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.util.ArrayList;
import java.util.List;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Applies log entries to the cluster's state. Every manager applies the same log and gets the same
 * state, byte for byte. One thread calls {@link #apply} and {@link #restore}; any thread may call
 * the other methods.
 */
public final class StateMachine implements ReplicatedLog.Machine {
  private static final Logger LOG = LoggerFactory.getLogger(StateMachine.class);

  private final List<StateListener> listeners = new ArrayList<>();
  private final StateGroups groups = new StateGroups();
  private volatile ClusterState state;

  public StateMachine() {
    this(ClusterState.empty());
  }

  /** Goes on from a state that another machine has made, which stays as it is. */
  public StateMachine(ClusterState state) {
    this.state = state;
  }

  /** The newest version. */
  public ClusterState state() {
    return state;
  }

  /** Adds a listener. It gets the newest version at once on this thread, then all later ones. */
  public void subscribe(StateListener listener) {
    synchronized (listeners) {
      listeners.add(listener);
      listener.onState(state);
    }
  }

  public void unsubscribe(StateListener listener) {
    synchronized (listeners) {
      listeners.remove(listener);
    }
  }

  /**
   * @param entry a {@link Command} as JSON
   * @return an {@link Outcome} as JSON. Unknown commands are refused, and so are entries above the
   *     agreed format
   * @throws ReplicatedLog.LaterFormatException when this meshd does not know the entry's format,
   *     but all managers of the cluster are meant to
   * @throws ReplicatedLog.HaltException when the state has outgrown the heap
   */
  @Override
  public byte[] apply(byte[] entry) {
    requireHeap();
    Command command;
    int format;
    try {
      format = StateCodec.formatOf(entry);
      int agreed = CommandFormat.ofManagers(state.nodes().values());
      if (format > agreed) {
        return StateCodec.encode((Outcome) CommandFormat.tooNew(format, agreed));
      }
      CommandFormat.requireKnown("a Raft log entry", format);
      command = StateCodec.decodeCommand(entry);
    } catch (UncheckedIOException e) {
      LOG.warn("a Raft log entry has a command that this meshd version does not support", e);
      return StateCodec.encode((Outcome) Refusal.invalid("unknown command").outcome());
    }
    return StateCodec.encode(apply(command, format));
  }

  /** Applies a command directly, for callers without a log. */
  public Outcome apply(Command command) {
    return apply(command, CommandFormat.CURRENT);
  }

  private Outcome apply(Command command, int format) {
    Draft draft = new Draft(state, groups, command.at(), format);
    String id;
    try {
      if (command.format() > format) {
        // An older manager wrote this entry without knowing the command's later parts, and refused
        // it.
        return CommandFormat.tooNew(command.format(), format);
      }
      id = Transitions.apply(draft, command);
    } catch (Refusal refusal) {
      return refusal.outcome();
    } catch (RuntimeException e) {
      // Refused, because an exception here would stop the log on all managers at once: the entry
      // fails on each of them in the same way.
      LOG.error("a command of type {} failed", command.getClass().getSimpleName(), e);
      return Refusal.invalid("malformed command").outcome();
    }
    ClusterState next = draft.build();
    if (next.version() != state.version()) {
      publish(next);
    }
    return new Outcome.Done(next.version(), id);
  }

  private void publish(ClusterState next) {
    synchronized (listeners) {
      state = next;
      for (StateListener listener : listeners) {
        try {
          listener.onState(next);
        } catch (RuntimeException e) {
          LOG.error("a cluster state listener failed on version {}", next.version(), e);
        }
      }
    }
  }

  @Override
  public ReplicatedLog.Image image() {
    ClusterState captured = state;
    return out -> Snapshot.write(captured, out);
  }

  /**
   * The state stays as it is after an exception.
   *
   * @throws SnapshotException when the snapshot is damaged
   * @throws ReplicatedLog.HaltException when it is of a later format, or too large for the heap
   */
  @Override
  public void restore(InputStream snapshot) throws IOException {
    try {
      publish(Snapshot.read(snapshot));
    } catch (Heap.TooSmallException e) {
      throw new ReplicatedLog.HaltException(String.valueOf(e.getMessage()));
    }
  }

  /** The {@link #image} in memory, for small states. */
  @SuppressWarnings("MissingOverride") // the log needs only the streams
  public byte[] snapshot() {
    return Snapshot.write(state);
  }

  /** Restores what {@link #snapshot} returned. */
  @SuppressWarnings("MissingOverride") // the log needs only the streams
  public void restore(byte[] snapshot) {
    try {
      restore(new ByteArrayInputStream(snapshot));
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  /**
   * Halts a manager whose state has outgrown its heap. It would otherwise exit, replay the log, and
   * exit again, and its tasks' traffic would stop each time.
   */
  private void requireHeap() {
    if (!Heap.looksFull(0)) {
      return;
    }
    long size = StateSize.of(state);
    if (size > Heap.capacity(Heap.ceiling()) && !Heap.hasRoom(0)) {
      throw new ReplicatedLog.HaltException(
          Heap.tooSmallFor("a cluster state of more than " + StateSize.text(size)));
    }
  }
}
