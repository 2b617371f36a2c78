package io.meshd.daemon.cluster.control;

import com.google.common.collect.MapMaker;
import com.google.common.escape.Escaper;
import com.google.common.net.PercentEscaper;
import io.meshd.api.ApiVersion;
import io.meshd.api.Deploys;
import io.meshd.api.Paths;
import io.meshd.daemon.cluster.command.RaftProposer;
import io.meshd.daemon.cluster.command.Requester;
import io.meshd.daemon.http.ApiException;
import io.meshd.daemon.http.Caller;
import io.meshd.daemon.http.Exchange;
import io.meshd.dataplane.sys.thread.Backoff;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.net.ConnectException;
import java.net.NoRouteToHostException;
import java.net.http.HttpConnectTimeoutException;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.FutureTask;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.function.BooleanSupplier;
import java.util.function.Supplier;
import javax.net.ssl.SSLHandshakeException;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Forwards API calls to the leader's :2377 and passes the response back, streams (for example
 * followed logs) included. A change that may have reached one manager is not sent to another.
 * Without a leader, it waits for the election of a new one.
 */
public final class LeaderForwarder {
  private static final Logger LOG = LoggerFactory.getLogger(LeaderForwarder.class);

  /** Marks a forwarded call, which is not forwarded again. */
  static final String FORWARDED = "X-Meshd-Forwarded";

  /** Docker's header with the credentials of a registry. */
  public static final String REGISTRY_AUTH = "X-Registry-Auth";

  /** The client's headers that are passed on to the leader. */
  private static final List<String> CLIENT_HEADERS =
      List.of(REGISTRY_AUTH, Deploys.HEADER, "Content-Type", "User-Agent");

  /**
   * 421 Misdirected Request: this manager does not lead and has done nothing, so the caller may try
   * another one (RFC 9110 section 15.5.20).
   */
  public static final int NOT_LEADER = 421;

  /** The header with the address of a caller without a certificate. */
  public static final String SEEN = "X-Meshd-Seen";

  /** How long to wait for a new leader; enough for a second election after a split vote. */
  private static final Duration ELECTION_TIMEOUT = Duration.ofSeconds(12);

  /** The server accepts more in a request than the client can send, such as plain JSON filters. */
  private static final Escaper URI_CHARACTERS = new PercentEscaper("-._~!$&'()*+,;=:@/?%", false);

  private static final Duration CHECK_LIMIT = Duration.ofSeconds(2);
  private static final int NO_RESPONSE = 0;
  private static final Duration SILENCE_PAUSE = Duration.ofMillis(700);
  private static final Duration PAUSE = Duration.ofMillis(100);

  /** Time until the response begins; longer than a proposal may take. */
  private static final Duration LIMIT = Duration.ofSeconds(30);

  /** The same for doctor on slow links or many nodes, and for the removal of a large volume. */
  private static final Duration LONG_LIMIT = Duration.ofMinutes(10);

  /** Reads whose response is slow to begin, or may pause for any time. */
  private static final Set<String> SLOW_PATHS =
      Set.of(Paths.DOCTOR, Paths.TRACE, Paths.FLOWS, Paths.DROPS, Paths.PACKETS);

  /** How long a former leader may still take to answer after another one was elected. */
  private static final long FORMER_LEADER_NANOS = Duration.ofSeconds(1).toNanos();

  private final Supplier<List<String>> managers;
  private final Supplier<@Nullable String> leader;
  private final ClusterClient client;
  private final Duration checkLimit;

  /**
   * Lets one call at a time ask each manager, by its address. Waiting calls would otherwise all
   * open connections, whose TLS handshakes a slow manager never finishes.
   */
  private final Map<String, Semaphore> turns = new MapMaker().weakValues().makeMap();

  /**
   * @param managers control addresses host:port, the presumed leader first
   * @param leader the leader's control address, or null while it is unknown
   */
  public LeaderForwarder(
      Supplier<List<String>> managers, Supplier<@Nullable String> leader, ClusterClient client) {
    this(managers, leader, client, CHECK_LIMIT);
  }

  /** {@code checkLimit}: time for a manager to say whether it leads, a new connection included. */
  LeaderForwarder(
      Supplier<List<String>> managers,
      Supplier<@Nullable String> leader,
      ClusterClient client,
      Duration checkLimit) {
    this.managers = managers;
    this.leader = leader;
    this.client = client;
    this.checkLimit = checkLimit;
  }

