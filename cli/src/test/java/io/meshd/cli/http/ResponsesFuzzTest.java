package io.meshd.cli.http;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNotNull;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.fasterxml.jackson.databind.JsonNode;
import io.meshd.api.Json;
import io.meshd.api.Networks;
import io.meshd.api.Services;
import io.meshd.api.Tasks;
import io.meshd.api.http.FrameReader;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.util.List;
import java.util.Objects;
import java.util.stream.Stream;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/** What meshctl reads from meshd: JSON by {@link RecordReader}, and multiplexed streams. */
class ResponsesFuzzTest {
  private static final List<Class<?>> TYPES =
      List.of(
          Services.Service[].class, Tasks.Task[].class, Networks.Network[].class, JsonNode.class);

  static Stream<byte[]> seeds() {
    return Stream.of(
            "[{\"ID\":\"a\",\"Version\":{\"Index\":14},\"Spec\":{\"Name\":\"web\",\"Labels\":{\"a\":\"b\"},"
                + "\"Mode\":{\"Replicated\":{\"Replicas\":2}},\"UpdateConfig\":{\"MaxFailureRatio\":0.5}}}]",
            "[{\"Id\":\"a\",\"Internal\":true,\"IPAM\":{\"Config\":[{\"Subnet\":\"10.0.0.0/24\"}]},\"X\":[null]}]",
            "\1\0\0\0\0\0\0\2ab\3\0\0\0\0\0\0\0")
        .map(text -> text.getBytes(UTF_8));
  }

  @ParameterizedTest
  @MethodSource("seeds")
  void readsOrRefuses(byte[] input) throws IOException {
    for (Class<?> type : TYPES) {
      Object value = RecordReader.read(input, type);
      if (value != null) {
        byte[] encoded = Json.bytes(value);
        assertEquals(
            Json.text(Json.MAPPER.readValue(encoded, type)),
            Json.text(Objects.requireNonNull(RecordReader.read(encoded, type))));
      }
    }
    FrameReader frames = new FrameReader(new ByteArrayInputStream(input));
    try {
      for (FrameReader.Frame frame = frames.next(); frame != null; frame = frames.next()) {
        assertTrue(frame.payload().length < input.length);
      }
    } catch (IOException refused) {
      assertNotNull(refused.getMessage());
    }
  }
}
