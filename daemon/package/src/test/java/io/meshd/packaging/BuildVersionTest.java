package io.meshd.packaging;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;
import static org.junit.jupiter.api.Assertions.fail;
import static org.junit.jupiter.api.Assumptions.assumeFalse;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.regex.Pattern;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Runs {@code build-version} in sources made for the test: a checkout, a clone, an archive, a bare
 * copy.
 */
class BuildVersionTest {
  private static final String VERSION = "0.3.0";

  /** Times of the first two commits. */
  private static final long FIRST = 1798145400; // 2026-12-24T20:50:00Z

  private static final long SECOND = FIRST + 600;

  @TempDir Path folder;

  @BeforeEach
  void checkOut() throws Exception {
    if (!succeeds("command -v git")) {
      assumeFalse(Boolean.getBoolean("meshd.noHistory"), "-Dmeshd.noHistory=true: git is missing");
      fail("this test needs git: install it, or pass -Dmeshd.noHistory=true to skip the test");
    }
    Path sources = Files.createDirectories(folder.resolve("first/daemon/package"));
    for (String file : new String[] {"build-version", "commit"}) {
      Files.copy(Path.of(file), sources.resolve(file));
    }
    Files.copy(Path.of("../../.gitattributes"), folder.resolve("first/.gitattributes"));
    sh("git init -q first");
    commit(FIRST);
  }

  private void commit(long time) throws Exception {
    sh(
        "date +%N >>first/file; cd first; git add .; GIT_COMMITTER_DATE=@"
            + time
            + " git commit -qm x");
  }

  @Test
  void laterCommitIsNewerForDpkg() throws Exception {
    String before = versionIn("first");
    assertTrue(Pattern.matches("0\\.3\\.0\\+20261224205000\\.[0-9a-f]{10}", before), before);
    commit(SECOND);
    String after = versionIn("first");
    assertOlder("0.1.0~snapshot+20991231000000.ffffffffff", before);
    assertOlder(before, after);
    assertOlder(after, version("first", "", "0.3.1"));
  }

  @Test
  void releasesWithTwoDigitsAreNewerForDpkg() throws Exception {
    String tenth = version("first", "", "0.10.0");
    assertOlder(version("first", "", "0.9.0"), tenth);
    assertOlder(tenth, version("first", "", "0.11.0"));
  }

  @Test
  void clonesAndArchivesOfOneCommitHaveSameVersion() throws Exception {
    sh("git clone -q first second; mkdir third; git -C first archive HEAD | tar -x -C third");
    assertEquals(versionIn("first"), versionIn("second"));
    assertEquals(versionIn("first"), versionIn("third"));
  }

  @Test
  void uncommittedChangesMarkVersion() throws Exception {
    String committed = versionIn("first");
    sh("echo more >>first/file");
    assertEquals(committed + ".modified", versionIn("first"));
    assertOlder(committed, versionIn("first"));
  }

  @Test
  void sourcesWithoutCommitUseSourceDateEpoch() throws Exception {
    sh("rm -rf first/.git");
    assertEquals(VERSION, versionIn("first"));
    assertEquals(
        VERSION + "+20261224210000", version("first", "SOURCE_DATE_EPOCH=" + SECOND, VERSION));
  }

  private String versionIn(String checkout) throws Exception {
    return version(checkout, "", VERSION);
  }

  private String version(String checkout, String variable, String project) throws Exception {
    return sh("%s %s/daemon/package/build-version %s".formatted(variable, checkout, project));
  }

  private void assertOlder(String older, String newer) throws Exception {
    assertTrue(
        succeeds("dpkg --compare-versions '%s' lt '%s'".formatted(older, newer)),
        older + " < " + newer);
  }

  private boolean succeeds(String script) throws Exception {
    return start(script).waitFor() == 0;
  }

  private String sh(String script) throws Exception {
    Process process = start(script);
    String out = new String(process.getInputStream().readAllBytes(), StandardCharsets.UTF_8);
    assertEquals(0, process.waitFor(), script + ": " + out);
    return out.strip();
  }

  private Process start(String script) throws IOException {
    ProcessBuilder builder =
        new ProcessBuilder("sh", "-ec", script)
            .directory(folder.toFile())
            .redirectErrorStream(true);
    builder.environment().keySet().removeIf(name -> name.startsWith("GIT_"));
    builder.environment().remove("SOURCE_DATE_EPOCH");
    builder.environment().put("GIT_CONFIG_GLOBAL", "/dev/null");
    for (String who : new String[] {"AUTHOR", "COMMITTER"}) {
      builder.environment().put("GIT_" + who + "_NAME", "test");
      builder.environment().put("GIT_" + who + "_EMAIL", "test@localhost");
    }
    return builder.start();
  }
}
