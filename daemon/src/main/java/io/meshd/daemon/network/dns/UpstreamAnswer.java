package io.meshd.daemon.network.dns;

import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import io.netty.handler.codec.dns.DnsRecordType;
import io.netty.handler.codec.dns.DnsResponseCode;
import java.util.Arrays;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * An upstream resolver's answer. It was checked completely, so it can be given to other clients
 * with the same query.
 */
final class UpstreamAnswer {
  /** Limits for the cache time in seconds, whatever the answer allows. */
  private static final int MAX_TTL = 3600;

  private static final int MAX_NEGATIVE_TTL = 60;

  private final byte[] message;
  private final int[] ttlOffsets;
  private final int ttl;
  private final long receivedNanos;

  private UpstreamAnswer(byte[] message, int[] ttlOffsets, int ttl, long at) {
    this.message = message;
    this.ttlOffsets = ttlOffsets;
    this.ttl = ttl;
    this.receivedNanos = at;
  }

  /**
   * Checks an answer.
   *
   * @param query that was sent
   * @param id under which it was sent
   * @param now {@link System#nanoTime}
   * @return null unless the message is a complete answer to the query
   */
  static @Nullable UpstreamAnswer read(byte[] message, DnsQuery query, int id, long now) {
    ByteBuf in = Unpooled.wrappedBuffer(message);
    int question = QueryReader.HEADER;
    if (message.length < question + query.question().length
        || in.getUnsignedShort(0) != id
        || (in.getUnsignedShort(2) & DnsQuery.FLAG_RESPONSE) == 0
        || in.getUnsignedShort(4) != 1) {
      return null;
    }
    int nameEnd = QueryReader.endOfPlainName(in, question, message.length);
    int at = question + query.question().length;
    if (nameEnd != at - 4
        || !DomainName.read(in, question, nameEnd - question - 1).equals(query.name())
        || in.getUnsignedShort(nameEnd) != query.type()
        || in.getUnsignedShort(nameEnd + 2) != query.recordClass()) {
      return null;
    }
    int answers = in.getUnsignedShort(6);
    int authorities = in.getUnsignedShort(8);
    int count = answers + authorities + in.getUnsignedShort(10);
    int[] ttls = new int[Math.min(count, message.length / 11)];
    int known = 0;
    long least = MAX_TTL;
    long negative = 0;
    for (int i = 0; i < count; i++) {
      int fixed = QueryReader.endOfName(in, at, message.length);
      if (fixed < 0 || fixed + 10 > message.length) {
        return null;
      }
      int type = in.getUnsignedShort(fixed);
      int end = fixed + 10 + in.getUnsignedShort(fixed + 8);
      if (end > message.length) {
        return null;
      }
      if (type != DnsRecordType.OPT.intValue()) {
        // A TTL with its highest bit set is 0 (RFC 2181 section 8).
        long ttl = Math.max(0, in.getInt(fixed + 4));
        ttls[known++] = fixed + 4;
        least = Math.min(least, ttl);
        if (type == DnsRecordType.SOA.intValue() && i >= answers && end - 4 > fixed + 10) {
          negative = Math.min(ttl, Math.max(0, in.getInt(end - 4))); // RFC 2308 section 5
        }
      }
      at = end;
    }
    int code = in.getUnsignedShort(2) & DnsQuery.MASK_RCODE;
    boolean positive = code == 0 && answers > 0;
    boolean lasting = (code == 0 || code == 3) && (in.getUnsignedShort(2) & 0x0200) == 0;
    long ttl = positive ? least : Math.min(negative, MAX_NEGATIVE_TTL);
    return new UpstreamAnswer(
        Arrays.copyOf(message, at),
        Arrays.copyOf(ttls, known),
        lasting ? Math.toIntExact(ttl) : 0,
        now);
  }

  int length() {
    return message.length;
  }

  /** The lower four bits of the RCODE. */
  int responseCode() {
    return message[3] & DnsQuery.MASK_RCODE;
  }

  boolean isTruncated() {
    return (message[2] & (DnsQuery.FLAG_TRUNCATED >>> 8)) != 0;
  }

  /** Whether the name does not exist, or has no record of the requested type. */
  boolean isNegative() {
    boolean empty = message[6] == 0 && message[7] == 0;
    return responseCode() == DnsResponseCode.NXDOMAIN.intValue()
        || (responseCode() == 0 && empty && !isTruncated());
  }

  /** Whether the cache may still use the answer. */
  boolean isFresh(long now) {
    return age(now) < ttl;
  }

  private long age(long now) {
    return TimeUnit.NANOSECONDS.toSeconds(now - receivedNanos);
  }

  /** Writes the answer for an equal query, with that query's ID and spelling. */
  void write(DnsQuery query, long now, ByteBuf out) {
    out.writeBytes(message);
    out.setShort(0, query.id());
    out.setBytes(QueryReader.HEADER, query.question());
    int kept =
        out.getUnsignedShort(2) & ~(DnsQuery.FLAG_AUTHORITATIVE | DnsQuery.FLAG_RECURSION_DESIRED);
    int asked = query.flags() & DnsQuery.FLAG_RECURSION_DESIRED;
    out.setShort(2, kept | asked | DnsQuery.FLAG_RECURSION_AVAILABLE);
    long age = age(now);
    if (age > 0) {
      for (int offset : ttlOffsets) {
        out.setInt(offset, (int) Math.max(0, Math.max(0, out.getInt(offset)) - age));
      }
    }
  }
}
