package io.meshd.gossip.wire;

import java.io.IOException;
import java.util.Map;
import java.util.SortedMap;
import java.util.TreeMap;

/**
 * A member's meta data in serf's format: 255, then a map of text to text. Meta data of another
 * format (memberlist without serf) has no tags.
 */
public final class Tags {
  /** Largest meta data of a member. */
  public static final int MAX_BYTES = 512;

  private static final int MAGIC = 255;

  private Tags() {}

  /**
   * Encodes tags as meta data.
   *
   * @throws IllegalArgumentException when they take more than {@link #MAX_BYTES}
   */
  public static Bytes encode(Map<String, String> tags) {
    MsgpackWriter out = new MsgpackWriter().octet(MAGIC).map(tags.size());
    new TreeMap<>(tags).forEach(out::field);
    byte[] meta = out.toByteArray();
    if (meta.length > MAX_BYTES) {
      throw new IllegalArgumentException(
          "a member's tags must be at most " + MAX_BYTES + " bytes, not " + meta.length);
    }
    return Bytes.owning(meta);
  }

  /** Decodes meta data; no tags when it has another format. */
  public static Map<String, String> decode(Bytes meta) {
    SortedMap<String, String> tags = new TreeMap<>();
    if (meta.isEmpty() || (meta.array()[0] & 0xff) != MAGIC) {
      return Map.of();
    }
    MsgpackReader in = new MsgpackReader(meta.array(), 1, meta.length() - 1);
    try {
      for (long left = in.map(); left > 0; left--) {
        tags.put(in.text(), in.text());
      }
    } catch (IOException e) {
      return Map.of();
    }
    return tags;
  }
}
