package io.meshd.gossip.wire;

import io.meshd.gossip.wire.Message.Versions;
import io.meshd.gossip.wire.WireException.Reason;
import java.util.List;

/**
 * The full state of a node, exchanged over TCP.
 *
 * @param join whether the sender is joining
 * @param userState application data, at most {@link StreamCodec#MAX_USER_BYTES}
 */
public record PushPull(boolean join, List<NodeState> nodes, Bytes userState) {

  /** State of a member, with its number on the wire; append only. */
  public enum Liveness {
    ALIVE(0),
    SUSPECT(1),
    DEAD(2),
    LEFT(3);

    private final int code;

    Liveness(int code) {
      this.code = code;
    }

    int code() {
      return code;
    }

    static Liveness of(long code) throws WireException {
      for (Liveness state : values()) {
        if (state.code == code) {
          return state;
        }
      }
      throw new WireException(Reason.BAD_FIELD, "unknown member state " + code);
    }
  }

  /** A member as the sender sees it. */
  public record NodeState(
      String name,
      Bytes address,
      int port,
      Bytes meta,
      long incarnation,
      Liveness state,
      Versions versions) {
    /** Returns the message that announces the member as alive. */
    public Message.Alive toAlive() {
      return new Message.Alive(incarnation, name, address, port, meta, versions);
    }
  }
}
