package io.meshd.daemon.network.dns;

import io.meshd.ipam.Ipv6;
import io.netty.buffer.ByteBuf;
import io.netty.handler.codec.dns.DnsRecord;
import io.netty.handler.codec.dns.DnsRecordType;
import io.netty.handler.codec.dns.DnsResponseCode;
import java.util.List;
import java.util.SplittableRandom;
import org.jspecify.annotations.Nullable;

/**
 * Writes answers from zones straight into the output buffer. One for each event loop.
 *
 * <p>Of a name in the client's zones, the types A, AAAA, MX, PTR and ANY are never forwarded. As in
 * Docker, other types are, and so are names below it: an alias may be a public domain, whose SOA,
 * TXT and SRV records stay visible. Reverse names of the zones' subnets are not forwarded, but the
 * Engine's DNS server in a container gets all that the zones do not have. Negative answers carry no
 * SOA, so that clients do not cache them (RFC 2308 section 5) and see a new service at once.
 */
final class Responder {
  /** Time in seconds for which clients may cache an answer. */
  static final int TTL = 2;

  /** Pointer to the question's name, which follows the header (RFC 1035 section 4.1.4). */
  private static final int QUESTION_NAME = 0xc000 | QueryReader.HEADER;

  private static final int ADDRESS_RECORD = 16;
  private static final int IPV6_RECORD = 28;
  private static final int OPT_RECORD = 11;

  private final DnsCounters counters;
  private final SplittableRandom random = new SplittableRandom();
  private int[] shuffled = new int[64];

  Responder(DnsCounters counters) {
    this.counters = counters;
  }

  /**
   * Writes the answer, or nothing if the query must be forwarded.
   *
   * @param client null for an unknown client
   * @param limit for the message in bytes
   * @return false when nothing was written
   */
  boolean answer(DnsQuery query, @Nullable DnsClient client, int limit, ByteBuf out) {
    DnsResponseCode failure = query.failure();
    if (failure != null) {
      counters.count(
          failure.equals(DnsResponseCode.FORMERR)
              ? DnsCounter.MALFORMED
              : DnsCounter.NOT_IMPLEMENTED);
      write(query, failure, false, out);
      return true;
    }
    if (client == null || !isAllowed(query)) {
      counters.count(DnsCounter.REFUSED);
      write(query, DnsResponseCode.REFUSED, false, out);
      return true;
    }
    boolean forwards = client.hasExternalDns() && query.recursionDesired();
    Ipv6 reversed = ReverseNames.ipv6(query.name());
    for (Zone zone : client.zones()) {
      NameRecords records = reversed == null ? zone.find(query.name()) : zone.pointer(reversed);
      if (records != null) {
        if (forwards && !covers(records, query.type())) {
          return false;
        }
        if (records instanceof NameRecords.Addresses(int[] addresses) && addresses.length == 0) {
          counters.noteEmpty(client.name(), query.name());
        }
        write(query, zone, records, limit, out);
        return true;
      }
    }
    if (client.viaEngine()) {
      return false; // it knows the container's own address before the cluster has its name
    }
    if (isReverseName(query.name(), client)
        || (!forwards && isPortName(query.name(), client))
        || (reversed != null && client.zones().stream().anyMatch(z -> z.contains(reversed)))) {
      counters.count(DnsCounter.NO_SUCH_NAME);
      write(query, DnsResponseCode.NXDOMAIN, true, out);
      return true;
    }
    if (!query.recursionDesired()) {
      counters.count(DnsCounter.REFUSED);
      write(query, DnsResponseCode.REFUSED, false, out);
      return true;
    }
    if (!client.hasExternalDns()) {
      counters.count(DnsCounter.FORWARD_FAILED);
      write(query, DnsResponseCode.SERVFAIL, false, out);
      return true;
    }
    return false;
  }

  /** Allows only the Internet class, and no zone transfers. */
  private static boolean isAllowed(DnsQuery query) {
    return (query.recordClass() == DnsRecord.CLASS_IN || query.recordClass() == DnsRecord.CLASS_ANY)
        && query.type() != DnsRecordType.AXFR.intValue()
        && query.type() != DnsRecordType.IXFR.intValue();
  }

