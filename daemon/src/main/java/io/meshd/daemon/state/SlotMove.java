package io.meshd.daemon.state;

import java.util.List;

/**
 * An operator's request to move a slot to another node, from its beginning until the leader has
 * acted on its end. While it exists, the leader stops the slot's task and starts no other.
 *
 * <p>A move with a copy begins as {@link Phase#COPYING}, and stays so until a command ends it. A
 * move without one begins as {@link Phase#DONE}.
 *
 * @param id random; it marks the copies that this move has made on the target
 * @param from the ID of the node with the slot's data; empty if it has none
 * @param to the ID of the target
 * @param volumes the names of the volumes to copy, without templates; empty for no copy
 * @param at when the move began, RFC 3339
 */
public record SlotMove(
    String id, String from, String to, List<String> volumes, Phase phase, String at) {

  /** How far a move has come. */
  public enum Phase {
    /** The target has no copy yet, or a partial one. */
    COPYING,
    /** The slot belongs on the target, as soon as its task has been told to stop. */
    DONE,
    /** The slot stays where it was, and what the target has counts as an old copy. */
    CANCELLED
  }

  public SlotMove in(Phase other) {
    return new SlotMove(id, from, to, volumes, other, at);
  }
}
