package io.meshd.daemon.tasks.runtime;

import java.io.IOException;

/** A running task as its files on disk show it, which {@link ShutdownStop} can stop. */
public interface RunningTask {
  /** An outline: it has the stop signal and the grace period. */
  DesiredTask task();

  /** The task's first process. */
  ProcessIdentity process();

  /** Records on disk that the shutdown stops this run, so that it fails with any exit code. */
  void markInterrupted() throws IOException;

  /** Sends the stop signal. May block until the task has exited. */
  default void signal() throws IOException {
    String signal = task().stopSignal();
    process().signal(signal == null || signal.isEmpty() ? "TERM" : signal);
  }

  /** Kills the processes that the first one has left, after its exit. */
  default void killRemaining() throws IOException, InterruptedException {}
}
