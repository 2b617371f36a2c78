package io.meshd.cli.stack.compose;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.MappingIterator;
import io.meshd.api.Json;
import io.meshd.api.PlainText;
import io.meshd.api.http.UnixHttp;
import io.meshd.cli.grammar.Failure;
import io.meshd.cli.http.ApiClient;
import java.io.IOException;
import java.time.Duration;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.FutureTask;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;

/** Pulls an image into the Engine of the manager that meshctl calls. A digest moves no tag. */
record ImagePull(ApiClient api, ImageName image, Map<String, String> login) {
  /** Returns the error if the pull fails. */
  Optional<String> run(Duration limit) throws TimeoutException {
    FutureTask<Optional<String>> pull = new FutureTask<>(this::pull);
    Thread.ofVirtual().name("image-pull").start(pull);
    try {
      return pull.get(limit.toNanos(), TimeUnit.NANOSECONDS);
    } catch (ExecutionException e) {
      return Optional.of(
          e.getCause() instanceof Failure failure ? failure.text() : String.valueOf(e.getCause()));
    } catch (InterruptedException _) {
      Thread.currentThread().interrupt();
      throw new Failure("interrupted");
    } finally {
      pull.cancel(true); // closes the connection, which stops the Engine's pull
    }
  }

  private Optional<String> pull() throws IOException {
    String path =
        "/images/create?fromImage=%s&tag=%s"
            .formatted(
                ApiClient.encode(image.repository()),
                ApiClient.encode(
                    image.hasDigest()
                        ? image.text().substring(image.text().indexOf('@') + 1)
                        : image.tag()));
    try (UnixHttp.Answer answer = api.open("POST", path, login);
        MappingIterator<JsonNode> lines =
            Json.MAPPER.readerFor(JsonNode.class).readValues(answer.body())) {
      while (lines.hasNextValue()) {
        JsonNode error = lines.nextValue().at("/errorDetail/message");
        if (!error.isMissingNode()) {
          return Optional.of(PlainText.line(error.asText()));
        }
      }
      return Optional.empty();
    }
  }
}
