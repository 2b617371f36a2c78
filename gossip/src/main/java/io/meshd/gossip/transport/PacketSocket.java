package io.meshd.gossip.transport;

import io.meshd.gossip.wire.Address;
import io.netty.bootstrap.Bootstrap;
import io.netty.buffer.ByteBufUtil;
import io.netty.buffer.PooledByteBufAllocator;
import io.netty.buffer.Unpooled;
import io.netty.channel.Channel;
import io.netty.channel.ChannelFuture;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelOption;
import io.netty.channel.EventLoopGroup;
import io.netty.channel.FixedRecvByteBufAllocator;
import io.netty.channel.SimpleChannelInboundHandler;
import io.netty.channel.socket.DatagramPacket;
import io.netty.channel.socket.nio.NioDatagramChannel;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.util.concurrent.TimeUnit;
import java.util.function.BiConsumer;

/** Gossip's UDP socket. */
final class PacketSocket {
  private static final int MAX_DATAGRAM_BYTES = 1 << 16;
  private static final int SOCKET_BUFFER_BYTES = 1 << 20;

  /** Each turn of the loop serves all streams and timers; Netty would read only one datagram. */
  private static final int DATAGRAMS_PER_TURN = 64;

  // One pooled chunk of 512 KiB holds eight datagrams of any size. Netty's default allocator would
  // allocate native memory for each datagram.
  private static final int PAGE_BYTES = 1 << 13;
  private static final int CHUNK_ORDER = 6;
  private static final PooledByteBufAllocator BUFFERS =
      new PooledByteBufAllocator(true, 0, 1, PAGE_BYTES, CHUNK_ORDER, 0, 0, false);

  private final Channel channel;

  private PacketSocket(Channel channel) {
    this.channel = channel;
  }

  /**
   * Binds the socket. Must not be called on the event loop.
   *
   * @param receiver gets the sender and the content of each datagram, on the event loop
   * @throws IOException with the kernel's reason
   */
  static PacketSocket open(
      InetSocketAddress bind, EventLoopGroup group, BiConsumer<Address, byte[]> receiver)
      throws IOException {
    ChannelFuture bound =
        new Bootstrap()
            .group(group)
            .channel(NioDatagramChannel.class)
            .option(ChannelOption.SO_RCVBUF, SOCKET_BUFFER_BYTES)
            .option(ChannelOption.ALLOCATOR, BUFFERS)
            .option(
                ChannelOption.RECVBUF_ALLOCATOR,
                new FixedRecvByteBufAllocator(MAX_DATAGRAM_BYTES)
                    .maxMessagesPerRead(DATAGRAMS_PER_TURN))
            .handler(new Handler(receiver))
            .bind(bind)
            .awaitUninterruptibly();
    if (!bound.isSuccess()) {
      throw bound.cause() instanceof IOException e ? e : new IOException(bound.cause());
    }
    return new PacketSocket(bound.channel());
  }

  /**
   * Sends a datagram, on the event loop. Returns false if the send queue is full or the kernel
   * rejects the datagram, for example because there is no route.
   */
  boolean send(Address to, byte[] datagram) {
    if (!channel.isWritable()) {
      return false;
    }
    ChannelFuture sent =
        channel.writeAndFlush(
            new DatagramPacket(Unpooled.wrappedBuffer(datagram), to.toSocketAddress()));
    return sent.cause() == null;
  }

  void close() {
    channel.close().awaitUninterruptibly(1, TimeUnit.SECONDS);
  }

  private static final class Handler extends SimpleChannelInboundHandler<DatagramPacket> {
    private final BiConsumer<Address, byte[]> receiver;

    Handler(BiConsumer<Address, byte[]> receiver) {
      this.receiver = receiver;
    }

    @Override
    protected void channelRead0(ChannelHandlerContext context, DatagramPacket packet) {
      byte[] datagram = ByteBufUtil.getBytes(packet.content());
      LoopTimers.guarded(() -> receiver.accept(Address.of(packet.sender()), datagram));
    }

    /** Ignores ICMP errors such as port unreachable: probes detect an unresponsive member. */
    @Override
    public void exceptionCaught(ChannelHandlerContext context, Throwable cause) {
      if (!(cause instanceof IOException)) {
        context.fireExceptionCaught(cause);
      }
    }
  }
}
