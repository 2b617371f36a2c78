package io.meshd.daemon.observe.doctor;

import io.meshd.daemon.host.linux.NodeNamespace;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;

/** Checks that the node's Docker Engine runs, if the node has one. */
final class EngineCheck implements Check {
  private static final Path CONFIG = Path.of("/etc/docker/daemon.json");

  @Override
  public void run(CheckContext context, Notes notes) {
    judge(context.engineDown(), notes);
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

  static void judge(boolean down, Notes notes) {
    if (down) {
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
