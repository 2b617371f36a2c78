package io.meshd.daemon.network.dns;

import io.netty.buffer.ByteBuf;
import io.netty.handler.codec.dns.DnsRecordType;
import io.netty.handler.codec.dns.DnsResponseCode;
import org.jspecify.annotations.Nullable;

/**
 * Parses queries from clients. Every index is checked before it is used.
 *
 * <pre>
 *  0      2       4        6        8        10       12
 * +------+-------+--------+--------+--------+--------+----------------------------------+
 * |  ID  | flags | QDCOUNT| ANCOUNT| NSCOUNT| ARCOUNT| question | additional: one OPT    |
 * +------+-------+--------+--------+--------+--------+----------------------------------+
 * question: QNAME QTYPE QCLASS          (RFC 1035 section 4.1.2)
 * OPT:      0 41 SIZE RCODE VERSION DO.Z RDLEN RDATA      (RFC 6891 section 6.1.2)
 * </pre>
 */
final class QueryReader {
  static final int HEADER = 12;
  private static final int QUESTION_TAIL = 4;

  /** TYPE, CLASS, TTL, RDLENGTH. */
  private static final int RECORD_FIXED = 10;

  private static final int DNSSEC_OK = 0x8000;
  private static final int POINTER = 0xc0;

  private QueryReader() {}

  /**
   * Parses the readable bytes without moving the reader index.
   *
   * @return null for a message that gets no answer: shorter than a header, or itself a response
   */
  static @Nullable DnsQuery read(ByteBuf in) {
    int start = in.readerIndex();
    int end = in.writerIndex();
    if (end - start < HEADER) {
      return null;
    }
    int id = in.getUnsignedShort(start);
    int flags = in.getUnsignedShort(start + 2);
    if ((flags & DnsQuery.FLAG_RESPONSE) != 0) {
      return null;
    }
    if ((flags & DnsQuery.MASK_OPCODE) != 0) {
      return DnsQuery.failed(id, flags, DnsResponseCode.NOTIMP);
    }
    // Exactly one question, and no records in the sections that only answers have.
    if (in.getInt(start + 4) != 0x0001_0000 || in.getUnsignedShort(start + 8) != 0) {
      return DnsQuery.failed(id, flags, DnsResponseCode.FORMERR);
    }
    int question = start + HEADER;
    int nameEnd = endOfPlainName(in, question, end);
    if (nameEnd < 0 || nameEnd + QUESTION_TAIL > end) {
      return DnsQuery.failed(id, flags, DnsResponseCode.FORMERR);
    }
    int type = in.getUnsignedShort(nameEnd);
    if (type == DnsRecordType.OPT.intValue()) {
      return DnsQuery.failed(id, flags, DnsResponseCode.FORMERR);
    }
    int questionEnd = nameEnd + QUESTION_TAIL;
    byte[] raw = new byte[questionEnd - question];
    in.getBytes(question, raw);
    long options = options(in, questionEnd, end, in.getUnsignedShort(start + 10));
    if (options < -1) {
      return DnsQuery.failed(id, flags, DnsResponseCode.FORMERR);
    }
    boolean edns = options >= 0;
    boolean newer = edns && ((options >>> 16) & 0xff) != 0;
    return new DnsQuery(
        id,
        flags,
        raw,
        DomainName.read(in, question, nameEnd - question - 1),
        type,
        in.getUnsignedShort(nameEnd + 2),
        newer ? DnsResponseCode.BADVERS_OR_BADSIG : null,
        edns
            ? Math.clamp(options >>> 32, DnsQuery.PLAIN_UDP_SIZE, DnsQuery.MAX_UDP_SIZE)
            : DnsQuery.PLAIN_UDP_SIZE,
        edns,
        edns && (options & DNSSEC_OK) != 0);
  }

  /**
   * Finds the OPT record among the additional records, all of which must be complete. Bytes after
   * them are ignored.
   *
   * @return the record's class in the upper half and its TTL in the lower; -1 without an OPT
   *     record; -2 if malformed
   */
  private static long options(ByteBuf in, int at, int end, int count) {
    long found = -1;
    for (int i = 0; i < count; i++) {
      int fixed = endOfName(in, at, end);
      if (fixed < 0 || fixed + RECORD_FIXED > end) {
        return -2;
      }
      if (in.getUnsignedShort(fixed) == DnsRecordType.OPT.intValue()) {
        if (found >= 0 || fixed != at + 1) {
          return -2; // a second one, or not at the root
        }
        found = ((long) in.getUnsignedShort(fixed + 2) << 32) | in.getUnsignedInt(fixed + 4);
      }
      at = fixed + RECORD_FIXED + in.getUnsignedShort(fixed + 8);
      if (at > end) {
        return -2;
      }
    }
    return found;
  }

  /** Index after a name without pointers and its root's zero, or -1. */
  static int endOfPlainName(ByteBuf in, int start, int end) {
    return endOfName(in, start, end, false);
  }

  /** Index after a name that may end in a pointer, without following it; or -1. */
  static int endOfName(ByteBuf in, int start, int end) {
    return endOfName(in, start, end, true);
  }

  private static int endOfName(ByteBuf in, int start, int end, boolean pointers) {
    int at = start;
    while (at < end) {
      int length = in.getUnsignedByte(at);
      if (pointers && length >= POINTER) {
        return at + 2 <= end ? at + 2 : -1;
      }
      if (length > DomainName.MAX_LABEL) {
        return -1;
      }
      at += length + 1;
      if (at - start > DomainName.MAX_LENGTH) {
        return -1;
      }
      if (length == 0) {
        return at;
      }
    }
    return -1;
  }
}
