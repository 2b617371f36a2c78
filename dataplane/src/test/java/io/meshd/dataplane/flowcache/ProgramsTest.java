package io.meshd.dataplane.flowcache;

import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

@Tag("root")
class ProgramsTest {
  @Test
  void kernelAcceptsPrograms() throws Exception {
    new Programs(16, 16).close();
  }
}
