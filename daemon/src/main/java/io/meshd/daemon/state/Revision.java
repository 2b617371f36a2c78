package io.meshd.daemon.state;

/** The version and the time that a command gives to each record that it changes. */
public interface Revision {
  long version();

  /** By the proposer's clock. */
  String at();
}
