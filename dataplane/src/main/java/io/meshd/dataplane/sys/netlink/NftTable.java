package io.meshd.dataplane.sys.netlink;

import static io.meshd.dataplane.sys.netlink.NetlinkAttributes.attribute;
import static io.meshd.dataplane.sys.netlink.NetlinkAttributes.join;
import static io.meshd.dataplane.sys.netlink.NetlinkAttributes.nested;
import static io.meshd.dataplane.sys.netlink.NetlinkSocket.request;

import io.meshd.dataplane.sys.Libc;
import java.io.IOException;
import java.net.InetAddress;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * An nftables table for IPv4 that is made over netlink(7). The program nft has the whole language,
 * but starting it takes more CPU time than all else in a task's network.
 *
 * <p>Messages are struct nfgenmsg (linux/netfilter/nfnetlink.h), then attributes of
 * linux/netfilter/nf_tables.h, with numbers in network byte order. A rule is a list of expressions.
 * Each match loads a part of the packet into a register and compares it; the rule ends at the first
 * that fails.
 */
public final class NftTable {
  // Where a chain is called, and how early.
  public static final int PREROUTING = 0;
  public static final int INPUT = 1;
  public static final int OUTPUT = 3;
  public static final int POSTROUTING = 4;
  public static final int BEFORE_TRACKING = -300;
  public static final int DESTINATION_NAT = -100;
  public static final int SOURCE_NAT = 100;
  public static final int AFTER_FIREWALLS = 1000;

  /** The mark of a datagram whose port {@link #setUdpPort} has changed. */
  public static final int REDIRECTED = 0x4789;

  // Message types; the high byte is the subsystem, 10 for nftables.
  private static final int BEGIN = 0x10;
  private static final int END = 0x11;
  private static final int NEW_TABLE = 0xa00;
  private static final int DELETE_TABLE = 0xa02;
  private static final int NEW_CHAIN = 0xa03;
  private static final int NEW_RULE = 0xa06;
  private static final int GET_RULE = 0xa07;
  private static final int GET_GENERATION = 0xa10;
  private static final int GET_OBJECT = 0xa13;

  /** Names the subsystem of a batch. */
  private static final byte[] BATCH = {0, 0, 0, 10};

  private static final byte[] IPV4 = {Libc.AF_INET, 0, 0, 0};
  private static final byte[] IPV6 = {Libc.AF_INET6, 0, 0, 0};

  private static final byte[] INET = {1, 0, 0, 0};

  private static final int OBJECT_NAME = 2;
  private static final int OBJECT_TYPE = 3;
  private static final int OBJECT_DATA = 4;
  private static final int COUNTER = 1;
  private static final int COUNTER_PACKETS = 2;
  private static final int GENERATION = 1;
  private static final int TABLE = 1;
  private static final int TABLE_FLAGS = 2;
  private static final int CHAIN_NAME = 3;
  private static final int CHAIN_HOOK = 4;
  private static final int CHAIN_TYPE = 7;
  private static final int RULE_CHAIN = 2;
  private static final int RULE_HANDLE = 3;
  private static final int RULE_EXPRESSIONS = 4;

  /** The table belongs to the socket that made it. */
  private static final int OWNED = 2;

  private static final int REGISTER = 1;
  private static final int PORT_REGISTER = 2;
  private static final int VERDICT = 0;
  private static final int EQUAL = 0;
  private static final int NOT_EQUAL = 1;

  private static final int IP_HEADER = 1;
  private static final int TRANSPORT_HEADER = 2;
  private static final int IP_SOURCE = 12;
  private static final int IP_DESTINATION = 16;
  private static final int DESTINATION_PORT = 2;
  private static final int UDP_CHECKSUM = 6;
  private static final int MARK = 3;
  private static final int DEVICE = 6;
  private static final int PROTOCOL = 16;
  private static final int DEVICE_BYTES = 16;

  private final String name;
  private final List<byte[]> changes = new ArrayList<>();
  private String lastChain = "";

  public NftTable(String name) {
    this.name = name;
  }

  /**
   * Reads the number that the kernel raises at each change of any nftables table in a namespace.
   *
   * @param netns null for the daemon's own
   */
  public static int generation(@Nullable Path netns) throws IOException {
    return NetlinkSocket.call(
        netns,
        NetlinkSocket.NETFILTER,
        "cannot read the state of nftables",
        socket ->
            ByteBuffer.wrap(
                    NetlinkAttributes.after(IPV4.length, socket.get(GET_GENERATION, IPV4))
                        .bytes(GENERATION))
                .getInt());
  }

