package io.meshd.daemon.tasks.container;

import io.meshd.daemon.http.ApiException;
import io.meshd.daemon.tasks.engine.Engine;
import io.meshd.daemon.tasks.engine.EngineAnswer;
import io.meshd.daemon.tasks.runtime.DesiredTask;
import io.meshd.daemon.tasks.runtime.ProcessIdentity;
import io.meshd.daemon.tasks.runtime.RunningTask;
import io.meshd.daemon.tasks.runtime.StoredTask;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/** A running container task, found without the daemon. */
public final class RunningContainer implements RunningTask {
  private final ContainerFile file;
  private final StoredTask stored;
  private final ProcessIdentity process;
  private final Engine engine;

  private RunningContainer(
      ContainerFile file, StoredTask stored, ProcessIdentity process, Engine engine) {
    this.file = file;
    this.stored = stored;
    this.process = process;
    this.engine = engine;
  }

  /** {@code path}: an entry of the containers' directory. Null unless it is a task that runs. */
  public static @Nullable RunningTask at(Path path, Engine engine) throws IOException {
    if (!ContainerFile.isTask(path)) {
      return null;
    }
    ContainerFile file = new ContainerFile(path);
    StoredTask stored = file.read();
    ProcessIdentity process = stored.process();
    return process != null && process.alive()
        ? new RunningContainer(file, stored, process, engine)
        : null;
  }

  @Override
  public DesiredTask task() {
    return stored.task();
  }

  @Override
  public ProcessIdentity process() {
    return process;
  }

  @Override
  public void markInterrupted() throws IOException {
    file.markInterrupted();
  }

  /** Asks the Engine, which knows the image's stop signal. With live-restore it may be gone. */
  @Override
  public void signal() throws IOException {
    Duration limit = Duration.ofNanos(task().stopGraceNanos()).plusSeconds(1);
    String path = "/containers/" + stored.containerId() + "/stop?t=" + limit.toSeconds();
    try (EngineAnswer answer = engine.ask("POST", path, null, Map.of(), limit)) {
      var _ = answer.json();
    } catch (IOException | ApiException _) {
      if (!process.hasExited()) {
        RunningTask.super.signal();
      }
    }
  }
}
