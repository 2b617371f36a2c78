package io.meshd.daemon.cluster.history;

import io.meshd.daemon.cluster.command.Proposer;
import io.meshd.daemon.cluster.command.WhileLeading;
import io.meshd.daemon.state.format.Command;
import io.meshd.dataplane.sys.thread.ControlLoop;
import java.io.IOException;
import java.time.Instant;
import java.util.concurrent.atomic.AtomicLong;

/** Begins a term whenever this manager is elected, or later, when all managers know terms. */
public final class TermKeeper implements AutoCloseable {
  private final WhileLeading proposer;
  private final ControlLoop loop =
      new ControlLoop("term", "record this manager's election", this::begin)
          .when(this::isDue)
          .quiet();
  private final AtomicLong elections = new AtomicLong();
  private volatile long recorded;

  public TermKeeper(WhileLeading proposer) {
    this.proposer = proposer;
  }

  public void start() {
    loop.start();
  }

  public void lead() {
    elections.incrementAndGet();
    loop.wake();
  }

  private boolean isDue() {
    return recorded != elections.get() && proposer.state().cluster() != null;
  }

  private void begin() throws IOException {
    long election = elections.get();
    Proposer leading = proposer.find();
    if (leading == null || !isDue()) {
      return;
    }
    leading.commit(new Command.BeginTerm(Instant.now().toString(), null));
    recorded = election;
  }

  @Override
  public void close() {
    loop.close();
  }
}
