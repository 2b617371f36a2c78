package io.meshd.dataplane.sys.netlink;

import static io.meshd.dataplane.sys.netlink.NetlinkAttributes.attribute;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** Reads nftables sets whose elements expire and have a counter (linux/netfilter/nf_tables.h). */
public final class NftSet {
  private static final int GET_ELEMENTS = 0xa0d;
  private static final byte[] INET = {1, 0, 0, 0};
  private static final int TABLE = 1;
  private static final int SET = 2;
  private static final int ELEMENTS = 3;
  private static final int ELEMENT = 1;
  private static final int KEY = 1;
  private static final int VALUE = 1;
  private static final int EXPIRATION = 5;
  private static final int EXPRESSION = 7;
  private static final int EXPRESSION_DATA = 2;
  private static final int PACKETS = 2;

  /** {@code key}: its fields in network byte order, each padded to a multiple of 4 bytes. */
  public record Element(ByteBuffer key, long millisLeft, long packets) {}

  private NftSet() {}

  /**
   * Lists the elements of sets in a table of the family inet.
   *
   * @param netns null for the daemon's own
   */
  public static List<Element> read(@Nullable Path netns, String table, List<String> sets)
      throws IOException {
    return NetlinkSocket.call(
        netns,
        NetlinkSocket.NETFILTER,
        "cannot read the sets of the nftables table " + table,
        socket -> {
          List<Element> all = new ArrayList<>();
          for (String set : sets) {
            socket.list(
                GET_ELEMENTS,
                message -> parse(message, all),
                INET,
                attribute(TABLE, table),
                attribute(SET, set));
          }
          return all;
        });
  }

  private static void parse(ByteBuffer message, List<Element> into) {
    ByteBuffer list = NetlinkAttributes.after(INET.length, message).in(ELEMENTS).bytes();
    for (int at = 0; at < list.limit(); at += NetlinkAttributes.padded(list.getChar(at))) {
      NetlinkAttributes element = NetlinkAttributes.after(at, list).in(ELEMENT);
      into.add(
          new Element(
              ByteBuffer.wrap(element.in(KEY).bytes(VALUE)),
              number(element.bytes(EXPIRATION)),
              number(element.in(EXPRESSION).in(EXPRESSION_DATA).bytes(PACKETS))));
    }
  }

  private static long number(byte[] value) {
    return value.length == 0 ? 0 : ByteBuffer.wrap(value).getLong();
  }
}
