package io.meshd.daemon.cluster.control;

import io.meshd.dataplane.RoundTrip;
import java.io.IOException;
import java.net.ConnectException;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.net.URI;
import java.time.Duration;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Function;

/**
 * The round trips to other nodes' control addresses. The data plane measures them, but only once
 * this node has a state, for which it must reach a manager first. So after a connect has timed out,
 * another one gets much longer in the background, and its time counts for a minute. A dead node
 * never responds, and its limits stay short.
 */
final class ControlRoundTrips {
  private static final int PATIENT_MILLIS = 15_000;
  private static final Duration MEMORY = Duration.ofMinutes(1);

  private volatile Function<String, RoundTrip> measured = _ -> RoundTrip.NONE;

  /** By address; an entry is removed by the thread that has added it. */
  private final Map<String, RoundTrip> connects = new ConcurrentHashMap<>();

  void use(Function<String, RoundTrip> source) {
    measured = source;
  }

  /** {@code address}: host:port. */
  RoundTrip to(String address) {
    return measured.apply(address).max(connects.getOrDefault(address, RoundTrip.NONE));
  }

  /** Notes that a connect to this valid address has timed out. */
  void timedOut(String address) {
    if (connects.putIfAbsent(address, RoundTrip.NONE) == null) {
      Thread.ofVirtual().name("slow-connect").start(() -> measure(address));
    }
  }

  private void measure(String address) {
    try {
      URI uri = TlsDialer.uri(address, "");
      InetSocketAddress target = new InetSocketAddress(uri.getHost(), uri.getPort());
      // Twice, because the first may have waited for a machine that was still booting.
      long nanos = Math.min(connectNanos(target), connectNanos(target));
      connects.put(address, new RoundTrip(Duration.ofNanos(nanos), false));
      Thread.sleep(MEMORY);
    } catch (IOException _) {
      // no response at all, which the caller reports
    } catch (InterruptedException _) {
      Thread.currentThread().interrupt();
    } finally {
      connects.remove(address);
    }
  }

  private static long connectNanos(InetSocketAddress target) throws IOException {
    long began = System.nanoTime();
    try (Socket socket = new Socket()) {
      socket.connect(target, PATIENT_MILLIS);
    } catch (ConnectException _) {
      // a refusal has taken a round trip too
    }
    return System.nanoTime() - began;
  }
}
