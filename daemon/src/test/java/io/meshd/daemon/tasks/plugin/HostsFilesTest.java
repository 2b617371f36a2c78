package io.meshd.daemon.tasks.plugin;

import static org.junit.jupiter.api.Assertions.assertEquals;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.List;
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
    files.joined(endpoint, List.of());
    Files.writeString(file, WRITTEN);
    files.correct("e");
    assertEquals(
        "127.0.0.1\tlocalhost\n::ffff:10.0.1.23\tother\n10.0.1.2\tbox\n", Files.readString(file));
    files.left(endpoint);
    assertEquals(WRITTEN, Files.readString(file));
  }

  @Test
  void hostnameIsOnTheFirstNetworkWhicheverJoinsFirst(@TempDir Path root) throws IOException {
    Path file = Files.createDirectories(root.resolve("containers/box")).resolve("hosts");
    Files.writeString(file, "127.0.0.1\tlocalhost\n");
    Files.writeString(file.resolveSibling("config.v2.json"), "t");
    HostsFiles files = new HostsFiles();
    files.setRoot(root);
    List<String> order = List.of("10.0.2.2", "10.0.1.2", "10.0.3.2");
    for (String address : order.reversed()) {
      var endpoint = new BoundEndpoint(address, "n", "o", null, "t", address, "", "", null, 0);
      files.joined(endpoint, order);
      Files.writeString(file, "::ffff:" + address + "\tbox\n", StandardOpenOption.APPEND);
      files.correct(address);
    }
    assertEquals(
        "127.0.0.1\tlocalhost\n10.0.2.2\tbox\n10.0.1.2\tbox\n10.0.3.2\tbox\n",
        Files.readString(file));
  }

  @Test
  void firstAddressLeadsWithoutACallAfterJoin(@TempDir Path root) throws IOException {
    String written = "127.0.0.1\tlocalhost\n10.0.2.2\tbox\n";
    for (String task : List.of("own", "other")) {
      Path container = Files.createDirectories(root.resolve("containers/" + task));
      Files.writeString(container.resolve("hosts"), written);
      Files.writeString(container.resolve("config.v2.json"), "{\"Name\":\"/web.1." + task + "\"}");
    }
    HostsFiles files = new HostsFiles();
    files.setRoot(root);
    files.joined(
        new BoundEndpoint("e", "n", "o", null, "own", "10.0.1.2", "", "", null, 0),
        List.of("10.0.1.2", "10.0.2.2"));
    assertEquals(
        "127.0.0.1\tlocalhost\n10.0.1.2\tbox\n10.0.2.2\tbox\n",
        Files.readString(root.resolve("containers/own/hosts")));
    assertEquals(written, Files.readString(root.resolve("containers/other/hosts")));
  }
}
