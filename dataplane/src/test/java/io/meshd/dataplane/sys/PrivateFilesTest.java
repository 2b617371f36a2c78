package io.meshd.dataplane.sys;

import static org.junit.jupiter.api.Assertions.assertEquals;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class PrivateFilesTest {
  @TempDir Path directory;

  private static String mode(Path path) throws IOException {
    return PosixFilePermissions.toString(Files.getPosixFilePermissions(path));
  }

  @Test
  void closesWhatAnEarlierVersionLeftOpen() throws IOException {
    Path file = Files.writeString(directory.resolve("flows"), "earlier");
    Files.setPosixFilePermissions(file, PosixFilePermissions.fromString("rw-r--r--"));
    Files.setPosixFilePermissions(directory, PosixFilePermissions.fromString("rwxr-xr-x"));
    PrivateFiles.write(PrivateFiles.directory(directory).resolve("flows"), new byte[] {'a'});
    assertEquals("rwx------", mode(directory));
    assertEquals("rw-------", mode(file));
    assertEquals("a", Files.readString(file));
  }
}
