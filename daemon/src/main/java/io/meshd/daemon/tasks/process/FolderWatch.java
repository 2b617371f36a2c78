package io.meshd.daemon.tasks.process;

import io.meshd.dataplane.sys.thread.ControlLoop;
import java.io.IOException;
import java.nio.file.ClosedWatchServiceException;
import java.nio.file.FileSystems;
import java.nio.file.Path;
import java.nio.file.StandardWatchEventKinds;
import java.nio.file.WatchEvent;
import java.nio.file.WatchKey;
import java.nio.file.WatchService;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Consumer;

/**
 * Reports when a file appears in a task's folder: its pid, its exit code. Reports also the first
 * write to the task's logs, once after each {@link #add}: a task may write all the time.
 */
final class FolderWatch implements AutoCloseable {
  private final WatchService service;
  private final Map<WatchKey, String> ids = new ConcurrentHashMap<>();

  FolderWatch(Consumer<String> appeared, Consumer<String> written) throws IOException {
    service = FileSystems.getDefault().newWatchService();
    new ControlLoop("task-watch", "watch the tasks' directories", () -> run(appeared, written))
        .untilSuccess()
        .neverStuck()
        .onPlatformThread()
        .start();
  }

  void add(String taskId, Path folder) throws IOException {
    ids.put(
        folder.register(
            service, StandardWatchEventKinds.ENTRY_CREATE, StandardWatchEventKinds.ENTRY_MODIFY),
        taskId);
  }

  /** Ends the reports of writes until the next {@link #add}; true if there was one. */
  private boolean takeWrite(WatchKey key, List<WatchEvent<?>> events) {
    if (events.stream().noneMatch(FolderWatch::isWrite)) {
      return false;
    }
    try {
      ((Path) key.watchable()).register(service, StandardWatchEventKinds.ENTRY_CREATE);
    } catch (IOException _) {
      // the folder was removed
    }
    return true;
  }

  /** Whether a log has grown. The daemon and the shim write other files in the folder. */
  private static boolean isWrite(WatchEvent<?> event) {
    return event.kind().equals(StandardWatchEventKinds.OVERFLOW)
        || (event.kind().equals(StandardWatchEventKinds.ENTRY_MODIFY)
            && String.valueOf(event.context()).endsWith(".log"));
  }

  private void run(Consumer<String> appeared, Consumer<String> written)
      throws InterruptedException {
    try {
      for (; ; ) {
        WatchKey key = service.take();
        String id = ids.get(key);
        boolean write = takeWrite(key, key.pollEvents());
        if (!key.reset()) {
          ids.remove(key);
        }
        if (id != null) {
          appeared.accept(id);
          if (write) {
            written.accept(id);
          }
        }
      }
    } catch (ClosedWatchServiceException e) {
      // closed
    }
  }

  @Override
  public void close() throws IOException {
    service.close();
  }
}