  /** Whether these records, or none, are the response to a query of this type for their name. */
  private static boolean covers(NameRecords records, int type) {
    return switch (records) {
      case NameRecords.Addresses _ -> isLocalType(type);
      case NameRecords.Ports _ -> isLocalType(type) || type == DnsRecordType.SRV.intValue();
      case NameRecords.Pointer _ -> true;
    };
  }

  /** An empty response for MX makes mail go to the name's address (RFC 5321 section 5.1). */
  private static boolean isLocalType(int type) {
    return type == DnsRecordType.A.intValue()
        || type == DnsRecordType.AAAA.intValue()
        || type == DnsRecordType.MX.intValue()
        || type == DnsRecordType.PTR.intValue()
        || type == DnsRecordType.ANY.intValue();
  }

  /** Whether this is {@code _port._proto} below a name in the client's zones. */
  private static boolean isPortName(DomainName name, DnsClient client) {
    DomainName service = name.labels() > 2 && name.isServiceName() ? name.without(2) : null;
    return service != null && client.zones().stream().anyMatch(zone -> zone.find(service) != null);
  }

  /** Whether this is the reverse name of an IPv4 address on the client's networks. */
  private static boolean isReverseName(DomainName name, DnsClient client) {
    Integer address = ReverseNames.ipv4(name);
    return address != null && client.zones().stream().anyMatch(zone -> zone.contains(address));
  }

  /** Writes a message without records, except OPT. */
  void write(DnsQuery query, DnsResponseCode code, boolean authoritative, ByteBuf out) {
    header(query, code.intValue(), authoritative, out);
    options(query, code.intValue(), out);
  }

  /** Writes an empty answer with TC set, which makes the client ask again over TCP. */
  void writeTruncated(DnsQuery query, DnsResponseCode code, ByteBuf out) {
    counters.count(DnsCounter.TRUNCATED);
    header(query, code.intValue(), false, out);
    out.setShort(2, out.getUnsignedShort(2) | DnsQuery.FLAG_TRUNCATED);
    options(query, code.intValue(), out);
  }

  private void write(DnsQuery query, Zone zone, NameRecords records, int limit, ByteBuf out) {
    header(query, DnsResponseCode.NOERROR.intValue(), true, out);
    int room = limit - (query.edns() ? OPT_RECORD : 0);
    boolean any = query.type() == DnsRecordType.ANY.intValue();
    int wanted = 0;
    int written = 0;
    switch (records) {
      case NameRecords.Addresses(int[] addresses) -> {
        if (any || query.type() == DnsRecordType.A.intValue()) {
          wanted = addresses.length;
          written = Math.min(wanted, (room - out.writerIndex()) / ADDRESS_RECORD);
          addresses(addresses, written, null, out);
        }
        if (zone.hasIpv6() && (any || query.type() == DnsRecordType.AAAA.intValue())) {
          int fit = Math.max(0, room - out.writerIndex()) / IPV6_RECORD;
          int count = Math.min(addresses.length, fit);
          addresses(addresses, count, zone, out);
          wanted += addresses.length;
          written += count;
        }
      }
      case NameRecords.Pointer(DomainName target) -> {
        if (any || query.type() == DnsRecordType.PTR.intValue()) {
          wanted = 1;
          written = 1;
          record(DnsRecordType.PTR, target.length(), out);
          target.write(out);
        }
      }
      case NameRecords.Ports(int port, List<NameRecords.Target> targets) -> {
        if (any || query.type() == DnsRecordType.SRV.intValue()) {
          wanted = targets.size();
          written = ports(port, targets, room, out);
        }
      }
    }
    out.setShort(6, written);
    counters.count(wanted == 0 ? DnsCounter.ANSWERED_EMPTY : DnsCounter.ANSWERED);
    if (written < wanted) {
      // Sends what fits anyway: many small resolvers never retry over TCP.
      counters.count(DnsCounter.TRUNCATED);
      out.setShort(2, out.getUnsignedShort(2) | DnsQuery.FLAG_TRUNCATED);
    }
    options(query, 0, out);
  }

