package io.meshd.daemon.network.dns;

import io.meshd.dataplane.sys.Libc;
import io.meshd.dataplane.sys.Netns;
import io.meshd.dataplane.sys.socket.SocketBuffers;
import io.netty.bootstrap.AbstractBootstrap;
import io.netty.bootstrap.Bootstrap;
import io.netty.bootstrap.ServerBootstrap;
import io.netty.channel.Channel;
import io.netty.channel.ChannelFactory;
import io.netty.channel.ChannelFuture;
import io.netty.channel.ChannelInitializer;
import io.netty.channel.ChannelOption;
import io.netty.channel.EventLoop;
import io.netty.channel.FixedRecvByteBufAllocator;
import io.netty.channel.epoll.EpollChannelOption;
import io.netty.channel.epoll.EpollDatagramChannel;
import io.netty.channel.epoll.EpollServerSocketChannel;
import io.netty.channel.socket.DatagramChannel;
import io.netty.channel.unix.UnixChannel;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.file.Path;
import java.util.Objects;
import java.util.OptionalInt;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.function.IntFunction;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Serves DNS on one address, over UDP and TCP. The sockets are made on the event loop's thread, so
 * they belong to its namespace unless another is named, or come from the previous process. They may
 * be bound before the address exists.
 */
final class NameListener {
  /** Longest UDP query in bytes; a longer one is cut off and so malformed. */
  private static final int MAX_QUERY_BYTES = 2048;

  /** Datagrams per recvmmsg(2) and sendmmsg(2). */
  private static final int BATCH = 32;

  private static final int SOCKET_BUFFER = 1 << 20;
  private static final String UDP = "/udp";
  private static final String TCP = "/tcp";

  private final EventLoop loop;
  private final @Nullable Path netns;
  private final NameSockets sockets;
  private final String name;
  private final Channel udp;
  private final Channel tcp;
  private volatile QueryHandler.Clients clients;

  /**
   * Returns when it listens.
   *
   * @param netns of the sockets; null for that of the loop
   * @param name of the two sockets in the keeper
   * @param address with port 0, each transport gets a free port
   * @param idleSeconds as {@link TcpQueries} takes it
   */
  NameListener(
      EventLoop loop,
      @Nullable Path netns,
      NameSockets sockets,
      String name,
      InetSocketAddress address,
      QueryHandler.Clients clients,
      QueryRouter router,
      DnsCounters counters,
      int idleSeconds)
      throws IOException {
    this.loop = loop;
    this.netns = netns;
    this.sockets = sockets;
    this.name = name;
    this.clients = clients;
    QueryHandler questions = new QueryHandler(this::client, router, counters);
    udp = bindUdp(address, questions);
    try {
      tcp = bindTcp(address, new TcpQueries(questions, idleSeconds, netns != null));
    } catch (IOException e) {
      close(udp);
      throw e;
    }
  }

  private @Nullable DnsClient client(InetAddress address) {
    return clients.find(address);
  }

  /** Replaces the clients, from the next query on. */
  void setClients(QueryHandler.Clients next) {
    clients = next;
  }

  int udpPort() {
    return ((InetSocketAddress) udp.localAddress()).getPort();
  }

  int tcpPort() {
    return ((InetSocketAddress) tcp.localAddress()).getPort();
  }

  /** Stops listening; returns when the address is free again. */
  void close() {
    close(udp);
    close(tcp);
  }

  /** Also drops the socket from the keeper, because its descriptor may be reused. */
  private void close(Channel channel) {
    if (channel instanceof DatagramChannel) {
      sockets.drop(name + UDP);
    } else {
      sockets.drop(name + TCP);
      Libc.shutdown(
          descriptor(channel), Libc.SHUT_RD); // the keeper's process may hold it a moment longer
    }
    channel.close().awaitUninterruptibly();
  }

  private static int descriptor(Channel channel) {
    return ((UnixChannel) channel).fd().intValue();
  }

  private Channel bindUdp(InetSocketAddress address, QueryHandler questions) throws IOException {
    Bootstrap bootstrap =
        new Bootstrap()
            .group(loop)
            .option(EpollChannelOption.IP_FREEBIND, true)
            // Allows a new socket beside a closed one that the keeper's process still holds. A port
            // of the kernel's choice must be free for us alone.
            .option(ChannelOption.SO_REUSEADDR, address.getPort() != 0)
            .option(EpollChannelOption.MAX_DATAGRAM_PAYLOAD_SIZE, MAX_QUERY_BYTES)
            .handler(
                new ChannelInitializer<EpollDatagramChannel>() {
                  @Override
                  protected void initChannel(EpollDatagramChannel channel) {
                    SocketBuffers.RECEIVE.set(descriptor(channel), SOCKET_BUFFER);
                    SocketBuffers.SEND.set(descriptor(channel), SOCKET_BUFFER);
                    channel
                        .config()
                        .setRecvByteBufAllocator(
                            new FixedRecvByteBufAllocator(MAX_QUERY_BYTES * BATCH));
                    channel.pipeline().addLast(new UdpQueries(questions));
                  }
                });
    return takeOrBind(
        UDP, EpollDatagramChannel::new, EpollDatagramChannel::new, bootstrap, address);
  }

  private Channel bindTcp(InetSocketAddress address, TcpQueries questions) throws IOException {
    ServerBootstrap bootstrap =
        new ServerBootstrap()
            .group(loop)
            .option(EpollChannelOption.IP_FREEBIND, true)
            .option(ChannelOption.SO_REUSEADDR, true)
            .childOption(ChannelOption.TCP_NODELAY, true)
            .childHandler(questions);
    return takeOrBind(
        TCP, EpollServerSocketChannel::new, EpollServerSocketChannel::new, bootstrap, address);
  }

  /** Takes over the previous process's socket, or binds a new one for the keeper. */
  private <C extends Channel> Channel takeOrBind(
      String transport,
      IntFunction<C> left,
      ChannelFactory<C> unbound,
      AbstractBootstrap<?, ? super C> bootstrap,
      InetSocketAddress address)
      throws IOException {
    OptionalInt socket = sockets.take(name + transport, transport.equals(TCP));
    if (socket.isPresent()) {
      bootstrap.channelFactory(() -> left.apply(socket.getAsInt()));
      return bound(bootstrap::register, address);
    }
    bootstrap.channelFactory(
        () -> netns == null ? unbound.newChannel() : Netns.socketIn(netns, unbound::newChannel));
    Channel channel = bound(() -> bootstrap.bind(address), address);
    sockets.keep(name + transport, descriptor(channel));
    return channel;
  }

  private Channel bound(Supplier<ChannelFuture> bind, InetSocketAddress address)
      throws IOException {
    CompletableFuture<Channel> bound = new CompletableFuture<>();
    loop.execute(
        () -> {
          var _ =
              bind.get()
                  .addListener(
                      (ChannelFuture done) -> {
                        if (done.isSuccess()) {
                          bound.complete(done.channel());
                        } else {
                          bound.completeExceptionally(done.cause());
                        }
                      });
        });
    try {
      return bound.get();
    } catch (ExecutionException e) {
      Throwable cause = Objects.requireNonNull(e.getCause());
      throw new IOException(
          "cannot serve DNS on "
              + address.getAddress().getHostAddress()
              + ":"
              + address.getPort()
              + ": "
              + cause.getMessage(),
          e);
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      throw new IOException("interrupted", e);
    }
  }
}
