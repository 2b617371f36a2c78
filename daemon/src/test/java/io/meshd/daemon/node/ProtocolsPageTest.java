package io.meshd.daemon.node;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.meshd.api.Access;
import io.meshd.api.Paths;
import io.meshd.daemon.http.Handler;
import io.meshd.daemon.http.Routes;
import io.meshd.daemon.node.config.ConfigReader;
import io.meshd.daemon.node.config.MeshdConfig;
import io.meshd.daemon.observe.dashboard.DashboardRoutes;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.TreeSet;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Compares the calls in docs/development/PROTOCOLS.md with the routes that a node has. */
class ProtocolsPageTest {
  private static final Pattern ROW =
      Pattern.compile("\\| `([A-Z]+ /mesh/v1\\S*)` \\| ([^|]+) \\|.*");

  @TempDir Path folder;

  @Test
  void pageListsEveryMeshCallWithItsListeners() throws Exception {
    TreeSet<String> served = new TreeSet<>();
    Routes recording =
        new Routes() {
          @Override
          public void add(Access access, String method, String pattern, Handler handler) {
            if (pattern.startsWith(Paths.MESH)) {
              served.add(method + " " + pattern + " at " + words(access));
            }
          }

          @Override
          public void addFallback(Handler handler) {}
        };
    MeshdConfig config =
        new ConfigReader()
            .read("--config=/dev/null", "--data-dir=" + folder, "--run-dir=" + folder);
    try (Node node = new Node(config)) {
      node.api().addRoutes(recording);
      DashboardRoutes.addNoneToSocket(recording);
    }
    String listed =
        Files.readAllLines(Path.of("../docs/development/PROTOCOLS.md")).stream()
            .map(ROW::matcher)
            .filter(Matcher::matches)
            .map(row -> row.group(1) + " at " + row.group(2))
            .sorted()
            .collect(Collectors.joining("\n"));
    assertEquals(String.join("\n", served), listed);
  }

  private static String words(Routes.Access access) {
    return switch (access) {
      case LOCAL -> "socket";
      case LOCAL_AND_NODES -> "socket, nodes";
      case NODES -> "nodes";
      case MANAGERS -> "managers";
      case ANYONE -> "joining";
    };
  }
}
