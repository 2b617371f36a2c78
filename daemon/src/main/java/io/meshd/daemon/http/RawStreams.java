package io.meshd.daemon.http;

import io.meshd.api.http.BulkInput;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import io.netty.channel.Channel;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelInboundHandlerAdapter;
import io.netty.channel.socket.ChannelInputShutdownEvent;
import io.netty.channel.socket.DuplexChannel;
import java.io.IOException;
import java.io.InputStream;
import java.io.InterruptedIOException;
import java.io.OutputStream;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.Objects;
import java.util.concurrent.locks.Condition;
import java.util.concurrent.locks.ReentrantLock;
import org.jspecify.annotations.Nullable;

/**
 * An upgraded connection as two blocking streams. Unread input is buffered up to {@link
 * #MAX_PENDING} bytes; beyond that the channel is not read. The input ends when the peer
 * half-closes the connection; closing the output closes the connection.
 */
final class RawStreams extends ChannelInboundHandlerAdapter {

  private static final int MAX_PENDING = 256 << 10;
  private static final int DRAIN_SECONDS = 10;

  private final Channel channel;
  private final WriteGate gate;
  private final Runnable onDisconnect;
  private final ReentrantLock lock = new ReentrantLock();
  private final Condition arrived = lock.newCondition();
  private final Deque<byte[]> pending = new ArrayDeque<>();
  private int pendingBytes;
  private int headOffset;
  private boolean ended;
  private boolean refused;

  RawStreams(Channel channel, WriteGate gate, Runnable onDisconnect) {
    this.channel = channel;
    this.gate = gate;
    this.onDisconnect = onDisconnect;
  }

  /**
   * Half-closes the connection once all output is sent; the peer may go on sending. It waits,
   * because a close after TLS has ended its output would discard what is still queued.
   */
  void flushAndEndOutput() {
    gate.flush();
    endOutput();
  }

  private void endOutput() {
    if (channel instanceof DuplexChannel duplex) {
      TlsHalfClose.endOutput(duplex);
    } else {
      gate.end();
    }
  }

  /**
   * Sends an error response without reading the request. Because the peer may still be sending, its
   * input is received and dropped for {@link #DRAIN_SECONDS}, so that it gets to read the response.
   */
  void refuse(byte[] head, byte[] body) {
    lock.lock();
    try {
      refused = true;
      pending.clear();
      pendingBytes = 0;
    } finally {
      lock.unlock();
    }
    channel.config().setAutoRead(true);
    gate.send(Unpooled.wrappedBuffer(head, body));
    endOutput();
    channel.eventLoop().execute(this::closeIfDrained);
    ChannelTimers.schedule(channel, Duration.ofSeconds(DRAIN_SECONDS), gate::end);
  }

  private void closeIfDrained() {
    if (refused && ended) {
      gate.end();
    }
  }

  InputStream input() {
    return new Input();
  }

  OutputStream output() {
    return new Output();
  }

  @Override
  public void channelRead(ChannelHandlerContext context, Object message) {
    if (!(message instanceof ByteBuf buffer)) {
      context.fireChannelRead(message);
      return;
    }
    byte[] bytes = new byte[buffer.readableBytes()];
    buffer.readBytes(bytes).release();
    if (bytes.length == 0) {
      return;
    }
    lock.lock();
    try {
      if (refused) {
        return;
      }
      pending.add(bytes);
      pendingBytes += bytes.length;
      if (pendingBytes > MAX_PENDING) {
        channel.config().setAutoRead(false);
      }
      arrived.signalAll();
    } finally {
      lock.unlock();
    }
  }

  @Override
  public void userEventTriggered(ChannelHandlerContext context, Object event) {
    if (event instanceof ChannelInputShutdownEvent) {
      end();
      closeIfDrained();
    }
    context.fireUserEventTriggered(event);
  }

  @Override
  public void channelWritabilityChanged(ChannelHandlerContext context) {
    gate.signal();
    context.fireChannelWritabilityChanged();
  }

  @Override
  public void channelInactive(ChannelHandlerContext context) {
    end();
    gate.signal();
    onDisconnect.run();
    context.fireChannelInactive();
  }

  @Override
  public void exceptionCaught(ChannelHandlerContext context, Throwable cause) {
    gate.end();
  }

  private void end() {
    lock.lock();
    try {
      ended = true;
      arrived.signalAll();
    } finally {
      lock.unlock();
    }
  }

  private final class Input extends BulkInput {

    @Override
    public int read(byte[] bytes, int offset, int length) throws IOException {
      Objects.checkFromIndexSize(offset, length, bytes.length);
      if (length == 0) {
        return 0;
      }
      lock.lock();
      try {
        byte[] head = awaitHead();
        if (head == null) {
          return -1;
        }
        int count = Math.min(length, head.length - headOffset);
        System.arraycopy(head, headOffset, bytes, offset, count);
        headOffset += count;
        pendingBytes -= count;
        if (headOffset == head.length) {
          pending.remove();
          headOffset = 0;
        }
        if (pendingBytes <= MAX_PENDING / 2 && !channel.config().isAutoRead()) {
          channel.config().setAutoRead(true);
        }
        return count;
      } catch (InterruptedException e) {
        Thread.currentThread().interrupt();
        throw new InterruptedIOException("interrupted while reading");
      } finally {
        lock.unlock();
      }
    }

    private byte @Nullable [] awaitHead() throws InterruptedException {
      while (pending.isEmpty() && !ended) {
        arrived.await();
      }
      return pending.peek();
    }

    @Override
    public int available() {
      lock.lock();
      try {
        return pendingBytes;
      } finally {
        lock.unlock();
      }
    }
  }

  private final class Output extends OutputStream {

    @Override
    public void write(int value) throws IOException {
      write(new byte[] {(byte) value}, 0, 1);
    }

    @Override
    public void write(byte[] bytes, int offset, int length) throws IOException {
      gate.await();
      gate.send(WriteGate.copy(bytes, offset, length));
    }

    @Override
    public void close() {
      gate.end();
    }
  }
}
