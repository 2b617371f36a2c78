package io.meshd.dataplane.lb;

import static io.meshd.dataplane.wire.TcpHeader.ACK;
import static io.meshd.dataplane.wire.TcpHeader.FIN;
import static io.meshd.dataplane.wire.TcpHeader.RST;
import static io.meshd.dataplane.wire.TcpHeader.SYN;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;

class FlowStateTest {

  @Test
  void connectionIsOpenUntilBothEndsCloseIt() {
    FlowState established = established();
    assertEquals(FlowState.ESTABLISHED, established);
    FlowState half = established.afterTcp(true, FIN | ACK);
    assertEquals(FlowState.CLIENT_FIN, half);
    assertEquals(half, half.afterTcp(false, ACK));
    assertEquals(half, half.afterTcp(true, FIN | ACK), "retransmission");
    assertTrue(half.isOpen());
    assertEquals(FlowState.CLOSED, half.afterTcp(false, FIN | ACK));
    FlowState other = established.afterTcp(false, FIN | ACK);
    assertEquals(FlowState.BACKEND_FIN, other);
    assertEquals(FlowState.CLOSED, other.afterTcp(true, FIN));
  }

  private record Segment(boolean fromClient, int flags) {}

  @Test
  void acceptedConnectionEndsInEveryOrderOfItsSegments() {
    Segment clientFin = new Segment(true, FIN | ACK);
    Segment backendFin = new Segment(false, FIN | ACK);
    for (List<Segment> end :
        List.of(
            List.of(clientFin, backendFin),
            List.of(clientFin, new Segment(false, RST)),
            List.of(backendFin, new Segment(true, RST)))) {
      List<Segment> segments = new ArrayList<>(end);
      segments.addAll(List.of(new Segment(true, SYN), new Segment(false, SYN | ACK)));
      segments.addAll(List.of(new Segment(true, ACK), new Segment(false, ACK)));
      assertEndsInEveryOrder(FlowState.SYN_RECEIVED, segments, "");
    }
  }

  private static void assertEndsInEveryOrder(FlowState state, List<Segment> left, String seen) {
    assertTrue(!left.isEmpty() || !state.isOpen(), state + " after" + seen);
    for (Segment next : left) {
      assertEndsInEveryOrder(
          state.afterTcp(next.fromClient, next.flags),
          left.stream().filter(other -> !other.equals(next)).toList(),
          seen + " " + next);
    }
  }

  @Test
  void onlyAResetResetsAConnection() {
    assertEquals(FlowState.RESET, established().afterTcp(false, RST));
    assertEquals(FlowState.RESET, FlowState.SYN_SENT.afterTcp(false, RST | ACK));
    assertEquals(FlowState.RESET, FlowState.RESET.afterTcp(true, ACK));
    assertEquals(FlowState.SYN_SENT, FlowState.SYN_SENT.afterTcp(true, SYN));
    assertEquals(FlowState.SYN_SENT, FlowState.SYN_SENT.afterTcp(false, ACK));
  }

  @Test
  void udpBecomesASessionWithTheSecondQuestion() {
    assertEquals(FlowState.UNREPLIED, FlowState.UNREPLIED.afterDatagram(true));
    assertEquals(FlowState.ANSWERED, FlowState.UNREPLIED.afterDatagram(false));
    assertEquals(FlowState.ANSWERED, FlowState.ANSWERED.afterDatagram(false), "second answer");
    assertEquals(FlowState.REPLIED, FlowState.ANSWERED.afterDatagram(true));
    assertEquals(FlowState.REPLIED, FlowState.REPLIED.afterDatagram(false));
    assertEquals(FlowState.REPLIED, FlowState.REPLIED.afterDatagram(true));
  }

  @Test
  void idleFlowsStayAsLongAsBehindANat() {
    for (FlowState state : FlowState.values()) {
      int least = // RFC 4787 REQ-5, RFC 5382 REQ-5
          switch (state) {
            case UNREPLIED, ANSWERED, REPLIED -> 2 * 60;
            case SYN_SENT, SYN_RECEIVED, CLOSED -> 4 * 60;
            case ESTABLISHED, CLIENT_FIN, BACKEND_FIN -> 124 * 60;
            case FREE, RESET -> 0;
          };
      assertTrue(state.idleSeconds(8125) >= least, state.name());
    }
    assertEquals(30, FlowState.ANSWERED.idleSeconds(53), "REQ-5a: a DNS question");
    assertEquals(300, FlowState.REPLIED.idleSeconds(53));
  }

  @Test
  void codesEqualOrdinals() {
    for (FlowState state : FlowState.values()) {
      assertEquals(state, FlowState.of(state.code()));
    }
    assertEquals(FlowState.FREE, FlowState.of(200));
  }

  private static FlowState established() {
    return FlowState.SYN_SENT.afterTcp(false, SYN | ACK).afterTcp(true, ACK);
  }
}
