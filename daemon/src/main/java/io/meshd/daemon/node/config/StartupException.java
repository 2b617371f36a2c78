package io.meshd.daemon.node.config;

import java.io.IOException;
import java.io.Serial;
import java.nio.file.AccessDeniedException;
import java.nio.file.FileAlreadyExistsException;
import java.nio.file.FileSystemException;
import java.nio.file.NoSuchFileException;

/** The reason why meshd cannot start, one sentence for standard error; exit code 1. */
public final class StartupException extends Exception {
  @Serial private static final long serialVersionUID = 1L;

  public StartupException(String sentence) {
    super(sentence);
  }

  /** Says in words why a file or folder cannot be used. */
  static String reason(IOException e) {
    return switch (e) {
      case NoSuchFileException _ -> "no such file";
      case AccessDeniedException _ -> "permission denied";
      case FileAlreadyExistsException _ -> "it is not a directory";
      case FileSystemException f when f.getReason() != null -> f.getReason();
      default -> String.valueOf(e.getMessage());
    };
  }
}
