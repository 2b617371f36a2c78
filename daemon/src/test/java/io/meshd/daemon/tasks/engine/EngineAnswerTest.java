package io.meshd.daemon.tasks.engine;

import static java.nio.charset.StandardCharsets.US_ASCII;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;

import java.io.ByteArrayInputStream;
import java.io.IOException;
import org.junit.jupiter.api.Test;

class EngineAnswerTest {
  private static EngineAnswer read(String response) throws IOException {
    return EngineAnswer.read(new ByteArrayInputStream(response.getBytes(US_ASCII)));
  }

  @Test
  void errorsNameTheEngine() {
    assertEquals(
        "the Docker Engine's response is not HTTP: hello",
        assertThrows(IOException.class, () -> read("hello\r\n\r\n")).getMessage());
    assertEquals(
        "the Docker Engine closed the connection without a response",
        assertThrows(IOException.class, () -> read("HTTP/1.0 200 OK\r\n")).getMessage());
  }

  @Test
  void responseToHeadHasEmptyBodyDespiteContentLength() throws IOException {
    try (EngineAnswer answer = read("HTTP/1.0 404 Not Found\r\nContent-Length: 29\r\n\r\n")) {
      assertEquals("29", answer.header("content-length"));
      assertEquals(-1, answer.body().read());
    }
  }
}
