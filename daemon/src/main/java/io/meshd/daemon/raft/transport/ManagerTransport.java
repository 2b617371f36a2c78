package io.meshd.daemon.raft.transport;

import io.meshd.daemon.raft.RaftTransport;
import io.meshd.daemon.raft.TimeLimit;
import io.meshd.daemon.raft.transport.Frames.Frame;
import io.meshd.daemon.raft.transport.Frames.Kind;
import io.meshd.daemon.security.CertifiedNode;
import io.meshd.daemon.security.NodeCredentials;
import io.meshd.daemon.security.TlsContexts;
import io.meshd.dataplane.loop.EventLoopGuard;
import io.meshd.dataplane.loop.IdleLoops;
import io.netty.channel.Channel;
import io.netty.channel.EventLoopGroup;
import io.netty.channel.WriteBufferWaterMark;
import io.netty.channel.epoll.EpollIoHandler;
import io.netty.channel.group.ChannelGroup;
import io.netty.channel.group.DefaultChannelGroup;
import io.netty.util.concurrent.DefaultThreadFactory;
import io.netty.util.concurrent.GlobalEventExecutor;
import java.time.Duration;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.function.Supplier;
import javax.net.ssl.SSLEngine;
import org.jspecify.annotations.Nullable;

/**
 * The log's {@link RaftTransport} between nodes: mutual TLS 1.3 on the control port, where a client
 * selects {@link #PROTOCOL}. A node sends its requests over connections that it opens ({@link
 * PeerLink}), and serves requests on connections that others opened ({@link RequestHandler}).
 * {@link Admission} checks a peer before any frame is decoded. A node calls itself directly.
 */
public final class ManagerTransport implements RaftTransport {
  /** The protocol's name in ALPN. */
  public static final String PROTOCOL = "meshd-raft/1";

  private static final int PENDING_ANSWERS = 4 << 20;
  private static final int REFUSAL_MILLIS = 50;

  /** Delays failures, because Raft's client repeats a failed request at once. */
  static final Executor LATER =
      CompletableFuture.delayedExecutor(
          REFUSAL_MILLIS, TimeUnit.MILLISECONDS, Thread::startVirtualThread);

  /**
   * How long the transport waits for another manager.
   *
   * @param connect for TCP; the TLS handshake has ten times as long, for a starved CPU
   * @param answer from the request to its answer, a new connection included
   */
  record Limits(Duration connect, Duration answer) {
    static final Limits DEFAULT = new Limits(Duration.ofSeconds(1), Duration.ofSeconds(5));
  }

  private final String self;
  private final Limits limits;
  private final TimeLimit answerLimit;
  private final Supplier<SSLEngine> tls;
  private final Function<String, @Nullable String> addresses;
  private final Admission admission;
  private final ManagerCounters counters = new ManagerCounters();
  private final SubjectHandlers handlers = new SubjectHandlers(counters);
  private final AtomicLong requests = new AtomicLong();
  private final Map<String, PeerLink> peers = new ConcurrentHashMap<>();
  private final ChannelGroup accepted = new DefaultChannelGroup(GlobalEventExecutor.INSTANCE, true);
  private final EventLoopGroup loops =
      EventLoopGuard.newGroup(
          "Raft", 1, new DefaultThreadFactory("meshd-managers", true), EpollIoHandler.newFactory());

  /**
   * @param self this node's ID
   * @param addresses finds a node's control port, host:port or null; called for every new
   *     connection
   * @param managers whether a node is currently a manager; called for every new connection and in
   *     {@link #recheck}
   */
  public ManagerTransport(
      String self,
      NodeCredentials credentials,
      Function<String, @Nullable String> addresses,
      Predicate<CertifiedNode> managers) {
    this(self, credentials, addresses, managers, Limits.DEFAULT);
  }

