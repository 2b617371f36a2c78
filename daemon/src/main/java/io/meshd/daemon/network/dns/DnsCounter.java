package io.meshd.daemon.network.dns;

/**
 * What the name server counts. Each query ends in exactly one answer, refusal or drop. Append only:
 * scripts read the names.
 */
public enum DnsCounter {
  QUERIES_UDP("dns.queries.udp"),
  QUERIES_TCP("dns.queries.tcp"),

  /** Answers from our zones with at least one record. */
  ANSWERED("dns.answers.data"),
  /** NOERROR without records: the name exists, but has no record of this type. */
  ANSWERED_EMPTY("dns.answers.nodata"),
  /** NXDOMAIN for a name that only the swarm could have. */
  NO_SUCH_NAME("dns.answers.nxdomain"),
  /** Answers of any kind that did not fit: TC is set, and the client asks again over TCP. */
  TRUNCATED("dns.answers.truncated"),
  /** Answers from upstream resolvers or from their cache. */
  ANSWERED_OUTSIDE("dns.answers.outside"),

  /** REFUSED: the client is on no network here, or the request is never answered. */
  REFUSED("dns.refused"),
  /** FORMERR: not a query by RFC 1035 and RFC 6891. */
  MALFORMED("dns.malformed"),
  /** NOTIMP or BADVERS: an unsupported operation or EDNS version. */
  NOT_IMPLEMENTED("dns.not_implemented"),

  /** No answer: the message is too short for a header, or is itself a response. */
  DROPPED_NO_QUERY("dns.dropped.no_query"),
  /** No answer: the socket's send buffer is full. */
  DROPPED_BUSY("dns.dropped.busy"),
  /** No answer: the client's connection or socket has closed. */
  DROPPED_GONE("dns.dropped.gone"),
  /** TCP connections closed at once, because their client or the address has too many. */
  TCP_REJECTED("dns.tcp.rejected"),

  /** Queries sent to a resolver; a retry counts again. */
  FORWARDED("dns.forward.sent"),
  /** Queries for upstream names that the cache answered. */
  FORWARD_CACHED("dns.forward.cached"),
  /** Queries that waited for the same query of another client. */
  FORWARD_JOINED("dns.forward.joined"),
  /** Attempts at a resolver without an answer in time. */
  FORWARD_TIMEOUT("dns.forward.timeout"),
  /** Answers of a resolver that did not match the query. */
  FORWARD_BAD_ANSWER("dns.forward.bad_answer"),
  /** SERVFAIL: no resolver answered, or there is none. */
  FORWARD_FAILED("dns.forward.failed"),
  /** SERVFAIL: the limit for all waiting queries is reached, and this client has its share. */
  FORWARD_OVERFLOW("dns.forward.overflow"),

  /** Failed attempts to listen on an address; they are repeated. */
  BIND_FAILED("dns.bind_failed"),

  /** SERVFAIL: this client has too many waiting queries. */
  FORWARD_OVER_SHARE("dns.forward.over_share");

  private final String label;

  DnsCounter(String label) {
    this.label = label;
  }

  public String label() {
    return label;
  }
}