  /**
   * Responds with what the leader answers.
   *
   * @throws ApiException 503 in Swarm's words when no manager answers
   */
  public void forward(Exchange exchange) throws InterruptedException {
    if (exchange.header(FORWARDED) != null) {
      throw new ApiException(NOT_LEADER, RaftProposer.NO_LEADER);
    }
    Map<String, String> headers = new HashMap<>();
    headers.put(FORWARDED, "1");
    for (String name : CLIENT_HEADERS) {
      String value = exchange.header(name);
      if (value != null) {
        headers.put(name, value);
      }
    }
    headers.putAll(Requester.headers(exchange.peer()));
    if (exchange.peer() instanceof Caller.Remote remote) {
      headers.put(SEEN, remote.address());
    }
    long end = System.nanoTime() + ELECTION_TIMEOUT.toNanos();
    Backoff pauses = new Backoff(PAUSE, Duration.ofSeconds(1));
    while (!tryEach(exchange, headers)) {
      if (System.nanoTime() > end) {
        String known = leader.get();
        throw new ApiException(
            503,
            known == null
                ? RaftProposer.NO_LEADER
                : "The leader at "
                    + known
                    + " does not respond, so nothing was changed. It may be"
                    + " overloaded, or its port may be blocked.");
      }
      Thread.sleep(pauses.next());
    }
  }

  /** Tries each manager once; false when none has handled the call. */
  private boolean tryEach(Exchange exchange, Map<String, String> headers)
      throws InterruptedException {
    for (String manager : managers.get()) {
      try (SilenceWatch watch =
          new SilenceWatch(
              () -> manager.equals(leader.get()) || askIfLeader(manager) != NO_RESPONSE,
              SILENCE_PAUSE)) {
        if (!exchange.method().equals("GET") && askIfLeader(manager) != 200) {
          continue;
        }
        BooleanSupplier mayLead = untilAnotherLeads(manager);
        // Giving up on a change would leave its outcome unknown, so it gets the whole limit.
        boolean change = !exchange.method().equals("GET");
        // The leader stops no task for a move whose client has gone during the checks.
        boolean needsClient = exchange.path().endsWith("/move");
        BooleanSupplier worthWaiting =
            () ->
                !(needsClient && exchange.hasPeerClosed())
                    && mayLead.getAsBoolean()
                    && (change || !watch.isSilent());
        HttpRequest request =
            ClusterClient.request(
                manager,
                exchange.method(),
                target(exchange),
                headers,
                exchange.body(),
                takesLong(exchange.path()) ? LONG_LIMIT : LIMIT);
        HttpResponse<InputStream> answer =
            !change && mayPause(exchange.path())
                ? client.sendDedicated(worthWaiting, request)
                : client.sendWhile(worthWaiting, request);
        if (answer.statusCode() == NOT_LEADER) {
          discard(answer);
          continue;
        }
        if (!change) {
          watch.onSilence(() -> closeQuietly(answer.body()));
        }
        copy(answer, exchange, worthWaiting);
        return true;
      } catch (ConnectException
          | HttpConnectTimeoutException
          | NoRouteToHostException
          | SSLHandshakeException e) {
        LOG.debug("manager {}: {}", manager, ErrorText.of(e));
      } catch (IOException e) {
        LOG.info("no response to a request forwarded to manager {}: {}", manager, ErrorText.of(e));
        if (exchange.method().equals("GET") || exchange.method().equals("HEAD")) {
          continue;
        }
        throw new ApiException(503, RaftProposer.UNKNOWN_OUTCOME);
      }
    }
    return false;
  }

  private static boolean takesLong(String path) {
    return path.equals(Paths.DOCTOR) || path.startsWith(Paths.VOLUMES);
  }

  private static boolean mayPause(String path) {
    return SLOW_PATHS.contains(path) || path.endsWith("/logs");
  }

  /** Stops waiting once another manager leads: a cut-off leader answers only after its timeout. */
  private BooleanSupplier untilAnotherLeads(String manager) {
    return new BooleanSupplier() {
      private long otherSince;

      @Override
      public boolean getAsBoolean() {
        String now = leader.get();
        if (now == null || now.equals(manager)) {
          otherSince = 0;
          return true;
        }
        long time = System.nanoTime();
        otherSince = otherSince == 0 ? time : otherSince;
        return time - otherSince < FORMER_LEADER_NANOS;
      }
    };
  }

