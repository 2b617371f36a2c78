package io.meshd.cli;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.meshd.api.Paths;
import java.io.IOException;
import org.junit.jupiter.api.Test;

final class DroppedFramesTest {
  @Test
  void denialsComeFirstAndRoutineMessagesNeedAll() throws IOException {
    try (RecordedDaemon daemon = new RecordedDaemon()) {
      daemon.answer(
          "GET " + Paths.DROPS,
          200,
          drop(1, "no_ipv6", "ff02::2")
              + drop(2, "no_ipv6", "fd00::2")
              + drop(3, "policy_denied", "10.0.1.2")
              + drop(4, "multicast_listener", "ff02::16")
              + drop(5, "not_allowed", ""));
      assertEquals(
          new Run("3\n5\n2\n", "", 0),
          Run.of(daemon.host(), "flows", "--dropped", "--format", "{{.Frames}}"));
      assertEquals(
          new Run("3\n5\n1\n2\n4\n", "", 0),
          Run.of(daemon.host(), "flows", "--dropped", "--all", "--format", "{{.Frames}}"));
    }
  }

  private static String drop(int number, String reason, String to) {
    return """
    {"Node":"n1","UnixMicros":%1$d,"Count":%1$d,"Reason":"%2$s","Meaning":"",\
    "Packet":{"Protocol":"udp","Detail":"","Length":0,\
    "Source":{"Address":"::","Port":1},"Destination":{"Address":"%3$s","Port":2}}}
    """
        .formatted(number, reason, to);
  }
}
