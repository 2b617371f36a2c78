package io.meshd.daemon.node;

import io.meshd.daemon.node.config.MeshdConfig;
import io.meshd.daemon.tasks.container.RunningContainer;
import io.meshd.daemon.tasks.engine.Engine;
import io.meshd.daemon.tasks.process.RunningProcess;
import io.meshd.daemon.tasks.runtime.RunningTask;
import io.meshd.daemon.tasks.runtime.ShutdownStop;
import io.meshd.dataplane.sys.PrivateFiles;
import io.meshd.dataplane.sys.thread.PeriodicCheck;
import java.io.File;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * {@code meshd --stop-tasks}, which meshd-tasks.service runs when the machine shuts down, before
 * Docker and the daemon stop.
 *
 * <p>It is a process of its own that works from the tasks' files, so it is the same with a daemon
 * that runs, hangs or is stopped. It announces itself by a file in the run directory. A daemon that
 * runs deletes the file, starts no more tasks, and keeps new connections away from those that run.
 */
public final class NodeShutdown {
  private static final Logger LOG = LoggerFactory.getLogger(NodeShutdown.class);

  /** The daemon looks for the file once a second. */
  private static final Duration DAEMON_LIMIT = Duration.ofSeconds(5);

  private NodeShutdown() {}

  private static Path announcement(MeshdConfig config) {
    return config.runDir().resolve("shutdown");
  }

  /** The daemon's part: runs {@code prepare} when a shutdown is announced, until it is closed. */
  static PeriodicCheck watch(MeshdConfig config, Runnable prepare) {
    File file = announcement(config).toFile();
    var _ = file.delete(); // meant for an earlier daemon
    return PeriodicCheck.start(
        () -> {
          if (file.exists() && file.delete()) {
            LOG.info("the machine is shutting down: starting no more tasks");
            prepare.run();
          }
        });
  }

  /** Stops all tasks of the node, and returns whether that succeeded. SIGTERM kills them. */
  public static boolean stopTasks(MeshdConfig config) throws InterruptedException {
    boolean announced = announce(config);
    boolean drain = announced && !running(config).isEmpty() && awaitDaemon(config);
    List<RunningTask> tasks = running(config);
    LOG.info("stopping {} tasks for the shutdown", tasks.size());
    ShutdownStop stop = new ShutdownStop(tasks);
    Runtime.getRuntime().addShutdownHook(Thread.ofPlatform().unstarted(stop::abort));
    boolean stopped = stop.run(drain);
    if (stopped) {
      LOG.info("all tasks have stopped");
    }
    return stopped;
  }

  private static boolean announce(MeshdConfig config) {
    try {
      PrivateFiles.write(announcement(config), new byte[0]);
      return true;
    } catch (IOException e) {
      LOG.warn("cannot tell meshd of the shutdown: {}", e.toString());
      return false;
    }
  }

  private static boolean awaitDaemon(MeshdConfig config) throws InterruptedException {
    long start = System.nanoTime();
    while (Files.exists(announcement(config))) {
      if (System.nanoTime() - start > DAEMON_LIMIT.toNanos()) {
        LOG.info("meshd does not respond: tasks are not drained");
        return false;
      }
      Thread.sleep(20);
    }
    return true;
  }

  private static List<RunningTask> running(MeshdConfig config) {
    Engine engine = new Engine(config.dockerSocket(), config.socket());
    List<RunningTask> tasks = new ArrayList<>();
    collect(config.dataDir().resolve("tasks"), RunningProcess::at, tasks);
    collect(config.dataDir().resolve("containers"), p -> RunningContainer.at(p, engine), tasks);
    return tasks;
  }

  @FunctionalInterface
  private interface TaskReader {
    @Nullable RunningTask read(Path entry) throws IOException;
  }

  private static void collect(Path directory, TaskReader reader, List<RunningTask> tasks) {
    File[] entries = directory.toFile().listFiles();
    for (File entry : entries == null ? new File[0] : entries) {
      try {
        RunningTask task = reader.read(entry.toPath());
        if (task != null) {
          tasks.add(task);
        }
      } catch (IOException | RuntimeException e) {
        LOG.warn("cannot read the task in {}: {}", entry, e.toString());
      }
    }
  }
}
