package io.meshd.cli;

import static org.junit.jupiter.api.Assertions.assertEquals;

import java.io.IOException;
import org.junit.jupiter.api.Test;

final class SchedulingErrorTest {
  @Test
  void servicePsSaysWhyTasksAreMissing() throws IOException {
    try (RecordedDaemon daemon = new RecordedDaemon()) {
      daemon.answer(
          "GET /services",
          200,
          "[{\"ID\":\"s1\",\"Spec\":{\"Name\":\"web\"},\"SchedulingError\":\"no space\"}]");
      daemon.answer("GET /tasks", 200, "[]");
      Run run = Run.of(daemon.host(), "service", "ps", "-q", "web");
      assertEquals(new Run("", "WARNING: service web: no space\n", 0), run);
    }
  }
}
