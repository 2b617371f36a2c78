package io.meshd.api;

import com.fasterxml.jackson.annotation.JsonInclude;
import com.fasterxml.jackson.annotation.JsonProperty;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** The JSON of {@code meshctl service move}. A slot is {@code SERVICE[.SLOT]} in the paths. */
public final class Moves {
  /** The HTTP status of a move that has not begun, because its target is pulling the image. */
  public static final int PULLING = 425;

  private Moves() {}

  /**
   * @param node the target's hostname or ID
   * @param all whether a move without a copy takes along the slots that share a source
   */
  @JsonInclude(JsonInclude.Include.NON_NULL)
  public record Request(
      @JsonProperty("Node") @Nullable String node,
      @JsonProperty("NoCopy") @Nullable Boolean noCopy,
      @JsonProperty("All") @Nullable Boolean all) {}

  /**
   * A move that has begun, or was cancelled.
   *
   * @param name {@code SERVICE.SLOT}
   * @param fromId empty if the slot had no data; {@code from} and {@code to} are hostnames
   * @param volumes those to copy; empty if nothing is left to do
   * @param warning what could not be checked, or what a cancelled move has left behind
   * @param notes what the user needs to know once the move is done
   * @param others the moves that {@link Request#all} has begun beside this one
   */
  @JsonInclude(JsonInclude.Include.NON_NULL)
  public record Move(
      @JsonProperty("ID") String id,
      @JsonProperty("ServiceID") String serviceId,
      @JsonProperty("Slot") long slot,
      @JsonProperty("Name") String name,
      @JsonProperty("FromID") String fromId,
      @JsonProperty("From") String from,
      @JsonProperty("ToID") String toId,
      @JsonProperty("To") String to,
      @JsonProperty("Volumes") List<String> volumes,
      @JsonProperty("Warning") @Nullable String warning,
      @JsonProperty("Notes") @Nullable List<String> notes,
      @JsonProperty("Others") @Nullable List<Move> others) {}

  /** What a copy is doing. The last two end it. */
  public enum Step {
    /** Another copy of the same move has not ended yet. */
    WAITING,
    COPYING,
    CHECKING,
    DONE,
    FAILED
  }

  /**
   * A line of a copy's progress.
   *
   * @param bytes of the volume's archive, in this step
   * @param error empty unless the copy has failed
   */
  public record Report(
      @JsonProperty("Step") Step step,
      @JsonProperty("Volume") String volume,
      @JsonProperty("Bytes") long bytes,
      @JsonProperty("Error") String error) {
    public static final Report DONE = new Report(Step.DONE, "", 0, "");

    public static Report failed(String error) {
      return new Report(Step.FAILED, "", 0, error);
    }
  }

  /** The command that removes the copies that a move has superseded. */
  public static String removal(String node, List<String> volumes) {
    return "meshctl volume rm --node %s %s".formatted(node, String.join(" ", volumes));
  }
}
