package io.meshd.daemon.raft;

import io.atomix.utils.serializer.Serializer;
import java.net.ConnectException;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Executor;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.TimeUnit;
import java.util.function.BiPredicate;
import java.util.function.Function;

/**
 * A network between managers in one process, with one-way loss and delay. Lost messages vanish
 * silently, as in a real network; an absent node refuses.
 */
final class TestNetwork implements AutoCloseable {
  private static final Executor REFUSAL =
      CompletableFuture.delayedExecutor(50, TimeUnit.MILLISECONDS);

  /** A request between two nodes. {@code kind}: its subject without the member's name. */
  @SuppressWarnings("ArrayRecordComponent") // never compared
  record Request(String from, String to, String kind, byte[] payload) {
    private static final Serializer SERIALIZER = Serializer.using(LogFormat.PROTOCOL);

    <T> T decode(Class<T> type) {
      return type.cast(SERIALIZER.decode(payload));
    }
  }

  /** Decides what becomes of a request, or of the response to it. */
  interface Interference {
    List<Duration> INTACT = List.of(Duration.ZERO);
    List<Duration> LOST = List.of();

    /** The delay of each copy that arrives. */
    List<Duration> copies(Request request, boolean response);
  }

  private record Way(String from, String to) {}

  private final Set<Way> cut = ConcurrentHashMap.newKeySet();
  private final Set<String> gone = ConcurrentHashMap.newKeySet();
  private final Map<String, Node> nodes = new ConcurrentHashMap<>();
  private final ExecutorService threads = Executors.newVirtualThreadPerTaskExecutor();
  private volatile Interference interference = (_, _) -> Interference.INTACT;
  private volatile Duration delay = Duration.ZERO;
  private volatile BiPredicate<String, String> refusal = (to, subject) -> false;

  /** Connects a node; a later one with the same name replaces it. */
  RaftTransport node(String name) {
    Node node = new Node(name);
    nodes.put(name, node);
    return node;
  }

  void cut(String from, String to) {
    cut.add(new Way(from, to));
  }

  /** Cuts both directions between a node and all others. */
  void isolate(String name) {
    for (String other : nodes.keySet()) {
      if (!other.equals(name)) {
        cut(name, other);
        cut(other, name);
      }
    }
  }

  /** Makes a node absent: requests to it are refused, and it sends nothing. */
  void vanish(String name) {
    gone.add(name);
  }

  void appear(String name) {
    gone.remove(name);
  }

  /**
   * Refuses some requests to other nodes, given the node and the subject. Unlike a lost answer,
   * this leaves the node able to ask others, like a closed port.
   */
  void refuse(BiPredicate<String, String> requests) {
    refusal = requests;
  }

  void heal() {
    cut.clear();
    refusal = (to, subject) -> false;
  }

  /** Sees every message between two nodes from now on, also one that is cut off. */
  void interfere(Interference with) {
    interference = with;
  }

  /** Delays every message from now on. */
  void delay(Duration each) {
    delay = each;
  }

  @Override
  public void close() {
    threads.shutdownNow();
  }

  private void carry(Request request, boolean response, Runnable arrival) {
    String from = response ? request.to() : request.from();
    String to = response ? request.from() : request.to();
    for (Duration more :
        from.equals(to) ? Interference.INTACT : interference.copies(request, response)) {
      carry(from, to, delay.plus(more), arrival);
    }
  }

  private void carry(String from, String to, Duration after, Runnable arrival) {
    if (threads.isShutdown() || (gone.contains(from) && !from.equals(to))) {
      return;
    }
    Executor way =
        after.isZero()
            ? threads
            : CompletableFuture.delayedExecutor(after.toMillis(), TimeUnit.MILLISECONDS, threads);
    way.execute(
        () -> {
          if (!cut.contains(new Way(from, to))) {
            arrival.run();
          }
        });
  }

  private final class Node implements RaftTransport {
    private final String name;
    private final Map<String, Function<byte[], CompletableFuture<byte[]>>> handlers =
        new ConcurrentHashMap<>();

    Node(String name) {
      this.name = name;
    }

    @Override
    public String self() {
      return name;
    }

    @Override
    public CompletableFuture<byte[]> request(String member, String subject, byte[] payload) {
      CompletableFuture<byte[]> answer = new CompletableFuture<>();
      String to = RaftTransport.nodeOf(member);
      Request request = new Request(name, to, subject.substring(subject.indexOf('/') + 1), payload);
      carry(
          request,
          false,
          () -> {
            boolean refused = !to.equals(name) && refusal.test(to, subject);
            Node node = gone.contains(to) || refused ? null : nodes.get(to);
            var handler = node == null ? null : node.handlers.get(subject);
            if (handler == null) {
              REFUSAL.execute(
                  () -> answer.completeExceptionally(new ConnectException("nobody: " + subject)));
              return;
            }
            var _ =
                handler
                    .apply(payload)
                    .whenComplete(
                        (response, error) ->
                            carry(
                                request,
                                true,
                                () -> {
                                  if (error == null) {
                                    answer.complete(response);
                                  } else {
                                    answer.completeExceptionally(
                                        new ConnectException(error.toString()));
                                  }
                                }));
          });
      return answer.orTimeout(90, TimeUnit.SECONDS);
    }

    @Override
    public void send(String member, String subject, byte[] payload) {
      var _ = request(member, subject, payload);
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
      nodes.remove(name, this);
    }
  }
}
