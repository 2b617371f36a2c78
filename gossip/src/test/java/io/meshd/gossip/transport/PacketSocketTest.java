package io.meshd.gossip.transport;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.netty.channel.EventLoopGroup;
import io.netty.channel.MultiThreadIoEventLoopGroup;
import io.netty.channel.nio.NioIoHandler;
import java.net.DatagramPacket;
import java.net.DatagramSocket;
import java.net.InetSocketAddress;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

@Timeout(60)
class PacketSocketTest {
  private static final int BACKLOG = 40;

  /** Otherwise a busy loop lets pings time out although their acks wait in the socket. */
  @Test
  void readsBacklogBeforeLoopRunsItsTasks() throws Exception {
    InetSocketAddress address = new InetSocketAddress(Loopback.next(), 7946);
    EventLoopGroup loop = new MultiThreadIoEventLoopGroup(1, NioIoHandler.newFactory());
    AtomicInteger received = new AtomicInteger();
    CompletableFuture<Integer> receivedBeforeTask = new CompletableFuture<>();
    try (DatagramSocket sender = new DatagramSocket()) {
      PacketSocket.open(
          address,
          loop,
          (_, _) -> {
            received.incrementAndGet();
            loop.execute(() -> receivedBeforeTask.complete(received.get()));
          });
      // Sent from the loop, which reads nothing meanwhile.
      loop.submit(
              () -> {
                for (int i = 0; i < BACKLOG; i++) {
                  sender.send(new DatagramPacket(new byte[1], 1, address));
                }
                return BACKLOG;
              })
          .get();
      assertEquals(BACKLOG, receivedBeforeTask.get());
    } finally {
      loop.shutdownGracefully(0, 1, TimeUnit.SECONDS).get();
    }
  }
}