  /** {@code ipv6}: zone for AAAA records, null for A records. */
  private void addresses(int[] addresses, int count, @Nullable Zone ipv6, ByteBuf out) {
    if (shuffled.length < addresses.length) {
      shuffled = new int[addresses.length];
    }
    System.arraycopy(addresses, 0, shuffled, 0, addresses.length);
    // The first steps of a Fisher-Yates shuffle: a uniform choice of as many as fit.
    for (int i = 0; i < count; i++) {
      int other = i + random.nextInt(addresses.length - i);
      int address = shuffled[other];
      shuffled[other] = shuffled[i];
      shuffled[i] = address;
      if (ipv6 == null) {
        address(address, out);
      } else {
        address(ipv6.ipv6Of(address), out);
      }
    }
  }

  private static void address(Ipv6 address, ByteBuf out) {
    record(DnsRecordType.AAAA, 16, out);
    out.writeLong(address.high()).writeLong(address.low());
  }

  private static void address(int address, ByteBuf out) {
    record(DnsRecordType.A, 4, out);
    out.writeInt(address);
  }

  private static void record(DnsRecordType type, int length, ByteBuf out) {
    out.writeShort(QUESTION_NAME)
        .writeShort(type.intValue())
        .writeShort(DnsRecord.CLASS_IN)
        .writeInt(TTL)
        .writeShort(length);
  }

  /** SRV records, with their targets' addresses as additional records (RFC 2782). */
  private static int ports(int port, List<NameRecords.Target> all, int room, ByteBuf out) {
    int written = 0;
    int[] targets = new int[all.size()];
    for (NameRecords.Target target : all) {
      int length = 6 + target.name().length();
      if (out.writerIndex() + 12 + length + ADDRESS_RECORD > room) {
        break;
      }
      record(DnsRecordType.SRV, length, out);
      out.writeShort(0).writeShort(0).writeShort(port); // priority, weight, port
      targets[written++] = out.writerIndex();
      target.name().write(out);
    }
    int callback = 0;
    for (NameRecords.Target target : all.subList(0, written)) {
      // A compression pointer reaches only the first 16 KiB.
      if (targets[callback] > 0x3fff || out.writerIndex() + ADDRESS_RECORD > room) {
        break;
      }
      out.writeShort(0xc000 | targets[callback++])
          .writeShort(DnsRecordType.A.intValue())
          .writeShort(DnsRecord.CLASS_IN)
          .writeInt(TTL)
          .writeShort(4)
          .writeInt(target.address());
    }
    out.setShort(10, callback);
    return written;
  }

  private static void header(DnsQuery query, int code, boolean authoritative, ByteBuf out) {
    int flags =
        DnsQuery.FLAG_RESPONSE
            | DnsQuery.FLAG_RECURSION_AVAILABLE
            | (query.flags()
                & (DnsQuery.MASK_OPCODE
                    | DnsQuery.FLAG_RECURSION_DESIRED
                    | DnsQuery.FLAG_CHECKING_DISABLED))
            | (authoritative ? DnsQuery.FLAG_AUTHORITATIVE : 0)
            | (code & DnsQuery.MASK_RCODE);
    out.writeShort(query.id())
        .writeShort(flags)
        .writeShort(query.question().length == 0 ? 0 : 1)
        .writeShort(0)
        .writeInt(0)
        .writeBytes(query.question());
  }

  private static void options(DnsQuery query, int code, ByteBuf out) {
    if (!query.edns()) {
      return;
    }
    out.writeByte(0)
        .writeShort(DnsRecordType.OPT.intValue())
        .writeShort(DnsQuery.MAX_UDP_SIZE)
        .writeByte(code >>> 4)
        .writeByte(0)
        .writeShort(query.dnssecOk() ? 0x8000 : 0)
        .writeShort(0);
    out.setShort(10, out.getUnsignedShort(10) + 1);
  }
}
