package io.meshd.daemon.http;

import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.netty.bootstrap.ServerBootstrap;
import io.netty.channel.Channel;
import io.netty.channel.ChannelInitializer;
import io.netty.channel.MultiThreadIoEventLoopGroup;
import io.netty.channel.epoll.EpollIoHandler;
import io.netty.channel.epoll.EpollServerSocketChannel;
import java.io.IOException;
import java.lang.ref.WeakReference;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.util.Optional;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** What the limiter does with connections that their clients have closed, on real sockets. */
@Timeout(300)
@Tag("slow")
final class ConnectionLimiterTest {
  private static final int DEAD_CONNECTIONS = 300;

  private final RefusalLog refusals = new RefusalLog("server");
  private volatile ConnectionLimiter limiter =
      new ConnectionLimiter(
          refusals,
          ConnectionLimits.ORDINARY,
          _ ->
              new PeerAuthorizer.Verdict.Refused(
                  RefusalReason.NOT_A_MEMBER, 403, "nobody is known"),
          new MemberAddresses());
  private final MultiThreadIoEventLoopGroup loop =
      new MultiThreadIoEventLoopGroup(1, EpollIoHandler.newFactory());
  private final Queue<Channel> admitted = new ConcurrentLinkedQueue<>();
  private Channel server;

  @SuppressWarnings("NullAway.Init") // set before each test
  ConnectionLimiterTest() {}

  @BeforeEach
  void open() {
    server =
        new ServerBootstrap()
            .group(loop)
            .channel(EpollServerSocketChannel.class)
            .childHandler(
                new ChannelInitializer<Channel>() {
                  @Override
                  protected void initChannel(Channel channel) {
                    if (limiter.admit(channel)) {
                      admitted.add(channel);
                    }
                  }
                })
            .bind(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0))
            .syncUninterruptibly()
            .channel();
  }

  @AfterEach
  void close() {
    server.close().syncUninterruptibly();
    loop.shutdownGracefully().syncUninterruptibly();
  }

  private Socket connect() throws IOException {
    InetSocketAddress at = (InetSocketAddress) server.localAddress();
    return new Socket(at.getAddress(), at.getPort());
  }

  /** The server's side of a connection, once it is admitted. */
  private Channel serverSide(Socket client) {
    return await().until(() -> find(client), Optional::isPresent).orElseThrow();
  }

  /** Finds it by its port: a connection that the client has closed may still look open. */
  private Optional<Channel> find(Socket client) {
    int port = client.getLocalPort();
    return admitted.stream()
        .filter(one -> ((InetSocketAddress) one.remoteAddress()).getPort() == port)
        .findFirst();
  }

  @Test
  void deadConnectionsDoNotCountAgainstLimits() throws Exception {
    loop.submit(() -> server.config().setAutoRead(false)).syncUninterruptibly();
    connect().close(); // accepted by the read that had begun
    for (int i = 0; i < DEAD_CONNECTIONS; i++) {
      try (Socket dead = connect()) {
        dead.getOutputStream().write(new byte[] {0x16, 3, 1});
      }
    }
    try (Socket live = connect()) {
      server.config().setAutoRead(true);
      assertTrue(serverSide(live).isActive());
      assertTrue(refusals.count(RefusalReason.HANDSHAKE_BROKEN) >= DEAD_CONNECTIONS);
      assertEquals(0, refusals.count(RefusalReason.SOURCE_RATE));
      assertEquals(0, refusals.count(RefusalReason.SOURCE_CROWD));
      limiter.refuse(admitted.element(), RefusalReason.HANDSHAKE_SLOW);
    }
  }

  @Test
  void refusesConnectionThatIsClosedAlready() throws Exception {
    connect().close();
    await().until(() -> !admitted.isEmpty() || refusals.count(RefusalReason.HANDSHAKE_BROKEN) > 0);
    try (Socket one = connect()) {
      Channel channel = serverSide(one);
      channel.close().syncUninterruptibly();
      limiter.refuse(channel, RefusalReason.HANDSHAKE_BROKEN);
      assertEquals(-1, one.getInputStream().read());
    }
  }

  @Test
  void closedHealthCheckLeavesNothingInTheHeap() throws Exception {
    limiter = new ConnectionLimiter(refusals, ConnectionLimits.PLAIN, null, new MemberAddresses());
    WeakReference<Channel> channel;
    try (Socket _ = connect()) {
      await().until(() -> !admitted.isEmpty());
      channel = new WeakReference<>(admitted.remove());
    }
    await()
        .until(
            () -> {
              System.gc();
              return channel.refersTo(null);
            });
  }
}
