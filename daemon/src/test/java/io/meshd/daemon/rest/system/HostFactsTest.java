package io.meshd.daemon.rest.system;

import static org.junit.jupiter.api.Assertions.assertEquals;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class HostFactsTest {
  private static final String HOSTNAME = "proc/sys/kernel/hostname";
  private static final String MEMORY = "proc/meminfo";

  @TempDir Path root;

  @BeforeEach
  void writeFiles() throws IOException {
    Files.createDirectories(root.resolve("proc/sys/kernel"));
    Files.writeString(root.resolve(HOSTNAME), "old\n");
    Files.writeString(root.resolve(MEMORY), "MemTotal:  1 kB\n");
  }

  @Test
  void followsHostnameAndMemory() throws IOException {
    HostFacts host = new HostFacts("1", null, root);
    assertEquals("old", host.hostname());
    assertEquals(1024, host.memoryBytes());

    Files.writeString(root.resolve(HOSTNAME), "a\u001b b\n");
    Files.writeString(root.resolve(MEMORY), "MemTotal:  2 kB\n");

    assertEquals(1, host.renames());
    assertEquals("a\\u001b b", host.hostname());
    assertEquals(2048, host.memoryBytes());
  }

  @Test
  void configuredNameStays() throws IOException {
    HostFacts host = new HostFacts("1", "old", root);
    Files.writeString(root.resolve(HOSTNAME), "new\n");
    assertEquals("old", host.hostname());
  }

  @Test
  void emptyOrUnreadableValueKeepsTheLastOne() throws IOException {
    HostFacts host = new HostFacts("1", null, root);
    assertEquals("old", host.hostname());
    assertEquals(1024, host.memoryBytes());

    Files.writeString(root.resolve(HOSTNAME), "\n");
    assertEquals("old", host.hostname());
    Files.delete(root.resolve(HOSTNAME));
    Files.delete(root.resolve(MEMORY));

    assertEquals("old", host.hostname());
    assertEquals(0, host.renames());
    assertEquals(1024, host.memoryBytes());
  }
}
