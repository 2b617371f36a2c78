package io.meshd.dataplane.lb;

import io.meshd.dataplane.wire.TcpHeader;

/**
 * The state of a flow, derived from TCP flags. {@link FlowTable#isStaleReset} keeps late RSTs away.
 *
 * <pre>
 *  SYN from client -> SYN_SENT -> SYN+ACK -> SYN_RECEIVED -> ACK -> ESTABLISHED
 *  ESTABLISHED -> FIN from one end -> *_FIN (half closed) -> FIN from the other -> CLOSED
 *  any -> RST -> RESET
 *  UDP: UNREPLIED -> first answer -> ANSWERED -> another question -> REPLIED
 * </pre>
 *
 * A half-closed connection carries data one way for as long as that takes. CLOSED and RESET flows
 * are kept for retransmitted frames; a new SYN replaces them.
 *
 * <p>After the SYN+ACK, the switch may see segments in any order: they come to different loops, and
 * the eBPF fast path forwards data past them. So a FIN counts in SYN_RECEIVED too.
 *
 * <p>Idle flows stay for at least as long as behind a NAT: RFC 5382 section 5 for TCP, RFC 4787
 * section 4.3 for UDP.
 */
public enum FlowState {
  // Codes are stored in memory that outlives the process: append only.
  FREE(0, 0),
  SYN_SENT(1, 240),
  SYN_RECEIVED(2, 240),
  ESTABLISHED(3, 5 * 86_400),
  CLIENT_FIN(4, 86_400),
  BACKEND_FIN(5, 86_400),
  CLOSED(6, 240),
  RESET(7, 10),
  UNREPLIED(8, 120),
  REPLIED(9, 300),
  /** UDP: the client's first datagrams were answered, and it has sent no more since. */
  ANSWERED(10, 120);

  /**
   * Idle time of a single question and its answer on a well-known port. Clients of DNS and NTP send
   * nothing more, and their many flows would fill the table.
   */
  private static final int QUESTION_SECONDS = 30;

  private static final int WELL_KNOWN_PORTS = 1024;
  private static final FlowState[] BY_CODE = values();

  private final int code;
  private final int idleSeconds;

  FlowState(int code, int idleSeconds) {
    this.code = code;
    this.idleSeconds = idleSeconds;
  }

  int code() {
    return code;
  }

  /** Time without a frame after which a flow to this port of a service expires. */
  public int idleSeconds(int port) {
    boolean question = this == UNREPLIED || this == ANSWERED;
    return question && port < WELL_KNOWN_PORTS ? QUESTION_SECONDS : idleSeconds;
  }

  /** The state with this code; FREE for an unknown code. */
  static FlowState of(int code) {
    return code < BY_CODE.length ? BY_CODE[code] : FREE;
  }

  /** Whether the flow counts as load of its backend. */
  public boolean isOpen() {
    return this != FREE && this != CLOSED && this != RESET;
  }

  /** Whether frames change nothing, but for the one that ends the flow. */
  public boolean isSteady() {
    return this == ESTABLISHED || this == REPLIED;
  }

  /**
   * Whether another carrier may have the flow: its backend has accepted it, and nobody ended it.
   */
  public boolean mayBeCopied() {
    return this == SYN_RECEIVED || isSteady();
  }

  /** Whether the flow may be evicted from a full table: it has no answer yet, or has ended. */
  boolean isEvictable() {
    return switch (this) {
      case SYN_SENT, UNREPLIED, ANSWERED, CLOSED, RESET -> true;
      case FREE, SYN_RECEIVED, ESTABLISHED, CLIENT_FIN, BACKEND_FIN, REPLIED -> false;
    };
  }

  /** The state after a TCP segment with these flags. */
  public FlowState afterTcp(boolean fromClient, int flags) {
    if ((flags & TcpHeader.RST) != 0) {
      return this == CLOSED ? CLOSED : RESET;
    }
    boolean fin = (flags & TcpHeader.FIN) != 0;
    return switch (this) {
      case SYN_SENT ->
          !fromClient
                  && (flags & (TcpHeader.SYN | TcpHeader.ACK)) == (TcpHeader.SYN | TcpHeader.ACK)
              ? SYN_RECEIVED
              : SYN_SENT;
      case SYN_RECEIVED -> {
        if ((flags & TcpHeader.SYN) != 0) {
          yield SYN_RECEIVED;
        }
        if (fromClient) {
          yield fin ? CLIENT_FIN : ESTABLISHED;
        }
        yield fin ? BACKEND_FIN : SYN_RECEIVED;
      }
      case ESTABLISHED -> {
        if (!fin) {
          yield ESTABLISHED;
        }
        yield fromClient ? CLIENT_FIN : BACKEND_FIN;
      }
      case CLIENT_FIN -> fin && !fromClient ? CLOSED : CLIENT_FIN;
      case BACKEND_FIN -> fin && fromClient ? CLOSED : BACKEND_FIN;
      case FREE, CLOSED, RESET, UNREPLIED, REPLIED, ANSWERED -> this;
    };
  }

  /** The state after a UDP datagram. */
  public FlowState afterDatagram(boolean fromClient) {
    if (fromClient) {
      return this == ANSWERED ? REPLIED : this;
    }
    return this == UNREPLIED ? ANSWERED : this;
  }
}
