package io.meshd.api.settings;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.meshd.api.Services;
import io.meshd.api.SpecOutline;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class DrainTimeoutTest {
  @ParameterizedTest
  @CsvSource({
    "other, 1h, 0, 0",
    "other, 1h, 3, 3",
    "other, 1h, 600, 10",
    "io.meshd.drain-timeout, 5m, 3, 300",
    "io.meshd.drain-timeout, 0, 600, 0",
    "IO.meshd.Drain-Timeout, 1M 30s, 600, 90",
    "io.meshd.drain-timeout, soon, 600, 10"
  })
  void isGracePeriodUpToTenSecondsUnlessLabelSetsIt(
      String key, String value, long graceSeconds, long seconds) {
    Services.TaskSpec task = SpecOutline.ofNames(null, List.of());
    var spec =
        new Services.ServiceSpec("web", Map.of(key, value), task, null, null, null, null, null);
    assertEquals(
        Duration.ofSeconds(seconds), DrainTimeout.of(spec, Duration.ofSeconds(graceSeconds)));
  }
}
