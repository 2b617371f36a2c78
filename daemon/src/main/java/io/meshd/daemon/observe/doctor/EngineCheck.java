package io.meshd.daemon.observe.doctor;

/** Checks that the node's Docker Engine runs, if the node has one. */
final class EngineCheck implements Check {
  @Override
  public void run(CheckContext context, Notes notes) {
    judge(context.engineDown(), notes);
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
