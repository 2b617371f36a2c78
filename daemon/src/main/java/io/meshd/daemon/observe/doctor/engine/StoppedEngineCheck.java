package io.meshd.daemon.observe.doctor.engine;

import io.meshd.api.FindingCode;
import io.meshd.daemon.observe.doctor.check.Check;
import io.meshd.daemon.observe.doctor.check.Notes;
import io.meshd.daemon.tasks.engine.Engine;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.function.BooleanSupplier;

/**
 * Tells a node whose Docker Engine has stopped from one that has none. It sends no request.
 *
 * @param connected whether meshd receives the Engine's events
 * @param marker a file that exists if the node has had an Engine
 */
public record StoppedEngineCheck(
    Engine engine, boolean connected, Path marker, BooleanSupplier hasContainers) implements Check {
  private static final String START = "start it (`systemctl start docker`)";

  @Override
  public void run(Notes notes) {
    if (connected ? engine.hasSocket() : engine.answers()) {
      return; // EngineCheck examines it
    }
    if (hasContainers.getAsBoolean()) {
      notes.error(
          FindingCode.ENGINE_STOPPED,
          "the Docker Engine is not running, but this node has containers: those that still run"
              + " have no external DNS, and none can start or stop",
          START);
    } else if (Files.exists(marker) || engine.isDown()) {
      notes.warning(
          FindingCode.ENGINE_STOPPED,
          "the Docker Engine is not running, so containers cannot start on this node",
          "%s; if this node should no longer run Docker, run `rm -f %s`, and delete the Engine's socket if that is left"
              .formatted(START, marker));
    } else {
      notes.ok("this node has no Docker Engine");
    }
  }
}
