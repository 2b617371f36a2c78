package io.meshd.testcluster.access;

import static java.nio.charset.StandardCharsets.ISO_8859_1;

import io.meshd.dataplane.sys.Netns;
import io.meshd.testcluster.access.Party.Outsider;
import io.meshd.testcluster.access.Party.Replica;
import io.meshd.testcluster.access.ProbeFlow.Arrival;
import io.meshd.testcluster.access.ProbeFlow.Sender;
import java.io.Closeable;
import java.io.EOFException;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.SocketAddress;
import java.net.StandardSocketOptions;
import java.nio.ByteBuffer;
import java.nio.channels.ByteChannel;
import java.nio.channels.DatagramChannel;
import java.nio.channels.SelectableChannel;
import java.nio.channels.SelectionKey;
import java.nio.channels.Selector;
import java.nio.channels.ServerSocketChannel;
import java.nio.channels.SocketChannel;
import java.time.Duration;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.function.ObjIntConsumer;
import java.util.regex.Matcher;
import org.jspecify.annotations.Nullable;

/**
 * The servers and clients of a round: non-blocking sockets in the namespaces of tasks and
 * outsiders, all used by the calling thread. In each beat both ends of every flow send a message.
 * So a server keeps sending to a client that a rule has shut out, as VPN and media servers do.
 */
final class ProbeTraffic implements Closeable {
  private static final Duration BEAT = Duration.ofMillis(400);

  /** The flags of a DNS response without an error (RFC 1035, section 4.1.1). */
  private static final short DNS_RESPONSE = (short) 0x8180;

  private static final int DNS_FLAGS_OFFSET = 2;

  @FunctionalInterface
  private interface Handler {
    void ready() throws IOException;
  }

  private final Selector selector;
  private final Map<Integer, ProbeFlow> flows = new LinkedHashMap<>();
  private final ByteBuffer buffer = ByteBuffer.allocate(65_536);
  private int lastId;
  private int beat;

  ProbeTraffic() throws IOException {
    selector = Selector.open();
  }

  void serve(Replica task) throws IOException {
    serveUdp(task, "::", StackPlan.DNS_PORT);
    serveTargets(task, "::");
  }

  void serveTargets(Replica task, String address) throws IOException {
    for (int port : StackPlan.TARGETS) {
      serveUdp(task, address, port);
      ServerSocketChannel listener = Netns.callIo(task.namespace(), ServerSocketChannel::open);
      watch(listener, SelectionKey.OP_ACCEPT, () -> accept(task, listener));
      listener.bind(new InetSocketAddress(InetAddress.ofLiteral(address), port), 1024);
    }
  }

  private void accept(Replica task, ServerSocketChannel listener) throws IOException {
    SocketChannel socket = listener.accept();
    if (socket != null) {
      SocketAddress client =
          socket.setOption(StandardSocketOptions.SO_LINGER, 0).getRemoteAddress();
      watch(
          socket,
          SelectionKey.OP_READ,
          () -> {
            try {
              read(socket);
              arrived(task, client, socket::write);
            } catch (IOException _) {
              socket.close(); // its client reports that
            }
          });
    }
  }

  private void serveUdp(Replica task, String address, int port) throws IOException {
    DatagramChannel socket = Netns.callIo(task.namespace(), DatagramChannel::open);
    watch(
        socket,
        SelectionKey.OP_READ,
        () -> {
          SocketAddress client = socket.receive(buffer.clear());
          buffer.flip();
          if (client != null && port == StackPlan.DNS_PORT) {
            arrived(task, client, null);
            socket.send(buffer.putShort(DNS_FLAGS_OFFSET, DNS_RESPONSE), client);
          } else if (client != null) {
            arrived(task, client, message -> socket.send(message, client));
          }
        });
    socket.bind(new InetSocketAddress(InetAddress.ofLiteral(address), port));
  }

  private void arrived(Replica task, SocketAddress client, @Nullable Sender toClient) {
    forEachMessage(
        (flow, sent) -> {
          flow.arrivals.add(new Arrival(task, ((InetSocketAddress) client).getHostString()));
          flow.atServer = Math.max(flow.atServer, sent);
          flow.toClient = toClient;
        });
  }

  /** Adds a flow, which connects in the next beat. */
  ProbeFlow open(Attempt attempt) {
    ProbeFlow flow = new ProbeFlow(++lastId, attempt);
    flows.put(flow.id, flow);
    return flow;
  }

  void end(ProbeFlow flow) throws IOException {
    flows.remove(flow.id);
    if (flow.socket != null) {
      flow.socket.close();
    }
  }

  int nextBeat() {
    return beat + 1;
  }

