package io.meshd.testcluster.hosts;

import static org.awaitility.Awaitility.await;

import io.meshd.testcluster.hosts.ProbeStack.Service;
import io.meshd.testcluster.hosts.ProbeStack.Stop;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.SortedMap;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import org.awaitility.core.ConditionTimeoutException;

/** Stops a task, and finds out which signals it gets, and when. Times are compared by class. */
final class StopProbe {
  /** Docker Swarm signals after two seconds, and meshd drains a busy task for ten. */
  private static final Duration PROMPTLY = Duration.ofSeconds(9);

  private static final Duration NEVER = Duration.ofMinutes(1);

  private StopProbe() {}

  static SortedMap<String, String> facts(ProbedHost host, Service service) {
    String container = host.container(service.name());
    String pid = host.sh("docker inspect -f '{{.State.Pid}}' " + container);
    Path process = host.cluster().inside(host.node(), "/proc/" + pid);
    String file = ProbedHost.SIGNALS + "/" + container;
    Path signals = host.cluster().inside(host.node(), file);

    CompletableFuture<Instant> stop =
        CompletableFuture.supplyAsync(
            () -> stop(host, service, container), Thread::startVirtualThread);
    Instant signalled = when(() -> Files.exists(signals));
    Instant exited = when(() -> !Files.exists(process));
    Duration untilSignal = Duration.between(stop.join(), signalled);
    Duration untilExit = Duration.between(signalled, exited);
    // While dockerd stops, its swarm agent can repeat the signal.
    String read = service.stop() == Stop.ENGINE ? "uniq " : "cat ";
    return Facts.parse(
        """
        stop signal arrives = %s
        stop ends the task = %s
        %s"""
            .formatted(
                untilSignal.compareTo(PROMPTLY) < 0
                    ? "promptly"
                    : unlessNever(signalled, "delayed"),
                unlessNever(exited, service.stubborn() ? killClass(untilExit) : "yes"),
                host.sh(read + file + " | sed 's/^/stop /'")));
  }

  /** Returns the time from which the task could be stopped. */
  private static Instant stop(ProbedHost host, Service service, String container) {
    String name = service.name();
    return switch (service.stop()) {
      case NONE -> throw new IllegalArgumentException(name);
      case REMOVE -> after(host, "docker service rm " + name);
      case SCALE_TO_ZERO -> after(host, "docker service scale -d " + name + "=0");
      case UNHEALTHY -> after(host, "docker exec " + container + " touch /tmp/sick");
      case UPDATE -> updateWhileConnected(host, name, container);
      case ENGINE -> {
        Instant began = Instant.now();
        host.cluster().script("stop", "--docker", host.node()).orFail();
        yield began;
      }
    };
  }

  private static Instant after(ProbedHost host, String command) {
    host.sh(command);
    return Instant.now();
  }

  /** Returns when the new task started. */
  private static Instant updateWhileConnected(ProbedHost host, String service, String old) {
    String client = host.container("plain");
    host.sh(
        "docker exec -d %s sh -c '{ echo hello; sleep 600; } | nc %s 81 >/tmp/echo'"
            .formatted(client, service));
    await().untilAsserted(() -> host.sh("docker exec " + client + " grep hello /tmp/echo"));
    host.sh("docker service update -d --force " + service);
    String next =
        await()
            .until(() -> host.container(service).replace(old, "").strip(), name -> !name.isEmpty());
    return Instant.parse(host.sh("docker inspect -f '{{.State.StartedAt}}' " + next));
  }

  /** Returns {@link Instant#MAX} if the condition does not come true. */
  private static Instant when(Callable<Boolean> condition) {
    try {
      await().pollInterval(Duration.ofMillis(100)).atMost(NEVER).until(condition);
      return Instant.now();
    } catch (ConditionTimeoutException _) {
      return Instant.MAX;
    }
  }

  private static String unlessNever(Instant time, String otherwise) {
    return time.equals(Instant.MAX) ? "never" : otherwise;
  }

  private static String killClass(Duration time) {
    return time.toSeconds() < ProbeStack.GRACE_SECONDS / 2 ? "early" : "after the grace period";
  }
}
