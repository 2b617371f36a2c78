package io.meshd.api;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.io.IOException;
import org.junit.jupiter.api.Test;

final class PlainTextTest {
  private static final String CONTROLS = "a\r\n\t\u001b[2J\u007f\u009b\u2028\u202e\u2066\ud800z";

  @Test
  void escapesControlCharacters() {
    String rest = "\\u001b[2J\\u007f\\u009b\\u2028\\u202e\\u2066\\ud800z";
    assertEquals("a\\r\\n\\t" + rest, PlainText.line(CONTROLS));
    assertEquals("a\\r\n\t" + rest, PlainText.lines(CONTROLS));
  }

  @Test
  void keepsOrdinaryText() {
    String text = "größe \"C:\\new\" 名前 👩\u200d💻";
    assertEquals(text, PlainText.line(text, 100));
  }

  @Test
  void jsonKeepsItsMeaning() throws IOException {
    String json = Json.MAPPER.writeValueAsString(CONTROLS + "\\\u009b");
    assertEquals(CONTROLS + "\\\u009b", Json.MAPPER.readValue(PlainText.lines(json), String.class));
  }

  @Test
  void shortenedTextStaysAsItIs() {
    for (int max = 20; max < 60; max++) {
      String once = PlainText.line("💻\0".repeat(100), max);
      assertTrue(once.length() <= max, once);
      assertEquals(once, PlainText.line(once, max));
    }
  }
}
