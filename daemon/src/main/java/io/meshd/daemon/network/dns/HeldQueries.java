package io.meshd.daemon.network.dns;

import io.meshd.daemon.state.ClusterState;
import io.meshd.daemon.state.ServiceRecord;
import io.meshd.daemon.state.ServiceSpecs;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * Holds queries for the addresses of a service's tasks while a restarted daemon may not know that
 * these were replaced. All other queries get their responses immediately. Thread-safe.
 */
final class HeldQueries {
  /** Further queries get what the zones have. */
  private static final int MAX_HELD = 4096;

  private final List<Runnable> held = new ArrayList<>();

  /** Names that lead to tasks, each between dots; null while nothing is held. */
  private volatile @Nullable Set<String> names;

  /** Begins to hold queries for {@code tasks.NAME} and for this state's dnsrr services. */
  void begin(ClusterState state, Duration limit) {
    Set<String> all = new HashSet<>(Set.of(".tasks."));
    for (ServiceRecord service : state.services().values()) {
      if (ServiceSpecs.dnsrr(service.spec())) {
        add(all, service.name());
        ServiceSpecs.networks(service.spec()).stream()
            .flatMap(
                config -> Objects.requireNonNullElse(config.aliases(), List.<String>of()).stream())
            .forEach(alias -> add(all, alias));
      }
    }
    names = all;
    CompletableFuture.delayedExecutor(
            limit.toNanos(), TimeUnit.NANOSECONDS, Thread::startVirtualThread)
        .execute(this::release);
  }

  private static void add(Set<String> all, String name) {
    DomainName parsed = DomainName.parse(name);
    if (parsed != null) {
      all.add("." + parsed + ".");
    }
  }

  /** Whether a query for this name has to wait. */
  boolean covers(DomainName name) {
    Set<String> now = names;
    if (now == null) {
      return false;
    }
    String text = "." + name + ".";
    return now.stream().anyMatch(text::contains);
  }

  /** Runs {@code respond} at the release, or now if that is over. It must not block. */
  void hold(Runnable respond) {
    synchronized (this) {
      if (names != null && held.size() < MAX_HELD) {
        held.add(respond);
        return;
      }
    }
    respond.run();
  }

  synchronized void release() {
    names = null;
    held.forEach(Runnable::run);
    held.clear();
  }
}
