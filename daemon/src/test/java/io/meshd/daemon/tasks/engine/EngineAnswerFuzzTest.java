package io.meshd.daemon.tasks.engine;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertNotNull;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.meshd.api.http.HttpAnswer;
import io.meshd.daemon.http.ApiException;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.util.stream.Stream;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/** HTTP responses of the Docker Engine to meshd, and of meshd to meshctl. */
class EngineAnswerFuzzTest {
  static Stream<byte[]> seeds() {
    return Stream.of(
            "HTTP/1.0 200 OK\r\nContent-Type: application/json\r\n\r\n{\"Id\":[1]}",
            "HTTP/1.1 404 Not Found\r\nContent-Length: 16\r\n\r\n{\"message\":\"no\"}",
            "HTTP/1.1 200 OK\r\nTransfer-Encoding: chunked\r\n\r\n2;a\r\n{}\r\n0\r\nA: b\r\n\r\n",
            "HTTP/1.1 101 UPGRADED\r\n\r\nraw")
        .map(text -> text.getBytes(UTF_8));
  }

  @ParameterizedTest
  @MethodSource("seeds")
  void readsOrRefuses(byte[] input) {
    try (EngineAnswer answer = EngineAnswer.read(new ByteArrayInputStream(input))) {
      assertNotNull(answer.json());
    } catch (IOException | ApiException refused) {
      assertNotNull(refused.getMessage());
    }
    try {
      HttpAnswer answer = HttpAnswer.read(new ByteArrayInputStream(input), false);
      assertTrue(answer.body().readAllBytes().length < input.length);
    } catch (IOException refused) {
      assertNotNull(refused.getMessage());
    }
  }
}
