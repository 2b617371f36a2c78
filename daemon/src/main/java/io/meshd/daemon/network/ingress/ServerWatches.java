package io.meshd.daemon.network.ingress;

import io.meshd.dataplane.sys.thread.Failures;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** Keeps a {@link ServerWatch} for each service that publishes a port. Host thread only. */
final class ServerWatches {
  /** How long a port that is about to open waits to learn whether its tasks refuse. */
  private static final long PROBE_NANOS = TimeUnit.MILLISECONDS.toNanos(100);

  private final ProxyLoops loops;
  private final ScheduledExecutorService host;
  private final Consumer<String> onResult;
  private final Map<String, ServerWatch> byService = new HashMap<>();

  /** {@code onResult}: gets the service's name after each search that ends by itself. */
  ServerWatches(ProxyLoops loops, ScheduledExecutorService host, Consumer<String> onResult) {
    this.loops = loops;
    this.host = host;
    this.onResult = onResult;
  }

  /** Watches the services of exactly these ports. */
  void use(List<IngressPort> ports) {
    Map<String, List<IngressPort>> wanted =
        ports.stream().collect(Collectors.groupingBy(IngressPort::serviceName));
    wanted.keySet().forEach(service -> byService.computeIfAbsent(service, this::create));
    byService.forEach((service, watch) -> watch.use(wanted.getOrDefault(service, List.of())));
    byService.keySet().retainAll(wanted.keySet());
  }

  private ServerWatch create(String service) {
    return new ServerWatch(
        loops, host, () -> Failures.isolate("service " + service, () -> onResult.accept(service)));
  }

  /**
   * Waits a moment for the searches of ports that are about to open, which then accept nobody in
   * vain.
   */
  void awaitSearches(Stream<IngressPort> opening) {
    long until = System.nanoTime() + PROBE_NANOS;
    opening.forEach(port -> of(port.serviceName()).awaitSearch(until));
  }

  ServerWatch of(String service) {
    return Objects.requireNonNull(byService.get(service));
  }
}
