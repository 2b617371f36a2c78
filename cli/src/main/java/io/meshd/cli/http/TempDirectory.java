package io.meshd.cli.http;

import java.nio.file.Files;
import java.nio.file.Path;
import java.util.stream.Stream;

/** Chooses the place of meshctl's sockets and temporary files. */
public final class TempDirectory {
  private TempDirectory() {}

  /** Prefers /tmp to the variables, which may be too long for the path of a socket. */
  public static Path find() {
    String usual = System.getProperty("java.io.tmpdir");
    return Stream.of(usual, System.getenv("TMPDIR"), System.getenv("XDG_RUNTIME_DIR"))
        .filter(name -> name != null && name.startsWith("/"))
        .map(Path::of)
        .filter(Files::isWritable)
        .findFirst()
        .orElse(Path.of(usual));
  }
}
