package io.meshd.dataplane.loop;

import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assertions.assertFalse;

import io.netty.bootstrap.Bootstrap;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelOption;
import io.netty.channel.FixedRecvByteBufAllocator;
import io.netty.channel.IoHandlerFactory;
import io.netty.channel.MultiThreadIoEventLoopGroup;
import io.netty.channel.RecvByteBufAllocator;
import io.netty.channel.SimpleChannelInboundHandler;
import io.netty.channel.epoll.EpollDatagramChannel;
import io.netty.channel.epoll.EpollIoHandler;
import io.netty.channel.socket.DatagramPacket;
import io.netty.util.UncheckedBooleanSupplier;
import java.io.IOException;
import java.net.DatagramSocket;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

@Timeout(300)
class ErrorProofIoHandlerTest {
  /** Throws an OutOfMemoryError for the first datagram. */
  @SuppressWarnings("deprecation") // Netty's own interface still has Handle in it
  private static final class FailingOnceAllocator extends FixedRecvByteBufAllocator {
    private final AtomicBoolean failed = new AtomicBoolean();

    FailingOnceAllocator() {
      super(2048);
    }

    @Override
    public Handle newHandle() {
      return new FailingHandle(super.newHandle());
    }

    private final class FailingHandle extends RecvByteBufAllocator.DelegatingHandle
        implements RecvByteBufAllocator.ExtendedHandle {
      FailingHandle(Handle handle) {
        super(handle);
      }

      @Override
      public void reset(io.netty.channel.ChannelConfig config) {
        if (failed.compareAndSet(false, true)) {
          throw new OutOfMemoryError("thrown by this test");
        }
        super.reset(config);
      }

      @Override
      public boolean continueReading(UncheckedBooleanSupplier maybeMoreData) {
        return ((ExtendedHandle) delegate()).continueReading(maybeMoreData);
      }
    }
  }

  @Test
  void readsDatagramsAfterAnError() throws Exception {
    IoHandlerFactory factory = ErrorProofIoHandler.factory(EpollIoHandler.newFactory());
    FailingOnceAllocator memory = new FailingOnceAllocator();
    AtomicInteger read = new AtomicInteger();
    try (MultiThreadIoEventLoopGroup group = new MultiThreadIoEventLoopGroup(1, factory);
        DatagramSocket client = new DatagramSocket(0, InetAddress.getLoopbackAddress())) {
      var channel =
          new Bootstrap()
              .group(group)
              .channel(EpollDatagramChannel.class)
              .option(ChannelOption.RECVBUF_ALLOCATOR, memory)
              .handler(
                  new SimpleChannelInboundHandler<DatagramPacket>() {
                    @Override
                    protected void channelRead0(ChannelHandlerContext context, DatagramPacket p) {
                      read.incrementAndGet();
                    }
                  })
              .bind(InetAddress.getLoopbackAddress(), 0)
              .syncUninterruptibly()
              .channel();
      InetSocketAddress server = (InetSocketAddress) channel.localAddress();
      send(client, server);
      await().untilTrue(memory.failed);
      await()
          .until(
              () -> {
                send(client, server);
                return read.get() > 0;
              });
      assertFalse(group.isTerminated());
    }
  }

  private static void send(DatagramSocket from, InetSocketAddress to) throws IOException {
    from.send(new java.net.DatagramPacket(new byte[1], 1, to));
  }
}
