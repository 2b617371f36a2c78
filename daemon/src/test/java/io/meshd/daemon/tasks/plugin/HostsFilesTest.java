package io.meshd.daemon.tasks.plugin;

import static org.junit.jupiter.api.Assertions.assertEquals;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class HostsFilesTest {
  /** As Engine 28 writes it; the second line is from {@code --add-host}. */
  private static final String WRITTEN =
      "127.0.0.1\tlocalhost\n::ffff:10.0.1.23\tother\n::ffff:10.0.1.2\tbox\n";

  @Test
  void mappedAddressIsPlainWhileTheEndpointIsJoined(@TempDir Path root) throws IOException {
    Path file = Files.createDirectories(root.resolve("containers/box")).resolve("hosts");
    Files.createDirectory(root.resolve("containers/never-started"));
    var endpoint = new BoundEndpoint("e", "n", "o", "e1", null, "10.0.1.2", "", "", null, 0);
    HostsFiles files = new HostsFiles();
    files.setRoot(root);
    files.joined(endpoint);
    Files.writeString(file, WRITTEN);
    files.correct("e");
    assertEquals(
        "127.0.0.1\tlocalhost\n::ffff:10.0.1.23\tother\n10.0.1.2\tbox\n", Files.readString(file));
    files.left(endpoint);
    assertEquals(WRITTEN, Files.readString(file));
  }
}
