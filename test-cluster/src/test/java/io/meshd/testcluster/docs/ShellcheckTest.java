package io.meshd.testcluster.docs;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import io.meshd.testcluster.harness.CommandResult;
import java.io.BufferedReader;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;

/** Runs shellcheck on the shell scripts that were added after commit cbce2524. */
final class ShellcheckTest {
  private static final String LAST_UNCHECKED = "cbce2524";

  @Test
  void newScriptsPassShellcheck() throws Exception {
    CommandResult added =
        run("git diff --name-only --find-renames --diff-filter=A " + LAST_UNCHECKED);
    assumeTrue(added.ok(), "the git history is needed to tell new scripts: " + added.out());
    List<String> files = new ArrayList<>(added.out().lines().toList());
    files.addAll(run("git ls-files --others --exclude-standard").orFail().lines().toList());
    List<String> scripts = new ArrayList<>();
    for (String file : files) {
      if (isShellScript(DocPages.ROOT.resolve(file))) {
        scripts.add(file);
      }
    }
    assertTrue(scripts.contains("test-cluster/lib/bench-state"), scripts::toString);

    CommandResult checked =
        run(
            "shellcheck --external-sources --source-path=SCRIPTDIR \"$@\"",
            scripts.toArray(String[]::new));

    assertEquals(0, checked.exitCode(), checked.out());
  }

  private static boolean isShellScript(Path file) throws IOException {
    if (!Files.isRegularFile(file)) {
      return false;
    }
    try (BufferedReader reader = Files.newBufferedReader(file, ISO_8859_1)) {
      return file.toString().endsWith(".sh")
          || String.valueOf(reader.readLine()).matches("#!.*\\b(ba|da)?sh\\b.*");
    }
  }

  private static CommandResult run(String script, String... arguments) throws Exception {
    List<String> command = new ArrayList<>(List.of("sh", "-c", script, "sh"));
    command.addAll(List.of(arguments));
    Process process =
        new ProcessBuilder(command)
            .directory(DocPages.ROOT.toFile())
            .redirectErrorStream(true)
            .start();
    String output = process.inputReader().readAllAsString();
    return new CommandResult(script, process.waitFor(), output, "");
  }
}
