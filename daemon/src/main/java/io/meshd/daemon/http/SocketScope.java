package io.meshd.daemon.http;

/** What a unix socket serves. */
public enum SocketScope {
  /** The whole API. */
  FULL,
  /** The API without keys, in place of the Engine's socket. */
  TASK,
  /**
   * Only the routes below {@link io.meshd.api.Paths#DISCOVERY}, which is put before every path. The
   * clients are not trusted: a connection has one short request, whose headers and body are
   * dropped.
   */
  DISCOVERY
}
