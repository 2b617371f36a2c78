package io.meshd.api;

import com.fasterxml.jackson.annotation.JsonProperty;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The volumes and directories of a service whose data stays behind when a task moves to another
 * node.
 *
 * @param nodes the hostnames of the nodes on which its slots last ran
 * @param movable whether its placement allows such a move
 * @param moves those of the last week that have left data behind
 * @param held the slots that wait for their node rather than move; null from a leader below the
 *     {@link VersionFloor}
 * @param newlyHeld whether the previous spec, if there is one, held none
 * @param onlyFiles whether nothing but writable files holds its slots
 */
public record ServiceVolumes(
    @JsonProperty("Names") List<String> names,
    @JsonProperty("Nodes") List<String> nodes,
    @JsonProperty("Movable") boolean movable,
    @JsonProperty("Moves") List<Move> moves,
    @JsonProperty("Held") @Nullable List<Held> held,
    @JsonProperty("NewlyHeld") boolean newlyHeld,
    @JsonProperty("OnlyFiles") boolean onlyFiles) {

  /** What to do about {@link #onlyFiles}. */
  public static final String READ_ONLY_ADVICE =
      "if it only reads there, add :ro to the mount, so that it can fail over";

  /** Says that only files hold the service. */
  public String fileHold(String service) {
    return "%s is held on %s only because it may write to the %s"
        .formatted(service, holders(), text());
  }

  /** A slot with data of its own, and the hostname and the ID of the node that has it. */
  public record Held(
      @JsonProperty("Slot") long slot,
      @JsonProperty("Node") String node,
      @JsonProperty("NodeID") String nodeId) {}

  public List<Held> heldSlots() {
    return held == null ? List.of() : held;
  }

  /** The hostnames of the nodes with held slots, such as "n1, n2". */
  public String holders() {
    return String.join(", ", heldSlots().stream().map(Held::node).distinct().sorted().toList());
  }

  /** The slot left the host {@code from} at {@code at} (RFC 3339), and is on {@code to} now. */
  public record Move(
      @JsonProperty("Slot") long slot,
      @JsonProperty("From") String from,
      @JsonProperty("To") String to,
      @JsonProperty("At") String at) {}

  /** Such as "local volume data". */
  public String text() {
    return onlyFiles ? textOfFiles(names) : text(names);
  }

  /** Such as "file /srv/app.db". */
  public static String textOfFiles(List<String> names) {
    return (names.size() == 1 ? "file " : "files ") + String.join(", ", names);
  }

  /** The same for the names of any volumes and directories. */
  public static String text(List<String> names) {
    if (names.stream().anyMatch(name -> name.startsWith("/"))) {
      return (names.size() == 1 ? "directory " : "data in ") + String.join(", ", names);
    }
    return (names.size() == 1 ? "local volume " : "local volumes ") + String.join(", ", names);
  }

  /** The same with the slot's number in the names. */
  public String text(long slot) {
    return text().replaceAll("\\{\\{ *\\.Task\\.Slot *}}", Long.toString(slot));
  }

  public String text(String service, Move move) {
    String volumes = text(move.slot);
    return "%s.%d has moved to %s, and what it wrote to its %s before %s is still on %s"
        .formatted(
            service, move.slot, move.to, volumes, move.at.replaceFirst("\\.\\d+", ""), move.from);
  }
}
