package io.meshd.daemon.observe.doctor.engine;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.meshd.api.Checkups.Result;
import io.meshd.daemon.observe.doctor.check.Notes;
import io.meshd.daemon.tasks.engine.Engine;
import java.net.StandardProtocolFamily;
import java.net.UnixDomainSocketAddress;
import java.nio.channels.ServerSocketChannel;
import java.nio.file.Path;
import java.time.Duration;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class EngineCheckTest {
  @Test
  void tellsMissingHungAndStoppedEnginesApart(@TempDir Path directory) throws Exception {
    Path socket = directory.resolve("e.sock");
    Engine engine = new Engine(socket, directory.resolve("m.sock"));
    assertEquals(Result.OK, result(engine, Duration.ofMinutes(1)));
    try (var hung = ServerSocketChannel.open(StandardProtocolFamily.UNIX)) {
      hung.bind(UnixDomainSocketAddress.of(socket));
      assertEquals(Result.ERROR, result(engine, Duration.ofMillis(500)));
    }
    assertEquals(Result.WARNING, result(engine, Duration.ofMinutes(1)));
  }

  private static Result result(Engine engine, Duration limit) throws Exception {
    Notes notes = new Notes("n1", "engine");
    EngineCheck.judge(engine, false, limit, notes);
    return notes.findings().getFirst().result();
  }

  /** With live-restore they continue, and a dockerd that stops removes its socket. */
  @Test
  void containersWithoutEngineAreAnError(@TempDir Path directory) throws Exception {
    Engine engine = new Engine(directory.resolve("e.sock"), directory.resolve("m.sock"));
    Notes notes = new Notes("n1", "engine");
    EngineCheck.judge(engine, true, Duration.ofMinutes(1), notes);
    assertEquals(Result.ERROR, notes.findings().getFirst().result());
  }
}
