package io.meshd.daemon.network.dns;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNotNull;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import io.netty.handler.codec.dns.DnsRecordType;
import io.netty.handler.codec.dns.DnsResponseCode;
import java.util.Arrays;
import java.util.List;
import java.util.Objects;
import java.util.Random;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;

/** Messages that no resolver sends must throw nothing, and get FORMERR if they can be answered. */
class HostileQueriesTest {
  private static final int ROUNDS = Boolean.getBoolean("meshd.long") ? 100_000 : 5_000;

  private final DnsClient client = new DnsClient("asker", List.of(zone()), List.of());
  private final Responder responder = new Responder(new DnsCounters());

  private static Zone zone() {
    Zone.Builder zone = new Zone.Builder("mynet", "10.0.1.0/24");
    zone.name("web", List.of(1, 2, 3));
    return zone.build();
  }

  private static List<byte[]> valid() {
    return List.of(
        TestQuery.of("web", DnsRecordType.A).bytes(),
        new TestQuery("tasks.web.mynet", DnsRecordType.AAAA, 1232).bytes(),
        new TestQuery("_http._tcp.web", DnsRecordType.SRV, 512).bytes(),
        TestQuery.of("2.1.0.10.in-addr.arpa", DnsRecordType.PTR).bytes());
  }

  @Test
  void truncatedQueriesAreRefusedOrDropped() {
    for (byte[] whole : valid()) {
      assertNull(failure(whole));
      for (int length = 0; length < whole.length; length++) {
        byte[] cut = Arrays.copyOf(whole, length);
        DnsQuery query = QueryReader.read(Unpooled.wrappedBuffer(cut));
        if (length < QueryReader.HEADER) {
          assertNull(query);
        } else {
          assertEquals(DnsResponseCode.FORMERR, read(query).failure(), "at " + length);
        }
        survives(cut);
      }
    }
  }

  /** BIND and Docker do the same: some firewalls and clients pad messages. */
  @Test
  void ignoresTrailingBytes() {
    for (byte[] whole : valid()) {
      assertNull(failure(Arrays.copyOf(whole, whole.length + 1)));
      assertNull(failure(Arrays.copyOf(whole, whole.length + 300)));
    }
  }

  @Test
  void survivesAnyChangedByte() {
    Random random = new Random(7);
    for (byte[] whole : valid()) {
      for (int i = 0; i < whole.length; i++) {
        for (int value = 0; value < 256; value++) {
          byte[] changed = whole.clone();
          changed[i] = (byte) value;
          survives(changed);
        }
      }
      for (int round = 0; round < ROUNDS / 4; round++) {
        byte[] changed = whole.clone();
        for (int i = random.nextInt(8); i >= 0; i--) {
          changed[random.nextInt(changed.length)] = (byte) random.nextInt();
        }
        survives(changed);
      }
    }
  }

  @Test
  void survivesRandomBytes() {
    Random random = new Random(11);
    for (int round = 0; round < ROUNDS; round++) {
      byte[] garbage = new byte[random.nextInt(80)];
      random.nextBytes(garbage);
      if (garbage.length > 8 && round % 2 == 0) {
        // A valid header lets the parser get further.
        garbage[2] = 1;
        garbage[3] = 0;
        Arrays.fill(garbage, 4, 8, (byte) 0);
        garbage[5] = 1;
      }
      survives(garbage);
      UpstreamAnswer.read(garbage, query(valid().getFirst()), 0, 0);
    }
  }

  @Test
  void rejectsIncompleteUpstreamAnswers() {
    ByteBuf out = Unpooled.buffer();
    DnsQuery query = query(new TestQuery("web", DnsRecordType.A, 1232).bytes());
    assertTrue(responder.answer(query, client, 1232, out));
    byte[] answer = new byte[out.readableBytes()];
    out.readBytes(answer);
    assertNotNull(UpstreamAnswer.read(answer, query, TestQuery.ID, 0));
    UpstreamAnswer padded =
        UpstreamAnswer.read(Arrays.copyOf(answer, answer.length + 7), query, TestQuery.ID, 0);
    assertEquals(answer.length, Objects.requireNonNull(padded).length());
    assertNull(UpstreamAnswer.read(answer, query, TestQuery.ID + 1, 0));
    DnsQuery other = query(new TestQuery("wed", DnsRecordType.A, 1232).bytes());
    assertNull(UpstreamAnswer.read(answer, other, TestQuery.ID, 0));
    for (int length = 0; length < answer.length; length++) {
      assertNull(
          UpstreamAnswer.read(Arrays.copyOf(answer, length), query, TestQuery.ID, 0),
          "cut at " + length);
    }
    Random random = new Random(13);
    for (int round = 0; round < ROUNDS; round++) {
      byte[] changed = answer.clone();
      for (int i = random.nextInt(6); i >= 0; i--) {
        changed[random.nextInt(changed.length)] = (byte) random.nextInt();
      }
      UpstreamAnswer read = UpstreamAnswer.read(changed, query, TestQuery.ID, 0);
      if (read != null) {
        read.write(query, 5_000_000_000L, Unpooled.buffer());
      }
    }
  }

  private static DnsQuery query(byte[] message) {
    return read(QueryReader.read(Unpooled.wrappedBuffer(message)));
  }

  private static DnsQuery read(@Nullable DnsQuery query) {
    if (query == null) {
      throw new AssertionError("not read");
    }
    return query;
  }

  private static @Nullable DnsResponseCode failure(byte[] message) {
    return query(message).failure();
  }

  private void survives(byte[] message) {
    DnsQuery query = QueryReader.read(Unpooled.wrappedBuffer(message));
    if (query == null) {
      return;
    }
    ByteBuf out = Unpooled.buffer();
    if (responder.answer(query, client, query.udpSize(), out)) {
      assertTrue(out.readableBytes() <= query.udpSize());
      assertEquals(query.id(), out.getUnsignedShort(0));
      assertTrue((out.getUnsignedShort(2) & DnsQuery.FLAG_RESPONSE) != 0);
    }
  }
}
