package io.meshd.daemon.cluster.command;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNull;

import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.nio.file.attribute.FileTime;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class UserNamesTest {
  @TempDir Path folder;

  @Test
  void findsUsersThatWereAddedLater() throws Exception {
    Path file = folder.resolve("passwd");
    UserNames users = new UserNames(file);
    assertNull(users.of(0));
    Files.writeString(file, "root:x:0:0::/root:/bin/sh\nbroken\n");
    assertEquals("root", users.of(0));
    assertNull(users.of(1000));

    // adduser replaces the file. The new one may have the same time stamp.
    Path next = folder.resolve("passwd+");
    Files.writeString(next, "root:x:0:0::/root:/bin/sh\nanna:x:1000:1000::/:/bin/sh\n");
    FileTime time = Files.getLastModifiedTime(file);
    Files.setLastModifiedTime(next, time);
    Files.move(next, file, StandardCopyOption.REPLACE_EXISTING);
    assertEquals("anna", users.of(1000));
  }
}