  /** The same with other limits, for machines where a handshake takes seconds. */
  ManagerTransport(
      String self,
      NodeCredentials credentials,
      Function<String, @Nullable String> addresses,
      Predicate<CertifiedNode> managers,
      Limits limits) {
    this.self = self;
    this.limits = limits;
    this.answerLimit = new TimeLimit(limits.answer);
    this.tls = TlsContexts.managerToManager(credentials, PROTOCOL);
    this.addresses = addresses;
    this.admission = new Admission(managers, counters);
    loops.forEach(IdleLoops::letSleep);
  }

  /** Takes over accepted channels of the control port whose client selected {@link #PROTOCOL}. */
  public Consumer<Channel> acceptor() {
    return channel -> {
      if (!admission.admits(channel)) {
        var _ = channel.close();
        return;
      }
      counters.count(ManagerCounter.CONNECTIONS_ACCEPTED);
      accepted.add(channel);
      channel
          .config()
          .setWriteBufferWaterMark(new WriteBufferWaterMark(PENDING_ANSWERS / 2, PENDING_ANSWERS));
      channel.pipeline().addLast(Frames.splitter(), new RequestHandler(handlers, counters));
    };
  }

  /** Closes connections to nodes that are no longer managers. Call after a change of the state. */
  public void recheck() {
    peers.values().forEach(PeerLink::recheck);
    for (Channel channel : accepted) {
      if (!admission.stillAdmits(channel)) {
        var _ = channel.close();
      }
    }
  }

  /** Counter values by name. */
  public Map<String, Long> counters() {
    return counters.all();
  }

  @Override
  public String self() {
    return self;
  }

  @Override
  public CompletableFuture<byte[]> request(String member, String subject, byte[] payload) {
    counters.count(ManagerCounter.REQUESTS_SENT);
    CompletableFuture<byte[]> answer = new CompletableFuture<>();
    String node = RaftTransport.nodeOf(member);
    long sentAt = System.nanoTime();
    if (node.equals(self)) {
      serveLocally(subject, payload, answer);
    } else {
      peer(node)
          .send(new Frame(Kind.REQUEST, requests.incrementAndGet(), subject, payload), answer);
    }
    return answerLimit
        .on(answer)
        .whenComplete(
            (_, error) -> {
              if (error instanceof TimeoutException) {
                counters.count(ManagerCounter.TIMED_OUT);
                if (!node.equals(self)) {
                  peer(node).onTimeout(sentAt);
                }
              }
            });
  }

  private void serveLocally(String subject, byte[] payload, CompletableFuture<byte[]> answer) {
    var _ =
        handlers
            .apply(subject, payload)
            .whenComplete(
                (response, error) -> {
                  if (error == null) {
                    answer.complete(response);
                  } else {
                    ResponseHandler.fail(answer, error.toString());
                  }
                });
  }

  @Override
  public void send(String member, String subject, byte[] payload) {
    String node = RaftTransport.nodeOf(member);
    if (node.equals(self)) {
      var _ = handlers.apply(subject, payload);
    } else {
      CompletableFuture<byte[]> ignored = new CompletableFuture<>();
      var _ =
          ignored.completeOnTimeout(new byte[0], limits.answer.toMillis(), TimeUnit.MILLISECONDS);
      peer(node)
          .send(new Frame(Kind.MESSAGE, requests.incrementAndGet(), subject, payload), ignored);
    }
  }

  private PeerLink peer(String node) {
    return peers.computeIfAbsent(
        node,
        name -> new PeerLink(name, addresses, tls, loops, admission, counters, limits.connect));
  }

  @Override
  public void serve(String subject, Function<byte[], CompletableFuture<byte[]>> handler) {
    handlers.put(subject, handler);
  }

  @Override
  public void remove(String subject) {
    handlers.remove(subject);
  }

  @Override
  public void close() {
    handlers.clear();
    peers.values().forEach(PeerLink::close);
    accepted.close().awaitUninterruptibly(1, TimeUnit.SECONDS);
    var _ = loops.shutdownGracefully(0, 1, TimeUnit.SECONDS);
  }
}
