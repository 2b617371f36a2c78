package io.meshd.testcluster.access;

import static io.meshd.testcluster.access.GuardedStack.BRIDGE_PORT;
import static io.meshd.testcluster.access.GuardedStack.CONTAINER_PORT;
import static io.meshd.testcluster.access.GuardedStack.FILTERED_INGRESS;
import static io.meshd.testcluster.access.GuardedStack.LAN;
import static io.meshd.testcluster.access.GuardedStack.LISTED;
import static io.meshd.testcluster.access.GuardedStack.LISTED_INGRESS;
import static io.meshd.testcluster.access.GuardedStack.NODES;
import static io.meshd.testcluster.access.GuardedStack.NODE_FOR_NEIGHBOUR;
import static io.meshd.testcluster.access.GuardedStack.PEER;
import static io.meshd.testcluster.access.GuardedStack.PORT;
import static io.meshd.testcluster.access.GuardedStack.PROCESS_PORT;
import static io.meshd.testcluster.access.GuardedStack.UNLISTED;
import static org.awaitility.Awaitility.await;

import io.meshd.testcluster.access.GuardTraffic.Sender;
import io.meshd.testcluster.harness.Cluster;
import java.io.IOException;
import java.net.InetAddress;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.function.UnaryOperator;

/** The rows of {@link GuardsTest}. A new guard needs a row here. */
final class GuardTable {
  private static final int VXLAN = 4789;
  private static final String ANY = "0.0.0.0";

  /** What a row's permitted datagrams need in order to arrive. */
  enum Needs {
    NOTHING,
    /** A daemon, or the eBPF fast path within the node. */
    LOCAL_SWITCH,
    /** A daemon, or the eBPF fast path between nodes. */
    SWITCH,
    DAEMON
  }

  /** Two senders that differ only in what the guard checks. */
  record Row(String node, String guard, Needs needs, Sender forbidden, Sender permitted) {
    @Override
    public String toString() {
      return guard + " on " + node;
    }
  }

  private final Cluster cluster;
  private final GuardedStack stack;
  private final GuardTraffic traffic;
  private final List<Row> rows = new ArrayList<>();
  private volatile int socketPort;

  GuardTable(Cluster cluster, GuardedStack stack, GuardTraffic traffic) throws IOException {
    this.cluster = cluster;
    this.stack = stack;
    this.traffic = traffic;
    traffic.listen(host("client"), VXLAN, PORT, PORT + 1);
    traffic.listen(stack.namespace("db", PEER), PORT, LISTED_INGRESS, FILTERED_INGRESS);
    for (String node : NODES) {
      traffic.listen(
          stack.namespace("db", node), PORT, PROCESS_PORT, LISTED_INGRESS, FILTERED_INGRESS);
      traffic.listen(stack.namespace("app", node), PORT);
      traffic.listen(stack.namespace("box", node), PORT, CONTAINER_PORT);
      traffic.listen(stack.namespace("shop", node), BRIDGE_PORT);
      traffic.listen(stack.namespace("lan0", node), PORT);
      addNeighbourRows(node);
      addEgressRows(node);
      addOverlayRows(node);
      addVxlanRows(node);
    }
    findSocketPort();
  }

  List<Row> rows() {
    return rows;
  }

  private void addNeighbourRows(String node) throws IOException {
    String self = NODE_FOR_NEIGHBOUR;
    byAddress(node, "allow-list of a process", Needs.NOTHING, self, PROCESS_PORT);
    byAddress(node, "allow-list of a container", Needs.NOTHING, self, CONTAINER_PORT);
    byAddress(
        node, "allow-list of a direct route", Needs.NOTHING, egress("shop", node), BRIDGE_PORT);
    byAddress(node, "ingress allow-list", Needs.DAEMON, self, LISTED_INGRESS);
    byAddress(node, "DOCKER-USER", Needs.DAEMON, self, FILTERED_INGRESS);
    byAddress(node, "forwarding policy", Needs.NOTHING, LAN, PORT);
  }

  private void byAddress(String node, String guard, Needs needs, String to, int port)
      throws IOException {
    Path neighbour = stack.namespace("up0", node);
    add(node, guard, needs, udp(neighbour, UNLISTED, to, port), udp(neighbour, LISTED, to, port));
  }

  private void addEgressRows(String node) throws IOException {
    toEgress(node, "isolation of a process from a neighbour", "up0", "db");
    toEgress(node, "isolation of a container from a neighbour", "up0", "box");
    toEgress(node, "isolation of a process from a container", "box", "db");
    toEgress(node, "bridge port isolation", "other", "db");
    for (String service : stack.restricted()) {
      Path task = stack.namespace(service, node);
      add(
          node,
          "allow-to by address of " + service,
          Needs.NOTHING,
          udp(task, ANY, GuardedStack.UNLISTED_LAN, PORT),
          udp(task, ANY, LAN, PORT));
      add(
          node,
          "allow-to by port of " + service,
          Needs.NOTHING,
          udp(task, ANY, Cluster.outside(), PORT + 1),
          udp(task, ANY, Cluster.outside(), PORT));
    }
  }

  /** The same client may reach the machine behind the node. */
  private void toEgress(String node, String guard, String client, String server)
      throws IOException {
    Path from = stack.namespace(client, node);
    add(
        node,
        guard,
        Needs.NOTHING,
        udp(from, ANY, egress(server, node), PORT),
        udp(from, ANY, LAN, PORT));
  }

