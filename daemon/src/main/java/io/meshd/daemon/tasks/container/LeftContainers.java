package io.meshd.daemon.tasks.container;

import com.fasterxml.jackson.databind.JsonNode;
import io.meshd.daemon.tasks.engine.Engine;
import io.meshd.daemon.tasks.runtime.DesiredTask;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.function.BooleanSupplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The containers of tasks on a node that left its cluster while the Engine was stopped. With {@code
 * live-restore} they still run. In a cluster, {@link OrphanContainers} removes them.
 */
public final class LeftContainers {
  private static final Logger LOG = LoggerFactory.getLogger(LeftContainers.class);

  private final ExistingContainers containers;
  private final Path directory;

  /** {@code directory}: that of {@link ContainerSupervisor}. */
  public LeftContainers(Engine engine, Path directory) {
    this.containers = new ExistingContainers(new EngineCalls(engine));
    this.directory = directory;
  }

  /** Stops and removes them, one after the other, for as long as the node is in no cluster. */
  public void remove(BooleanSupplier inNoCluster) throws IOException {
    // Listed before the check, so that none belongs to a cluster that the node joins meanwhile.
    for (JsonNode container : containers.listed(CreateRequest.LABEL)) {
      if (!inNoCluster.getAsBoolean()) {
        return;
      }
      String id = container.path("Id").asText();
      String task = ExistingContainers.taskOf(container);
      ContainerFile file = ContainerFile.of(directory, task);
      stopIfRunning(id, gracePeriod(file));
      containers.remove(id, !new KeptVolumes(directory).areIn(container));
      file.delete();
      LOG.info("removed the container of task {} of a former swarm", task);
    }
  }

  private void stopIfRunning(String id, Duration grace) throws IOException {
    try {
      containers.stop(id, grace);
    } catch (RefusedException e) {
      if (!e.notModified()) {
        throw e;
      }
    }
  }

  private static Duration gracePeriod(ContainerFile file) {
    try {
      return Duration.ofNanos(file.read().task().stopGraceNanos());
    } catch (IOException _) { // the task had ended, so its file is gone
      return Duration.ofNanos(DesiredTask.DEFAULT_GRACE_NANOS);
    }
  }
}
