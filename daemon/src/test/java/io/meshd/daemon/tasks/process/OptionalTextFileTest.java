package io.meshd.daemon.tasks.process;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class OptionalTextFileTest {
  @TempDir Path folder;

  @Test
  void readsTextWithoutSurroundingSpace() throws IOException {
    Path file = Files.writeString(folder.resolve("pid"), "12 34 boot\n");
    assertEquals("12 34 boot", OptionalTextFile.read(file));
  }

  @Test
  void readsAbsentFileAsEmpty() throws IOException {
    assertEquals("", OptionalTextFile.read(folder.resolve("exit")));
  }

  /** Otherwise a task would count as ended when its folder cannot be read for a moment. */
  @Test
  void failsWhenFolderCannotBeRead() throws IOException {
    Path file = Files.writeString(folder.resolve("file"), "0");
    assertThrows(IOException.class, () -> OptionalTextFile.read(file.resolve("exit")));
    Path loop = folder.resolve("loop");
    Files.createSymbolicLink(loop, loop);
    assertThrows(IOException.class, () -> OptionalTextFile.read(loop));
  }
}
