package io.meshd.cli.grammar;

import java.io.IOException;
import java.nio.charset.CharacterCodingException;
import java.nio.file.AccessDeniedException;
import java.nio.file.FileSystemException;
import java.nio.file.NoSuchFileException;

/** Says why a file that the user named cannot be read. Java's own messages often lack the cause. */
public final class FileErrors {
  private FileErrors() {}

  /** Returns the error in Go's words: {@code open FILE: permission denied}. */
  public static String text(String file, IOException e) {
    String why = String.valueOf(e.getMessage());
    if (e instanceof NoSuchFileException) {
      why = "no such file or directory";
    } else if (e instanceof AccessDeniedException) {
      why = "permission denied";
    } else if (e instanceof CharacterCodingException) {
      why = "not valid UTF-8";
    } else if (e instanceof FileSystemException failed && failed.getReason() != null) {
      why = failed.getReason(); // the message would name the file again
    }
    return "open " + file + ": " + why;
  }
}
