package io.meshd.daemon.rest.logs;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertEquals;

import io.meshd.daemon.tasks.runtime.TaskLogs;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.time.Instant;
import java.util.Objects;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/** The frames in which a node sends a task's log to the leader. */
@Tag("network-input")
class LogFramesFuzzTest {

  static Stream<byte[]> seeds() throws IOException {
    TaskLogs.Line line = new TaskLogs.Line(true, "text".getBytes(UTF_8), Instant.EPOCH, "a=b");
    return Stream.of(encode(line), withParts("no-parts"), withParts("no-time a=b text"));
  }

  private static byte[] encode(TaskLogs.Line line) throws IOException {
    ByteArrayOutputStream out = new ByteArrayOutputStream();
    LineFrames.write(out, line);
    return out.toByteArray();
  }

  private static byte[] withParts(String payload) throws IOException {
    ByteArrayOutputStream out = new ByteArrayOutputStream();
    LogFrames.write(out, false, payload.getBytes(UTF_8), payload.length());
    byte[] frame = out.toByteArray();
    frame[1] = 1;
    return frame;
  }

  @ParameterizedTest
  @MethodSource("seeds")
  void readsOrRefuses(byte[] input) throws IOException {
    InputStream stream = new ByteArrayInputStream(input);
    for (TaskLogs.Line line = next(stream); line != null; line = next(stream)) {
      TaskLogs.Line again = Objects.requireNonNull(next(new ByteArrayInputStream(encode(line))));
      assertEquals(line.stderr(), again.stderr());
      assertEquals(line.time(), again.time());
      assertArrayEquals(line.text(), again.text());
    }
  }

  private static TaskLogs.@Nullable Line next(InputStream stream) {
    try {
      return LineFrames.read(stream, "n2");
    } catch (IOException refused) {
      return null;
    }
  }
}
