package io.meshd.daemon.network.dns;

import io.netty.buffer.ByteBuf;
import io.netty.channel.Channel;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.SimpleChannelInboundHandler;
import io.netty.channel.socket.DatagramPacket;
import java.net.InetSocketAddress;

/** DNS over UDP. Queries that were read in one batch are answered in one. */
final class UdpQueries extends SimpleChannelInboundHandler<DatagramPacket> {
  private final QueryHandler questions;
  private boolean reading;

  UdpQueries(QueryHandler questions) {
    this.questions = questions;
  }

  @Override
  protected void channelRead0(ChannelHandlerContext context, DatagramPacket packet) {
    reading = true;
    questions.counters().count(DnsCounter.QUERIES_UDP);
    InetSocketAddress client = packet.sender();
    Channel channel = context.channel();
    questions.handle(
        packet.content(), client, 0, channel, answer -> answer(context, answer, client));
  }

  private void answer(ChannelHandlerContext context, ByteBuf answer, InetSocketAddress client) {
    if (!context.channel().isWritable()) {
      answer.release();
      questions.counters().count(DnsCounter.DROPPED_BUSY);
      return;
    }
    var _ = context.write(new DatagramPacket(answer, client), context.voidPromise());
    if (!reading) {
      context.flush();
    }
  }

  @Override
  public void channelReadComplete(ChannelHandlerContext context) {
    reading = false;
    context.flush();
  }

  @Override
  public void exceptionCaught(ChannelHandlerContext context, Throwable cause) {
    // An ICMP error for an earlier answer: that client is gone, the others are not.
    questions.counters().count(DnsCounter.DROPPED_GONE);
  }
}
