package io.meshd.daemon.observe.doctor.engine;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.meshd.api.Checkups.Finding;
import io.meshd.api.Checkups.Result;
import io.meshd.daemon.observe.doctor.check.Notes;
import io.meshd.daemon.tasks.engine.Engine;
import java.net.StandardProtocolFamily;
import java.net.UnixDomainSocketAddress;
import java.nio.channels.ServerSocketChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class EngineCheckTest {
  @TempDir Path directory;

  @Test
  void tellsMissingHungAndStoppedEnginesApart() throws Exception {
    assertEquals(List.of(Result.OK), results(false, Duration.ofMinutes(1)));
    try (var hung = ServerSocketChannel.open(StandardProtocolFamily.UNIX)) {
      hung.bind(UnixDomainSocketAddress.of(directory.resolve("e.sock")));
      assertEquals(List.of(Result.ERROR), results(false, Duration.ofMillis(500)));
    }
    assertEquals(List.of(Result.WARNING), results(false, Duration.ofMinutes(1)));
  }

  /** A dockerd that stops removes its socket. */
  @Test
  void nodeThatHasHadAnEngineMissesIt() throws Exception {
    Files.createFile(directory.resolve("marker"));
    assertEquals(List.of(Result.WARNING), results(false, Duration.ofMinutes(1)));
  }

  /** With live-restore they continue. */
  @Test
  void containersWithoutEngineAreAnError() throws Exception {
    assertEquals(List.of(Result.ERROR), results(true, Duration.ofMinutes(1)));
  }

  private List<Result> results(boolean hasContainers, Duration limit) throws Exception {
    Engine engine = new Engine(directory.resolve("e.sock"), directory.resolve("m.sock"));
    Notes notes = new Notes("n1", "engine");
    new StoppedEngineCheck(engine, false, directory.resolve("marker"), () -> hasContainers)
        .run(notes);
    EngineCheck.judge(engine, limit, notes);
    return notes.findings().stream().map(Finding::result).toList();
  }
}
