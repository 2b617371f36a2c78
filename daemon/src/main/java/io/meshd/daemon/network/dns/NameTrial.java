package io.meshd.daemon.network.dns;

import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import io.netty.handler.codec.dns.DnsRecord;
import io.netty.handler.codec.dns.DnsRecordType;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The answer that a query for a name's IPv4 addresses would get. The server's own code encodes and
 * answers it, without a socket.
 *
 * @param outcome name of the {@link DnsCounter} that such an answer increments, such as {@code
 *     dns.answers.data}; {@code dns.forward.sent} if an upstream resolver would be asked
 * @param addresses dotted IPv4
 */
public record NameTrial(String outcome, List<String> addresses) {
  private static final int LIMIT = 512;

  static NameTrial of(@Nullable DnsClient client, String name) {
    DomainName asked = DomainName.parse(name);
    if (asked == null) {
      return new NameTrial(DnsCounter.MALFORMED.label(), List.of());
    }
    DnsCounters counters = new DnsCounters();
    ByteBuf message = Unpooled.buffer();
    message.writeShort(1).writeShort(DnsQuery.FLAG_RECURSION_DESIRED).writeShort(1);
    message.writeShort(0).writeInt(0);
    asked.write(message);
    message.writeShort(DnsRecordType.A.intValue()).writeShort(DnsRecord.CLASS_IN);
    DnsQuery query = QueryReader.read(message);
    ByteBuf answer = Unpooled.buffer();
    if (query == null || !new Responder(counters).answer(query, client, LIMIT, answer)) {
      return new NameTrial(DnsCounter.FORWARDED.label(), List.of());
    }
    String outcome =
        counters.snapshot().entrySet().stream()
            .filter(each -> each.getValue() > 0)
            .findFirst()
            .orElseThrow()
            .getKey();
    return new NameTrial(outcome, addresses(answer, message.writerIndex()));
  }

  /** Reads the records, which begin at {@code end} of the question; a pointer names each. */
  private static List<String> addresses(ByteBuf answer, int end) {
    List<String> addresses = new ArrayList<>();
    int at = end;
    for (int i = 0; i < answer.getUnsignedShort(6); i++) {
      int length = answer.getUnsignedShort(at + 10);
      if (answer.getUnsignedShort(at + 2) == DnsRecordType.A.intValue()) {
        addresses.add(
            "%d.%d.%d.%d"
                .formatted(
                    answer.getUnsignedByte(at + 12),
                    answer.getUnsignedByte(at + 13),
                    answer.getUnsignedByte(at + 14),
                    answer.getUnsignedByte(at + 15)));
      }
      at += 12 + length;
    }
    return List.copyOf(addresses);
  }
}
