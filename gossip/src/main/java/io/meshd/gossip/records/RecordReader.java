package io.meshd.gossip.records;

import io.meshd.gossip.wire.Bytes;
import io.meshd.gossip.wire.WireException;
import io.meshd.gossip.wire.WireException.Reason;
import java.nio.charset.StandardCharsets;
import java.util.Arrays;

/** Reads the format of {@link RecordWriter} from untrusted bytes. */
final class RecordReader {
  private final byte[] bytes;
  private int position;

  RecordReader(Bytes bytes) {
    this.bytes = bytes.toArray();
  }

  int octet() throws WireException {
    if (position == bytes.length) {
      throw new WireException(Reason.TRUNCATED, "input ends in the middle of a value");
    }
    return bytes[position++] & 0xff;
  }

  long number() throws WireException {
    long value = 0;
    for (int shift = 0; shift < 63; shift += 7) {
      int octet = octet();
      value |= (long) (octet & 0x7f) << shift;
      if (octet < 0x80) {
        return value;
      }
    }
    throw new WireException(Reason.BAD_FIELD, "number exceeds 63 bits");
  }

  long fixed() throws WireException {
    long value = 0;
    for (int i = 0; i < 8; i++) {
      value = value << 8 | octet();
    }
    return value;
  }

  /** Reads a number of elements, and checks it against the bytes that are left. */
  int count(int leastBytes) throws WireException {
    long count = number();
    if (count > (bytes.length - position) / leastBytes) {
      throw new WireException(Reason.TRUNCATED, "more elements than the remaining bytes can hold");
    }
    return (int) count;
  }

  String text(int most) throws WireException {
    String text = new String(bytes(most).toArray(), StandardCharsets.UTF_8);
    // Measured as it would be relayed: the replacement for an invalid byte has three.
    if (text.getBytes(StandardCharsets.UTF_8).length > most) {
      throw new WireException(Reason.TOO_LARGE, "text exceeds the limit of " + most + " bytes");
    }
    return text;
  }

  Bytes bytes(int most) throws WireException {
    int length = count(1);
    if (length > most) {
      throw new WireException(
          Reason.TOO_LARGE, "length of " + length + " bytes exceeds the limit of " + most);
    }
    Bytes value = Bytes.owning(Arrays.copyOfRange(bytes, position, position + length));
    position += length;
    return value;
  }
}
