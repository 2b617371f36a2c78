package io.meshd.daemon.tasks.container;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.meshd.daemon.http.ApiServer;
import io.meshd.daemon.http.Routes.Access;
import io.meshd.daemon.tasks.container.EngineContainers.ContainerState;
import io.meshd.daemon.tasks.container.ExitCauses.Cause;
import io.meshd.daemon.tasks.engine.Engine;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class ExitCausesTest {
  @ParameterizedTest
  @CsvSource({"SIGQUIT, 3", "term, 15", "28, 28", "SIGSYS, 31", "SIGRTMIN+3, 37", "RTMAX, 64"})
  void stopSignalHasOneNumber(String name, int number) {
    assertEquals(
        List.of(number),
        IntStream.rangeClosed(1, 64).filter(one -> ExitCauses.isNamed(one, name)).boxed().toList());
  }

  /** An authorization plugin may forbid them. */
  @ParameterizedTest
  @Tag("root")
  @CsvSource({
    "false, 0, UNKNOWN",
    "false, 143, UNKNOWN",
    "false, 137, UNKNOWN",
    "false, 139, PROCESS",
    "true, 0, PROCESS"
  })
  void exitWithoutTheEnginesEventsMayHaveBeenStop(
      boolean watched, int exitCode, Cause cause, @TempDir Path folder) throws IOException {
    Path socket = folder.resolve("engine");
    try (ApiServer engine =
        new ApiServer(new ApiServer.Settings(Map.of(), "1.12", "1.41", Duration.ofMinutes(1)))) {
      Map<String, String> version = Map.of("ApiVersion", "1.41", "MinAPIVersion", "1.12");
      engine.routes().add(Access.LOCAL, "GET", "/version", call -> call.respond(200, version));
      engine.routes().add(Access.LOCAL, "GET", "/info", call -> call.respond(200, Map.of()));
      engine
          .routes()
          .add(
              Access.LOCAL,
              "GET",
              "/events",
              call -> call.respond(403, Map.of("message", "authorization denied")));
      engine.openUnix(socket);
      ExitCauses causes =
          new ExitCauses(new EngineCalls(new Engine(socket, folder.resolve("own"))));
      if (watched) {
        causes.noteRunning();
      }
      assertEquals(cause, causes.of(exited(exitCode)));
    }
  }

  private static ContainerState exited(int code) {
    Instant now = Instant.now();
    return new ContainerState(
        "c1", "", "exited", 0, code, false, "", "", null, List.of(), now, now, "");
  }
}
