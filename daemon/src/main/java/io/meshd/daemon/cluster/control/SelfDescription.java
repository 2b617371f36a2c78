package io.meshd.daemon.cluster.control;

import io.meshd.api.Nodes;
import io.meshd.daemon.security.NodeCredentials;
import io.meshd.daemon.security.TrustedRoots;
import io.meshd.daemon.state.ClusterState;
import io.meshd.daemon.state.NodeRecord;
import io.meshd.dataplane.sys.thread.Backoff;
import io.meshd.dataplane.sys.thread.ControlLoop;
import java.io.IOException;
import java.time.Duration;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Keeps this node's description in the state up to date: its machine's name and resources, its
 * daemon, its Docker Engine, which may come and go, its certificate's issuer and the CAs that it
 * trusts. The leader replaces a CA only when every node has reported to be ready, and uses a newer
 * command format in the Raft log only when every manager has reported to know it.
 */
public final class SelfDescription implements AutoCloseable {

  /** Interval of the readings while nothing tells of a change: an Engine may get other labels. */
  private static final Duration READ_INTERVAL = Duration.ofSeconds(20);

  private static final Duration FLUSH_LIMIT = Duration.ofSeconds(5);

  private final String self;
  private final Source own;
  private final NodeCredentials credentials;
  private final Supplier<ClusterState> state;
  private final Sink sink;
  private final ControlLoop loop =
      new ControlLoop("self-description", "send this node's description to a manager", this::report)
          .when(this::isDue)
          .retryWith(Backoff.everySecond())
          .quiet();

  // All fields below are used only by the own thread, and by its checks while it waits.

  // The last reading: its time, and what the source and the certificate said then.
  private long lastRead;
  private long changes;
  private Nodes.@Nullable TlsInfo lastRoots;

  /** The state's description of this node, if the last reading was equal to it; else null. */
  private Nodes.@Nullable NodeDescription correct;

  /** The CA roots as last encoded: encoding them costs more than the rest of a round. */
  private @Nullable ShownRoots shown;

  private record ShownRoots(TrustedRoots roots, boolean ofNewest, Nodes.TlsInfo info) {}

  /** This node's machine, its daemon and its Docker Engine. */
  public interface Source {
    /** Reads them as they are now; may wait for the Engine. */
    Nodes.NodeDescription read();

    /** The same for a member of a cluster, with what concerns only that cluster. */
    default Nodes.NodeDescription read(ClusterState state) {
      return read();
    }

    /**
     * Another number than before after a rename, if the Engine came or went, or a disk's level has
     * changed. Does not wait.
     */
    long changes();
  }

  /** Delivers the description; called again after a failure. */
  @FunctionalInterface
  public interface Sink {
    void send(Nodes.NodeDescription own) throws IOException, InterruptedException;
  }

  /** {@code self}: this node's ID. */
  public SelfDescription(
      String self,
      Source own,
      NodeCredentials credentials,
      Supplier<ClusterState> state,
      Sink sink) {
    this.self = self;
    this.own = own;
    this.credentials = credentials;
    this.state = state;
    this.sink = sink;
  }

  public void start() {
    loop.start();
  }

  /** Reads the description now, and waits some seconds until the state has it. */
  public void flush() throws InterruptedException {
    loop.wakeAndAwait(FLUSH_LIMIT);
  }

  private void report() throws IOException, InterruptedException {
    changes = own.changes(); // first: what changes during the reading is read again
    Nodes.TlsInfo shownRoots = shownRoots();
    Nodes.NodeDescription now = own.read(state.get()).withTls(shownRoots);
    lastRoots = shownRoots;
    lastRead = System.nanoTime();
    NodeRecord node = state.get().nodes().get(self);
    correct = node != null && now.equals(node.description()) ? node.description() : null;
    if (node != null && correct == null) {
      try {
        sink.send(now);
      } catch (IOException e) {
        throw new IOException(ErrorText.of(e), e);
      }
    }
  }

  @SuppressWarnings("ReferenceEquality") // versions share descriptions that have not changed
  private boolean isDue() {
    NodeRecord node = state.get().nodes().get(self);
    return node != null
        && (node.description() != correct
            || shownRoots() != lastRoots
            || own.changes() != changes
            || System.nanoTime() - lastRead > READ_INTERVAL.toNanos());
  }

  private Nodes.TlsInfo shownRoots() {
    TrustedRoots roots = credentials.roots();
    boolean ofNewest = credentials.ofNewestRoot();
    ShownRoots last = shown;
    if (last == null || last.ofNewest != ofNewest || !last.roots.equals(roots)) {
      last = new ShownRoots(roots, ofNewest, Authorities.shown(credentials));
      shown = last;
    }
    return last.info;
  }

  @Override
  public void close() {
    loop.close();
  }
}
