package io.meshd.api.http;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;

import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.nio.charset.StandardCharsets;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

final class ResponseBodyTest {
  private static InputStream in(String text) {
    return new ByteArrayInputStream(text.getBytes(StandardCharsets.ISO_8859_1));
  }

  @Test
  void chunksAreJoined() throws IOException {
    InputStream body = new BodyInput(in("4\r\nWiki\r\nA;x=y\r\npedia1234\n\r\n0\r\nT: v\r\n\r\n"));
    assertEquals("Wikipedia1234\n", new String(body.readAllBytes(), StandardCharsets.US_ASCII));
  }

  @ParameterizedTest
  @ValueSource(strings = {"4\r\nWi", "4\r\nWiki\r\n", "zz\r\n", "FFFFFFFFF\r\n", ""})
  void brokenChunkIsError(String text) {
    assertThrows(IOException.class, () -> new BodyInput(in(text)).readAllBytes());
  }

  @Test
  void oversizedHeadersAreError() {
    String response = "HTTP/1.1 200 OK\r\n" + "Name: value\r\n".repeat(10_000) + "\r\n";
    assertThrows(IOException.class, () -> HttpAnswer.read(in(response), false));
  }

  @Test
  void truncatedBodyIsError() {
    assertThrows(IOException.class, () -> new BodyInput(in("abc"), 4).readAllBytes());
  }
}
