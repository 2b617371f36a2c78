package io.meshd.testcluster.harness;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import com.fasterxml.jackson.databind.node.ObjectNode;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.io.UncheckedIOException;
import java.util.ArrayList;
import java.util.Base64;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/**
 * A headless Chromium with one page, driven by the DevTools protocol over its standard input and
 * output. Not thread-safe.
 */
public final class Browser implements AutoCloseable {
  private static final ObjectMapper JSON = new ObjectMapper();

  /** Chromium reads the protocol on descriptor 3 and writes it on 4; a zero ends each message. */
  private static final String START =
      "export HOME=\"$0\" TMPDIR=/run;"
          + " exec chromium --headless --disable-gpu --disable-quic --no-first-run --no-sandbox"
          + " --disable-background-networking --disable-component-update --disable-sync"
          + " --disable-dev-shm-usage --hide-scrollbars --user-data-dir=\"$0\""
          + " --remote-debugging-pipe 3<&0 4>&1 </dev/null >/dev/null 2>&1";

  private final Process process;
  private final OutputStream to;
  private final InputStream from;
  private final List<String> complaints = new ArrayList<>();
  private String session = "";
  private int lastId;

  /**
   * @param process started with {@link #command}
   */
  public Browser(Process process) {
    this.process = process;
    to = process.getOutputStream();
    from = process.getInputStream();
    String page =
        call("Target.createTarget", Map.of("url", "about:blank")).path("targetId").asText();
    session =
        call("Target.attachToTarget", Map.of("targetId", page, "flatten", true))
            .path("sessionId")
            .asText();
    for (String domain : List.of("Page", "Runtime", "Log")) {
      call(domain + ".enable", Map.of());
    }
  }

  /**
   * Returns the command that starts Chromium.
   *
   * @param folder an empty folder for its profile
   */
  public static String[] command(String folder) {
    return new String[] {"sh", "-c", START, folder};
  }

  public void open(String url) {
    call("Page.navigate", Map.of("url", url));
  }

  /** Sets the size of the window in CSS pixels, and a dark or light theme. */
  public void size(int width, int height, boolean dark) {
    call(
        "Emulation.setDeviceMetricsOverride",
        Map.of("width", width, "height", height, "deviceScaleFactor", 1, "mobile", width < 600));
    call(
        "Emulation.setEmulatedMedia",
        Map.of(
            "features",
            List.of(Map.of("name", "prefers-color-scheme", "value", dark ? "dark" : "light"))));
  }

  /** Evaluates a JavaScript expression in the page and returns its value as text. */
  public String value(String expression) {
    JsonNode answer =
        call("Runtime.evaluate", Map.of("expression", expression, "returnByValue", true));
    JsonNode thrown = answer.path("exceptionDetails");
    return thrown.isMissingNode()
        ? answer.path("result").path("value").asText()
        : "threw " + thrown.path("exception").path("description").asText();
  }

  /** Types the text, key by key, into the element that has the focus. */
  public void type(String text) {
    text.chars()
        .mapToObj(Character::toString)
        .forEach(
            key -> {
              call("Input.dispatchKeyEvent", Map.of("type", "keyDown", "key", key, "text", key));
              call("Input.dispatchKeyEvent", Map.of("type", "keyUp", "key", key));
            });
  }

  /** Presses Enter. */
  public void enter() {
    press(Map.of("key", "Enter", "windowsVirtualKeyCode", 13, "text", "\r"));
  }

  /** Presses Tab, or Shift and Tab. */
  public void tab(boolean backwards) {
    press(Map.of("key", "Tab", "windowsVirtualKeyCode", 9, "modifiers", backwards ? 8 : 0));
  }

  private void press(Map<String, Object> key) {
    for (String type : List.of("keyDown", "keyUp")) {
      Map<String, Object> event = new HashMap<>(key);
      event.put("type", type);
      call("Input.dispatchKeyEvent", event);
    }
  }

  /** Returns the whole page as a PNG. */
  public byte[] picture() {
    return Base64.getDecoder()
        .decode(
            call("Page.captureScreenshot", Map.of("captureBeyondViewport", true))
                .path("data")
                .asText());
  }

  /** Exceptions of scripts, and errors that the browser logged, as for a missing file. */
  public List<String> complaints() {
    return complaints;
  }

  private JsonNode call(String method, Map<String, ?> parameters) {
    ObjectNode request = JSON.createObjectNode().put("id", ++lastId).put("method", method);
    request.set("params", JSON.valueToTree(parameters));
    if (!session.isEmpty()) {
      request.put("sessionId", session);
    }
    try {
      to.write(JSON.writeValueAsBytes(request));
      to.write(0);
      to.flush();
      while (true) {
        JsonNode message = JSON.readTree(read());
        if (message.path("id").asInt() == lastId) {
          if (message.has("error")) {
            throw new AssertionError(method + ": " + message.path("error"));
          }
          return message.path("result");
        }
        keepComplaint(message);
      }
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  private byte[] read() throws IOException {
    ByteArrayOutputStream message = new ByteArrayOutputStream();
    for (int b = from.read(); b != 0; b = from.read()) {
      if (b < 0) {
        throw new IOException("the browser has ended");
      }
      message.write(b);
    }
    return message.toByteArray();
  }

  private void keepComplaint(JsonNode event) {
    JsonNode parameters = event.path("params");
    switch (event.path("method").asText()) {
      case "Runtime.exceptionThrown" -> complaints.add(parameters.toString());
      case "Log.entryAdded" -> {
        JsonNode entry = parameters.path("entry");
        if (entry.path("level").asText().equals("error")) {
          complaints.add(entry.path("text").asText());
        }
      }
      default -> {}
    }
  }

  @Override
  public void close() {
    process.destroy();
    process.onExit().join();
  }
}