  /**
   * The handles of a table's rules, which differ after a rule was added or deleted.
   *
   * @param family ip, ip6 or inet
   */
  public static List<Long> ruleHandles(@Nullable Path netns, String family, String table)
      throws IOException {
    byte[] head =
        switch (family) {
          case "ip" -> IPV4;
          case "ip6" -> IPV6;
          case "inet" -> INET;
          default -> throw new IllegalArgumentException("unknown nftables family " + family);
        };
    return NetlinkSocket.call(
        netns,
        NetlinkSocket.NETFILTER,
        "cannot read the rules of the nftables table " + table,
        socket -> {
          List<Long> handles = new ArrayList<>();
          socket.list(
              GET_RULE,
              rule ->
                  handles.add(
                      ByteBuffer.wrap(NetlinkAttributes.after(head.length, rule).bytes(RULE_HANDLE))
                          .getLong()),
              head,
              attribute(TABLE, table));
          return handles;
        });
  }

  /**
   * Reads the packets of a named counter in a table of the family inet.
   *
   * @param netns null for the daemon's own
   */
  public static long packets(@Nullable Path netns, String table, String counter)
      throws IOException {
    return NetlinkSocket.call(
        netns,
        NetlinkSocket.NETFILTER,
        "cannot read the nftables counter " + counter,
        socket -> {
          ByteBuffer object =
              socket.get(
                  GET_OBJECT,
                  INET,
                  attribute(TABLE, table),
                  attribute(OBJECT_NAME, counter),
                  number(OBJECT_TYPE, COUNTER));
          NetlinkAttributes data = NetlinkAttributes.after(INET.length, object).in(OBJECT_DATA);
          return ByteBuffer.wrap(data.bytes(COUNTER_PACKETS)).getLong();
        });
  }

  /**
   * Adds a chain that accepts what no rule decides.
   *
   * @param type filter or nat
   */
  public NftTable chain(String chain, String type, int hook, int priority) {
    lastChain = chain;
    changes.add(
        request(
            NEW_CHAIN,
            NetlinkSocket.CREATE,
            IPV4,
            attribute(TABLE, name),
            attribute(CHAIN_NAME, chain),
            nested(CHAIN_HOOK, number(1, hook), number(2, priority)),
            attribute(CHAIN_TYPE, type)));
    return this;
  }

  /** Adds a rule to the last chain; {@code expressions}: matches, then what is done. */
  public NftTable rule(byte[]... expressions) {
    changes.add(
        request(
            NEW_RULE,
            NetlinkSocket.CREATE | NetlinkSocket.APPEND,
            IPV4,
            attribute(TABLE, name),
            attribute(RULE_CHAIN, lastChain),
            nested(RULE_EXPRESSIONS, expressions)));
    return this;
  }

  /** Makes the table, in place of an earlier one. */
  public void apply(@Nullable Path netns) throws IOException {
    List<byte[]> all = new ArrayList<>();
    all.add(request(BEGIN, 0, BATCH));
    all.add(table(NEW_TABLE, NetlinkSocket.CREATE)); // to have one that can be deleted
    all.add(table(DELETE_TABLE, 0));
    all.add(table(NEW_TABLE, NetlinkSocket.CREATE));
    change(netns, all, _ -> name);
  }

  /**
   * Makes the table for as long as a socket is open. Nobody else can change it, so that it stays
   * when the host's firewall is loaded anew. Needs Linux 5.12.
   *
   * @return the socket's descriptor, for the caller to close
   */
  public int applyWhileOpen(@Nullable Path netns) throws IOException {
    List<byte[]> all = new ArrayList<>();
    all.add(request(BEGIN, 0, BATCH));
    all.add(table(NEW_TABLE, NetlinkSocket.CREATE, number(TABLE_FLAGS, OWNED)));
    return change(netns, all, NetlinkSocket::duplicate);
  }

  /**
   * Makes the chains and rules too.
   *
   * @param begun a batch that makes the table
   * @param then run with the socket afterwards
   */
  private <T> T change(@Nullable Path netns, List<byte[]> begun, NetlinkSocket.Requests<T> then)
      throws IOException {
    List<byte[]> all = new ArrayList<>(begun);
    all.addAll(changes);
    all.add(table(NEW_TABLE, NetlinkSocket.CREATE | NetlinkSocket.ACK)); // changes nothing
    all.add(request(END, 0, BATCH));
    return NetlinkSocket.call(
        netns,
        NetlinkSocket.NETFILTER,
        "cannot create the nftables table " + name,
        socket -> {
          socket.changeTogether(all);
          return then.run(socket);
        });
  }

  private byte[] table(int type, int flags, byte[]... more) {
    return request(type, flags, IPV4, attribute(TABLE, name), join(more));
  }

