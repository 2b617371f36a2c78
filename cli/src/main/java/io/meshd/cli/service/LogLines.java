package io.meshd.cli.service;

import com.fasterxml.jackson.databind.JsonNode;
import io.meshd.api.Paths;
import io.meshd.api.PlainText;
import io.meshd.api.http.ExecFrames;
import io.meshd.api.http.FrameReader;
import io.meshd.api.http.UnixHttp;
import io.meshd.cli.format.HumanText;
import io.meshd.cli.grammar.Failure;
import io.meshd.cli.http.ApiClient;
import io.meshd.cli.task.NameResolver;
import java.io.IOException;
import java.net.URLDecoder;
import java.nio.charset.StandardCharsets;
import java.util.HashMap;
import java.util.Map;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * Formats a line of a service's log: {@code web.1.abc@node | } replaces the IDs before the text.
 *
 * <pre>
 *   [timestamp SP] details SP text LF      details: key=value,... percent-encoded, with the IDs of
 *                                          node, service and task under com.docker.swarm.*
 * </pre>
 */
public final class LogLines {
  private static final String NODE = "com.docker.swarm.node.id";
  private static final String SERVICE = "com.docker.swarm.service.id";
  private static final String TASK = "com.docker.swarm.task.id";

  private final ApiClient api;
  private final LogFlags style;
  private final int slotWidth;
  private final NameResolver names;
  private final Map<String, String> prefixes = new HashMap<>();

  /** By the details, which are the same in all lines of a task. */
  private final Map<String, String> heads = new HashMap<>();

  public LogLines(ApiClient api, LogFlags style, int slotWidth) {
    this.api = api;
    this.style = style;
    this.slotWidth = slotWidth;
    this.names = new NameResolver(api, style.noResolve);
  }

  /** Whether the response is the output of terminals: text without frames. */
  public static boolean isOfTerminal(UnixHttp.Answer answer) {
    return "application/vnd.docker.raw-stream".equals(answer.headers().get("content-type"));
  }

  /**
   * Returns the next line, or null at the end.
   *
   * @throws Failure if the daemon sends an error
   */
  public static FrameReader.@Nullable Frame next(FrameReader frames) throws IOException {
    FrameReader.Frame frame = frames.next();
    if (frame != null && frame.stream() == ExecFrames.ERROR) {
      throw new Failure("error from daemon in stream: " + frame.text().strip());
    }
    return frame;
  }

  /**
   * @param line one line, with its line feed
   */
  public byte[] format(byte[] line) {
    String text = new String(line, StandardCharsets.ISO_8859_1);
    int parts = style.timestamps ? 3 : 2;
    String[] words = text.split(" ", parts);
    if (words.length < parts) {
      throw new Failure("invalid context in log message: " + text.strip());
    }
    String head = heads.computeIfAbsent(words[parts - 2], this::head);
    return ((style.timestamps ? words[0] + " " : "") + head + words[parts - 1])
        .getBytes(StandardCharsets.ISO_8859_1);
  }

  /** What is printed for a line's details. */
  private String head(String text) {
    Map<String, String> details = details(text);
    String name =
        PlainText.line(prefix(take(details, NODE), take(details, SERVICE), take(details, TASK)));
    return name + "    | " + (style.details ? HumanText.pairs(details, ",") + " " : "");
  }

  private static Map<String, String> details(String text) {
    Map<String, String> map = new TreeMap<>();
    for (String pair : text.split(",", -1)) {
      int equals = pair.indexOf('=');
      if (equals > 0) {
        map.put(decode(pair.substring(0, equals)), decode(pair.substring(equals + 1)));
      }
    }
    return map;
  }

  private static String decode(String text) {
    try {
      return URLDecoder.decode(text, StandardCharsets.UTF_8);
    } catch (IllegalArgumentException e) {
      return text;
    }
  }

  private static String take(Map<String, String> details, String key) {
    String value = details.remove(key);
    if (value == null) {
      throw new Failure("missing %s in details: %s".formatted(key, details));
    }
    return value;
  }

  private String prefix(String node, String service, String task) {
    return prefixes.computeIfAbsent(
        task,
        id -> {
          // A slow reader may get to a task's lines after the task was deleted.
          JsonNode found = api.find(Paths.TASKS, id, "");
          String slot = found == null ? "?" : String.valueOf(found.path("Slot").asLong());
          String name = names.service(service) + "." + slot;
          if (!style.noTaskIds) {
            name += "." + (style.noTrunc ? id : HumanText.shortId(id));
          }
          return name + "@" + names.node(node) + " ".repeat(Math.max(0, slotWidth - slot.length()));
        });
  }
}
