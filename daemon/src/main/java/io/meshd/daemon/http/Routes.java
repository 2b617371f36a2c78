package io.meshd.daemon.http;

/** Registers the handlers of HTTP calls. */
public interface Routes {

  /**
   * @param access who may call the route, and on which listener
   * @param pattern {@code /networks/{id}}; a literal segment wins over a parameter; {@code
   *     {name...}} takes the rest of the path
   */
  void add(Access access, String method, String pattern, Handler handler);

  /**
   * Serves requests of a {@link Caller.Local} that match no other route. The body is still unread:
   * the handler takes the connection over ({@link Exchange#takeOver}) or refuses.
   */
  void addFallback(Handler handler);

  /** The listeners that serve a route and, on :2377, the role that the peer must have. */
  enum Access {
    /** Only the unix sockets and the API over TCP: a {@link Caller.Local}. */
    LOCAL,
    /** Those, and :2377 for managers and workers (forwarded calls). */
    LOCAL_AND_NODES,
    /** :2377 for any node of the cluster. */
    NODES,
    /** :2377 for managers only. */
    MANAGERS,
    /** All network listeners, without a certificate: joining, health checks. */
    ANYONE;

    boolean local() {
      return this == LOCAL || this == LOCAL_AND_NODES;
    }
  }
}
