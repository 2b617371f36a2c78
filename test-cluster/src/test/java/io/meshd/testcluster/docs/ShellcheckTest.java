package io.meshd.testcluster.docs;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.meshd.packaging.DocPages;
import io.meshd.testcluster.harness.CommandResult;
import java.io.BufferedReader;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Runs shellcheck on all shell scripts except the old ones in a list, which may only shrink. */
@Tag("core")
final class ShellcheckTest {
  private static final Path EXEMPT = Path.of("src/test/resources/shellcheck-exempt.txt");

  @Test
  void newScriptsPassShellcheck() throws Exception {
    String find =
        "find . -type d \\( -name target -o -name .git -o -name .run \\) -prune -o -type f -printf '%P\\n'";
    List<String> files = new ArrayList<>(run(find).orFail().lines().toList());
    for (String exempt : Files.readAllLines(EXEMPT)) {
      assertTrue(files.remove(exempt), exempt + " does not exist: remove it from " + EXEMPT);
    }
    List<String> scripts = new ArrayList<>();
    for (String file : files) {
      if (isShellScript(DocPages.ROOT.resolve(file))) {
        scripts.add(file);
      }
    }
    assertTrue(scripts.contains("test-cluster/benchmarks/state"), scripts::toString);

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
