package io.meshd.daemon.rest.move;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.fasterxml.jackson.databind.JsonNode;
import io.meshd.api.Json;
import io.meshd.api.Moves;
import io.meshd.api.http.HttpWire;
import io.meshd.api.http.UnixHttp;
import io.meshd.daemon.http.ApiServer;
import io.meshd.daemon.http.Handler;
import io.meshd.daemon.http.Routes.Access;
import io.meshd.daemon.state.SlotMove;
import io.meshd.daemon.tasks.engine.Engine;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFileAttributes;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/**
 * Which copies the target of a move accepts, and which volumes it removes. A socket responds as an
 * Engine whose tar always prints the same checksum. {@code ServiceMoveTest} copies real volumes.
 */
@Timeout(300)
class VolumeReceiverTest {
  private static final String SUM = "sum 1";
  private static final Map<String, Object> PLAIN = Map.of("Driver", "local");

  @TempDir Path folder;

  private final ApiServer engine =
      new ApiServer(new ApiServer.Settings(Map.of(), "1.12", "1.41", Duration.ofMinutes(1)));
  private final Map<String, Object> volumes = new ConcurrentHashMap<>();

  @BeforeEach
  void openEngine() throws IOException {
    answer("GET", "/version", Map.of("ApiVersion", "1.41", "MinAPIVersion", "1.12"));
    answer("GET", "/images/{id}/json", Map.of());
    answer("GET", "/containers/json", List.of());
    answer("POST", "/containers/create", Map.of());
    answer("POST", "/containers/{id}/start", Map.of());
    answer("DELETE", "/containers/{id}", Map.of());
    serve(
        "POST",
        "/containers/{id}/attach",
        call -> call.respondRaw(200, "text/plain", ("open\n" + SUM + "\n").getBytes(UTF_8)));
    serve(
        "POST",
        "/volumes/create",
        call -> {
          JsonNode asked = Json.MAPPER.readTree(call.body());
          call.respond(201, volumes.computeIfAbsent(asked.path("Name").asText(), _ -> asked));
        });
    serve(
        "GET",
        "/volumes/{name}",
        call -> {
          Object volume = volumes.get(call.param("name"));
          call.respond(volume == null ? 404 : 200, volume);
        });
    serve(
        "DELETE",
        "/volumes/{name}",
        call -> call.respond(volumes.remove(call.param("name")) == null ? 404 : 204, null));
    String group = Files.readAttributes(folder, PosixFileAttributes.class).group().getName();
    engine.openUnix(folder.resolve("engine"), group);
  }

  @AfterEach
  void close() throws IOException {
    engine.close();
  }

  @Test
  void copyWithAnotherChecksumFailsAndIsRemoved() {
    assertFails(copy(receiver(), PLAIN, "sum 2"), "the copy differs");
    assertEquals(Set.of(), volumes.keySet());
  }

  @Test
  void checkedCopyPassesAgainOnlyIfTheOriginalIsUnchanged() {
    VolumeReceiver receiver = receiver();
    assertEquals(Moves.Report.DONE, copy(receiver, PLAIN, SUM));
    assertEquals(Moves.Report.DONE, copy(receiver, PLAIN, SUM));
    receiver.forgetChecks(moveId -> !moveId.equals("m"));

    assertFails(copy(receiver, PLAIN, "sum 2"), "the copy differs");
    assertEquals(Set.of("rows"), volumes.keySet());
  }

  @Test
  void volumeThatTheMoveHasNotCreatedIsNeitherWrittenNorRemoved() throws Exception {
    volumes.put("rows", PLAIN);

    assertFails(copy(receiver(), PLAIN, SUM), "another volume of that name");
    assertEquals(List.of(), receiver().discard("m", List.of("rows")));

    assertEquals(Map.of("rows", PLAIN), volumes);
  }

  @Test
  void sourceCannotNameADirectoryOfTheTarget() {
    Map<String, String> bind = Map.of("type", "none", "o", "bind", "device", folder.toString());

    assertFails(copy(receiver(), Map.of("Driver", "local", "Options", bind), SUM), "a directory");
    assertEquals(Set.of(), volumes.keySet());
  }

  private VolumeReceiver receiver() {
    return new VolumeReceiver(new Engine(folder.resolve("engine"), folder.resolve("own")), folder);
  }

  /** Copies an empty volume that has this definition and checksum, and returns the last report. */
  private static Moves.Report copy(VolumeReceiver receiver, Object definition, String sum) {
    List<Moves.Report> reports = new ArrayList<>();
    receiver.copy(
        new SlotMove("m", "n1", "n2", List.of("rows"), SlotMove.Phase.COPYING, ""),
        _ -> {
          ByteArrayOutputStream sent = new ByteArrayOutputStream();
          ReportLines.write(sent, definition);
          sent.writeBytes(new byte[Integer.BYTES]);
          ReportLines.write(sent, new ArchiveStream.Result(sum, null));
          InputStream in = new ByteArrayInputStream(sent.toByteArray());
          return new UnixHttp.Answer(200, Map.of(), in, new HttpWire(in, sent, sent, in));
        },
        reports::add);
    return reports.getLast();
  }

  private static void assertFails(Moves.Report report, String text) {
    assertEquals(Moves.Step.FAILED, report.step());
    assertTrue(report.error().contains(text), report::toString);
  }

  private void answer(String method, String path, Object document) {
    serve(method, path, call -> call.respond(200, document));
  }

  private void serve(String method, String path, Handler handler) {
    engine.routes().add(Access.LOCAL, method, path, handler);
  }
}
