package io.meshd.testcluster.docs;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.meshd.packaging.DocPages;
import io.meshd.packaging.DocPages.Block;
import io.meshd.packaging.DocPages.Step;
import io.meshd.testcluster.harness.Cluster;
import io.meshd.testcluster.harness.CommandResult;
import io.meshd.testcluster.harness.CommandWait;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;

/** The recipes' files in a directory that all nodes see. There, curl trusts {@code trusted.crt}. */
record RecipeDirectory(Cluster cluster) {
  static final String PAGE = "docs/reference/RECIPES.md";

  Path path() {
    return cluster.state().resolve("recipes");
  }

  void saveFiles() throws IOException {
    Files.createDirectories(path());
    for (Block block : DocPages.blocks(PAGE)) {
      String first = block.lines().getFirst();
      if (first.matches("# [\\w.]+")) {
        Files.write(path().resolve(first.substring(2)), block.lines());
      }
    }
  }

  /** Types the block that deploys this stack file, and waits for the output that it shows. */
  void deploy(String file) {
    Block commands =
        DocPages.blocks(PAGE).stream()
            .filter(block -> String.join("\n", block.lines()).contains("deploy -c " + file))
            .findFirst()
            .orElseThrow();
    for (Step step : DocPages.steps(commands)) {
      if (step.answer().isEmpty()) {
        run(step.node(), step.command()).orFail();
      } else {
        awaitOutput(step.node(), step.command(), String.join("\n", step.answer()));
      }
    }
  }

  void awaitOutput(String node, String script, String expected) {
    CommandWait.await(script)
        .untilAsserted(() -> assertEquals(expected, run(node, script).orFail()));
  }

  CommandResult run(String node, String script) {
    String setup = "cd \"$0\"; export CURL_CA_BUNDLE=trusted.crt no_proxy='*'; ";
    return cluster.run(node, "sh", "-c", setup + script, path().toString());
  }
}