  /** Matches packets from an address, or from a prefix of whole bytes. */
  public static byte[] from(String prefix) {
    return address(IP_SOURCE, EQUAL, prefix);
  }

  public static byte[] notFrom(String prefix) {
    return address(IP_SOURCE, NOT_EQUAL, prefix);
  }

  /** Matches packets to an address, or to a prefix of whole bytes. */
  public static byte[] to(String prefix) {
    return address(IP_DESTINATION, EQUAL, prefix);
  }

  public static byte[] notTo(String prefix) {
    return address(IP_DESTINATION, NOT_EQUAL, prefix);
  }

  private static byte[] address(int offset, int operator, String text) {
    int slash = text.indexOf('/');
    byte[] bytes =
        slash < 0
            ? bytes(text)
            : Arrays.copyOf(
                bytes(text.substring(0, slash)),
                Integer.parseInt(text.substring(slash + 1)) / Byte.SIZE);
    return join(load(IP_HEADER, offset, bytes.length), compare(operator, bytes));
  }

  private static byte[] bytes(String address) {
    return InetAddress.ofLiteral(address).getAddress();
  }

  /** Matches packets of a protocol (6 TCP, 17 UDP) to a port. */
  public static byte[] toPort(int protocol, int port) {
    return join(
        loadMeta(PROTOCOL),
        compare(EQUAL, (byte) protocol),
        load(TRANSPORT_HEADER, DESTINATION_PORT, Short.BYTES),
        compare(EQUAL, portBytes(port)));
  }

  private static byte[] portBytes(int port) {
    return new byte[] {(byte) (port >> Byte.SIZE), (byte) port};
  }

  /** Matches packets that came in by another device. */
  public static byte[] notIn(String device) {
    byte[] padded = Arrays.copyOf(device.getBytes(StandardCharsets.UTF_8), DEVICE_BYTES);
    return join(loadMeta(DEVICE), compare(NOT_EQUAL, padded));
  }

  private static byte[] load(int header, int offset, int length) {
    return expression(
        "payload", number(1, REGISTER), number(2, header), number(3, offset), number(4, length));
  }

  private static byte[] loadMeta(int key) {
    return expression("meta", number(1, REGISTER), number(2, key));
  }

  private static byte[] compare(int operator, byte... value) {
    return expression(
        "cmp", number(1, REGISTER), number(2, operator), nested(3, attribute(1, value)));
  }

  public static byte[] drop() {
    return expression("immediate", number(1, VERDICT), nested(2, nested(2, number(1, 0))));
  }

  /**
   * Gives a UDP datagram to another port of this host. No connection is tracked for that, and the
   * datagram has no checksum afterwards, and the mark {@link #REDIRECTED}.
   */
  public static byte[] setUdpPort(int port) {
    ByteBuffer mark = ByteBuffer.allocate(Integer.BYTES).order(ByteOrder.nativeOrder());
    return join(
        store(DESTINATION_PORT, portBytes(port)),
        store(UDP_CHECKSUM, new byte[Short.BYTES]),
        immediate(REGISTER, mark.putInt(REDIRECTED).array()),
        expression("meta", number(2, MARK), number(3, REGISTER)));
  }

  private static byte[] store(int offset, byte[] value) {
    return join(
        immediate(REGISTER, value),
        expression(
            "payload",
            number(5, REGISTER),
            number(2, TRANSPORT_HEADER),
            number(3, offset),
            number(4, value.length)));
  }

  private static byte[] immediate(int register, byte[] value) {
    return expression("immediate", number(1, register), nested(2, attribute(1, value)));
  }

  /** Keeps the packet from connection tracking, and so from NAT. */
  public static byte[] notrack() {
    return expression("notrack");
  }

  public static byte[] sourceNat(String address) {
    return nat(0, address);
  }

  public static byte[] destinationNat(String address) {
    return nat(1, address);
  }

  public static byte[] destinationNat(String address, int port) {
    return join(
        immediate(PORT_REGISTER, portBytes(port)), nat(1, address, number(5, PORT_REGISTER)));
  }

  private static byte[] nat(int type, String address, byte[]... more) {
    return join(
        immediate(REGISTER, bytes(address)),
        expression(
            "nat", number(1, type), number(2, Libc.AF_INET), number(3, REGISTER), join(more)));
  }

  /** An element of a rule's list: a name, and attributes that only this kind has. */
  private static byte[] expression(String kind, byte[]... attributes) {
    return nested(1, attribute(1, kind), nested(2, attributes));
  }

  private static byte[] number(int type, int value) {
    return attribute(type, ByteBuffer.allocate(Integer.BYTES).putInt(value).array());
  }
}
