package io.meshd.api;

import com.fasterxml.jackson.annotation.JsonProperty;
import java.util.List;

/**
 * The volumes and directories of a service whose data stays behind when a task moves to another
 * node.
 *
 * @param nodes the hostnames of the nodes on which its slots last ran
 * @param movable whether its placement allows such a move
 * @param moves those of the last week
 */
public record ServiceVolumes(
    @JsonProperty("Names") List<String> names,
    @JsonProperty("Nodes") List<String> nodes,
    @JsonProperty("Movable") boolean movable,
    @JsonProperty("Moves") List<Move> moves) {

  /** The slot left the host {@code from} at {@code at} (RFC 3339), and is on {@code to} now. */
  public record Move(
      @JsonProperty("Slot") long slot,
      @JsonProperty("From") String from,
      @JsonProperty("To") String to,
      @JsonProperty("At") String at) {}

  /** Such as "local volume data". */
  public String text() {
    if (names.stream().anyMatch(name -> name.startsWith("/"))) {
      return "mounts of " + String.join(", ", names);
    }
    return (names.size() == 1 ? "local volume " : "local volumes ") + String.join(", ", names);
  }

  public String text(String service, Move move) {
    String volumes = text().replaceAll("\\{\\{ *\\.Task\\.Slot *}}", Long.toString(move.slot));
    return "%s.%d has moved to %s, and what it wrote to its %s before %s is still on %s"
        .formatted(
            service, move.slot, move.to, volumes, move.at.replaceFirst("\\.\\d+", ""), move.from);
  }
}
