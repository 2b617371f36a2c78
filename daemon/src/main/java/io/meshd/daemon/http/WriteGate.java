package io.meshd.daemon.http;

import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import io.netty.channel.Channel;
import io.netty.channel.ChannelFutureListener;
import io.netty.util.ReferenceCountUtil;
import java.io.IOException;
import java.io.InterruptedIOException;
import java.util.concurrent.locks.Condition;
import java.util.concurrent.locks.ReentrantLock;

/** Makes writes to a channel block while its buffer is above the high-water mark. */
final class WriteGate {

  private final Channel channel;
  private final ReentrantLock lock = new ReentrantLock();
  private final Condition changed = lock.newCondition();

  WriteGate(Channel channel) {
    this.channel = channel;
  }

  /** Wakes the writers after the channel has become writable or closed. */
  void signal() {
    lock.lock();
    try {
      changed.signalAll();
    } finally {
      lock.unlock();
    }
  }

  /**
   * Blocks until the channel is writable.
   *
   * @throws IOException when the connection is closed
   */
  void await() throws IOException {
    lock.lock();
    try {
      while (channel.isActive() && !channel.isWritable()) {
        changed.await();
      }
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      throw new InterruptedIOException("interrupted while writing");
    } finally {
      lock.unlock();
    }
    if (!channel.isActive()) {
      throw new IOException("the peer has closed the connection");
    }
  }

  /** Sends a message without blocking; a failed write closes the connection. */
  void send(Object message) {
    write(message, ChannelFutureListener.CLOSE_ON_FAILURE);
  }

  /** Blocks until everything queued is sent, or the connection is closed. */
  void flush() {
    if (channel.isOpen()) {
      var _ = channel.writeAndFlush(Unpooled.EMPTY_BUFFER).awaitUninterruptibly();
    }
  }

  /** Closes the connection once everything queued is sent. */
  void end() {
    write(Unpooled.EMPTY_BUFFER, ChannelFutureListener.CLOSE);
  }

  /** A handler may outlast the server, whose event loops then reject every task with an error. */
  private void write(Object message, ChannelFutureListener then) {
    if (channel.isOpen()) {
      channel.writeAndFlush(message).addListener(then);
    } else {
      ReferenceCountUtil.release(message);
    }
  }

  /** Copies the caller's bytes, which may be reused after the write. */
  static ByteBuf copy(byte[] bytes, int offset, int length) {
    return Unpooled.copiedBuffer(bytes, offset, length);
  }
}
