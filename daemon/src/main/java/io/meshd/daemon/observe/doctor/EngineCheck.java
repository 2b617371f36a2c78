package io.meshd.daemon.observe.doctor;

import io.meshd.daemon.control.NodeRequests;
import io.meshd.daemon.docker.engine.Engine;
import io.meshd.daemon.host.linux.NodeNamespace;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;

/** Checks that the node's Docker Engine responds, if the node has one. */
final class EngineCheck implements Check {
  private static final Path CONFIG = Path.of("/etc/docker/daemon.json");
  private static final Duration LIMIT = Duration.ofSeconds(7);

  @Override
  public void run(CheckContext context, Notes notes) throws InterruptedException {
    judge(context.engine(), LIMIT, notes);
    if (namesResolver()) {
      notes.note(
          ("%s names %s as DNS server: containers have no external DNS while meshd is stopped,"
                  + " or on a bridge with a chosen name")
              .formatted(CONFIG, NodeNamespace.RESOLVER),
          "remove it from `dns` and restart Docker: containers resolve services without it");
    }
  }

  private static boolean namesResolver() {
    try {
      return Files.readString(CONFIG).contains('"' + NodeNamespace.RESOLVER + '"');
    } catch (IOException _) {
      return false; // the file is optional
    }
  }

  /** Returns false if the Engine is not running, and blocks if it hangs. */
  private static boolean ping(Engine engine) throws IOException {
    if (engine.answers()) {
      engine.call("GET", null, "/_ping", null).close();
    }
    return !engine.isDown();
  }

  static void judge(Engine engine, Duration limit, Notes notes) throws InterruptedException {
    var response = NodeRequests.ask(List.of(engine), limit, EngineCheck::ping).getFirst();
    Boolean running = response.answer();
    if (running == null) {
      notes.error(
          "the Docker Engine does not respond, so containers cannot start or stop on this node: "
              + response.failure(),
          "see `journalctl -u docker`, and restart Docker if it hangs");
    } else if (!running) {
      notes.warning(
          "the Docker Engine's socket exists, but the Engine is not running: containers"
              + " cannot start on this node",
          "start it (`systemctl start docker`), or delete its socket if this node should"
              + " not run Docker");
    } else {
      notes.ok("the Docker Engine is running, or this node has none");
    }
  }
}
