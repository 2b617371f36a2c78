package io.meshd.cli;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.io.IOException;
import org.junit.jupiter.api.Test;

final class DoctorTableTest {
  @Test
  void showsEqualFindingsOfAllNodesOnOneLine() throws IOException {
    try (RecordedDaemon daemon = new RecordedDaemon()) {
      daemon.answer(
          "GET /mesh/v1/doctor",
          200,
          """
          {"Nodes": ["n1", "n2", "n3"], "Findings": [
           {"Node": "n1", "Check": "servers", "Result": "warning", "Code": "server_not_listening",
            "Subject": "service/web", "Count": 1000, "Text": "task 1 is deaf", "Mend": "listen"},
           {"Node": "n1", "Check": "disk", "Result": "error", "Code": "of_a_later_version",
            "Subject": "node/n1", "Count": 1, "Text": "full"},
           {"Node": "n2", "Check": "servers", "Result": "warning", "Code": "server_not_listening",
            "Subject": "service/web", "Count": 1000, "Text": "task 2 is deaf", "Mend": "listen"},
           {"Node": "n2", "Check": "disk", "Result": "error", "Code": "of_a_later_version",
            "Subject": "node/n2", "Count": 1, "Text": "full"},
           {"Node": "n3", "Check": "log", "Result": "note", "Text": "from 0.4"}]}
          """);

      Run run = Run.of(daemon.host(), "doctor");

      assertEquals(1, run.code(), run.err());
      assertEquals(
          """
          NODE      CHECK     RESULT    WHAT
          n1,n2     disk      error     full
          n1,n2     servers   warning   task 1 is deaf (and 1999 more like it)
                                        fix: listen
          n3        log       note      from 0.4

          1 error, 1 warning; 3 nodes examined, 1 note
          """,
          run.out());
    }
  }

  @Test
  void listsCodesWithoutDaemon() {
    Run run = Run.of("unix:///nonexistent", "doctor", "--codes");

    assertEquals(0, run.code(), run.err());
    assertTrue(run.out().matches("(?s)CODE +MEANING\n.*\ndisk_full +The data .*"), run.out());
  }

  @Test
  void examinesThisNodeAndFailsWithoutLeader() throws IOException {
    try (RecordedDaemon daemon = new RecordedDaemon()) {
      daemon.answer("GET /mesh/v1/doctor", 503, "{\"message\":\"no leader\"}");
      daemon.answer("GET /mesh/v1/local/doctor", 200, "{\"Nodes\":[\"n1\"],\"Findings\":[]}");

      Run run = Run.of(daemon.host(), "doctor");

      assertEquals(1, run.code());
      assertTrue(run.err().contains("no leader"), run.err());
      assertTrue(run.out().contains("1 node examined"), run.out());
    }
  }
}
