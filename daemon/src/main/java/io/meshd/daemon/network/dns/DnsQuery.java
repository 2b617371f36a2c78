package io.meshd.daemon.network.dns;

import io.netty.handler.codec.dns.DnsResponseCode;
import org.jspecify.annotations.Nullable;

/**
 * A received query.
 *
 * @param flags the header's second 16 bits
 * @param question the question section as received, to be copied into the answer
 * @param name in lower case
 * @param failure the error to answer with; null for a valid query
 * @param udpSize the largest answer that the client takes over UDP, 512 without EDNS
 * @param edns whether the query has an OPT record (RFC 6891)
 * @param dnssecOk the OPT record's DO bit
 */
@SuppressWarnings("ArrayRecordComponent") // never compared or changed
record DnsQuery(
    int id,
    int flags,
    byte[] question,
    DomainName name,
    int type,
    int recordClass,
    @Nullable DnsResponseCode failure,
    int udpSize,
    boolean edns,
    boolean dnssecOk) {

  /** RFC 1035 section 4.2.1. */
  static final int PLAIN_UDP_SIZE = 512;

  /** Passes every link here unfragmented; the size that dnsflagday.net recommends. */
  static final int MAX_UDP_SIZE = 1232;

  static final int FLAG_RESPONSE = 0x8000;
  static final int FLAG_AUTHORITATIVE = 0x0400;
  static final int FLAG_TRUNCATED = 0x0200;
  static final int FLAG_RECURSION_DESIRED = 0x0100;
  static final int FLAG_RECURSION_AVAILABLE = 0x0080;

  /** In a query: the client understands this flag in the answer (RFC 6840 section 5.7). */
  static final int FLAG_AUTHENTIC_DATA = 0x0020;

  static final int FLAG_CHECKING_DISABLED = 0x0010;
  static final int MASK_OPCODE = 0x7800;
  static final int MASK_RCODE = 0x000f;

  private static final byte[] NO_QUESTION = new byte[0];

  static DnsQuery failed(int id, int flags, DnsResponseCode failure) {
    return new DnsQuery(
        id, flags, NO_QUESTION, DomainName.ROOT, 0, 0, failure, PLAIN_UDP_SIZE, false, false);
  }

  boolean recursionDesired() {
    return (flags & FLAG_RECURSION_DESIRED) != 0;
  }

  boolean authenticData() {
    return (flags & FLAG_AUTHENTIC_DATA) != 0;
  }

  boolean checkingDisabled() {
    return (flags & FLAG_CHECKING_DISABLED) != 0;
  }
}
