package io.meshd.cli.grammar;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;

import java.io.IOException;
import java.nio.charset.MalformedInputException;
import java.nio.charset.StandardCharsets;
import java.nio.file.AccessDeniedException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

final class EnvSpecTest {
  @TempDir private Path folder;

  private static String error(Path file) {
    return assertThrows(Failure.class, () -> EnvSpec.readFile(file.toString())).text();
  }

  @Test
  void byteOrderMarkIsNoPartOfName() throws IOException {
    Path file = Files.writeString(folder.resolve("env"), "\uFEFFA=1\n# B=2\n  C=a b\n");
    assertEquals(
        List.of(new EnvSpec("A=1"), new EnvSpec("C=a b")), EnvSpec.readFile(file.toString()));
  }

  @Test
  void errorNamesLine() throws IOException {
    byte[] latin1 = "A=1\r\n\r\nB=\u00e4\r\n".getBytes(StandardCharsets.ISO_8859_1);
    Path file = Files.write(folder.resolve("env"), latin1);
    assertEquals("invalid env file (" + file + "), line 3: not valid UTF-8", error(file));
    Path blank = Files.writeString(folder.resolve("blank"), "A=1\nB =2\n");
    assertEquals(
        "invalid env file (" + blank + "), line 2: variable 'B ' contains whitespaces",
        error(blank));
  }

  @Test
  void errorSaysWhyFileCannotBeRead() throws IOException {
    assertEquals(
        "open key: not valid UTF-8", FileErrors.text("key", new MalformedInputException(1)));
    Path missing = folder.resolve("missing");
    assertEquals("open " + missing + ": no such file or directory", error(missing));
    Path inFile = Files.createFile(folder.resolve("file")).resolve("env");
    assertEquals("open " + inFile + ": Not a directory", error(inFile));
    // Root, who may run this test, can read every file.
    assertEquals(
        "open key: permission denied", FileErrors.text("key", new AccessDeniedException("key")));
  }
}
