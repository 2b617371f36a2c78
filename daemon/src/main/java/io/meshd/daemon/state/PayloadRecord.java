package io.meshd.daemon.state;

import com.fasterxml.jackson.annotation.JsonInclude;
import java.util.Map;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * A secret or config without its content, which is in the {@link PayloadStore}.
 *
 * @param template template language of the content, or null for plain content
 * @param parts number of parts of the content
 * @param missing number of parts not yet received; the payload is invisible until this is 0
 * @param successor ID of the payload that has taken over the name, or null. A superseded payload is
 *     found only by its ID, and is removed when nothing uses it
 */
public record PayloadRecord(
    String id,
    long version,
    String createdAt,
    String updatedAt,
    PayloadKind kind,
    String name,
    Map<String, String> labels,
    @Nullable String template,
    int parts,
    int missing,
    @JsonInclude(JsonInclude.Include.NON_NULL) @Nullable String successor) {

  private static final Pattern NAME = Pattern.compile("[a-zA-Z0-9](?:[a-zA-Z0-9-_.]*[a-zA-Z0-9])?");

  private static final int MAX_NAME_LENGTH = 64;

  /** Why a name is invalid, in Swarm's words (swarmkit manager/controlapi/common.go), or null. */
  public static @Nullable String refusal(String name) {
    if (name.isEmpty()) {
      return "name must be provided";
    }
    return name.length() > MAX_NAME_LENGTH || !NAME.matcher(name).matches()
        ? "invalid name, only 64 [a-zA-Z0-9-_.] characters allowed, and the start and end character"
            + " must be [a-zA-Z0-9]"
        : null;
  }

  public boolean complete() {
    return missing == 0;
  }

  public PayloadRecord with(
      Map<String, String> newLabels, int stillMissing, long newVersion, String at) {
    return new PayloadRecord(
        id,
        newVersion,
        createdAt,
        at,
        kind,
        name,
        newLabels,
        template,
        parts,
        stillMissing,
        successor);
  }

  /** Whether lists show it, and its name finds it. */
  public boolean holdsName() {
    return complete() && successor == null;
  }

  public PayloadRecord supersededBy(String other) {
    return new PayloadRecord(
        id, version, createdAt, updatedAt, kind, name, labels, template, parts, missing, other);
  }
}
