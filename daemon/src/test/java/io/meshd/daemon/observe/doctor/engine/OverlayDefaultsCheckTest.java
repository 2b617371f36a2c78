package io.meshd.daemon.observe.doctor.engine;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.meshd.api.Json;
import io.meshd.daemon.observe.doctor.check.Notes;
import io.meshd.daemon.state.NetworkRecord;
import java.io.IOException;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;

class OverlayDefaultsCheckTest {
  private static final String BOTH =
      """
      {"default-network-opts": {"overlay": {"encrypted": "", "com.docker.network.driver.mtu": "1360"}}}
      """;

  @Test
  void reportsEachDefaultThatNetworkLacks() throws IOException {
    assertEquals(
        List.of(
            "create the network again with `--opt encrypted`",
            "for a fixed MTU, create the network again with"
                + " `--opt com.docker.network.driver.mtu=1360`"),
        fixes(BOTH, Map.of()));
  }

  @Test
  void acceptsOwnOptionsAndDefaultsOfOtherDrivers() throws IOException {
    assertEquals(List.of(), fixes(BOTH, Map.of("encrypted", "", NetworkRecord.MTU_OPTION, "9000")));
    assertEquals(List.of(), fixes(BOTH.replace("overlay", "bridge"), Map.of()));
    assertEquals(List.of(), fixes("", Map.of()));
  }

  private static List<String> fixes(String config, Map<String, String> options) throws IOException {
    Notes notes = new Notes("n1", "engine");
    OverlayDefaultsCheck.judge(Json.MAPPER.readTree(config), "front", options, notes);
    return notes.findings().stream().map(finding -> String.valueOf(finding.fix())).toList();
  }
}
