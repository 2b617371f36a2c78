package io.meshd.testcluster.access;

import static java.nio.charset.StandardCharsets.ISO_8859_1;

import io.meshd.testcluster.access.Party.Replica;
import io.meshd.testcluster.harness.NameLookup;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.ByteChannel;
import java.util.HashSet;
import java.util.Set;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/** The connection or UDP flow of an attempt, and what has arrived on it. */
final class ProbeFlow {
  /** A message has the numbers of its flow and of the beat in which it was sent. */
  static final Pattern MESSAGE = Pattern.compile("probe-(\\d{6})-(\\d{6})");

  /** {@code seen}: the source address at the task. */
  record Arrival(Replica task, String seen) {}

  @FunctionalInterface
  interface Sender {
    void send(ByteBuffer message) throws IOException;
  }

  final int id;
  final Attempt attempt;
  final Set<Arrival> arrivals = new HashSet<>();

  /** The newest beat that the server has received; 0 for none. */
  int atServer;

  int atClient;
  String lastError = "no error";
  @Nullable ByteChannel socket;
  @Nullable Sender toClient;

  ProbeFlow(int id, Attempt attempt) {
    this.id = id;
    this.attempt = attempt;
  }

  ByteBuffer message(int beat) {
    String text = "probe-%06d-%06d".formatted(id, beat);
    return attempt.byResolver()
        ? NameLookup.query(text + ".example.test")
        : ISO_8859_1.encode(text);
  }

  /** Before Engine 28, docker-proxy may reply to UDP from another address, which clients ignore. */
  boolean worksSince(int beat) {
    return atServer >= beat
        && (atClient >= beat || (attempt.udp() && ReferenceModel.usesDockerProxy(attempt)));
  }
}
