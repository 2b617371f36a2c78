package io.meshd.cli.traffic;

import com.fasterxml.jackson.core.JsonProcessingException;
import com.fasterxml.jackson.databind.JsonNode;
import io.meshd.api.Json;
import io.meshd.api.PlainText;
import io.meshd.api.Traffic;
import io.meshd.api.http.UnixHttp;
import io.meshd.cli.command.Session;
import io.meshd.cli.grammar.Failure;
import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStreamReader;
import java.nio.charset.StandardCharsets;
import java.util.function.Predicate;

/** Reads a response with one JSON document per line. Notes from nodes go to standard error. */
final class JsonLines {
  private JsonLines() {}

  /**
   * Reads until the response ends or the visitor returns false.
   *
   * @param visitor returns whether it wants more
   */
  static <T> void read(Session session, String path, Class<T> type, Predicate<T> visitor) {
    try (UnixHttp.Answer answer = session.api().open("GET", path, null, false);
        BufferedReader in =
            new BufferedReader(new InputStreamReader(answer.body(), StandardCharsets.UTF_8))) {
      boolean more = true;
      for (String line = in.readLine(); line != null && more; line = in.readLine()) {
        JsonNode document = Json.MAPPER.readTree(line);
        if (document.has("Note")) {
          Traffic.Note note = Json.MAPPER.treeToValue(document, Traffic.Note.class);
          session.err().println(PlainText.line(note.node() + ": " + note.note()));
        } else {
          more = visitor.test(Json.MAPPER.treeToValue(document, type));
        }
      }
    } catch (JsonProcessingException e) {
      throw new Failure("error reading response from daemon: " + e.getOriginalMessage());
    } catch (IOException e) {
      throw new Failure("incomplete response from daemon: " + e.getMessage());
    }
  }
}
