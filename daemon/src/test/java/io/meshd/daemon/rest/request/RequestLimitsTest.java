package io.meshd.daemon.rest.request;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.meshd.api.HostPermissions;
import io.meshd.daemon.rest.ApiOnSocket;
import java.io.IOException;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** Deep or repetitive input overflows no stack, and takes no exponential time. */
@Tag("slow")
final class RequestLimitsTest extends ApiOnSocket {
  private static String nested(int levels) {
    return "[".repeat(levels - 1) + "]".repeat(levels - 1);
  }

  @Test
  void refusesJsonNestedMoreThanHundredLevels() throws IOException {
    String secret = "{\"Name\":\"x\",\"Data\":\"eA==\",\"Other\":%s}";
    for (String path : List.of("/services/create", "/networks/create")) {
      var answer = call("POST", path, secret.formatted(nested(101)));
      assertEquals(400, answer.status(), path);
      assertTrue(answer.message().endsWith("nested more than 100 levels deep"), answer.text());
    }
    assertEquals(400, call("POST", "/secrets/create", secret.formatted(nested(101))).status());
    String filter = filters("{\"name\":%s}".formatted(nested(101)));
    assertEquals(400, call("GET", "/networks?" + filter, "").status());
    assertEquals(201, call("POST", "/secrets/create", secret.formatted(nested(100))).status());
  }

  @Test
  void repeatedPartsOverflowNoStack() throws IOException {
    assertEquals(400, call("GET", "/v9" + ".1".repeat(7000) + "/info", "").status());
    String until = filters("{\"until\":[\"%s\"]}".formatted("1s".repeat(7000)));
    assertEquals(200, call("POST", "/networks/prune?" + until, "").status());
  }

  @Test
  @Timeout(value = 120, threadMode = Timeout.ThreadMode.SEPARATE_THREAD)
  void devicePatternOfNodeDoesNotBacktrack() {
    HostPermissions node = new HostPermissions(List.of("/dev/" + "*a".repeat(30) + "b"), false);
    assertFalse(node.allows("/dev/" + "a".repeat(200)));
    assertTrue(node.allows("/dev/" + "a".repeat(200) + "b/0"));
  }
}