  /**
   * Asks a manager whether it leads, right before sending it a change. A pooled connection may lead
   * to a dead daemon, and nobody would know whether a change lost on it took effect.
   *
   * @return the response's status, or {@link #NO_RESPONSE}
   */
  private int askIfLeader(String manager) throws InterruptedException {
    Duration limit = client.roundTrip(manager).extend(checkLimit, ClusterClient.REQUEST_TRIPS);
    long end = System.nanoTime() + limit.toNanos();
    // While Raft hears it, it is only slow. Giving up would cost it another TLS handshake.
    BooleanSupplier worthWaiting =
        () -> System.nanoTime() - end < 0 || manager.equals(leader.get());
    Semaphore turn = turns.computeIfAbsent(manager, _ -> new Semaphore(1, true));
    Duration patience = manager.equals(leader.get()) ? ELECTION_TIMEOUT : limit;
    if (!turn.tryAcquire(patience.toNanos(), TimeUnit.NANOSECONDS)) {
      return NO_RESPONSE;
    }
    try {
      if (!worthWaiting.getAsBoolean()) {
        return NO_RESPONSE;
      }
      var request =
          ClusterClient.request(
              manager, "GET", AgentMessages.LEADER, Map.of(), new byte[0], ELECTION_TIMEOUT);
      HttpResponse<InputStream> answer = client.sendWhile(worthWaiting, request);
      discard(answer);
      return answer.statusCode();
    } catch (IOException e) {
      LOG.debug("manager {}: {}", manager, ErrorText.of(e));
      return NO_RESPONSE;
    } finally {
      turn.release();
    }
  }

  /** Reads to the end, so that the connection can be reused. */
  private void discard(HttpResponse<InputStream> answer) throws InterruptedException {
    try (InputStream body = answer.body()) {
      var _ = readAll(body, () -> true, checkLimit);
    } catch (IOException e) {
      LOG.debug("cannot read a manager's response", e);
    }
  }

  /** An older leader would refuse a newer version, and no forwarded call depends on it. */
  private static String target(Exchange exchange) {
    String asked = exchange.apiVersion();
    String version = asked == null ? "" : "/v" + ApiVersion.lower(asked, Paths.COMMON_API_VERSION);
    String query = exchange.rawQuery().isEmpty() ? "" : "?" + exchange.rawQuery();
    return version + URI_CHARACTERS.escape(exchange.path() + query);
  }

  private static void copy(
      HttpResponse<InputStream> answer, Exchange exchange, BooleanSupplier worthWaiting)
      throws IOException, InterruptedException {
    String contentType = answer.headers().firstValue("Content-Type").orElse("application/json");
    boolean streamed =
        answer.headers().firstValue("Transfer-Encoding").orElse("").equalsIgnoreCase("chunked");
    try (InputStream body = answer.body()) {
      if (streamed) {
        stream(body, answer.statusCode(), contentType, exchange);
        return;
      }
      byte[] content = readAll(body, worthWaiting, LIMIT);
      if (content.length == 0) {
        exchange.respond(answer.statusCode(), null);
      } else {
        exchange.respondRaw(answer.statusCode(), contentType, content);
      }
    }
  }

  /**
   * Reads the body of a response. A manager that loses power in the middle of it sends neither more
   * data nor an end, so the time is limited.
   *
   * @throws IOException also when the body does not end in time, or is not worth waiting for
   */
  static byte[] readAll(InputStream body, BooleanSupplier worthWaiting, Duration limit)
      throws IOException, InterruptedException {
    FutureTask<byte[]> rest = new FutureTask<>(body::readAllBytes);
    Thread.ofVirtual().name("forwarded-answer").start(rest);
    long end = System.nanoTime() + limit.toNanos();
    while (worthWaiting.getAsBoolean() && System.nanoTime() < end) {
      try {
        return rest.get(PAUSE.toMillis(), TimeUnit.MILLISECONDS);
      } catch (TimeoutException _) {
        // the body has not ended yet
      } catch (ExecutionException e) {
        throw e.getCause() instanceof IOException cause ? cause : new IOException(e.getCause());
      }
    }
    rest.cancel(true);
    throw new IOException("timed out reading the response");
  }

  /** Passes on a streamed response. Once it has begun, a failure can only end it. */
  private static void stream(InputStream body, int status, String contentType, Exchange exchange) {
    exchange.onDisconnect(() -> closeQuietly(body));
    OutputStream out = exchange.stream(status, contentType);
    try {
      body.transferTo(out);
      out.close();
    } catch (IOException e) {
      // The response breaks off too: a listing that lacks its end must not look whole.
      throw new ApiException(503, "the leader's response was interrupted: " + ErrorText.of(e));
    }
  }

  private static void closeQuietly(InputStream body) {
    try {
      body.close();
    } catch (IOException e) {
      LOG.debug("closing a forwarded stream failed", e);
    }
  }
}
