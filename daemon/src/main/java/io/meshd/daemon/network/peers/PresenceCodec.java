package io.meshd.daemon.network.peers;

import io.meshd.daemon.network.peers.Presence.Answers;
import io.meshd.gossip.wire.Bytes;
import java.net.Inet4Address;
import java.net.InetAddress;
import java.nio.ByteBuffer;
import java.util.HexFormat;
import org.jspecify.annotations.Nullable;

/**
 * Encodes presences as records of a network's gossip topic, big-endian:
 *
 * <pre>
 * key "endpoint/ID":  version 1 | IPv4 address, 4 bytes | MAC, 6 bytes | optionally a length,
 *                     2 bytes, and a signed assignment of that length
 * key "backend/ID":   version 1 | answers: 1 new flows, 2 old flows | since, 8 bytes of
 * milliseconds since 1970
 * </pre>
 *
 * An endpoint without a backend record takes no connections. Further bytes come from newer versions
 * and are ignored; records with another version byte are not read.
 */
final class PresenceCodec {
  static final String ENDPOINT = "endpoint/";
  static final String BACKEND = "backend/";

  private static final byte VERSION = 1;
  private static final byte TAKES_NEW = 1;
  private static final byte KEEPS_OLD = 2;
  private static final int ADDRESS = 4;
  private static final int MAC = 6;
  private static final int ENDPOINT_BYTES = 1 + ADDRESS + MAC;
  private static final int BACKEND_BYTES = 1 + 1 + Long.BYTES;
  private static final HexFormat MAC_TEXT = HexFormat.ofDelimiter(":");

  /** The content of a backend record. */
  record BackendRecord(Answers answers, long since) {
    static final BackendRecord NONE = new BackendRecord(Answers.NOTHING, 0);
  }

  /** The content of an endpoint record. */
  record Place(String address, String mac, Bytes assignment) {}

  private PresenceCodec() {}

  static Bytes endpoint(Presence presence) {
    Bytes assignment = presence.assignment();
    byte[] bytes = new byte[ENDPOINT_BYTES + Short.BYTES + assignment.length()];
    ByteBuffer.wrap(bytes)
        .put(VERSION)
        .put(InetAddress.ofLiteral(presence.address()).getAddress(), 0, ADDRESS)
        .put(MAC_TEXT.parseHex(presence.mac()), 0, MAC)
        .putShort((short) assignment.length())
        .put(assignment.toArray());
    return Bytes.owning(bytes);
  }

  /** Null if the endpoint takes no connections: it then has no record. */
  static @Nullable Bytes backend(Presence presence) {
    byte code =
        switch (presence.answers()) {
          case NOTHING -> 0;
          case NEW_FLOWS -> TAKES_NEW;
          case OLD_FLOWS -> KEEPS_OLD;
        };
    if (code == 0) {
      return null;
    }
    byte[] bytes = new byte[BACKEND_BYTES];
    ByteBuffer.wrap(bytes).put(VERSION).put(code).putLong(presence.since());
    return Bytes.owning(bytes);
  }

  /** Null for an unreadable record. */
  static @Nullable Place place(Bytes value) {
    ByteBuffer in = ByteBuffer.wrap(value.toArray());
    if (in.remaining() < ENDPOINT_BYTES || in.get() != VERSION) {
      return null;
    }
    byte[] address = new byte[ADDRESS];
    byte[] mac = new byte[MAC];
    in.get(address).get(mac);
    int length = in.remaining() < Short.BYTES ? 0 : Short.toUnsignedInt(in.getShort());
    return new Place(
        dotted(address),
        MAC_TEXT.formatHex(mac),
        length > in.remaining() ? Bytes.EMPTY : value.slice(in.position(), length));
  }

  private static String dotted(byte[] address) {
    try {
      return Inet4Address.getByAddress(address).getHostAddress();
    } catch (java.net.UnknownHostException e) {
      throw new IllegalStateException("invalid IP address length", e);
    }
  }

  /** Null for an unreadable record. */
  static @Nullable BackendRecord backend(Bytes value) {
    ByteBuffer in = ByteBuffer.wrap(value.toArray());
    if (in.remaining() < BACKEND_BYTES || in.get() != VERSION) {
      return null;
    }
    byte code = in.get();
    long since = in.getLong();
    return switch (code) {
      case TAKES_NEW -> new BackendRecord(Answers.NEW_FLOWS, since);
      case KEEPS_OLD -> new BackendRecord(Answers.OLD_FLOWS, since);
      default -> null;
    };
  }
}