  private void addOverlayRows(String node) throws IOException {
    Path app = stack.namespace("app", node);
    Path other = stack.namespace("other", node);
    String db = plain("db", node);
    add(
        node,
        "policy within the node",
        Needs.LOCAL_SWITCH,
        udp(other, ANY, db, PORT),
        udp(app, ANY, db, PORT));

    String toApp = plain("app", node);
    String stolen = plain("db", PEER);
    stack.sh("other", node, "ip address add " + stolen + " dev lo");
    add(
        node,
        "source check of a task",
        Needs.LOCAL_SWITCH,
        udp(other, stolen, toApp, PORT),
        udp(other, ANY, toApp, PORT));
  }

  /**
   * The senders from the node's app to the peer's db: on the encrypted network, and on the other.
   */
  List<Sender> secretAndPlain(String node) throws IOException {
    Path app = stack.namespace("app", node);
    return List.of(
        udp(app, ANY, stack.address("db", PEER, "secret"), PORT),
        udp(app, ANY, plain("db", PEER), PORT));
  }

  /** The VXLAN is made here, so it arrives whatever the peer's daemon thinks of the node. */
  private void addVxlanRows(String node) throws IOException {
    String self = Cluster.address(node);
    Path peer = host(PEER);
    UnaryOperator<byte[]> valid = frame("plain", "app", PEER, node);
    Sender permitted = vxlan(peer, ANY, self, valid);
    String third = node.equals("n1") ? "n2" : "n1";
    add(
        node,
        "policy between nodes",
        Needs.SWITCH,
        vxlan(peer, ANY, self, frame("plain", "other", PEER, node)),
        permitted);
    add(
        node,
        "source check of a node",
        Needs.SWITCH,
        vxlan(peer, ANY, self, frame("plain", "app", third, node)),
        permitted);
    add(
        node,
        "source check of a stranger",
        Needs.SWITCH,
        vxlan(host("client"), ANY, self, valid),
        permitted);
    add(
        node,
        "encryption",
        Needs.SWITCH,
        vxlan(peer, ANY, self, frame("secret", "app", PEER, node)),
        permitted);

    String forged = Cluster.address(PEER);
    stack.sh("shop", node, "ip address add " + forged + " dev lo");
    add(
        node,
        "VXLAN table for a forged source",
        Needs.SWITCH,
        vxlan(stack.namespace("shop", node), forged, self, valid),
        permitted);
    for (String service : List.of("other", "box")) {
      Path task = stack.namespace(service, node);
      String outside = Cluster.outside();
      add(
          node,
          "VXLAN table for NAT of " + service,
          Needs.NOTHING,
          udp(task, ANY, outside, VXLAN),
          udp(task, ANY, outside, PORT));
    }
    if (node.equals("n2")) {
      Sender masqueraded =
          new Sender(
              traffic.open(stack.namespace("other", PEER), ANY, 0),
              () -> GuardTraffic.at(self, socketPort),
              valid);
      add(node, "socket filter", Needs.SWITCH, masqueraded, permitted);
    }
  }

  /** Waits until the switch of n2 receives on a high port, and aims at that. */
  void findSocketPort() {
    String read = "nft list table ip meshd_vxlan | sed -n 's/.*dport \\([0-9]*\\) drop.*/\\1/p'";
    socketPort =
        Integer.parseInt(
            await("the socket leaves VXLAN's port")
                .until(() -> cluster.sh("n2", read).strip(), port -> !port.isEmpty()));
  }

  private void add(String node, String guard, Needs needs, Sender forbidden, Sender permitted) {
    rows.add(new Row(node, guard, needs, forbidden, permitted));
  }

  private Path host(String node) {
    return cluster.inside(node, "/proc/1/ns/net");
  }

  private String plain(String service, String node) {
    return stack.address(service, node, "plain");
  }

  private String egress(String service, String node) {
    return stack.address(service, node, "");
  }

  private Sender udp(Path namespace, String from, String to, int port) throws IOException {
    return new Sender(
        traffic.open(namespace, from, 0), () -> GuardTraffic.at(to, port), text -> text);
  }

  private Sender vxlan(Path namespace, String from, String to, UnaryOperator<byte[]> frame)
      throws IOException {
    return new Sender(traffic.open(namespace, from, 0), () -> GuardTraffic.at(to, VXLAN), frame);
  }

  /** Adds the headers of VXLAN, Ethernet, IPv4 and UDP, from a service's task to db's. */
  private UnaryOperator<byte[]> frame(String network, String client, String from, String to) {
    int vni = stack.vni(network);
    byte[] source = InetAddress.ofLiteral(stack.address(client, from, network)).getAddress();
    byte[] target = InetAddress.ofLiteral(stack.address("db", to, network)).getAddress();
    return text -> {
      ByteBuffer bytes = ByteBuffer.allocate(50 + text.length).putInt(8 << 24).putInt(vni << 8);
      bytes.putShort((short) 0x0242).put(target).putShort((short) 0x0242).put(source);
      int ip = bytes.putShort((short) 0x0800).position();
      bytes.putInt(0x4500_0000 + 28 + text.length).putInt(0).putInt(0x4011_0000);
      bytes.put(source).put(target);
      int sum = 0;
      for (int at = ip; at < bytes.position(); at += 2) {
        sum += bytes.getChar(at);
      }
      bytes.putShort(ip + 10, (short) (0xffff - sum % 0xffff));
      return bytes.putInt(20_000 << 16 | PORT).putInt((8 + text.length) << 16).put(text).array();
    };
  }
}
