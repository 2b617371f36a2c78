package io.meshd.api;

import com.fasterxml.jackson.core.JsonFactory;
import com.fasterxml.jackson.core.JsonProcessingException;
import com.fasterxml.jackson.core.StreamReadConstraints;

/** The limit of all JSON from outside, which is walked by recursion after parsing. */
public final class JsonLimits {
  /** Docker's deepest objects have about ten levels. */
  public static final int MAX_DEPTH = 100;

  private JsonLimits() {}

  /** A new factory of parsers that enforce the limit. Does not load {@link Json#MAPPER}. */
  public static JsonFactory factory() {
    return new JsonFactory()
        .setStreamReadConstraints(
            StreamReadConstraints.builder().maxNestingDepth(MAX_DEPTH).build());
  }

  /** The cause of an error in one line, without the names of Jackson's settings. */
  public static String reason(JsonProcessingException error) {
    String message = String.valueOf(error.getOriginalMessage());
    return message.startsWith("Document nesting depth")
        ? "nested more than " + MAX_DEPTH + " levels deep"
        : message.lines().findFirst().orElse("");
  }
}
