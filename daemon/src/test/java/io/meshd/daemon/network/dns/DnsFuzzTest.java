package io.meshd.daemon.network.dns;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNotNull;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.meshd.ipam.Cidr;
import io.meshd.ipam.Cidr6;
import io.meshd.ipam.DualStackSubnet;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufUtil;
import io.netty.buffer.Unpooled;
import io.netty.handler.codec.dns.DnsRecordType;
import java.time.Duration;
import java.util.HexFormat;
import java.util.List;
import java.util.Objects;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/** Queries of tasks, and responses of upstream resolvers. */
@Tag("network-input")
class DnsFuzzTest {
  private final DnsClient client = new DnsClient("task", List.of(zone()), List.of());
  private final Responder responder = new Responder(new DnsCounters());

  private static Zone zone() {
    Cidr6 ipv6 = Cidr6.parse("fd00:1::/64");
    Zone.Builder zone =
        new Zone.Builder("mynet", "10.0.1.0/24")
            .ipv6(ipv6, new DualStackSubnet(Cidr.parse("10.0.1.0/24"), ipv6));
    List<Integer> tasks = IntStream.range(2, 100).mapToObj(i -> 0x0a000100 + i).toList();
    DomainName longName = Objects.requireNonNull(zone.full(("n".repeat(60) + ".").repeat(3) + "n"));
    zone.name("web", tasks.subList(0, 1));
    zone.name("tasks.web", tasks);
    zone.pointer(tasks.getFirst(), "web");
    zone.ports(
        "_http._tcp.web",
        80,
        tasks.stream().map(ip -> new NameRecords.Target(longName, ip)).toList());
    return zone.build();
  }

  static Stream<byte[]> seeds() {
    HexFormat hex = HexFormat.of();
    String question = "0177076578616d706c650000010001"; // w.example A IN
    return Stream.of(
        TestQuery.of("web", DnsRecordType.A).bytes(),
        TestQuery.of("example.org", DnsRecordType.ANY).bytes(),
        new TestQuery("tasks.web.mynet", DnsRecordType.AAAA, 1232).bytes(),
        new TestQuery("_http._tcp.web", DnsRecordType.SRV, 512).bytes(),
        TestQuery.of("2.1.0.10.in-addr.arpa", DnsRecordType.PTR).bytes(),
        TestQuery.of("2." + "0.".repeat(23) + "1.0.0.0.0.0.d.f.ip6.arpa", DnsRecordType.PTR)
            .bytes(),
        // Responses: an address, and NXDOMAIN with an SOA.
        hex.parseHex("123481800001000100000000" + question + "c00c000100010000003c00040a000001"),
        hex.parseHex(
            "123481830001000000010000"
                + question
                + "c00e000600010000003c00160000"
                + "0000001e".repeat(5)));
  }

  @ParameterizedTest
  @MethodSource("seeds")
  void answersOrDrops(byte[] input) {
    DnsQuery query = QueryReader.read(Unpooled.wrappedBuffer(input));
    if (query != null) {
      answer(query, query.udpSize());
      answer(query, 65_535);
    }
    if (input.length > QueryReader.HEADER) {
      relayAsResponse(input);
    }
  }

  private void answer(DnsQuery query, int limit) {
    ByteBuf out = Unpooled.buffer();
    if (responder.answer(query, client, limit, out)) {
      assertTrue(out.readableBytes() <= limit, "the response is too long");
      if (query.question().length > 0) {
        assertNotNull(UpstreamAnswer.read(ByteBufUtil.getBytes(out), query, query.id(), 0));
      }
    }
  }

  /** Reads the message as the response to the question that it has. */
  private static void relayAsResponse(byte[] message) {
    ByteBuf asked = Unpooled.copiedBuffer(message).setShort(2, 0).setZero(6, 6);
    DnsQuery query = Objects.requireNonNull(QueryReader.read(asked));
    UpstreamAnswer answer =
        query.failure() == null ? UpstreamAnswer.read(message, query, query.id(), 0) : null;
    if (answer != null) {
      var _ = SingleLabelName.codeForAbsent(query, answer);
      ByteBuf out = Unpooled.buffer();
      answer.write(query, Duration.ofSeconds(5).toNanos(), out);
      assertEquals(answer.length(), out.readableBytes());
      assertNotNull(UpstreamAnswer.read(ByteBufUtil.getBytes(out), query, query.id(), 0));
    }
  }
}
