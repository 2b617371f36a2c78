package io.meshd.daemon.observe.traffic;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.meshd.api.Traffic.End;
import io.meshd.dataplane.Ipv4Address;
import io.meshd.dataplane.VirtualFlow;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class FlowLinesTest {
  /** The table keeps a closed connection for four minutes. */
  @ParameterizedTest
  @CsvSource({
    "established, true, 3600, true, true",
    "closed, false, 0, false, true",
    "closed, false, 60, false, false",
  })
  void endedFlowsLeaveRoomForOpenOnes(
      String state, boolean open, int idleSeconds, boolean listed, boolean followed) {
    Ipv4Address address = Ipv4Address.parse("10.0.1.2");
    VirtualFlow flow =
        new VirtualFlow(
            1,
            4097,
            6,
            address,
            address,
            40_000,
            address,
            80,
            address,
            state,
            open,
            true,
            9000,
            idleSeconds);
    assertEquals(listed, FlowLines.isShown(flow, false));
    assertEquals(followed, FlowLines.isShown(flow, true));
  }

  @ParameterizedTest
  @CsvSource({"8080, ''", "10.0.0.1:8080, 10.0.0.1", "[fd00::1]:8080, fd00::1"})
  void addressOfPublishedPortHasNoBrackets(String port, String address) {
    assertEquals(new End("web", address, 8080), FlowLines.published("web", port));
  }
}