  /** Sends on all flows, and receives for a moment. */
  void beat() throws IOException {
    beat++;
    for (ProbeFlow flow : flows.values()) {
      noteErrors(flow, () -> sendToServer(flow));
      Sender toClient = flow.toClient;
      if (toClient != null) {
        noteErrors(flow, () -> toClient.send(flow.message(beat)));
      }
      selector.selectNow();
      receive();
    }
    long end = System.nanoTime() + BEAT.toNanos();
    while (selector.select(20) > 0 || System.nanoTime() - end < 0) {
      receive();
    }
  }

  private void receive() throws IOException {
    for (SelectionKey key : selector.selectedKeys()) {
      ((Handler) key.attachment()).ready();
    }
    selector.selectedKeys().clear();
  }

  /** Connects again only until the flow has arrived, so that a later reset is noticed. */
  private void sendToServer(ProbeFlow flow) throws IOException {
    ByteChannel socket = flow.socket;
    if (socket == null || (!socket.isOpen() && flow.atServer == 0)) {
      socket = flow.attempt.udp() ? connectUdp(flow) : connectTcp(flow);
    }
    if (socket.isOpen() && !(socket instanceof SocketChannel tcp && !tcp.isConnected())) {
      socket.write(flow.message(beat));
    }
  }

  private ByteChannel connectTcp(ProbeFlow flow) throws IOException {
    SocketChannel socket = Netns.callIo(flow.attempt.client().namespace(), SocketChannel::open);
    flow.socket = socket;
    Handler reader = () -> noteErrors(flow, () -> readReply(flow, socket));
    Handler connected =
        () -> {
          if (socket.finishConnect()) {
            watch(socket, SelectionKey.OP_READ, reader);
            socket.write(flow.message(beat));
          }
        };
    watch(socket, SelectionKey.OP_CONNECT, () -> noteErrors(flow, connected));
    socket.setOption(StandardSocketOptions.SO_LINGER, 0).bind(local(flow));
    socket.connect(remote(flow.attempt));
    connected.ready();
    return socket;
  }

  private ByteChannel connectUdp(ProbeFlow flow) throws IOException {
    DatagramChannel socket = Netns.callIo(flow.attempt.client().namespace(), DatagramChannel::open);
    flow.socket = socket;
    watch(socket, SelectionKey.OP_READ, () -> noteErrors(flow, () -> readReply(flow, socket)));
    return socket.bind(local(flow)).connect(remote(flow.attempt));
  }

  /** Every third client has a low port, so that port numbers do not tell who opened a flow. */
  private static InetSocketAddress local(ProbeFlow flow) {
    int port = flow.id % 3 == 0 ? 100 + flow.id / 3 : 0;
    return flow.attempt.client() instanceof Outsider outsider
        ? new InetSocketAddress(InetAddress.ofLiteral(outsider.name()), 0)
        : new InetSocketAddress(port);
  }

  private static InetSocketAddress remote(Attempt attempt) {
    String address =
        attempt.byResolver() && attempt.client() instanceof Replica task
            ? task.nameServer()
            : attempt.address();
    return new InetSocketAddress(InetAddress.ofLiteral(address), attempt.port());
  }

  private void readReply(ProbeFlow flow, ByteChannel socket) throws IOException {
    read(socket);
    forEachMessage(
        (named, sent) -> {
          boolean failed =
              flow.attempt.byResolver() && buffer.getShort(DNS_FLAGS_OFFSET) != DNS_RESPONSE;
          if (named.id == flow.id && !failed) {
            flow.atClient = Math.max(flow.atClient, sent);
          }
        });
  }

  private void read(ByteChannel socket) throws IOException {
    if (socket.read(buffer.clear()) < 0) {
      throw new EOFException();
    }
    buffer.flip();
  }

  private void forEachMessage(ObjIntConsumer<ProbeFlow> withBeat) {
    Matcher message = ProbeFlow.MESSAGE.matcher(ISO_8859_1.decode(buffer.duplicate()));
    while (message.find()) {
      ProbeFlow flow = flows.get(Integer.valueOf(message.group(1)));
      if (flow != null) {
        withBeat.accept(flow, Integer.parseInt(message.group(2)));
      }
    }
  }

  /** An error closes the client's socket, unless that is a connected UDP socket. */
  private static void noteErrors(ProbeFlow flow, Handler step) throws IOException {
    try {
      step.ready();
    } catch (IOException e) {
      flow.lastError = e.toString();
      ByteChannel socket = flow.socket;
      if (socket != null && !(socket instanceof DatagramChannel udp && udp.isConnected())) {
        flow.toClient = null;
        socket.close();
      }
    }
  }

  private void watch(SelectableChannel socket, int events, Handler handler) throws IOException {
    socket.configureBlocking(false).register(selector, events, handler);
  }

  @Override
  public void close() throws IOException {
    for (SelectionKey key : List.copyOf(selector.keys())) {
      key.channel().close();
    }
    selector.close();
  }
}
