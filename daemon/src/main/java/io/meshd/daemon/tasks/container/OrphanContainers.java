package io.meshd.daemon.tasks.container;

import com.fasterxml.jackson.databind.JsonNode;
import io.meshd.daemon.host.linux.ErrorList;
import io.meshd.daemon.tasks.engine.Engine;
import io.meshd.daemon.tasks.engine.NoEngineException;
import io.meshd.daemon.tasks.engine.TarContainer;
import io.meshd.dataplane.sys.thread.Backoff;
import io.meshd.dataplane.sys.thread.ControlLoop;
import java.io.IOException;
import java.io.InterruptedIOException;
import java.time.Duration;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.BooleanSupplier;
import java.util.function.Predicate;
import java.util.function.Supplier;

/**
 * Removes containers and networks that no task needs: containers of tasks that this node has
 * forgotten, or could not note before meshd ended. Kills those of ended tasks that run again, as
 * after {@code docker restart}, and frees the names that they still hold. Waits while the Engine is
 * away.
 */
final class OrphanContainers implements AutoCloseable {
  private static final Duration IDLE = Duration.ofSeconds(60);
  private static final Duration CLOSE_LIMIT = Duration.ofSeconds(10);
  private static final Duration RETRY_LIMIT = Duration.ofSeconds(30);

  private final Engine engine;
  private final EngineContainers containers;
  private final KeptVolumes kept;
  private final Predicate<String> known;
  private final Predicate<String> ended;
  private final Supplier<List<String>> networks;
  private final BooleanSupplier networksAreKnown;

  private final AtomicBoolean wanted = new AtomicBoolean();
  private final ControlLoop loop =
      new ControlLoop(
              "container-strays", "remove containers or networks of stopped tasks", this::remove)
          .every(IDLE)
          .atEnd(this::removeIfWanted);

  /**
   * @param known whether this node still knows a task, by its ID
   * @param ended whether a task has ended, by its ID
   * @param networks IDs of the cluster's networks that tasks are on
   * @param networksAreKnown whether that list is complete
   */
  OrphanContainers(
      Engine engine,
      EngineContainers containers,
      KeptVolumes kept,
      Predicate<String> known,
      Predicate<String> ended,
      Supplier<List<String>> networks,
      BooleanSupplier networksAreKnown) {
    this.engine = engine;
    this.containers = containers;
    this.kept = kept;
    this.known = known;
    this.ended = ended;
    this.networks = networks;
    this.networksAreKnown = networksAreKnown;
  }

  /** The first call starts the regular runs too. */
  void soon() {
    wanted.set(true);
    loop.wake();
    loop.start();
  }

  private void removeIfWanted() throws IOException {
    if (wanted.get()) {
      remove();
    }
  }

  private void remove() throws IOException {
    wanted.set(false);
    ErrorList errors = new ErrorList();
    try {
      removeContainers(known, errors);
    } catch (NoEngineException _) {
      return;
    }
    if (networksAreKnown.getAsBoolean()) {
      errors.attempt(() -> containers.networks().removeOthers(networks));
    }
    errors.throwIfAny();
  }

  private void removeContainers(Predicate<String> keep, ErrorList errors) throws IOException {
    for (JsonNode container : containers.existing().listed(CreateRequest.LABEL)) {
      String id = container.path("Id").asText();
      String task = ExistingContainers.taskOf(container);
      if (!keep.test(task)) {
        errors.attempt(() -> containers.existing().remove(id, !kept.areIn(container)));
      } else if (container.path("State").asText().equals("running") && ended.test(task)) {
        errors.attempt(() -> containers.existing().kill(id));
      } else if (container.path("State").asText().matches("exited|created") && ended.test(task)) {
        errors.attempt(() -> containers.names.release(container));
      }
    }
    errors.attempt(() -> TarContainer.removeLeftovers(engine));
  }

  /**
   * Removes the containers of all tasks, even of those that did not stop. It is for a node that
   * leaves its cluster, where no later pass would: so it waits for a slow Engine, and retries for
   * half a minute after the first error.
   */
  void removeAll() throws IOException {
    loop.close();
    Backoff pauses = new Backoff();
    Long failingSince = null;
    while (true) {
      try {
        ErrorList errors = new ErrorList();
        removeContainers(_ -> false, errors);
        errors.throwIfAny();
        return;
      } catch (NoEngineException _) {
        return;
      } catch (IOException e) {
        failingSince = Objects.requireNonNullElseGet(failingSince, System::nanoTime);
        if (System.nanoTime() - failingSince >= RETRY_LIMIT.toNanos()) {
          throw e;
        }
      }
      try {
        Thread.sleep(pauses.next());
      } catch (InterruptedException e) {
        Thread.currentThread().interrupt();
        throw new InterruptedIOException("interrupted while removing the tasks' containers");
      }
    }
  }

  /** Finishes requested removals, for ten seconds at most. */
  @Override
  public void close() {
    if (!loop.finish(CLOSE_LIMIT)) {
      loop.close();
    }
  }
}
